/** A lab whose sidecars get their table from the server's mesh, which knows the same pods. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { selectPolicies } from '../../mesh/policy/decision.ts';
import { digestOfBlocks, digestOfPolicies } from '../../mesh/policy/digest.ts';
import { clusterPoliciesPath, meshPoliciesPath } from '../../mesh/policy/resource.ts';
import { deploymentPod, type Shop } from '../../testkit/mesh/mesh-reports.ts';
import { meshService } from '../../testkit/mesh/mesh-world.ts';
import { nameLabel } from '../../testkit/mesh/random-policy.ts';
import { objectOf } from '../../testkit/server/registrar.ts';
import { eventually, when } from '../harness/poll.ts';
import type { HeldCall, Order } from './held-calls.ts';
import type { LabPod } from './lab-network.ts';
import type { Lab } from './lab.ts';

export type LabCall = HeldCall & Readonly<Record<'from' | 'to', string>>;
export type ReportedLab = Awaited<ReturnType<typeof startReportedLab>>;

/** The mode of each pod. */
export const callers = {
  'shop/web': 'permissive',
  'billing/web': 'strict',
  'old/a': 'none',
  'old/b': 'none',
};
export const called = { 'shop/orders': 'permissive', 'billing/stock': 'strict' };
export const ports = [8080, 7000, 7001];

export async function startReportedLab(lab: Lab, shop: Shop) {
  const { mesh } = shop;
  for (const name of ['orders-1', 'web-1', 'web-2']) shop.remove('Pod', `shop/${name}`);
  for (const name of ['shop', 'billing', 'old'])
    shop.put(objectOf('Namespace', name, {}, { labels: { [nameLabel]: name } }));
  lab.table = mesh.builder.table;
  await lab.startAgent();
  const pods = new Map<string, LabPod>();
  for (const [key, mode] of Object.entries({ ...called, ...callers }))
    pods.set(key, await addPod(lab, shop, key, mode));
  const podOf = (key: string) => pods.get(key) ?? assert.fail(key);
  const clients = Object.keys(callers).map((key) => startClient(key, podOf(key)));
  const hasAccepted = (key: string) => {
    const { namespace, labels } = mesh.objects.pods.get(key) ?? assert.fail(key);
    const policies = selectPolicies(mesh.policies.of(namespace), labels).filter(
      (one) => one.isEnforcing,
    );
    const wanted = `${digestOfPolicies(policies)} ${digestOfBlocks([...mesh.callers.blocked])}`;
    return lab.sessions?.find(key)?.inbound.acceptedPolicies === wanted.trim();
  };
  return {
    ...shop,
    podOf,
    /** Returns the calls for which the verb gives true. */
    those: async (verb: Order['verb'], calls: readonly LabCall[]) =>
      (await Promise.all(clients.map((ask) => ask(verb, calls)))).flat(),
    /** Stores policies and blocks, and waits until the called sidecars have accepted them. */
    roll: async (policies: readonly KubeObject[], ...blocked: string[]) => {
      for (const one of policies)
        shop.cluster.put(one.metadata.namespace ? meshPoliciesPath('') : clusterPoliciesPath, one);
      mesh.setBlocked(new Set(blocked));
      await shop.clock.advance(200);
      await eventually('the sidecars have the policies', () =>
        when(Object.keys(called).every(hasAccepted)),
      );
    },
  };
}

async function addPod(lab: Lab, shop: Shop, key: string, mode: string): Promise<LabPod> {
  const [namespace = '', app = ''] = key.split('/');
  const pod = await lab.addPod();
  const annotations = { 'sigil/http-ports': '8080', 'sigil/permissive-ports': '7000' };
  const object = deploymentPod(key, { mode, annotations });
  const podIPs = [{ ip: pod.address }, { ip: pod.address6 }];
  await shop.after(
    objectOf('ServiceAccount', key),
    { ...object, status: { ...object.status, podIPs } },
    meshService(key, '', {
      clusterIPs: [pod.service, pod.service6],
      ports: ports.map((port) => ({ port })),
    }),
  );
  if (key in called) await once(pod.spawn(process.execPath, program, 'serve').stdout, 'data');
  if (mode === 'none') return pod;
  // The agent learns of a streamed response from its first periodic log line.
  const edit = (text: string) => text.replaceAll(/(?<="access_log_flush_interval":)"60s"/g, '"1s"');
  await (
    await lab.inject(pod, app, mode, { namespace, annotations, labels: { app }, edit })
  ).started();
  return pod;
}

function startClient(key: string, pod: LabPod) {
  const { stdin, stdout } = pod.spawn(process.execPath, program, 'call');
  const lines = createInterface(stdout)[Symbol.asyncIterator]();
  return async (verb: Order['verb'], all: readonly LabCall[]) => {
    const calls = all.filter(({ from }) => from === key);
    stdin.write(`${JSON.stringify({ verb, calls })}\n`);
    const answers = JSON.parse(String((await lines.next()).value)) as boolean[];
    return calls.filter((_, at) => answers[at]);
  };
}

const program = join(import.meta.dirname, 'held-calls.ts');
