import { readFileSync } from 'node:fs';
import { systemClock as clock } from '../../common/clock/clock.ts';
import { KubeClient } from '../../common/kube/kube-client.ts';
import { kubeConfigAccess } from '../../common/kube/kube-config.ts';
import { projectRoot, type Workspace } from '../../integration/harness/workspace.ts';
import { startCluster } from '../../integration/kubernetes/cluster/cluster.ts';
import { kinds, type ClusterApi, type Draft, type Plural } from './cluster-api.ts';

/** Starts etcd and kube-apiserver. There is no kubelet, so the benchmark writes the status of pods. */
export async function startRealApi(workspace: Workspace): Promise<ClusterApi> {
  const cluster = await startCluster(1);
  workspace.defer(() => cluster.stop());
  await cluster.kubectl('create', '-R', '-f', `${projectRoot}/manifests/chart/files/crds`);
  await cluster.kubectl('wait', '--for=condition=Established', 'crd', '--all');
  const access = kubeConfigAccess(cluster.kubeconfig);
  const client = new KubeClient({ access, clock, timeoutMs: 60_000 });
  const { signal } = new AbortController();
  let writing = Promise.resolve();

  const put = (plural: Plural, { template, status, ...draft }: Draft) => {
    const [apiVersion, kind] = kinds[plural];
    const spec = draft.spec && {
      ...(JSON.parse(`{${template?.toString() ?? ''}}`) as object),
      ...draft.spec,
    };
    // Only a scheduler can set the node later, and only a deletion its timestamp.
    if (spec?.['nodeName'] === '' || draft.metadata.deletionTimestamp !== undefined) return;
    writing = writing.then(async () => {
      const path = pathOf(plural, draft);
      await client.apply(path, { apiVersion, kind, ...draft, spec }, 'bench', signal);
      if (status !== undefined) await client.mergePatch(`${path}/status`, { status }, signal);
    });
  };
  return {
    access: {
      port: Number(new URL(cluster.apiUrl).port),
      caPem: readFileSync(cluster.caPath, 'utf8'),
      token: readFileSync(`${cluster.folder}/pki/admin.token`, 'utf8'),
    },
    put,
    remove(plural, draft) {
      writing = writing.then(async () => {
        await client.delete(`${pathOf(plural, draft)}?gracePeriodSeconds=0`, signal);
      });
    },
    flush: () => writing,
    async tokenOf(node) {
      const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: `agent-${node}` };
      const path = '/api/v1/namespaces/sigil/serviceaccounts/sigil-agent/token';
      const spec = { audiences: ['spire-server'], boundObjectRef };
      return String(((await client.post(path, { spec }, signal)) as Draft).status?.['token']);
    },
    // A watch cannot be expired from outside. A template that reads a further field of pods also causes a list.
    async forceRelist() {
      const spiffeIDTemplate = 'spiffe://example.test/{{ .PodSpec.Hostname }}';
      const spec = { spiffeIDTemplate, podSelector: { matchLabels: { app: 'none' } } };
      put('clusterspiffeids', { metadata: { name: 'relist' }, spec });
      await writing;
      return () => clock.sleep(5_000, signal);
    },
    async countWrites() {
      const lines = (await cluster.kubectl('get', '--raw', '/metrics')).matchAll(
        /^apiserver_request_total.*(?:meshpolicies".*"status",verb="PATCH"|"events".*verb="POST").* (\d+)$/gm,
      );
      return lines.reduce((sum, [, count]) => sum + Number(count), 0);
    },
    list: async (plural) =>
      ((await client.get(pathOf(plural), signal)) as { items: Draft[] }).items,
  };
}

function pathOf(plural: Plural, draft?: Draft): string {
  const [version] = kinds[plural];
  const { namespace, name } = draft?.metadata ?? {};
  const root = version === 'v1' ? '/api' : '/apis';
  return [root, version, namespace && `namespaces/${namespace}`, plural, name]
    .filter(Boolean)
    .join('/');
}
