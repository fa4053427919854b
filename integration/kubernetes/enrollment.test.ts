import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { DatabaseSync } from 'node:sqlite';
import { hasCode } from '../../common/errors/spiffe-error.ts';
import { RunningAgent } from '../harness/agent.ts';
import { eventually, when } from '../harness/poll.ts';
import { sigilPrograms, runCli } from '../harness/programs.ts';
import { projectRoot } from '../harness/project.ts';
import { startServer, type RunningServer } from '../harness/server.ts';
import { Workspace } from '../harness/workspace.ts';
import { freePort } from '../../testkit/network/free-port.ts';
import { spire } from '../spire/peers.ts';
import { reasonToSkip } from './cluster/cluster.ts';
import { attestOnce, callWithBearer, syncOnce, type Enrolled } from './enroll.ts';
import { account, approved, EnrolledCluster, type PodOptions } from './enrolled-cluster.ts';
import { codeOf as refusalCodeOf, costOf } from './refusals.ts';

const waiting: PodOptions = { state: { waiting: { reason: 'CrashLoopBackOff' } } };
const ended: PodOptions = { state: { terminated: { exitCode: 0 } } };
const otherImage = `sha256:${'b2'.repeat(32)}`;
const unowned: PodOptions = { owned: false, imageId: otherImage };
const invalid: PodOptions = { ...unowned, account: 'other' };
const mustReattest = { code: 'AGENT_MUST_REATTEST' };

suite(
  'enrollment profiles on a real API server',
  { skip: reasonToSkip(), timeout: 1_200_000 },
  () => {
    let k8s: EnrolledCluster;
    let workspace: Workspace;
    let server: RunningServer;
    let metricsPort: number;
    const answers: string[] = [];

    before(async () => {
      workspace = new Workspace();
      const starting = EnrolledCluster.start();
      [k8s, metricsPort] = await Promise.all([starting, freePort()]);
      server = await startServer(workspace, {
        programs: sigilPrograms,
        settings: [
          'ratelimit { attestation = false }',
          'audit_log_enabled = true',
          'enrollment { production = true, drift_interval = "1s" }',
        ],
        plugins: [clusterBlock()],
        sections: [`telemetry { Prometheus { host = "127.0.0.1", port = ${metricsPort} } }`],
      });
    });
    after(async () => {
      await workspace.dispose();
      await k8s.stop();
    });

    function clusterBlock(): string {
      const cluster = (name: string) => `"${name}" = {
      service_account_allow_list = ["spire:spire-agent", "spire:other"]
      audience = ["sigil"]
      kube_config_file = ${JSON.stringify(k8s.reviewerPath)}
      enrollment_profile = "${name}"
    }`;
      return `NodeAttestor "k8s_psat" { plugin_data { clusters = {
      ${cluster('real')}
      ${cluster('second')}
    } } }`;
    }

    /** Runs a server command. Its output is searched for leaked tokens at the end. */
    async function run(line: string) {
      const result = await server.cli(...line.split(' '));
      answers.push(result.stdout, result.stderr);
      return result;
    }

    async function ok(line: string): Promise<string> {
      const { code, stdout, stderr } = await run(line);
      assert.equal(code, 0, `${line}: ${stdout}${stderr}`);
      return stdout;
    }

    const update = (flags: string) => ok(`enrollment profile update -name real ${flags}`);

    function attest(token: string, more: object = {}): Promise<Enrolled> {
      return attestOnce(server, 'k8s_psat', JSON.stringify({ cluster: 'real', token, ...more }));
    }

    /** Returns the refusal code. The agent's error is searched for leaked tokens at the end. */
    function codeOf(attempt: Promise<unknown>): Promise<string> {
      const noted = attempt.catch((error: unknown) => {
        answers.push(String(error));
        throw error;
      });
      return refusalCodeOf(server, noted);
    }

    /** Attests from a new pod on a new node, so that no other agent occupies it. */
    async function attemptBy(name: string, options: PodOptions = {}, audiences?: string[]) {
      await k8s.pod(name, { node: name, withNode: true, ...options });
      return attest(await k8s.token(name, options.account, audiences));
    }

    test('ENR-5 enrollment is refused while the profile is missing or staged', async () => {
      await k8s.pod('first');
      const token = await k8s.token('first');
      assert.equal(await codeOf(attest(token)), 'ENR_PROFILE_UNKNOWN heals');
      const flags =
        '-audience sigil -namespace spire -serviceAccount spire-agent -daemonSet spire-agent';
      const all = `${flags} -container agent`;
      const dry = await ok(`enrollment profile create -name real -cluster real ${all} -dry-run`);
      assert.match(dry, /dry run: nothing was written/);
      assert.equal(await codeOf(attest(token)), 'ENR_PROFILE_UNKNOWN heals');
      const made = await ok(`enrollment profile create -name real -cluster real ${all}`);
      assert.match(
        made,
        /State +: staged\nReady +: no, missing: service account UID, DaemonSet UID/,
      );
      await ok(`enrollment profile create -name second -cluster second ${all} -replayLimit`);
      assert.equal(await codeOf(attest(token)), 'ENR_PROFILE_NOT_READY heals');
    });

    test('ENR-26 a profile with an audience of the API server is not saved', async () => {
      for (const audience of [
        'https://kubernetes.default.svc',
        'HTTPS://kubernetes.default.svc/',
      ]) {
        const line = `enrollment profile update -name real -audience ${audience}`;
        const { code, stderr } = await run(line);
        assert.equal(code, 1);
        assert.match(stderr, /is one of the API server; enrollment needs one of its own/);
      }
    });

    test('ENR-6 ENR-7 bind shows the values from the cluster, writes nothing unless confirmed, and cannot be repeated', async () => {
      const dry = await ok('enrollment profile bind -name real -dry-run');
      const [sa, ds] = [await k8s.uidOf('sa', 'spire-agent'), await k8s.uidOf('ds', 'spire-agent')];
      assert.ok(
        dry.includes(sa) && dry.includes(ds) && dry.includes(`config:sha256:${approved}`),
        dry,
      );
      const unconfirmed = await run('enrollment profile bind -name real');
      assert.equal(unconfirmed.code, 1);
      assert.match(unconfirmed.stderr, /not confirmed, nothing was bound/);
      assert.match(await ok('enrollment profile show -name real'), /State +: staged/);
      assert.match(
        await ok('enrollment profile bind -name real -yes'),
        /State +: bound\nReady +: yes/,
      );
      const bound = await ok('enrollment profile show -name real');
      const again = await run('enrollment profile bind -name real -yes');
      assert.match(again.stderr, /FailedPrecondition desc = profile "real" has no staged version/);
      assert.equal(await ok('enrollment profile show -name real'), bound);
    });

    test('ENR-4 SA-7 payload fields other than cluster and token are ignored', async () => {
      const token = await k8s.token('first');
      const forged = {
        api_server: 'https://evil.test',
        node_name: 'n3',
        service_account_uid: 'x',
        daemon_set_uid: 'x',
      };
      const { agentId } = await attest(token, forged);
      const nodeUid = await k8s.kubectl('get', 'node', 'n1', '-o', 'jsonpath={.metadata.uid}');
      assert.equal(agentId, `spiffe://demo.test/spire/agent/k8s_psat/real/${nodeUid}`);
      await server.process.printed(/Ignored unknown fields in an attestation payload.*api_server/);
      assert.doesNotMatch(await ok('enrollment profile show -name real -all'), /: x$/m);
    });

    test('ENR-3 SA-3 an enrollment token authorizes no other method', async () => {
      for (const error of await callWithBearer(server, await k8s.token('first'))) {
        // As in SPIRE 1.15, which never returns UNAUTHENTICATED.
        assert.ok(hasCode(error, 'PERMISSION_DENIED'), String(error));
        assert.match(error.message, /^authorization denied for method/);
      }
    });

    // The ENR-33 rows have one defect fewer each time: the first failing check in the fixed order
    // gives the code.
    const refusals: readonly (readonly [string, string, string, PodOptions, string[]?])[] = [
      [
        'ENR-8 SA-9',
        'ENR_AUDIENCE_MISMATCH',
        'of a token for two audiences',
        {},
        ['sigil', 'vault'],
      ],
      ['ENR-9', 'ENR_SUBJECT_MISMATCH', 'of another service account', { account: 'other' }],
      ['ENR-13', 'ENR_CONTAINER_NOT_RUNNING heals', 'whose container waits', waiting],
      ['ENR-13', 'ENR_CONTAINER_NOT_RUNNING heals', 'whose container has ended', ended],
      ['ENR-13', 'ENR_CONTAINER_NOT_RUNNING heals', 'without a status', { reported: false }],
      ['ENR-16', 'ENR_OWNER_MISMATCH', 'without a controller', { owned: false }],
      ['ENR-17', 'ENR_DIGEST_MISMATCH', 'with another image', { imageId: otherImage }],
      ['ENR-17', 'ENR_DIGEST_UNKNOWN heals', 'without an image ID', { imageId: '' }],
      [
        'ENR-33',
        'ENR_AUDIENCE_MISMATCH',
        'with all defects',
        { ...invalid, ...waiting },
        ['sigil', 'x'],
      ],
      [
        'ENR-33',
        'ENR_SUBJECT_MISMATCH',
        'with all defects but the first',
        { ...invalid, ...waiting },
      ],
      [
        'ENR-33',
        'ENR_CONTAINER_NOT_RUNNING heals',
        'with all defects but the first two',
        { ...unowned, ...waiting },
      ],
      ['ENR-33', 'ENR_OWNER_MISMATCH', 'with all defects but the first three', unowned],
    ];
    suite('refusals, each with a separate pod', { concurrency: 4 }, () => {
      for (const [at, [id, code, what, options, audiences]] of refusals.entries()) {
        test(`${id} ${code}: a pod ${what}`, async () => {
          const name = `refused-${at}`;
          assert.equal(await codeOf(attemptBy(name, options, audiences)), code);
          await k8s.remove(name);
        });
      }
    });

    test('ENR-17 a manifest digest matches in both the containerd and the Docker format', async () => {
      for (const [at, prefix] of ['repo/agent@', 'docker-pullable://repo/agent@'].entries()) {
        await attemptBy(`shape-${at}`, { imageId: `${prefix}sha256:${approved}` });
        await k8s.remove(`shape-${at}`);
      }
    });

    test('ENR-13 F2 a terminating pod is refused although its token review still succeeds', async () => {
      await attemptBy('grace');
      await k8s.inNamespace('delete', 'pod', 'grace', '--wait=false');
      assert.equal(await codeOf(attest(await k8s.token('grace'))), 'ENR_POD_TERMINATING');
      await k8s.remove('grace');
    });

    test('ENR-12 the token of a pod that was recreated under its name is refused', async () => {
      await attemptBy('reborn');
      const token = await k8s.token('reborn');
      // The API server now caches the successful review for some seconds.
      await attest(token);
      await k8s.remove('reborn');
      await k8s.pod('reborn', { node: 'reborn' });
      await assert.rejects(attest(token), { message: /pod UID mismatch for pod "reborn"/ });
      await k8s.remove('reborn');
    });

    test('ENR-14 SA-1 a node that was recreated under the same name is refused', async () => {
      await attemptBy('moved');
      const token = await k8s.token('moved');
      await k8s.kubectl('delete', 'node', 'moved');
      await k8s.cluster.apply({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'moved' } });
      assert.equal(await codeOf(attest(token)), 'ENR_NODE_MISMATCH');
      await k8s.remove('moved');
    });

    test('SA-8 the token of a Secret, which is bound to no pod, is refused', async () => {
      await k8s.cluster.apply({
        apiVersion: 'v1',
        kind: 'Secret',
        type: 'kubernetes.io/service-account-token',
        metadata: {
          name: 'legacy',
          namespace: 'spire',
          annotations: { 'kubernetes.io/service-account.name': 'spire-agent' },
        },
      });
      const unbound = ['create', 'token', 'spire-agent', '--audience', 'sigil'];
      const token = (
        await k8s.inNamespace(
          ...unbound,
          '--bound-object-kind',
          'Secret',
          '--bound-object-name',
          'legacy',
        )
      ).trim();
      k8s.tokens.push(token);
      await assert.rejects(attest(token), { code: 'INTERNAL', message: /missing pod name$/ });
    });

    test('ENR-19 a second pod on a node is refused while the first runs, and accepted once the first is terminating', async () => {
      const first = await attemptBy('node-a', { node: 'node-a' });
      await k8s.pod('node-a-2', { node: 'node-a' });
      const attempt = async () => attest(await k8s.token('node-a-2'));
      assert.equal(await codeOf(attempt()), 'ENR_NODE_OCCUPIED heals');
      await syncOnce(server, first);
      // As in a rolling update: the new pod does not have to wait until the old one has terminated.
      await k8s.inNamespace('delete', 'pod', 'node-a', '--wait=false');
      assert.equal((await attempt()).agentId, first.agentId);
      await assert.rejects(syncOnce(server, first), { code: 'AGENT_NOT_ACTIVE' });
      await k8s.remove('node-a');
    });

    test('ENR-19 evicting the agent frees its node immediately', async () => {
      const { agentId } = await attemptBy('node-b', { node: 'node-b' });
      await k8s.pod('node-b-2', { node: 'node-b' });
      const attempt = async () => attest(await k8s.token('node-b-2'));
      assert.equal(await codeOf(attempt()), 'ENR_NODE_OCCUPIED heals');
      await ok(`agent evict -spiffeID ${agentId}`);
      await attempt();
      await Promise.all([k8s.remove('node-b'), k8s.remove('node-b-2')]);
    });

    test('ENR-15 ENR-20 ENR-21 descriptions and added digests change nothing for agents; a required label makes them attest again', async () => {
      const agent = await attemptBy('bumped', { labels: { tier: 'gold' } });
      await update('-description new');
      await update(`-addDigest manifest:sha256:${'c3'.repeat(32)}`);
      await syncOnce(server, agent);
      const dry = await update('-requiredLabel tier=gold -dry-run');
      assert.match(dry, /A new version is in force \(dry run[^\n]*\n\d+ agents must attest again/);
      await syncOnce(server, agent);
      await update('-requiredLabel tier=gold');
      await assert.rejects(syncOnce(server, agent), mustReattest);
      await syncOnce(server, await attest(await k8s.token('bumped')));
      // Every check runs at every attestation.
      await k8s.inNamespace('label', 'pod', 'bumped', 'tier-');
      assert.equal(await codeOf(attest(await k8s.token('bumped'))), 'ENR_LABEL_MISMATCH');
      await update('-noLabels');
      await k8s.remove('bumped');
    });

    test('ENR-18 a pod that differs from a pinned setting is refused', async () => {
      await update('-assert hostPID=true');
      assert.equal(
        await codeOf(attemptBy('unpinned', { hostPID: false })),
        'ENR_POD_SPEC_MISMATCH',
      );
      await k8s.remove('unpinned');
      await update('-noAsserts');
    });

    test('ENR-8 a token with two audiences is accepted when exactAudience is off', async () => {
      await update('-exactAudience=false');
      await attemptBy('two-audiences', {}, ['sigil', 'vault']);
      await k8s.remove('two-audiences');
      await update('-exactAudience=true');
    });

    test('ENR-32 the same token cannot create a second agent in another configured cluster', async () => {
      await k8s.pod('twice', { node: 'n2' });
      await ok('enrollment profile bind -name second -yes');
      await update('-replayLimit=true');
      const token = await k8s.token('twice');
      const { agentId } = await attest(token);
      assert.equal((await attest(token)).agentId, agentId);
      const elsewhere = JSON.stringify({ cluster: 'second', token });
      const attempt = attestOnce(server, 'k8s_psat', elsewhere);
      assert.equal(await codeOf(attempt), 'ENR_TOKEN_REPLAYED');
      await k8s.remove('twice');
    });

    test('ENR-2 a join token is refused and not consumed until the fallback is allowed, even while the API server is unreachable', async () => {
      const token = await server.joinToken('spiffe://demo.test/node/fallback');
      const attempt = () => attestOnce(server, 'join_token', token);
      assert.equal(await codeOf(attempt()), 'ENR_FALLBACK_NOT_ALLOWED');
      await k8s.cluster.withoutApiServer(async () => {
        assert.equal(await codeOf(attempt()), 'ENR_FALLBACK_NOT_ALLOWED');
        await update('-bootstrapFallback=true');
        await ok('enrollment profile update -name second -bootstrapFallback=true');
        await syncOnce(server, await attempt());
      });
      await assert.rejects(attempt(), { code: 'INVALID_ARGUMENT' });
      await update('-bootstrapFallback=false');
      await ok('enrollment profile update -name second -bootstrapFallback=false');
    });

    test('ENR-31 SA-5 the audit log records accepted and refused enrollments with identifiers and reason', async () => {
      await attemptBy('audited');
      const uid = await k8s.uidOf('pod', 'audited');
      await k8s.report('audited', { imageId: `sha256:${'d4'.repeat(32)}` });
      await codeOf(attest(await k8s.token('audited')));
      const lines = await eventually('both calls are in the audit log', () => {
        const found = server.process.output
          .split('\n')
          .filter((line) => line.includes('API accessed') && line.includes(uid));
        return found.length >= 2 ? found : undefined;
      });
      assert.equal(lines.length, 2);
      for (const field of ['service_account_uid', 'node_uid', 'profile_version', 'credential_id']) {
        for (const line of lines) assert.ok(line.includes(field), `${field} in ${line}`);
      }
      assert.match(lines[0] ?? '', /decision=accepted/);
      assert.match(lines[1] ?? '', /decision=refused.*ENR_DIGEST_MISMATCH|ENR_DIGEST_MISMATCH/);
    });

    test('drift lists and counts the agent whose image changed, without stopping it', async () => {
      const json = JSON.parse(await ok('enrollment drift -output json')) as {
        drifts: { pod: string; code: string; agent_id: string }[];
      };
      const found = json.drifts.filter(({ pod }) => pod === 'audited');
      assert.ok(
        found.some(({ code }) => code === 'ENR_DIGEST_MISMATCH'),
        JSON.stringify(found),
      );
      assert.match(found[0]?.agent_id ?? '', /k8s_psat\/real\//);
      await eventually('the metric counts it', async () => {
        const text = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
        answers.push(text);
        return when(/enrollment_drift\{[^}]*profile="real"[^}]*\} [1-9]/.test(text));
      });
      await k8s.remove('audited');
    });

    test('check explains a live pod: what passes, what fails, and what to do', async () => {
      await k8s.pod('explained', { owned: false, node: 'n3' });
      const { code, stdout } = await run('enrollment check -profile real -pod spire/explained');
      assert.equal(code, 1);
      assert.match(stdout, /^Pod spire\/explained would be refused by profile real version \d+\n/);
      assert.match(
        stdout,
        /FAIL ENR-16 +controlling DaemonSet +ENR_OWNER_MISMATCH\n +found[^]*?to do:/,
      );
      assert.match(stdout, /ok +ENR-17 +image digest/);
      const missing = await run('enrollment check -profile real -pod spire/nobody');
      assert.match(missing.stderr, /there is no pod "spire\/nobody"/);
      await k8s.remove('explained');
    });

    const programs = [
      ['ours', 'n1', sigilPrograms],
      ['spire', 'n2', spire],
    ] as const;
    test('Sigil and SPIRE agents enroll, and re-attest within a sync after a new profile version', async () => {
      await k8s.remove('first');
      const start = async ([name, node, program]: (typeof programs)[number]) => {
        await k8s.pod(name, { node });
        const tokenPath = workspace.path(`${name}-token`);
        writeFileSync(tokenPath, await k8s.token(name));
        const nodeAttestor = `"k8s_psat" { plugin_data { cluster = "real", token_path = "${tokenPath}" } }`;
        const agent = new RunningAgent(workspace, server, {
          nodeAttestor,
          name,
          programs: program,
        });
        writeFileSync(agent.bundlePath, await server.bundlePem());
        await agent.start();
        return { agent, uid: await k8s.uidOf('pod', name) };
      };
      const agents = await Promise.all(programs.map(start));
      const attested = (uid: string) =>
        server.process.output
          .split('\n')
          .filter((line) => line.includes('attestation request completed') && line.includes(uid))
          .length;
      const before = agents.map(({ uid }) => attested(uid));
      await update('-requiredLabel app=agent');
      // A regular renewal comes only at half of the X509-SVID's lifetime, far later than this test
      // waits.
      await Promise.all(
        agents.map(({ uid }, at) =>
          eventually('it attests again', () => when(attested(uid) > Number(before[at]))),
        ),
      );
      // The server logs an attestation before the agent has its result.
      for (const { agent } of agents) {
        await eventually('the agent is healthy', async () => {
          agent.process.assertRunning();
          return when((await agent.cli('healthcheck')).code === 0);
        });
      }
      await Promise.all(agents.map(({ agent }) => agent.process.stop()));
    });

    test('ENR-10 SA-1 a recreated service account and DaemonSet are refused until they are bound again', async () => {
      await k8s.inNamespace('delete', 'serviceaccount', 'spire-agent');
      await k8s.cluster.apply(account('spire-agent'));
      assert.equal(await codeOf(attemptBy('new-account')), 'ENR_SA_UID_MISMATCH');
      await update('-rebind');
      assert.equal(await codeOf(attest(await k8s.token('new-account'))), 'ENR_SA_UID_MISMATCH');
      await ok('enrollment profile bind -name real -yes');
      await attest(await k8s.token('new-account'));
      await k8s.recreateDaemonSet();
      assert.equal(await codeOf(attemptBy('new-set')), 'ENR_OWNER_MISMATCH');
    });

    test('an enrollment costs one token review, one pod read and one node read, and a repeated refusal costs none', async () => {
      const token = await k8s.token('new-account');
      const refused = await k8s.token('new-set');
      assert.deepEqual(await costOf(k8s, () => attest(token)), { reviews: 1, pods: 1, nodes: 1 });
      const attempt = () => codeOf(attest(refused));
      assert.equal(await attempt(), 'ENR_OWNER_MISMATCH');
      assert.deepEqual(await costOf(k8s, attempt), { reviews: 0, pods: 0, nodes: 0 });
    });

    test('retiring a profile invalidates its agents and refuses new ones', async () => {
      const agent = await attest(await k8s.token('new-account'));
      await ok('enrollment profile retire -name real');
      await assert.rejects(syncOnce(server, agent), mustReattest);
      assert.equal(await codeOf(attest(await k8s.token('new-account'))), 'ENR_PROFILE_RETIRED');
    });

    test('no signal opens the inspector or writes a heap dump, and production mode refuses Node options that would', async () => {
      const { pid } = server.process;
      for (const signal of ['SIGUSR1', 'SIGUSR2'] as const) process.kill(pid, signal);
      await ok('healthcheck');
      assert.doesNotMatch(server.process.output, /Debugger listening/);
      await assert.rejects(fetch('http://127.0.0.1:9229/json/version'));
      assert.deepEqual(
        readdirSync(projectRoot).filter((name) => /\.(heapsnapshot|heapprofile)$|^core/.test(name)),
        [],
      );
      const command = [process.execPath, '--heapsnapshot-signal=SIGUSR2', 'server/main.ts', 'run'];
      const opened = await runCli([...command, '-config', server.configPath]);
      assert.equal(opened.code, 1);
      assert.match(
        opened.stdout,
        /Node was started with --heapsnapshot-signal, which exposes private keys/,
      );
    });

    test('ENR-31 no token appears in the database, the log, a response or a metric', async () => {
      const files = readdirSync(server.dataDir).map((name) => join(server.dataDir, name));
      const stored = files
        .filter((path) => statSync(path).isFile() && !path.endsWith('keys.json'))
        .map((path) => readFileSync(path).toString('latin1'));
      const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
      const sinks = [...stored, server.process.output, ...answers, metrics];
      assert.ok(stored.length >= 1 && k8s.tokens.length > 20);
      for (const token of k8s.tokens) {
        // Search for the signature, which is the secret part. Header and claims start alike in
        // several tokens.
        const secret = token.split('.')[2] ?? '';
        assert.ok(secret.length > 100);
        assert.ok(sinks.every((sink) => !sink.includes(secret)));
      }
    });

    test('ENR-26 in production the server does not start when an audience was changed by hand in the database', async () => {
      await server.process.stop();
      const database = new DatabaseSync(join(server.dataDir, 'datastore.sqlite3'));
      database.exec('DROP TRIGGER enrollment_profiles_fixed');
      database.exec(
        `UPDATE enrollment_profiles SET spec = replace(spec, '"sigil"', '"https://kubernetes.default.svc"')`,
      );
      database.close();
      await assert.rejects(server.start());
      assert.match(
        server.process.output,
        /enrollment audience is one of the API server: \\?"https:\/\/kubernetes\.default\.svc\\?" of \\?"second\\?"/,
      );
    });
  },
);
