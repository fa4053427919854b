import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { PassThrough, Readable } from 'node:stream';
import type { CliIo } from '../common/cli/command.ts';
import { runCli } from '../common/cli/run-cli.ts';
import { systemClock } from '../common/clock/clock.ts';
import { hasCode, SpiffeError } from '../common/errors/spiffe-error.ts';
import type { KubeObject } from '../common/kube/kube-object.ts';
import { UserCluster, type PodName } from '../common/kube/user-cluster.ts';
import { meshCommands } from '../server/cli/mesh/mesh-commands.ts';
import type { MeshIo } from '../server/cli/mesh/mesh-connection.ts';
import { queryClient } from './query-client.ts';
import { findOutage } from './server-outage.ts';
import { findConsoleLink, type Server } from './server.ts';

interface ClusterChoice {
  readonly context: string;
  readonly kubeconfig: string;
  readonly sigilNamespace: string;
  /** True in the folder of a Compose project, where the user may not expect the cluster. */
  readonly isBesideCompose: boolean;
  /** True if the command changes something, and so always names its target. */
  readonly isChange?: boolean;
  /** Also accepts a server that runs but is not ready, because it can say why. */
  readonly mayBeUnready?: boolean;
}

const usualNamespace = 'sigil';
const serverLabel = 'app.kubernetes.io/name=sigil-server';

/** Returns the server of a cluster. For a user who may not exec in it, the reading commands ask by MeshQuery objects. */
export function findClusterServer(choice: ClusterChoice, io: CliIo): Server {
  const cluster = new UserCluster(choice.kubeconfig, choice.context, io.env);
  let found: ReturnType<typeof findServerPod> | undefined;
  const find = () => (found ??= findServerPod(cluster, choice, io));
  return {
    namespace: cluster.namespace,
    async run(words, { input, stdout, stderr }) {
      const stdin = () => Readable.from(input ? [Buffer.from(input)] : []);
      try {
        const streams = {
          stdin: input && stdin(),
          stdout: streamTo(stdout),
          stderr: streamTo(stderr),
        };
        return await cluster.exec(
          (await find()).pod,
          'sigil-server',
          ['sigil-server', ...words],
          streams,
        );
      } catch (error) {
        const isReading = /^mesh (status|connections|explain|prove|policy)\b/.test(words.join(' '));
        if (!hasCode(error, 'PERMISSION_DENIED')) throw error;
        if (!isReading)
          throw new SpiffeError(
            error.code,
            `this command is for administrators, because it runs in the server's pod: ${error.message}`,
          );
        const meshClient = queryClient(cluster, io.clock ?? systemClock, error);
        const own: MeshIo = {
          env: io.env,
          stdin: stdin(),
          stdout: { write: stdout },
          stderr: { write: stderr },
          meshClient,
        };
        return runCli({ name: 'sigil', version: '', commands: meshCommands, argv: words, io: own });
      }
    },
    async openConsole(localPort) {
      const { pod, server } = await find();
      const containers = server.spec?.['containers'] as readonly { name: string }[];
      if (containers.some(({ name }) => name === 'console'))
        return forwardConsole(cluster, pod, localPort, io);
      throw new SpiffeError(
        'FAILED_PRECONDITION',
        'the console is off; upgrade the chart with --reuse-values --set console.enabled=true',
      );
    },
  };
}

/** Finds a ready server. Says on stderr which, if the user may expect another. */
async function findServerPod(cluster: UserCluster, choice: ClusterChoice, io: CliIo) {
  const named = choice.sigilNamespace || (io.env['SIGIL_NAMESPACE'] ?? '');
  const isContextOpen =
    choice.context === '' && (cluster.hasOtherContexts || choice.isBesideCompose);
  const pods = await listServers(cluster, named).catch((error: unknown) => {
    if (isContextOpen && hasCode(error, 'PERMISSION_DENIED'))
      io.stderr.write(`Using context ${cluster.context}.\n`);
    throw error;
  });
  const server = readyServerOf(pods, cluster.context, named, choice.mayBeUnready);
  const pod = { name: server.metadata.name, namespace: server.metadata.namespace ?? '' };
  if (choice.isChange || isContextOpen || pod.namespace !== (named || usualNamespace))
    io.stderr.write(`Using ${pod.namespace}/${pod.name} in context ${cluster.context}.\n`);
  // After a failed upgrade, the old pod only waits, and the cause lies in the new one.
  if (!isReady(server))
    for (const outage of pods.flatMap((other) => findOutage(other) ?? []))
      io.stderr.write(`Warning: ${outage}.\n`);
  return { pod, server };
}

/** Looks in the usual namespace first, because a user of any other could give a pod the server's label. */
async function listServers(cluster: UserCluster, named: string): Promise<readonly KubeObject[]> {
  const pods = await cluster.listPods(named || usualNamespace, serverLabel);
  if (pods.length > 0 || named !== '') return pods;
  return cluster.listPods('', serverLabel).catch((error: unknown) => {
    if (hasCode(error, 'PERMISSION_DENIED')) return [];
    throw error;
  });
}

function isReady({ metadata, status }: KubeObject): boolean {
  const conditions = (status?.['conditions'] ?? []) as { type: string; status: string }[];
  return (
    metadata.deletionTimestamp === undefined &&
    metadata.labels?.['app.kubernetes.io/component'] !== 'maintenance' &&
    conditions.some((one) => one.type === 'Ready' && one.status === 'True')
  );
}

function readyServerOf(
  pods: readonly KubeObject[],
  context: string,
  named: string,
  mayBeUnready = false,
): KubeObject {
  const namespaces = [...new Set(pods.map(({ metadata }) => metadata.namespace))];
  const ready = pods.find(isReady);
  const chosen = ready ?? pods.find((pod) => mayBeUnready && findOutage(pod) === undefined);
  if (chosen !== undefined && namespaces.length === 1) return chosen;
  const causes = pods.map(
    (pod) => findOutage(pod) ?? `"sigil k8s check" says why ${pod.metadata.name} waits`,
  );
  const reason = [
    `context ${context} has no Sigil server${named && ` in namespace ${named}`}; install Sigil, or name its namespace with --sigilNamespace`,
    `no Sigil server in context ${context} is ready: ${causes.join('. ')}`,
  ][namespaces.length];
  throw new SpiffeError(
    'NOT_FOUND',
    reason ??
      `context ${context} has Sigil servers in the namespaces ${namespaces.join(', ')}; choose one with --sigilNamespace`,
  );
}

/**
 * The chart's console asks for a token, so this starts a second one, which a link signs in to. Kubernetes does not end a
 * command whose client has left, but it closes the command's input.
 */
const consoleScript = `exec 3<&0
(read -r _ <&3; kill $$) >/dev/null 2>&1 &
exec sigil-server console -socketPath=/run/sigil/console/api.sock -port=0`;

/** Forwards until this process is ended, or the console exits. */
async function forwardConsole(cluster: UserCluster, pod: PodName, localPort: number, io: CliIo) {
  const [started, failed] = [Promise.withResolvers<URL>(), Promise.withResolvers<never>()];
  const stdin = new PassThrough();
  let output = '';
  const ended = cluster
    .exec(pod, 'console', ['sh', '-c', consoleScript], {
      stdin,
      stdout: streamTo((text) => {
        const link = findConsoleLink((output += text));
        if (link !== undefined) started.resolve(link);
      }),
      stderr: streamTo((text) => io.stderr.write(text)),
    })
    .then((code) => {
      throw new SpiffeError('UNAVAILABLE', `the console in ${pod.name} exited with ${code}`);
    });
  const link = await Promise.race([started.promise, ended]);
  const remotePort = Number(link.port);
  const sockets = new Set<Socket>();
  const listener = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined).on('close', () => sockets.delete(socket));
    cluster.forward(pod, remotePort, socket).catch(failed.reject);
  });
  try {
    await once(listener.listen(localPort, '127.0.0.1'), 'listening');
    link.port = String((listener.address() as AddressInfo).port);
    io.stdout.write(`The console is at ${link.href}\n`);
    io.stderr.write('Press Ctrl-C to close it.\n');
    return await Promise.race([ended, failed.promise]);
  } finally {
    stdin.end();
    listener.close();
    for (const socket of sockets) socket.destroy();
  }
}

function streamTo(write: (text: string) => unknown) {
  return new PassThrough({ encoding: 'utf8' }).on('data', write);
}
