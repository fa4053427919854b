// Tests how the chart renders values, with the real Helm and without a cluster.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { z } from 'zod';
import { dataOf } from '../../common/catalog/prepare-plugins.ts';
import { decode } from '../../common/config/decode.ts';
import { chartFolder, helmPath, render } from '../../scripts/chart/render.ts';
import {
  loadAgentConfig,
  loadServerConfig,
  prepareAgentPlugins,
  prepareServerPlugins,
} from '../../testkit/load-config.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { configsOf } from './helm/rendered.ts';

const serverWith = (server: object) => loadServerConfig(configsOf(render({ server }))('server'));
const fieldOf = (values: object, kind: string, ...path: (string | number)[]) =>
  render(values)
    .find((one) => one.kind === kind)
    ?.document.getIn(path);

suite('the chart', () => {
  test('renders as a subchart with a condition', () => {
    const parent = temporaryFolder();
    cpSync(chartFolder, join(parent, 'charts/sigil'), { recursive: true });
    const dependencies = [{ name: 'sigil', version: '*', condition: 'sigil.enabled' }];
    writeFileSync(
      join(parent, 'Chart.yaml'),
      JSON.stringify({ apiVersion: 'v2', name: 'platform', version: '1.0.0', dependencies }),
    );
    const output = execFileSync(
      helmPath(),
      ['template', 'platform', parent, '-n', 'sigil', '--set', 'sigil.enabled=true'],
      { encoding: 'utf8' },
    );
    assert.match(output, /kind: StatefulSet/);
  });

  test('gives the server MeshWorkloads as text or objects, and the destinations of each cluster', () => {
    const far = {
      spiffe_ids: ['spiffe://partner.test/api'],
      addresses: ['192.0.2.1'],
      ports: [443],
    };
    const objects = render({
      mesh: { workloads: { a: 'kind: A\n', b: { kind: 'B' } }, services: { 'far/one': far } },
      clusters: { paris: { kubeconfigSecret: 'paris', meshServices: { 'far/two': far } } },
      registration: { sharedIdentities: true, settings: { federates_with: ['partner.test'] } },
      networkPolicy: { enabled: false },
    });
    const files = objects.find(({ name }) => name === 'sigil-workloads')?.document.toJS() as {
      data: object;
    };
    assert.deepEqual(files.data, { 'a.yaml': 'kind: A\n', 'b.yaml': 'kind: B' });
    assert.deepEqual(
      loadServerConfig(configsOf(objects)('server')).registration.map(({ mesh, federatesWith }) =>
        [
          mesh?.manifests,
          [...(mesh?.services ?? [])].map(([key, { ports }]) => `${key} ${ports.join()}`),
          federatesWith,
        ].flat(),
      ),
      [
        ['/run/sigil/workloads', 'far/one 443', 'partner.test'],
        ['far/two 443', 'partner.test'],
      ],
    );
  });

  test('replaces a default plugin with one of the same type in extraPlugins', async () => {
    for (const [extraPlugins, expected] of [
      ['KeyManager "memory" { plugin_data {} }', 'memory'],
      ['KeyManager "disk" { plugin_data { keys_path = "/a" } }', 'disk'],
      ['KeyManager "memory" { enabled = false }', 'disk'],
      ['# KeyManager "memory" {}', 'disk'],
    ]) {
      const { plugins } = serverWith({ extraPlugins });
      await prepareServerPlugins(plugins);
      const used = plugins.find(({ type, enabled }) => type === 'KeyManager' && enabled);
      assert.equal(used?.name, expected);
    }
    const extraPlugins = `KeyManager "disk" { plugin_data { directory = "/a" } }
      NodeAttestor "join_token" { plugin_data {} }`;
    const { plugins } = loadAgentConfig(configsOf(render({ agent: { extraPlugins } }))('agent'));
    await prepareAgentPlugins(plugins);
    assert.deepEqual(
      plugins.map(({ name }) => name),
      ['k8s', 'disk', 'join_token'],
    );
  });

  test("puts agents on the node's network, and expects that in the enrollment profile", () => {
    const objects = render(
      { agent: { hostNetwork: true } },
      '-f',
      join(chartFolder, 'values/hardened.yaml'),
    );
    const agent = objects.find(({ kind, name }) => kind === 'DaemonSet' && name === 'sigil-agent');
    assert.partialDeepStrictEqual(agent?.document.toJS(), {
      spec: { template: { spec: { hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' } } },
    });
    assert.match(
      objects.map(({ document }) => String(document)).join(),
      /-assert=hostNetwork=true/,
    );
  });

  test('lets extraConfig change the X509-SVID TTL, but ignores a commented-out line', () => {
    const hoursOf = (extraConfig: string) => serverWith({ extraConfig }).x509SvidTtlMs / 3_600_000;
    const line = 'default_x509_svid_ttl = "2h"';
    assert.deepEqual(['', `# ${line}`, line].map(hoursOf), [4, 4, 2]);
  });

  test('keeps container selectors on for the mesh, whatever extraAttestorConfig says', () => {
    const agent = { extraAttestorConfig: 'disable_container_selectors = true' };
    const schema = z.looseObject({ disable_container_selectors: z.boolean() });
    const isDisabled = (enabled: boolean) => {
      const { plugins } = loadAgentConfig(configsOf(render({ agent, mesh: { enabled } }))('agent'));
      const k8s = plugins.find(({ name }) => name === 'k8s')!;
      return decode(dataOf(k8s), schema).disable_container_selectors;
    };
    assert.deepEqual([isDisabled(true), isDisabled(false)], [false, true]);
  });

  test('does not refuse a setting that appears only in a comment', () => {
    assert.doesNotThrow(() =>
      render({
        agent: { extraAttestorConfig: '# disable_container_selectors = true' },
        server: {
          upstreamSpire: { address: 'a.test' },
          extraPlugins: '/*\nUpstreamAuthority "disk" {}\n*/',
        },
      }),
    );
  });

  const agentPodWith = (values: object) => {
    const { document } = render(values).find(
      ({ kind, name }) => kind === 'DaemonSet' && name === 'sigil-agent',
    )!;
    const pod = document.getIn(['spec', 'template', 'spec']) as { toJSON(): unknown };
    return pod.toJSON() as {
      initContainers?: { name: string; command: string[]; args?: string[] }[];
      securityContext: { seLinuxOptions?: object };
    };
  };

  test("links the name that Istio looks for to the agent's socket, unless the socket has that name", () => {
    const aliasesOf = (agent: object) => agentPodWith({ agent }).initContainers?.[0]?.args;
    const extraConfig = 'socket_path = "/run/spire/agent-sockets/socket"';
    assert.deepEqual([{}, { extraConfig }, { socketAliases: null }].map(aliasesOf), [
      ['socket'],
      undefined,
      undefined,
    ]);
  });

  test("labels the socket's folder for SELinux, also on OpenShift", () => {
    const labelling = (values: object) => {
      const { initContainers = [], securityContext } = agentPodWith(values);
      const command = initContainers.find(({ name }) => name === 'socket-label')?.command.join(' ');
      return [command?.includes('chcon -R -t container_file_t'), securityContext.seLinuxOptions];
    };
    assert.deepEqual([{}, { selinux: true }, { openshift: true }].map(labelling), [
      [undefined, undefined],
      [true, { type: 'spc_t' }],
      [true, { type: 'spc_t' }],
    ]);
  });

  test('takes the storage class "-" as no class', () => {
    const values = { server: { persistence: { storageClass: '-' } } };
    const path = ['spec', 'volumeClaimTemplates', 0, 'spec', 'storageClassName'];
    assert.equal(fieldOf(values, 'StatefulSet', ...path), '');
  });

  test('warns of a global value that it does not read', () => {
    const install = ['install', 'sigil', chartFolder, '--dry-run=client'];
    const output = execFileSync(helmPath(), [...install, '--set=global.imageRegistry=a.test']);
    assert.deepEqual(output.toString().match(/^WARNING: .*/gm), [
      'WARNING: global.imageRegistry has no effect on Sigil. Set image.registry and image.mirror.',
    ]);
  });

  test("runs only the webhook from another tag, whatever the server's digest", () => {
    const digest = `sha256:${'a'.repeat(64)}`;
    const values = {
      server: { image: { tag: 'new', digest } },
      mesh: { webhook: { imageTag: 'old' } },
    };
    const images = ['Deployment', 'StatefulSet'].map((kind) =>
      fieldOf(values, kind, 'spec', 'template', 'spec', 'containers', 0, 'image'),
    );
    assert.deepEqual(images, [
      'sigil.invalid/sigil-server:old',
      `sigil.invalid/sigil-server:new@${digest}`,
    ]);
  });

  test('lets the server evict pods only with the CNI plugin and mesh.cni.repair', () => {
    const mayEvict = (cni: object) =>
      render({ mesh: { cni } }).some(({ document }) => String(document).includes('pods/eviction'));
    assert.deepEqual([{}, { repair: false }, { enabled: false }].map(mayEvict), [
      true,
      false,
      false,
    ]);
  });

  test("lets Kubernetes' role view read policies, and edit write them but not their status", () => {
    const rulesFor = (role: string) =>
      render({ commonLabels: { team: 'a' } })
        .filter(({ document }) =>
          document.hasIn(['metadata', 'labels', `rbac.authorization.k8s.io/aggregate-to-${role}`]),
        )
        .flatMap(({ document }) => (document.toJS() as { rules: Record<string, string[]>[] }).rules)
        .map(({ resources = [], verbs = [] }) => `${resources.join()}: ${verbs.join()}`);
    assert.deepEqual(['view', 'edit'].map(rulesFor), [
      ['meshpolicies,meshpolicies/status: get,list,watch', 'meshqueries: create,get'],
      ['meshpolicies: create,update,patch,delete,deletecollection'],
    ]);
  });

  test('warns of the mesh label on exactly the namespaces that the webhook skips, and refuses none', () => {
    const objects = render({});
    const field = (kind: string, ...path: (string | number)[]) =>
      String(objects.find((one) => one.kind === kind)?.document.getIn(path));
    const condition = ['webhooks', 0, 'matchConditions', 0, 'expression'];
    const skipped = field('MutatingWebhookConfiguration', ...condition);
    assert.equal(
      field('ValidatingAdmissionPolicy', 'spec', 'validations', 0, 'expression'),
      `${skipped.replace('request.namespace', 'object.metadata.name')} && object.metadata.name != 'sigil'`,
    );
    assert.equal(field('ValidatingAdmissionPolicy', 'spec', 'failurePolicy'), 'Ignore');
    assert.equal(
      field('ValidatingAdmissionPolicyBinding', 'spec', 'validationActions'),
      '["Warn"]',
    );
  });

  test('keeps AKS from rewriting the selector of the webhook', () => {
    const path = ['metadata', 'annotations', 'admissions.enforcer/disabled'];
    assert.equal(fieldOf({}, 'MutatingWebhookConfiguration', ...path), 'true');
  });
});
