// Tests how enrollment uses the API server: its request counts, a swapped API server, and unusual
// review results.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { once } from 'node:events';
import { after, before, suite, test } from 'node:test';
import { eventually } from '../harness/poll.ts';
import { freePort } from '../../testkit/network/free-port.ts';
import { sigilPrograms } from '../harness/programs.ts';
import { RunningServer, startServer } from '../harness/server.ts';
import { Workspace } from '../harness/workspace.ts';
import { createKubePki } from '../../testkit/kubernetes/kube-pki.ts';
import { reasonToSkip } from './cluster/cluster.ts';
import { attestOnce, syncOnce, type Enrolled } from './enroll.ts';
import { EnrolledCluster, namespace } from './enrolled-cluster.ts';
import { codeOf, costOf } from './refusals.ts';
import { TokenWebhook, type WebhookUser } from './token-webhook.ts';

/** An audience of the API server that the configuration does not name. */
const unlisted = 'https://oidc.cluster.test';
const names = '-namespace spire -serviceAccount spire-agent -daemonSet spire-agent';
/** Each cluster has its own refusal limit and kubeconfig. */
const clusters = ['real', 'flooded', 'calm'];

suite('enrollment and its API server', { skip: reasonToSkip(), timeout: 1_200_000 }, () => {
  let k8s: EnrolledCluster;
  let webhook: TokenWebhook;
  let workspace: Workspace;
  let server: RunningServer;

  before(async () => {
    workspace = new Workspace();
    webhook = await TokenWebhook.start();
    k8s = await EnrolledCluster.start({ apiAudience: unlisted, tokenWebhook: webhook.url });
    await Promise.all(clusters.map((name) => k8s.writeReviewer(reviewerOf(name))));
    server = await startServer(workspace, {
      programs: sigilPrograms,
      settings: [
        'ratelimit { attestation = false }',
        'enrollment { production = true, refusals_per_second = 1 }',
      ],
      plugins: [pluginOf(clusters.map((name) => clusterBlock(name, reviewerOf(name))))],
    });
    await k8s.pod('agent-1');
    await Promise.all(clusters.map((name) => bindProfile(server, name, 'sigil')));
  });
  after(async () => {
    await workspace.dispose();
    await k8s.stop();
    await webhook.stop();
  });

  const reviewerOf = (cluster: string) => workspace.path(`reviewer-${cluster}.conf`);

  function clusterBlock(name: string, kubeConfig: string, audience = 'sigil', more = ''): string {
    return `"${name}" = {
      service_account_allow_list = ["spire:spire-agent"]
      audience = ["${audience}"]
      kube_config_file = ${JSON.stringify(kubeConfig)}
      enrollment_profile = "${name}"
      ${more}
    }`;
  }

  const pluginOf = (blocks: readonly string[]) =>
    `NodeAttestor "k8s_psat" { plugin_data { clusters = { ${blocks.join('\n')} } } }`;

  async function bindProfile(at: RunningServer, name: string, audience: string): Promise<void> {
    for (const line of [`create -audience ${audience} ${names} -container agent`, 'bind -yes']) {
      const [verb = '', ...flags] = line.split(' ');
      const words = ['enrollment', 'profile', verb, '-name', name, ...flags];
      const { code, stderr } = await at.cli(...words);
      assert.equal(code, 0, stderr);
    }
  }

  function attest(token: string, cluster = 'real', at = server): Promise<Enrolled> {
    return attestOnce(at, 'k8s_psat', JSON.stringify({ cluster, token }));
  }

  /** Creates a pod on its own node, and returns the user of its service account token. */
  async function userOf(pod: string): Promise<WebhookUser> {
    await k8s.pod(pod, { node: pod, withNode: true });
    const [uid, podUid, nodeUid] = await Promise.all([
      k8s.uidOf('sa', 'spire-agent'),
      k8s.uidOf('pod', pod),
      k8s.kubectl('get', 'node', pod, '-o', 'jsonpath={.metadata.uid}'),
    ]);
    const extra = { 'pod-name': pod, 'pod-uid': podUid, 'node-name': pod, 'node-uid': nodeUid };
    return {
      username: `system:serviceaccount:${namespace}:spire-agent`,
      uid,
      groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`],
      extra: Object.fromEntries(
        Object.entries(extra).map(([key, value]) => [
          `authentication.kubernetes.io/${key}`,
          [value],
        ]),
      ),
    };
  }

  test('ENR-10 ENR-11 ENR-14 SA-2 SA-3 unexpected groups, UIDs, nodes and user names from a webhook authenticator are refused', async () => {
    const user = await userOf('exotic');
    const [first, second = ''] = user.groups;
    const extraWith = (key: string, values: readonly string[]) => ({
      ...user,
      extra: { ...user.extra, [`authentication.kubernetes.io/${key}`]: values },
    });
    const exotic: readonly (readonly [string, WebhookUser])[] = [
      ['ENR_GROUPS_MISMATCH', { ...user, groups: [...user.groups, 'system:masters'] }],
      ['ENR_GROUPS_MISMATCH', { ...user, groups: [...user.groups, 'engineers'] }],
      ['ENR_GROUPS_MISMATCH', { ...user, groups: [second] }],
      ['ENR_GROUPS_MISMATCH', { ...user, groups: [first ?? '', `${String(first)}:kube-system`] }],
      ['ENR_SA_UID_MISMATCH', { ...user, uid: 'made-up' }],
      ['ENR_NODE_MISMATCH', extraWith('node-uid', ['made-up'])],
      ['ENR_NODE_MISMATCH', extraWith('node-name', ['n1'])],
    ];
    for (const [code, reviewed] of exotic) {
      assert.equal(
        await codeOf(server, attest(webhook.tokenOf(reviewed))),
        code,
        JSON.stringify(reviewed),
      );
    }
    for (const username of ['alice', `${user.username}:x`, 'a:b:spire:spire-agent']) {
      await assert.rejects(attest(webhook.tokenOf({ ...user, username })), {
        code: 'INTERNAL',
        message: /unexpected username format/,
      });
    }
    // Below Kubernetes 1.30 a token does not name its node.
    const { agentId } = await attest(webhook.tokenOf(extraWith('node-uid', [])));
    assert.match(agentId, /k8s_psat\/real\//);
    await attest(webhook.tokenOf(user));
  });

  test('ENR-5 no token is sent while the kubeconfig names another URL or CA', async (t) => {
    await k8s.pod('swapped', { node: 'n2' });
    const enrolled = await attest(await k8s.token('swapped'));
    const relay = await relayTo(k8s.cluster.apiUrl);
    t.after(() => {
      relay.close();
    });
    const otherCa = workspace.path('other-ca.pem');
    writeFileSync(otherCa, (await createKubePki()).caPem);
    const bothCas = workspace.path('both-cas.pem');
    writeFileSync(
      bothCas,
      readFileSync(k8s.cluster.caPath, 'utf8') + readFileSync(otherCa, 'utf8'),
    );
    const { port } = new URL(k8s.cluster.apiUrl);
    const variants: readonly object[] = [
      // The same API server under another name, for which its certificate is valid.
      { server: `https://localhost:${port}` },
      { server: `https://127.0.0.1:${relay.port}` },
      { 'certificate-authority': otherCa },
      { 'certificate-authority': bothCas },
      { 'certificate-authority': undefined, 'insecure-skip-tls-verify': true },
    ];
    for (const fields of variants) {
      await k8s.writeReviewer(reviewerOf('real'), { clusterFields: { ...fields } });
      const token = await k8s.token('swapped');
      const cost = await costOf(k8s, async () => {
        const refused = 'ENR_API_SERVER_MISMATCH heals';
        assert.equal(await codeOf(server, attest(token)), refused, JSON.stringify(fields));
      });
      assert.deepEqual(cost, { reviews: 0, pods: 0, nodes: 0 });
      // Enrolled agents keep working meanwhile.
      await syncOnce(server, enrolled);
    }
    const drift = await server.cli('enrollment', 'drift', '-profile', 'real');
    assert.match(drift.stdout, /ENR_API_SERVER_MISMATCH/);
    await k8s.writeReviewer(reviewerOf('real'));
    assert.equal((await attest(await k8s.token('swapped'))).agentId, enrolled.agentId);
    assert.equal(relay.connections(), 0);
  });

  test('a flood of refused enrollments stays within the API request limit and does not affect another cluster', async () => {
    await k8s.pod('calm', { node: 'n3' });
    const valid = await k8s.token('calm');
    // The first enrollment of a profile also probes its audience.
    await attest(valid, 'calm');
    const attempts = 200;
    const askedBefore = webhook.asked.length;
    const startMs = performance.now();
    let calmEnrollments = 0;
    let ended = false;
    const calm = async () => {
      for (; !ended || calmEnrollments < 5; calmEnrollments++) await attest(valid, 'calm');
    };
    const flood = async () => {
      const results: PromiseSettledResult<unknown>[] = [];
      for (let at = 0; at < attempts; at += 50) {
        const tokens = Array.from({ length: 50 }, (_, more) => `garbage.${at + more}.x`);
        results.push(
          ...(await Promise.allSettled(tokens.map((token) => attest(token, 'flooded')))),
        );
      }
      ended = true;
      return results;
    };
    let results: readonly PromiseSettledResult<unknown>[] = [];
    const cost = await costOf(k8s, async () => {
      [results] = await Promise.all([flood(), calm()]);
    });
    assert.ok(results.every(({ status }) => status === 'rejected'));
    // The limit is a burst of 25, then one per second. The webhook sees each review, so it gives an
    // independent count.
    const seconds = (performance.now() - startMs) / 1000;
    const allowed = 25 + Math.ceil(seconds);
    const garbage = webhook.asked.slice(askedBefore).filter((token) => token.startsWith('garbage'));
    assert.ok(garbage.length >= 25 && garbage.length <= allowed, `${garbage.length} of ${allowed}`);
    assert.equal(new Set(garbage).size, garbage.length, 'no token is asked about twice');
    assert.deepEqual(cost, {
      reviews: garbage.length + calmEnrollments,
      pods: calmEnrollments,
      nodes: calmEnrollments,
    });
    const logged = server.process.output.match(
      /Too many failed enrollments; refusing enrollments/g,
    );
    // The line is logged once, and again after every ten seconds.
    assert.ok(
      logged !== null && logged.length <= 1 + Math.floor(seconds / 10),
      `${logged?.length ?? 0} lines in ${seconds} s`,
    );
    // A valid agent of the flooded cluster competes for the same limit, and eventually enrolls.
    await eventually('a good agent of the flooded cluster enrolls', () =>
      attest(valid, 'flooded').then(
        () => true,
        () => undefined,
      ),
    );
  });

  test('ENR-26 probing finds an unlisted audience of the API server, at the first enrollment and at startup', async () => {
    const probe = workspace.path('probe-token');
    writeFileSync(probe, await k8s.token('agent-1', 'spire-agent', [unlisted]));
    await k8s.writeReviewer(reviewerOf('asking'));
    await k8s.writeReviewer(reviewerOf('telling'), {
      audiences: ['https://kubernetes.default.svc', unlisted],
    });
    const port = await freePort();
    const serverWith = (production: boolean, reviewer: string, more = '') =>
      new RunningServer(
        workspace,
        {
          name: 'asking',
          programs: sigilPrograms,
          settings: [`enrollment { production = ${production} }`],
          plugins: [pluginOf([clusterBlock('asking', reviewerOf(reviewer), unlisted, more)])],
        },
        port,
      );
    const withProbe = `probe_token_path = ${JSON.stringify(probe)}`;
    const attempt = async (at: RunningServer) =>
      codeOf(at, attest(await k8s.token('agent-1', 'spire-agent', [unlisted]), 'asking', at));
    // The only token to probe with is the reviewer's, which does not have that audience.
    const asking = serverWith(true, 'asking');
    await asking.start();
    await bindProfile(asking, 'asking', unlisted);
    assert.equal(await attempt(asking), 'ENR_AUDIENCE_NOT_SEPARATE heals');
    await asking.process.stop();
    for (const [reviewer, more] of [
      ['asking', withProbe],
      ['telling', ''],
    ] as const) {
      const refused = serverWith(true, reviewer, more);
      await assert.rejects(refused.start());
      assert.match(
        refused.process.output,
        /enrollment audience is one of the API server: \\?"https:\/\/oidc\.cluster\.test\\?" of \\?"asking\\?"/,
      );
      assert.equal((await refused.process.ended()).code, 1);
    }
    const warned = serverWith(false, 'asking', withProbe);
    await warned.start();
    assert.match(
      warned.process.output,
      /The enrollment audience is one of the API server.*oidc\.cluster\.test/,
    );
    assert.equal(await attempt(warned), 'ENR_AUDIENCE_NOT_SEPARATE heals');
    await warned.process.stop();
  });
});

/** Starts a TCP relay to an API server that counts its connections. */
async function relayTo(url: string) {
  const { hostname: host, port } = new URL(url);
  const clients: Socket[] = [];
  const relay = createServer((client) => {
    clients.push(client);
    const upstream = connect({ host, port: Number(port) });
    for (const [one, other] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      one.on('error', () => other.destroy()).pipe(other);
    }
  });
  relay.listen(0, '127.0.0.1');
  await once(relay, 'listening');
  return {
    port: (relay.address() as AddressInfo).port,
    connections: () => clients.length,
    close() {
      relay.close();
      for (const client of clients) client.destroy();
    },
  };
}
