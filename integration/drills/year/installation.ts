import { writeFileSync } from 'node:fs';
import { freePort } from '../../../testkit/network/free-port.ts';
import { envoyUnderOwnName, startEnvoy, type RunningEnvoy } from '../../harness/envoy.ts';
import { startHttpService } from '../../harness/http-service.ts';
import { LocalMesh } from '../../harness/local-mesh.ts';
import { when } from '../../harness/poll.ts';
import { upstreamsTo } from '../../harness/sidecar-pair.ts';
import { accepts } from '../../harness/programs.ts';
import { get, Traffic, type TrafficPorts } from '../../harness/traffic.ts';
import type { Workspace } from '../../harness/workspace.ts';
import { ShiftedTime } from './shifted-time.ts';
import { startSite, type Host, type Site, type Version } from './site.ts';

const ids = {
  web: 'spiffe://home.test/web',
  report: 'spiffe://home.test/report',
  api: 'spiffe://partner.test/api',
};

interface InstallationParts {
  readonly time: ShiftedTime;
  readonly home: Site;
  readonly partner: Site;
  readonly mesh: LocalMesh;
  readonly node: Host;
  readonly machine: Host;
  readonly partnerNode: Host;
  readonly envoys: readonly RunningEnvoy[];
  /** The inbound ports of `report`. */
  readonly reportPorts: { readonly http: number; readonly tcp: number };
  /** Where `web` calls `report` and `api`. */
  readonly routes: readonly TrafficPorts[];
}

/**
 * Starts two federated trust domains. `web`, on a node of the first, calls `report` on a machine of
 * that domain's mesh, and `api` on a node of the second. The first node's clock is behind both
 * servers' by `skewMs`, and the machine's is ahead by as much.
 */
export async function startInstallation(workspace: Workspace, version: Version, skewMs: number) {
  const time = new ShiftedTime(workspace);
  const mesh = new LocalMesh(workspace, 'shop', 'home.test');
  const reportPorts = { http: await freePort(), tcp: await freePort() };
  const report = mesh.addWorkload('report', Object.values(reportPorts), [reportPorts.http]).binary;
  const common = { workspace, time, version };
  const [home, partner] = await Promise.all([
    startSite({ ...common, trustDomain: 'home.test', settings: [mesh.serverSetting] }),
    startSite({ ...common, trustDomain: 'partner.test' }),
  ]);
  await Promise.all([federate(workspace, home, partner), federate(workspace, partner, home)]);
  const [node, machine, partnerNode] = await Promise.all([
    home.addNode('node', -skewMs),
    // LocalMesh gives its workloads to the agent of this name.
    home.addMachine('agent', skewMs),
    partner.addNode('partner-node'),
  ]);
  const [web, api] = await Promise.all([
    register(workspace, home, node, ids.web, partner),
    register(workspace, partner, partnerNode, ids.api, home),
  ]);

  /** Envoy's timers do not leap, or each leap would end the requests in flight. */
  const withClock = (binary: string, ownSkewMs: number) => {
    const clock = time.addClock({ skewMs: ownSkewMs, firesTimers: false });
    const script = `#!/bin/sh\nexec ${clock.join(' ')} ${binary} "$@"\n`;
    writeFileSync(`${binary}.sh`, script, { mode: 0o755 });
    return `${binary}.sh`;
  };
  const application = await startHttpService(workspace);
  const inbound = (port: number, allow: string, protocol: 'http' | 'tcp' = 'http') => ({
    address: '127.0.0.1',
    port,
    app_port: application.port,
    allow: [allow],
    protocol,
  });
  const apiPort = await freePort();
  const toReport = { pooled: await freePort(), fresh: await freePort() };
  const toApi = { pooled: await freePort(), fresh: await freePort() };
  const upstreams = [
    ...upstreamsTo(ids.report, reportPorts.http, toReport),
    ...upstreamsTo(ids.api, apiPort, toApi).map((to) => ({ ...to, name: `${to.name}_api` })),
  ];
  const envoys = await Promise.all([
    startEnvoy(workspace, withClock(web, -skewMs), {
      node_id: 'web',
      socket_path: node.agent.socketPath,
      bundle_name: 'ALL',
      upstreams,
    }),
    mesh.startEnvoy(withClock(report, skewMs), {
      node_id: 'report',
      socket_path: machine.agent.socketPath,
      inbound: [
        inbound(reportPorts.http, 'spiffe://home.test/*'),
        inbound(reportPorts.tcp, 'spiffe://home.test/*', 'tcp'),
      ],
    }),
    startEnvoy(workspace, withClock(api, 0), {
      node_id: 'api',
      socket_path: partnerNode.agent.socketPath,
      bundle_name: 'ALL',
      inbound: [inbound(apiPort, ids.web)],
    }),
  ]);
  const routes = [toReport, toApi];
  return new Installation({
    time,
    home,
    partner,
    mesh,
    node,
    machine,
    partnerNode,
    envoys,
    reportPorts,
    routes,
  });
}

export class Installation {
  readonly parts: InstallationParts;

  constructor(parts: InstallationParts) {
    this.parts = parts;
  }

  /** Lets time pass, and wakes the processes that run, so that their timers fire. */
  async leap(ms: number): Promise<void> {
    const { time, home, partner } = this.parts;
    time.leap(ms);
    for (const { server, hosts } of [home, partner])
      for (const { socketPath } of [server, ...hosts.map(({ agent }) => agent)])
        await accepts(socketPath);
  }

  /**
   * Waits until every agent and Envoy has an X509-SVID with this much time left, each server has the
   * roots of the other, and calls on new connections work.
   */
  async settle(minLeftMs: number): Promise<void> {
    const { time, home, partner, node, machine, partnerNode, envoys, routes } = this.parts;
    for (const [site, host] of [
      [home, node],
      [home, machine],
      [partner, partnerNode],
    ] as const)
      await time.until(`${host.agentId} has a current X509-SVID`, async () =>
        when((await site.leftMsOf(host)) > minLeftMs),
      );
    for (const { admin, process } of envoys)
      await time.until(`${process.name} has a current X509-SVID`, async () =>
        when(Date.parse((await admin.leaf())?.expiration_time ?? '') - time.now() > minLeftMs),
      );
    await this.exchangeRoots();
    for (const { fresh } of routes)
      await time.until('calls work', async () => when((await get(fresh)).status === 200));
  }

  /** Waits until each server has fetched the current roots of the other. */
  async exchangeRoots(): Promise<void> {
    const { time, home, partner } = this.parts;
    const idsAt = async (holder: Site, owner: Site) =>
      (await holder.roots(owner.trustDomain)).map(({ subjectKeyId }) => subjectKeyId).join();
    for (const [holder, owner] of [
      [home, partner],
      [partner, home],
    ] as const)
      await time.until(`${holder.trustDomain} has the roots of ${owner.trustDomain}`, async () =>
        when((await idsAt(holder, owner)) === (await idsAt(owner, owner))),
      );
  }

  /** Runs `work` while `web` calls both services, and returns the number of calls and the failures. */
  async underTraffic(work: () => Promise<void>): Promise<{ calls: number; failures: string[] }> {
    const traffic = this.parts.routes.map((ports) => new Traffic(ports, 10));
    const stop = () => Promise.all(traffic.map((route) => route.stop()));
    await work().finally(stop);
    const reports = traffic.map((route) => route.report());
    return {
      calls: reports.reduce((sum, { requests }) => sum + requests, 0),
      failures: reports.flatMap(({ failures }) => failures),
    };
  }
}

/** Follows docs/federation.md on the server of `own`. */
async function federate(workspace: Workspace, own: Site, other: Site): Promise<void> {
  const [name, path] = [other.trustDomain, workspace.path(`${other.trustDomain}.pem`)];
  writeFileSync(path, await other.server.bundlePem());
  await own.server.json('bundle', 'set', '-id', name, '-path', path);
  await own.server.json(
    ...['federation', 'create', '-trustDomain', name, '-bundleEndpointProfile', 'https_spiffe'],
    ...['-bundleEndpointURL', `https://127.0.0.1:${other.ports.bundle}`],
    ...['-endpointSpiffeID', `spiffe://${name}/spire/server`],
  );
}

/** Gives an Envoy of this host the ID and the bundle of `other`, and returns its binary. */
async function register(workspace: Workspace, own: Site, host: Host, id: string, other: Site) {
  const binary = envoyUnderOwnName(workspace, `envoy-${own.trustDomain}`);
  await own.server.json(
    ...['entry', 'create', '-spiffeID', id, '-parentID', host.agentId],
    ...['-selector', `unix:path:${binary}`, '-federatesWith', other.trustDomain],
  );
  return binary;
}
