import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually, hangDeadlineMs, when } from '../harness/poll.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { spire } from '../spire/peers.ts';
import { reasonToSkip } from './cluster/cluster.ts';
import { Deployment } from './deployment.ts';

const agents = 'app.kubernetes.io/name=sigil-agent';
const here = (name: string) => new URL(name, import.meta.url).pathname;

interface AgentStatus {
  readonly version: string;
  readonly silent: boolean;
  readonly profile: string;
  readonly profile_version: number;
  readonly evidence: Readonly<Record<string, string>>;
}

suite('enrollment profiles on a real node', { skip: reasonToSkip(), timeout: 1_200_000 }, () => {
  let sigil: Deployment;
  before(async () => {
    sigil = await Deployment.start(['kubectl']);
    await sigil.apply('overlay/hardened');
    await sigil.rolledOut('sigil', 'statefulset/sigil-server');
  });
  after(() => sigil.stop());

  const log = () => sigil.kubectl('-n', 'sigil', 'logs', 'sigil-server-0');
  const count = async (what: string) => (await log()).split(what).length - 1;
  const accepted = '"decision":"accepted"';
  const profile = (verb: string, ...flags: readonly string[]) =>
    sigil.server('enrollment', 'profile', verb, '-name', 'agents', ...flags);

  /** Waits until the server refuses once more with this code. */
  async function refusedAfter(code: string, cause: () => Promise<unknown>): Promise<void> {
    const had = await count(code);
    await cause();
    await eventually(code, async () => when((await count(code)) > had), {
      everyMs: 300,
    });
  }

  async function enrolledAfter(cause: () => Promise<unknown>): Promise<void> {
    const had = await count(accepted);
    await cause();
    await eventually('an agent enrolls', async () => when((await count(accepted)) > had), {
      everyMs: 300,
    });
    await sigil.rolledOut('sigil', 'daemonset/sigil-agent');
  }

  /**
   * Deletes the agent pod and waits until the API server reports its replacement as running. A new
   * pod attests immediately, whereas a refused agent backs off.
   */
  async function replaceAgents(): Promise<void> {
    await sigil.kubectl('-n', 'sigil', 'delete', 'pod', '-l', agents, '--grace-period=1');
    const since = '.status.containerStatuses[?(@.name=="sigil-agent")].state.running.startedAt';
    await eventually('the new agent runs', async () =>
      when((await sigil.podOf('sigil', agents, since)) !== ''),
    );
  }

  const patch = (change: object) =>
    sigil.kubectl('-n', 'sigil', 'patch', 'daemonset', 'sigil-agent', '-p', JSON.stringify(change));
  const inTemplate = (spec: object, more: object = {}) => ({
    spec: { template: { spec }, ...more },
  });

  const job = (...args: readonly string[]) => sigil.kubectl('-n', 'sigil', ...args);
  const jobDone = () =>
    job('wait', '--for=condition=complete', 'job/sigil-profile', `--timeout=${hangDeadlineMs}ms`);
  /** Returns the hex digest of the image that the newest agent runs. */
  const runningImage = () =>
    eventually('the agent reports its image', async () => {
      const imageId = await sigil.podOf('sigil', agents, '.status.containerStatuses[0].imageID');
      return /sha256:([0-9a-f]{64})$/.exec(imageId)?.[1];
    });

  /** Applies the overlay of docs/enrollment.md that binds what was approved beforehand. */
  async function applyOptIn(digest: string): Promise<void> {
    const text = readFileSync(here('../../docs/enrollment.md'), 'utf8');
    const [, overlay = ''] = /^```yaml\n(resources: [^]*?)^```$/m.exec(text) ?? [];
    const folder = join(sigil.cluster.folder, 'opt-in');
    mkdirSync(folder);
    const content = overlay
      .replace('../../manifests/overlays/hardened', relative(folder, here('overlay/hardened')))
      .replace('manifest:sha256:HEX', digest);
    writeFileSync(join(folder, 'kustomization.yaml'), content);
    await sigil.kubectl('apply', '-k', folder);
  }

  const profileIsBound = prerequisite(
    'the Job stages the profile and shows the running image, and agents wait until the profile is bound',
    async () => {
      await jobDone();
      const report = await job('logs', 'job/sigil-profile');
      const hex = await runningImage();
      assert.match(report, new RegExp(`^Image digest +: \\w+:sha256:${hex}$`, 'm'));
      assert.match(
        report,
        /^Cluster +: main$[^]*^Nothing was bound\. If that is what you approved: /m,
      );
      assert.match(await profile('show'), /^State +: staged$/m);
      const checked = async () =>
        sigil.server('enrollment', 'check', '-pod', `sigil/${await sigil.podOf('sigil', agents)}`);
      const early = await checked();
      assert.match(early, /would be enrolled by profile agents version 1 once that is bound\n/);
      assert.match(
        early,
        new RegExp(`ENR-17 +image digest\\s+not bound yet; it is \\w+:sha256:${hex} now`),
      );
      assert.equal(early.match(/to do: /g)?.length, 1);
      await refusedAfter('ENR_PROFILE_NOT_READY', replaceAgents);
      await enrolledAfter(async () => {
        const bound = await profile('bind', '-yes');
        assert.match(bound, new RegExp(`Profile bound and in force[^]*: \\w+:sha256:${hex}\n`));
        await replaceAgents();
      });
      assert.match(await sigil.server('agent', 'list'), /Found 1 attested agent:/);
      assert.match(
        await checked(),
        /^Pod sigil\/\S+ would be enrolled by profile agents version 1\n/,
      );
    },
  );

  test('the agent reports through the port of the overlay, and agent status shows it', async (t) => {
    await profileIsBound(t);
    const status = await eventually('a heartbeat', async () => {
      const text = await sigil.server('agent', 'status', '-output', 'json');
      const [agent] = (JSON.parse(text) as { agents: AgentStatus[] }).agents;
      return agent?.silent === false ? agent : undefined;
    });
    assert.deepEqual([status.profile, status.profile_version], ['agents', 1]);
    assert.deepEqual([status.evidence['node_attestor'], status.version !== ''], ['k8s_psat', true]);
    assert.match(await sigil.server('agent', 'status'), /^Last heartbeat +: (?!\(never\))/m);
  });

  test('the overlay grants all permissions that k8s check requires', async () => {
    const file = ['-config', '/etc/sigil/server.conf', '-expandEnv'];
    const found = await sigil.server('k8s', 'check', ...file);
    assert.match(found, /ok +get daemonsets\.apps in namespace sigil\n/);
    assert.match(found, /\n0 missing, 0 to look at, \d+ fine\.\n/);
  });

  test('processes of the same user cannot read the memory of server or agent, and no signal opens the inspector', async (t) => {
    await profileIsBound(t);
    for (const [target, program] of [
      ['sigil-server-0', 'sigil-server run'],
      ['daemonset/sigil-agent', 'sigil-agent run'],
    ] as const) {
      const within = (...words: readonly string[]) => job('exec', target, '--', ...words);
      // The image has no ps.
      const script = `for one in /proc/[0-9]*; do
        case "$(tr '\\0' ' ' <$one/cmdline 2>/dev/null)" in "node "*"/${program} "*) echo "\${one#/proc/}" ;; esac
      done`;
      const pid = (await within('sh', '-c', script)).trim();
      assert.match(pid, /^\d+$/);
      assert.match(await within('cat', '/proc/self/environ'), /HOSTNAME=/);
      // The kernel also writes no core file for a process that it hides this way.
      await assert.rejects(within('cat', `/proc/${pid}/environ`), /environ: Permission denied/);
      for (const signal of ['-USR1', '-USR2']) await within('sh', '-c', `kill ${signal} ${pid}`);
      assert.doesNotMatch(await job('logs', target), /Debugger listening/);
      assert.equal(
        await sigil.podOf('sigil', agents, '.status.containerStatuses[0].restartCount'),
        '0',
      );
    }
  });

  test('ENR-19 a rolling update replaces the agent under the profile', async (t) => {
    await profileIsBound(t);
    const before = await sigil.podOf('sigil', agents);
    await enrolledAfter(() =>
      sigil.kubectl('-n', 'sigil', 'rollout', 'restart', 'daemonset/sigil-agent'),
    );
    assert.notEqual(await sigil.podOf('sigil', agents), before);
  });

  test('ENR-19 a second agent on a node is refused until the first is gone', async (t) => {
    await profileIsBound(t);
    const first = await sigil.podOf('sigil', agents);
    const surge = {
      updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
    };
    // The second agent needs its own socket folder, or it would fail before attesting.
    const path = '/run/spire/agent-sockets-2';
    const volumes = [{ name: 'sockets', hostPath: { path, type: 'DirectoryOrCreate' } }];
    await refusedAfter('ENR_NODE_OCCUPIED', () => patch(inTemplate({ volumes }, surge)));
    await enrolledAfter(() => sigil.kubectl('-n', 'sigil', 'delete', 'pod', first, '--wait=false'));
  });

  test('ENR-17 an image is refused once its digest is removed, and accepted when it is added again', async (t) => {
    await profileIsBound(t);
    const [, digest = ''] = /Image digest +: (\S+)/.exec(await profile('show')) ?? [];
    const other = `config:sha256:${'0'.repeat(64)}`;
    await refusedAfter('ENR_DIGEST_MISMATCH', () =>
      profile('update', '-addDigest', other, '-removeDigest', digest),
    );
    await enrolledAfter(async () => {
      await profile('update', '-addDigest', digest);
      await replaceAgents();
    });
  });

  test('a real spire-agent enrolls under the profile', async (t) => {
    await profileIsBound(t);
    const folder = spire.agent[0]?.replace(/\/[^/]+$/, '') ?? '';
    const container = {
      name: 'sigil-agent',
      command: ['/spire/spire-agent'],
      volumeMounts: [{ name: 'spire', mountPath: '/spire', readOnly: true }],
    };
    // Remove the one Sigil-specific key, which SPIRE would refuse.
    const config = readFileSync(here('../../manifests/base/agent.conf'), 'utf8').replace(
      /kubelet_certificate_path.*/,
      '',
    );
    await job('create', 'configmap', 'spire-agent', `--from-literal=agent.conf=${config}`);
    const volumes = [
      { name: 'spire', hostPath: { path: folder } },
      { name: 'config', configMap: { name: 'spire-agent' } },
    ];
    await enrolledAfter(() => patch(inTemplate({ containers: [container], volumes })));
    await eventually('it reports its version, which is a separate call', async () => {
      assert.match(await sigil.server('agent', 'list'), /Agent version +: 1\.\d+\.\d+/);
      return true;
    });
  });

  test('ENR-10 ENR-16 SA-1 a recreated DaemonSet and service account are refused until they are bound again', async (t) => {
    await profileIsBound(t);
    await refusedAfter('ENR_SA_UID_MISMATCH', async () => {
      await sigil.kubectl('-n', 'sigil', 'delete', 'daemonset/sigil-agent', 'sa/sigil-agent');
      await sigil.apply('overlay/hardened');
    });
    const drift = await sigil.server('enrollment', 'drift');
    assert.match(drift, /Code +: ENR_SA_UID_MISMATCH[^]*Code +: ENR_OWNER_MISMATCH/);
    await profile('update', '-rebind');
    await job('delete', 'job/sigil-profile');
    await enrolledAfter(async () => {
      await applyOptIn(`config:sha256:${await runningImage()}`);
      await jobDone();
      await replaceAgents();
    });
    assert.match(await job('logs', 'job/sigil-profile'), /^Bound\n[^]*^State +: bound$/m);
    assert.match(await sigil.server('enrollment', 'drift'), /Found 0 drifts/);
  });
});
