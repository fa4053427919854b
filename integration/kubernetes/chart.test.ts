// Tests what the chart renders and refuses, with the real Helm and a real API server.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { keyFolderOf } from '../../mesh/webhook/outside-apis.ts';
import { overlays, renderBase, renderDriver, renderOverlay } from '../../scripts/chart/folders.ts';
import {
  chartFolder,
  helmPath,
  manifestsFolder,
  render,
  type Rendered,
} from '../../scripts/chart/render.ts';
import {
  loadAgentConfig,
  loadServerConfig,
  prepareAgentPlugins,
  prepareServerPlugins,
} from '../../testkit/load-config.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { readPage } from '../harness/page.ts';
import { eventually } from '../harness/poll.ts';
import { reasonToSkip, startCluster, type Cluster } from './cluster/cluster.ts';
import { configsOf, serversCluster } from './helm/rendered.ts';

/** The parts of objects that these tests read. */
interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly annotations?: Record<string, string> };
  readonly data: Record<string, string>;
  readonly spec?: Partial<PodSpec> & { readonly template?: { readonly spec: PodSpec } };
}
interface PodSpec {
  readonly [key: string]: unknown;
  readonly containers: readonly { readonly image: string; readonly args?: string[] }[];
}

const read = (path: string) => readFileSync(join(import.meta.dirname, path), 'utf8');
const everything = join(import.meta.dirname, 'helm/every-value.yaml');
const plain = (objects: readonly Rendered[]) =>
  objects.map(({ document }) => document.toJS() as Manifest);
const byName = (objects: readonly Manifest[]) =>
  Object.fromEntries(objects.map((one) => [`${one.kind}/${one.metadata.name}`, one]));

suite('the chart', { skip: reasonToSkip(), timeout: 1_200_000 }, () => {
  let cluster: Cluster;
  before(async () => {
    cluster = await startCluster(1);
  });
  after(() => cluster.stop());

  const helm = (...args: readonly string[]) =>
    promisify(execFile)(helmPath(), ['--kubeconfig', cluster.kubeconfig, '-n', 'sigil', ...args]);
  const upgrade = (...args: readonly string[]) =>
    helm('upgrade', '--install', 'sigil', chartFolder, '--create-namespace', ...args);

  const folders = {
    base: renderBase,
    'csi-driver': renderDriver,
    ...Object.fromEntries(overlays.map((name) => [`overlays/${name}`, () => renderOverlay(name)])),
  };
  for (const [folder, renderFolder] of Object.entries(folders)) {
    test(`Helm and kustomize render the same objects for ${folder}`, async () => {
      const objects = (await cluster.kubectl('kustomize', join(manifestsFolder, folder)))
        .replaceAll(/(sigil-(?:settings|server|agent))-[2456789bcdfghkmt]{10}$/gm, '$1')
        .replaceAll(/^ +(REGISTRY:|# Generated from) .*\n/gm, '')
        .split(/^---\n/m)
        .map((text) => parse(text) as Manifest);
      assert.deepEqual(byName(objects), byName(plain(renderFolder())));
    });
  }

  test('has the version of the package', () => {
    const { version } = JSON.parse(read('../../package.json')) as { version: string };
    const chart: unknown = parse(read('../../manifests/chart/Chart.yaml'));
    assert.partialDeepStrictEqual(chart, { version, appVersion: version });
  });

  test('renders deterministically and has no hook except its test', () => {
    const objects = plain(render({}, '-f', everything));
    assert.deepEqual(plain(render({}, '-f', everything)), objects);
    const hooks = objects.flatMap(({ metadata }) => metadata.annotations?.['helm.sh/hook'] ?? []);
    assert.deepEqual([...new Set(hooks)], ['test']);
  });

  const ephemeral = 'ha.enabled=true,postgres.secret=a,server.persistence.enabled=false';
  const issuer = 'server.upstreamCertManager.issuer=company';
  const balancer = 'server.service.type=LoadBalancer';
  const paris = 'clusters.paris.kubeconfigSecret=paris';
  for (const [value, reason] of Object.entries({
    'mesh.apis.a.host=a.test,mesh.apis.a.spiffe_ids={spiffe://a.test/a}':
      /mesh.apis.a: needs either audience/,
    'oidcDiscovery.ingress.enabled=true': /needs oidcDiscovery.issuer/,
    'trustdomain=a.test': /'trustdomain' not allowed/,
    'agent.resources.limit.cpu=1': /\/agent\/resources.*'limit' not allowed/,
    'trustDomain=spiffe://a.test': /\/trustDomain.*must be .*without spiffe:/,
    'server.image.digest=abc': /\/server\/image\/digest.*must be 'sha256: and 64/,
    'console.oidc.issuer=https://id.test': /needs console.url/,
    'ha.enabled=true': /ha.enabled: needs postgres.secret/,
    'server.enabled=false': /agent.serverAddress: is required/,
    'metrics.podMonitor.enabled=true': /needs metrics.enabled/,
    'clusters.main.kubeconfigSecret=main': /must differ from clusterName/,
    'mesh.cni.always=true,csiDriver.enabled=false': /needs the CNI plugin/,
    'mesh.webhook.hostNetwork=true,mesh.webhook.port=10250': /is the kubelet's/,
    'agent.serverAddress=a.test:8081': /must have no port/,
    'console.oidc.clientID=a': /needs an issuer/,
    'server.persistence.size=a size such as 500Mi or 2Gi': /\/server\/persistence\/size/,
    'agent.brokerResources={*}': /must be 'PLURAL or PLURAL.GROUP/,
    'ha.replicas=2': /ha.replicas: needs ha.enabled/,
    [ephemeral]: /needs server.persistence.enabled or an upstream authority/,
    [balancer]: /LoadBalancer needs networkPolicy.agentsFrom/,
    [`${issuer},server.upstreamSpire.address=a.test`]: /only one may name an upstream/,
    'server.maintenance=true,server.persistence.enabled=false': /ends with the pod/,
    [`${paris},server.enabled=false,agent.serverAddress=a.test`]: /clusters: needs server.enabled/,
    [paris]: /needs networkPolicy.agentsFrom/,
    [`${paris},networkPolicy.enabled=false`]: /needs .ClusterName in/,
  })) {
    test(`refuses ${value} with the reason`, () => {
      assert.throws(() => render({}, '--set', value), reason);
    });
  }

  for (const value of [
    `${ephemeral},${issuer}`,
    `${ephemeral},server.extraPlugins=UpstreamAuthority "vault" {}`,
    `${balancer},networkPolicy.enabled=false`,
    `${balancer},networkPolicy.serverIngress[0].ports[0].port=8081`,
  ]) {
    test(`accepts ${value}`, () => {
      assert.doesNotThrow(() => render({}, '--set', value));
    });
  }

  test('no rule of the schema is a bare regular expression', () => {
    JSON.parse(
      read('../../manifests/chart/values.schema.json'),
      (key, value: { pattern?: string }) => {
        assert.ok(key === 'if' || value.pattern === undefined, key);
        return value;
      },
    );
  });

  test('a Sigil image with its own registry keeps that registry and the pull policy', () => {
    const values =
      'server.image.registry=a.test,image.mirror=b.test,image.tag=v1,image.pullPolicy=Always';
    const objects = byName(plain(render({}, '--set', values)));
    for (const name of ['StatefulSet/sigil-server', 'Deployment/sigil-webhook']) {
      assert.partialDeepStrictEqual(objects[name]?.spec?.template?.spec.containers, [
        { image: 'a.test/sigil-server:v1', imagePullPolicy: 'Always' },
      ]);
    }
  });

  test("extra RBAC rules, ports and the Service's traffic policy reach their objects", () => {
    assert.partialDeepStrictEqual(byName(plain(render(serversCluster, '-f', everything))), {
      'ClusterRole/sigil-agent': { rules: [{ resources: ['namespaces'] }] },
      'NetworkPolicy/sigil-agent': {
        spec: { ingress: [{ ports: [{ port: 8443 }] }, { ports: [{ port: 'metrics' }] }] },
      },
      'Service/sigil-server': { spec: { externalTrafficPolicy: 'Local' } },
    });
  });

  test('registry and pull secrets reach every pod, and on OpenShift no pod sets a user', () => {
    const pods = plain(render({}, '-f', everything)).flatMap(({ kind, spec }) =>
      kind === 'Pod' ? (spec as PodSpec) : (spec?.template?.spec ?? []),
    );
    assert.ok(pods.length >= 6);
    for (const pod of pods) {
      assert.deepEqual(pod['imagePullSecrets'], [{ name: 'pull' }]);
      assert.doesNotMatch(JSON.stringify(pod['securityContext']), /"(runAsUser|fsGroup)"/);
      for (const { image } of pod.containers) {
        assert.match(image, /^registry\.example\.org\/(team\/sigil-|mirror\/(?!sigil-))/);
      }
    }
  });

  test('placement, resources and digest reach the pod of their component', () => {
    const placement = {
      priorityClassName: 'high',
      nodeSelector: { pool: 'a' },
      tolerations: [{ key: 'a', operator: 'Exists' }],
      affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [] } },
    };
    const container = { resources: { limits: { cpu: 3 } }, securityContext: { runAsGroup: 7 } };
    const digest = `sha256:${'a'.repeat(64)}`;
    for (const [component, name] of Object.entries({
      server: 'StatefulSet/sigil-server',
      agent: 'DaemonSet/sigil-agent',
      csiDriver: 'DaemonSet/spiffe-csi-driver',
    })) {
      const values = { [component]: { ...placement, ...container, image: { digest } } };
      const pod = byName(plain(render(values)))[name]?.spec?.template?.spec;
      assert.partialDeepStrictEqual(pod, { ...placement, containers: [container] });
      assert.ok(pod?.containers[0]?.image.endsWith(`@${digest}`));
    }
  });

  test('no listener stays on IPv4 when bindAddress is IPv6', () => {
    const text = JSON.stringify(plain(render(serversCluster, '-f', everything)));
    assert.doesNotMatch(text, /0\.0\.0\.0(?!\/)/);
  });

  test('no long-running pod is placed on a Windows node', () => {
    const pods = plain(render({})).filter(({ kind }) => /Set$|^Deployment$/.test(kind));
    assert.equal(pods.length, 4);
    for (const pod of pods)
      assert.partialDeepStrictEqual(pod.spec?.template?.spec, {
        nodeSelector: { 'kubernetes.io/os': 'linux' },
      });
  });

  test("overriding an image's tag drops the default digest", () => {
    assert.match(
      JSON.stringify(plain(render({}, '--set', 'mesh.proxy.image.tag=v1.41.0'))),
      /envoy:v1.41.0"/,
    );
  });

  test('agents get nodes/proxy only on Kubernetes before 1.33', () => {
    const hasIt = (version: string) =>
      JSON.stringify(plain(render({}, '--kube-version', version))).includes('nodes/proxy');
    assert.deepEqual(['1.32.9', '1.33.0-gke.1'].map(hasIt), [true, false]);
  });

  test('both programs accept the configuration rendered with every value set', async () => {
    const configOf = configsOf(render(serversCluster, '-f', everything));
    const agent = loadAgentConfig(configOf('agent'));
    await prepareAgentPlugins(agent.plugins);
    assert.partialDeepStrictEqual(agent.sds.tokens, {
      billing: { grant: 'jwt_bearer', parameters: { scope: 'read "$all"', client_id: 'web' } },
      mail: { key_file: `${keyFolderOf('mail')}/key` },
    });
    const server = loadServerConfig(configOf('server'));
    await prepareServerPlugins(server.plugins);
    assert.deepEqual(
      server.registration.map(({ name, className, resources }) => [
        name,
        className,
        resources.length,
      ]),
      [
        ['main', 'bank', 3],
        ['paris', 'bank', 0],
      ],
    );
  });

  test('the API server accepts the chart with every value set in another namespace, and the Job can bind only the named digest', async () => {
    const objects = plain(render(serversCluster, '-f', everything, '-n', 'identity'));
    assert.doesNotMatch(JSON.stringify(objects), /namespace\W+sigil\b|sigil:sigil-|\.sigil\.svc/);
    const path = join(temporaryFolder(), 'objects.json');
    const items = objects.filter(
      ({ kind }) => !['PodMonitor', 'CustomResourceDefinition'].includes(kind),
    );
    writeFileSync(path, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    await cluster.kubectl('apply', '--validate=strict', '-f', path);
    await cluster.apply({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { namespace: 'identity', name: 'sigil-server-0' },
      spec: {
        serviceAccountName: 'sigil-test',
        containers: [{ name: 'sigil-server', image: 'localhost/none:1' }],
      },
    });
    const args =
      byName(objects)['Job/sigil-profile']?.spec?.template?.spec.containers[0]?.args ?? [];
    const exec = (...more: readonly string[]) =>
      cluster.kubectl('--as=system:serviceaccount:identity:sigil-profile', ...args, ...more);
    await eventually('the policy is in force', async () => {
      await assert.rejects(exec('-bindDigest=other'), /only to the digests of hardened/);
      return true;
    });
    // Admission passes. The call fails only because no kubelet runs the pod.
    await assert.rejects(exec(), /not have a host assigned/);
    await cluster.kubectl('delete', '--wait=false', '-f', path);
  });

  test('Helm takes over a kustomize installation only with the same trust domain', async () => {
    const base = join(manifestsFolder, 'base');
    await cluster.kubectl('apply', '-k', base);
    const [handOver = ''] = readPage('docs/helm.md')
      .commandsOf('From kustomize')
      .join('')
      .split('\n');
    await cluster.kubectl('apply', '-k', base, ...(handOver.match(/--\S+/g) ?? []));
    const over = ['--take-ownership', '--force-conflicts'];
    await assert.rejects(
      upgrade(...over, '--set=trustDomain=a.test'),
      /trustDomain: cannot change/,
    );
    await upgrade(...over);
  });

  test('a later upgrade changes and removes fields that kustomize had set', async () => {
    await upgrade('--set=image.tag=next,server.maintenance=true');
    const pod = await cluster.kubectl(
      '-n',
      'sigil',
      'get',
      'statefulset/sigil-server',
      '-o=jsonpath={.spec.template}',
    );
    assert.match(pod, /sigil-server:next/);
    assert.doesNotMatch(pod, /Probe/);
  });

  for (const [value, reason] of Object.entries({
    'trustDomain=a.test':
      /trustDomain: cannot change from "example.org" to "a.test", because the CA/,
    'clusterName=other': /clusterName: cannot change from "main" to "other", because the IDs/,
    'ha.enabled=true,postgres.secret=a': /the new database lacks the root/,
    'ha.enabled=true,postgres.secret=a,server.maintenance=true':
      /cannot change in place. First: kubectl/,
    'server.persistence.size=2Gi': /for new volumes only/,
    'server.persistence.storageClass=fast': /for new volumes only/,
    'server.persistence.enabled=false': /cannot change in place. First: kubectl/,
  })) {
    test(`an upgrade to ${value} is refused with the reason`, () =>
      assert.rejects(upgrade('--set', value), reason));
  }

  test('an upgrade to the same size in another unit is accepted', async () => {
    await upgrade('--set=server.persistence.size=1024Mi');
  });

  test('the API server refuses a changed trust domain that was rendered offline', async () => {
    const identity = byName(plain(render({ trustDomain: 'a.test' })))['ConfigMap/sigil-identity'];
    await assert.rejects(cluster.apply(identity ?? {}), /field is immutable/);
  });

  test('CRDs are upgraded, and survive an uninstall with their resources and the guard against renaming', async () => {
    const next = temporaryFolder();
    cpSync(chartFolder, next, { recursive: true });
    const path = join(next, 'files/crds/clusterspiffeids.yaml');
    writeFileSync(path, readFileSync(path, 'utf8').replace('name: Age', 'name: Newer'));
    await cluster.apply({
      apiVersion: 'spire.spiffe.io/v1alpha1',
      kind: 'ClusterSPIFFEID',
      metadata: { name: 'mine' },
      spec: { spiffeIDTemplate: 'spiffe://example.org/mine' },
    });
    await helm('upgrade', 'sigil', next);
    await helm('uninstall', 'sigil');
    assert.match(await cluster.kubectl('get', 'clusterspiffeids'), /NEWER\nmine /);
    await assert.rejects(upgrade('--set=clusterName=other'), /clusterName: cannot change/);
    await upgrade();
  });
});
