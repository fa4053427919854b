import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { helmPath } from '../../scripts/chart/render.ts';
import { eventually } from '../harness/poll.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { sigilPrograms } from '../harness/programs.ts';
import { RunningServer } from '../harness/server.ts';
import { Workspace } from '../harness/workspace.ts';
import type { Deployment } from '../kubernetes/deployment.ts';
import { box, enforcingPolicy, namespace, object, workload } from './objects.ts';
import { replaceCa } from './replace-ca.ts';
import { machineWorkload, VirtualMachine } from './virtual-machine.ts';

/** The first node, and two machines on the network of the nodes. */
const addresses = { node: '10.99.0.1', report: '10.99.0.50', partner: '10.99.0.51' };
const nodePort = 30_080;
const reportOf = (labels: object) =>
  machineWorkload(
    'example.org',
    'edge/report',
    { addresses: [addresses.report], ports: [8080], networks: ['10.96.0.0/16', '10.88.0.0/16'] },
    { labels },
  );

/** Defines the tests of callers outside the cluster, for a suite that has installed the chart. */
export function testOutsideCallers(deployment: () => Deployment): void {
  const workspace = new Workspace();
  let report: VirtualMachine;
  let partner: VirtualMachine;
  let far: RunningServer;
  let clusterIp = '';
  const sh = (commands: string) => deployment().follow(commands);
  const server = (words: string) => deployment().server(...words.split(' '));
  const waitForMatch = (ask: () => Promise<string>, pattern: RegExp) =>
    eventually(
      String(pattern),
      async () => {
        assert.match(await ask(), pattern);
        return true;
      },
      { everyMs: 500 },
    );
  const callReport = () =>
    sh(
      'kubectl -n edge exec deployment/api -- timeout 30 wget -qO- http://report:8080/ || echo failed',
    );
  const nodePortOf = async (at: string, service: string) =>
    Number(
      await sh(`kubectl -n ${at} get service ${service} -o jsonpath={.spec.ports[0].nodePort}`),
    );
  const allow = (app: string, ...from: readonly object[]) =>
    deployment().cluster.apply(enforcingPolicy(`edge/${app}`, ...from));

  async function upgrade(machine: object): Promise<void> {
    const values = {
      server: {
        // Otherwise a node that forwards a call hides the address that the network policy admits.
        service: { type: 'NodePort', externalTrafficPolicy: 'Local' },
        extraPlugins: 'NodeAttestor "join_token" { plugin_data {} }',
      },
      networkPolicy: { agentsFrom: [{ ipBlock: { cidr: '10.99.0.0/24' } }] },
      registration: { settings: { federates_with: ['partner.test'] } },
      mesh: {
        services: { 'edge/report': { spiffe_ids: ['spiffe://example.org/ns/edge/sa/report'] } },
      },
    };
    writeFileSync(workspace.path('values.json'), JSON.stringify(values));
    writeFileSync(workspace.path('report.yaml'), JSON.stringify(machine));
    await sh(`'${helmPath()}' upgrade sigil manifests/chart -n sigil --reuse-values --force-conflicts \
        -f ${workspace.path('values.json')} --set-file mesh.workloads.report=${workspace.path('report.yaml')}
      kubectl -n sigil rollout status deployment/sigil-server --timeout=400s`);
  }

  async function addMachine(name: keyof typeof addresses): Promise<VirtualMachine> {
    const machine = await VirtualMachine.start(workspace, name);
    const node = readFileSync(join(deployment().cluster.folder, 'init.pid'), 'utf8').trim();
    const link = `ip link add ${name} master nodebr up type veth peer name eth0 netns ${machine.pid}`;
    execFileSync('nsenter', ['-t', node, '-n', ...link.split(' ')]);
    await machine.shell(`ip link set lo up; ip link set eth0 up
      ip address add ${addresses[name]}/24 dev eth0; ip route add default via ${addresses.node}`);
    return machine;
  }

  async function giveBundleToPartner(): Promise<void> {
    const path = workspace.path('ours.pem');
    writeFileSync(path, await server('bundle show'));
    await far.json('bundle', 'set', '-id', 'spiffe://example.org', '-path', path);
  }

  const takeBundleOfPartner = async () =>
    sh(
      `kubectl -n sigil exec -i service/sigil-server -- sigil-server bundle set -id spiffe://partner.test <<'END'\n${await far.bundlePem()}\nEND`,
    );

  after(() => workspace.dispose());

  const machineHasJoined = prerequisite(
    'outside: a virtual machine calls a Service and is called through one, under policies',
    async () => {
      const machine = reportOf({ app: 'report' });
      await deployment().cluster.apply(
        ...namespace('edge', 'privileged', 'strict'),
        ...workload('edge/api', [box()], {
          // The machines route through this node.
          pod: { nodeSelector: { 'kubernetes.io/hostname': 'n1' } },
          annotations: { 'sigil/federated-callers': 'true' },
        }),
        object('Service', 'edge/api-public', {
          type: 'NodePort',
          selector: { app: 'api' },
          ports: [{ port: 8080, nodePort }],
        }),
        object('ServiceAccount', 'edge/report'),
        object('Service', 'edge/report', { ports: [{ port: 8080 }] }),
        {
          ...object('EndpointSlice', 'edge/report', undefined, {
            labels: { 'kubernetes.io/service-name': 'report' },
          }),
          apiVersion: 'discovery.k8s.io/v1',
          addressType: 'IPv4',
          ports: [{ port: 8080 }],
          endpoints: [{ addresses: [addresses.report] }],
        },
      );
      await allow('api', { serviceAccount: 'report' });
      await allow('report', { serviceAccount: 'api' });
      await upgrade(machine);
      report = await addMachine('report');
      await report.shell(`'${process.execPath}' integration/mesh/application.ts >/dev/null 2>&1 &`);
      const serverNode =
        await sh(`kubectl -n sigil get pods -l app.kubernetes.io/name=sigil-server \
        -o go-template='{{range .items}}{{if not .metadata.deletionTimestamp}}{{.status.hostIP}}{{end}}{{end}}'`);
      report.configureAgent({
        trustDomain: 'example.org',
        server: [serverNode, await nodePortOf('sigil', 'sigil-server')],
        bundlePem: await server('bundle show'),
        joinToken: (await server(`token generate -spiffeID ${machine.spec.agent}`)).trim(),
      });
      await report.join(machine);
      clusterIp = await sh('kubectl -n edge get service api -o jsonpath={.spec.clusterIP}');
      await report.waitForAnswer(clusterIp, 8080, /^api-/);
      await waitForMatch(callReport, /answer/);
      const explain = () => server('mesh explain -from edge/api -to edge/report');
      await waitForMatch(explain, /edge\/external:report:8080: mtls \(TLS/);
      await allow('report', { serviceAccount: 'job' });
      await waitForMatch(callReport, /failed/);
      assert.match(await explain(), /Service edge\/report at .*\n {2}denied/);
    },
  );

  const machineHasNoPolicy = prerequisite(
    'outside: a changed MeshWorkload applies without a restart of the server',
    async (t) => {
      await machineHasJoined(t);
      const uid = () =>
        sh(
          'kubectl -n sigil get pod -l app.kubernetes.io/name=sigil-server -o jsonpath={.items[*].metadata.uid}',
        );
      const first = await uid();
      // No policy selects it any more.
      await upgrade(reportOf({ app: 'renamed' }));
      await waitForMatch(callReport, /answer/);
      assert.equal(await uid(), first);
    },
  );

  const partnerHasJoined = prerequisite(
    'outside: a caller of a federated trust domain reaches a node port once a policy names it',
    async (t) => {
      await machineHasJoined(t);
      partner = await addMachine('partner');
      const machine = machineWorkload('partner.test', 'far/partner', {
        networks: [`${addresses.node}/32`],
      });
      mkdirSync(workspace.path('far'));
      writeFileSync(workspace.path('far', 'partner.json'), JSON.stringify(machine));
      const registration = `registration { cluster "far" {
      kubernetes = false
      federates_with = ["example.org"]
      mesh {
        manifests = ["${workspace.path('far')}"]
        service "edge/api" { spiffe_ids = ["spiffe://example.org/ns/edge/sa/api"], addresses = ["${addresses.node}"], ports = [${nodePort}] }
      }
    } }`;
      const programs = {
        ...sigilPrograms,
        server: ['nsenter', '-t', partner.pid, '-n', ...sigilPrograms.server],
      };
      far = new RunningServer(
        workspace,
        { programs, trustDomain: 'partner.test', settings: [registration] },
        8081,
      );
      far.launch();
      const bundlePem = await eventually('the second server runs', () => far.bundlePem());
      await giveBundleToPartner();
      await takeBundleOfPartner();
      const joinToken = await far.joinToken(machine.spec.agent);
      partner.configureAgent({
        trustDomain: 'partner.test',
        server: ['127.0.0.1', far.port],
        bundlePem,
        joinToken,
      });
      await partner.join(machine);
      await waitForMatch(async () => {
        assert.equal(await partner.get(addresses.node, nodePort), 'failed');
        return server('mesh connections -namespace edge');
      }, /denied.*\n +spiffe:\/\/partner.test/);
      await allow('api', { spiffeID: 'spiffe://partner.test/ns/far/sa/partner' });
      await partner.waitForAnswer(addresses.node, nodePort, /^api-/);
      assert.equal(await report.get(clusterIp, 8080), 'failed');
    },
  );

  void test('outside: no request of either caller fails while each trust domain replaces and revokes its CA', async (t) => {
    await machineHasNoPolicy(t);
    await partnerHasJoined(t);
    await allow(
      'api',
      { serviceAccount: 'report' },
      { spiffeID: 'spiffe://partner.test/ns/far/sa/partner' },
    );
    await report.waitForAnswer(clusterIp, 8080, /^api-/);
    const api = (path: string) =>
      sh(`nsenter -n -t $(pgrep -f '^envoy .* --service-node edge/api-') \
        curl -sSf --noproxy '*' --abstract-unix-socket sigil-proxy 'http://admin${path}'`);
    const ofPartner = (path: string) => partner.admin(path);
    const stops = [
      await report.startLoad(`http://${clusterIp}:8080/`),
      await partner.startLoad(`http://${addresses.node}:${nodePort}/`),
    ];
    try {
      await replaceCa(
        {
          json: async (...words) =>
            JSON.parse(await deployment().server(...words, '-output', 'json')) as unknown,
          sidecars: [api, (path) => report.admin(path)],
          machines: [report],
        },
        { sidecar: ofPartner, refresh: giveBundleToPartner },
      );
      await replaceCa(
        {
          json: (...words) => far.json(...words),
          sidecars: [ofPartner],
          machines: [partner],
        },
        { sidecar: api, refresh: takeBundleOfPartner },
      );
    } finally {
      t.diagnostic(`requests: ${(await Promise.all(stops.map((stop) => stop()))).join(' and ')}`);
    }
    assert.match(await report.get(clusterIp, 8080), /^api-/);
    assert.match(await partner.get(addresses.node, nodePort), /^api-/);
    assert.match(await callReport(), /answer/);
  });
}
