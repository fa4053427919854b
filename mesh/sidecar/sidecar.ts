/**
 * This folder builds the Envoy configuration of sidecars; docs/how-the-mesh-works.md follows a call through it.
 *
 * These constants are shared by the webhook, the agent and running
 * sidecars. Sidecars outlive upgrades, so no value may change. `mesh/cni/sigil-redirect` repeats the user and the ports.
 */
export const sidecar = {
  container: 'sigil-proxy',
  uid: 1337,
  /** Envoy's `--service-cluster`. The agent tells sidecars apart by it. */
  kinds: {
    /** Injected by version 0.2: it gets one listener for each destination. */
    legacy: 'sigil-mesh',
    current: 'sigil-sidecar',
    /** An enforcing policy selected the pod at admission. */
    selectedByPolicy: 'sigil-sidecar-with-policy',
  },
  clusters: {
    agent: 'sigil_agent',
    admin: 'admin',
    /** The name of all mTLS clusters in statistics. Only a legacy sidecar has a cluster of this name. */
    mesh: 'mesh',
    passthrough: 'passthrough',
    signals: 'signals',
    application: 'application',
    applicationAsClient: 'application_as_client',
  },
  /** The internal listener that holds a filter chain for each allowed caller, and the cluster that leads to it. */
  grants: 'grants',
  /** Replaces `grants` until the agent has sent them, in a pod that does not wait for its policies. */
  unrestricted: 'unrestricted',
  /** The filters whose configuration the agent serves; see `mesh/xds/session.ts`. */
  filters: {
    destinations: 'destinations',
    /** The networks in which meshed pods have their addresses. A strict sidecar keeps them without its agent. */
    podNetworks: 'pod_networks',
    /** The same for a permissive sidecar, which forgets them without its agent, and then calls new pods in plaintext. */
    expiringPodNetworks: 'expiring_pod_networks',
    enforcement: 'enforcement',
    /** Looks for the TLS hello of a sidecar of 0.2 on unmarked connections. */
    inspection: 'inspection',
    httpPolicy: 'http_policy',
    application: 'application',
    /** Marks the calls whose HTTP requests share a pool of connections. */
    pooled: 'pooled',
  },
  logs: {
    inbound: 'in',
    failed: 'failed',
    outbound: 'out',
    unreachable: 'unreachable',
    deniedRequest: 'denied_request',
    auditedRequest: 'audited_request',
    openRequest: 'open_request',
    rejectedRequest: 'rejected_request',
  },
  /** Each HTTP port has filter chains of its own in the sidecar. */
  maxHttpPorts: 8,
  /** Marks a sidecar's mTLS. Operating systems start at 64, 128 or 255, and routers only decrement it. */
  hopLimit: 192,
  /** The SO_PRIORITY of a sidecar's outbound connections. Linux derives no such value from IP_TOS. */
  priority: 5,
  /** That of its signals to the rules, and that of its calls to the application before it has grants; see `rule-signals.ts`. */
  signalPriority: 1,
  unrestrictedPriority: 3,
  /** The ALPN name and the server name that tell our TLS from an application's own. */
  protocolName: 'sigil',
  ports: {
    /** On loopback. A call that the rules did not redirect reaches the admin interface. */
    outbound: 15001,
    /** Waits for a TLS hello. The application sees its pod's own address. */
    inbound: 15006,
    /** The sidecar does not listen here: the rules redirect it to `status`, so an answer proves them. */
    rulesCheck: 15020,
    status: 15021,
    firstGrpcProbe: 15022,
    lastGrpcProbe: 15036,
    /** For connections without the hop limit mark. It does not wait for a TLS hello. */
    unmarked: 15037,
    /** As `inbound` and `unmarked`, but the application sees the client's address. */
    inboundAsClient: 15038,
    unmarkedAsClient: 15039,
    last: 15039,
  },
  /** For a pod's 16th to 18th gRPC probe port. Other pods may use them, so they are excluded only where needed. */
  spareGrpcProbePorts: [15002, 15003, 15004],
} as const;

export type MeshMode = 'permissive' | 'strict';

/** An inclusive range of ports. */
export type PortRange = readonly [first: number, last: number];

export function hasPort(ranges: readonly PortRange[], port: number): boolean {
  return ranges.some(([first, last]) => port >= first && port <= last);
}

/** Formats ranges as `25,8000-8010`. */
export function portsText(ranges: readonly PortRange[]): string {
  return ranges.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(',');
}

/** Parses what `portsText` wrote. */
export function parsePortsText(text: string): PortRange[] {
  return (text.match(/[^,]+/g) ?? []).map((range) => [
    Number.parseInt(range, 10),
    Number(range.split('-').at(-1)),
  ]);
}
