import { createCallerReader } from '../../common/peertracker/peer-tracker.ts';
import { serveUnary } from '../../common/rpc/serve.ts';
import { createRpcServer } from '../../common/rpc/server/rpc-server.ts';
import { holdingsService } from '../../common/rpc/services/server-console.ts';
import { terminalApi } from '../api/console/terminal-api.ts';
import { callerIdOf } from '../authorization/caller.ts';
import { AgentReports } from '../console/agent-reports.ts';
import { History } from '../console/history.ts';
import { keepRecords } from './console-records.ts';
import type { Sources } from '../console/survey/survey.ts';
import type { ServerContext } from '../context.ts';
import type { AgentProgress } from '../fleet/agent-progress.ts';
import type { ServerCache } from './cache.ts';
import type { Feature } from './feature.ts';

/**
 * When `console_socket_path` is set, stores agent reports and a change history, and serves the
 * console on that socket. `progress` gets the reports in any case.
 */
export function startConsole(
  context: ServerContext,
  cache: ServerCache,
  parts: Pick<Sources, 'ca' | 'findFetch' | 'registrars' | 'meshes'>,
  progress: AgentProgress,
): Feature {
  const { clock, config, lifecycle, metrics, version } = context;
  const { consoleSocketPath: path, trustDomain } = config;
  if (path === undefined)
    return {
      methods: [
        serveUnary(holdingsService.Report, (report, call) =>
          Promise.resolve({ next_in_ms: progress.add(callerIdOf(call), report) }),
        ),
      ],
      adminMethods: terminalApi(undefined, clock),
    };
  const log = context.log.child({ subsystem_name: 'console' });
  const reports = new AgentReports();
  const sources: Sources = {
    ...cache,
    ...parts,
    trustDomain,
    version,
    clock,
    log,
    reports,
    socketPath: config.socketPath,
    startedMs: clock.now(),
    history: new History(clock),
    relationships: () => [...cache.relationships.values(), ...config.federation.federatesWith],
  };
  const records = keepRecords({ ...context, log }, cache, sources);
  return {
    methods: [
      serveUnary(holdingsService.Report, (report, call) => {
        const address = call.peer.kind === 'remote' ? call.peer.address : '';
        const usualMs = reports.add(callerIdOf(call), report, clock.now(), address);
        return Promise.resolve({ next_in_ms: progress.add(callerIdOf(call), report) || usualMs });
      }),
    ],
    adminMethods: terminalApi(sources, clock),
    async onServing() {
      await records.loaded;
      const { consoleApi } = await import('../api/console/console-api.ts');
      // The socket serves nothing else, so its file mode is the only authorization needed.
      const server = createRpcServer({
        methods: consoleApi(sources, clock),
        interceptors: [],
        log,
        clock,
        metrics,
      });
      lifecycle.defer('console socket', () => server.close({ graceMs: 1_000 }));
      await server.listenUnix({
        path,
        mode: 0o770,
        folderMode: 0o750,
        trackPeers: createCallerReader(),
      });
      log.info('Serving the console', { address: path, network: 'unix' });
    },
  };
}
