import { readFileSync } from 'node:fs';
import { findingsAbout, type CheckHost, type Finding } from '../catalog/finding.ts';
import { messageOf } from '../errors/spiffe-error.ts';
import { inClusterAccess } from '../kube/cluster-access.ts';
import { KubeClient } from '../kube/kube-client.ts';
import { loadNativePeerCalls } from '../native/peer-syscalls.ts';

interface Quota {
  readonly spec?: {
    readonly scopeSelector?: {
      readonly matchExpressions?: readonly { readonly values?: readonly string[] }[];
    };
  };
}

const { ok, warning, missing } = findingsAbout('This pod');
const mounted = '/var/run/secrets/kubernetes.io/serviceaccount';
const priorities = ['system-node-critical', 'system-cluster-critical'];

/**
 * Checks the image and namespace requirements that do not depend on plugins. Returns no findings
 * outside a pod.
 */
export async function checkPod(host: CheckHost): Promise<readonly Finding[]> {
  if (host.env['KUBERNETES_SERVICE_HOST'] === undefined) return [];
  return [checkImage(), ...(await checkQuota(host))];
}

/** Returns the namespace of this pod. Throws outside a pod. */
export function ownNamespace(): string {
  return readFileSync(`${mounted}/namespace`, 'utf8').trim();
}

function checkImage(): Finding {
  const what = 'the native code in the image';
  try {
    loadNativePeerCalls();
    return ok(what);
  } catch (error) {
    return missing(what, messageOf(error), 'build the image with scripts/load-images.sh');
  }
}

/**
 * Checks the priority class quota. Its absence is only a warning: just some clusters require it,
 * and there is no way to detect which.
 */
async function checkQuota({ clock, env, signal }: CheckHost): Promise<readonly Finding[]> {
  const api = new KubeClient({ access: inClusterAccess(env, mounted), clock });
  let list: unknown;
  try {
    list = await api.get(`/api/v1/namespaces/${ownNamespace()}/resourcequotas`, signal);
  } catch {
    // The program does not need this permission, and the plugins report an unreachable API server
    // themselves.
    return [];
  }
  const named = (list as { readonly items: readonly Quota[] }).items
    .flatMap(({ spec }) => spec?.scopeSelector?.matchExpressions ?? [])
    .flatMap(({ values }) => values ?? []);
  const what = `a ResourceQuota for ${priorities.join(' and ')}`;
  if (priorities.every((priority) => named.includes(priority))) return [ok(what)];
  const detail = 'without it GKE and similar clusters refuse the next pod of server or agent';
  return [warning(what, detail, 'kubectl -n sigil apply -f manifests/base/quota.yaml')];
}
