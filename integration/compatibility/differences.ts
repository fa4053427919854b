interface Difference {
  readonly version: string;
  readonly kind: string;
  /** Matches `FILE:LINE PATH: RECORDED -> ACTUAL`, as a failing test prints it. */
  readonly change: RegExp;
  /** Why the release's result was wrong. */
  readonly reason: string;
}

/** The results that differ from those of a release on purpose. */
export const differences: readonly Difference[] = [
  {
    version: '0.1.0',
    kind: 'config',
    change: /\.(socket|port)(_t|T)ransport: "\w+" -> undefined$/,
    reason:
      'The keys chose between two HTTP/2 servers with the same protocol. One is left, so they are accepted and have no default.',
  },
  {
    version: '0.1.0',
    kind: 'config',
    change: /\.delta_pending_grace: 10000 -> undefined$/,
    reason:
      'After 10 s, Delta SDS told Envoy that a secret was removed although its entry was only late.',
  },
  ...['0.3.0', '0.5.0'].map((version) => ({
    version,
    kind: 'config',
    change: /\.mesh_observation_retention: 2592000000 -> 3024000000$/,
    reason: 'After 30 days, policy check had forgotten a job that runs each month.',
  })),
  ...['0.2.0', '0.3.0', '0.4.0', '0.5.0'].map((version) => ({
    version,
    kind: 'pod',
    change: /:1 \S+requests\.cpu: "100m" -> "10m"$/,
    reason: 'The fixed request entered the figure of an autoscaler, which then removed busy pods.',
  })),
  ...['0.2.0', '0.3.0'].map((version) => ({
    version,
    kind: 'chart',
    change: /\.-proxyImage=\S+\/envoy:v1\.40\.0@sha256:\w+: true -> undefined$/,
    reason: "The sidecar's default image follows Envoy's patch releases.",
  })),
  ...['0.2.0', '0.3.0', '0.4.0'].flatMap((version) => [
    {
      version,
      kind: 'chart',
      change:
        /\.sigil-server\.(startup|readiness)Probe\.httpGet\.path: "\/ready" -> "\/(live|serving)"$/,
      reason:
        'An outage of the database took every server out of the Service, and restarted one that waited.',
    },
    {
      version,
      kind: 'chart',
      change: /:1 Deployment\/sigil-webhook\S+topologySpreadConstraints\S+: true -> undefined$/,
      reason: 'Without matchLabelKeys, a rollout could leave both pods of the webhook on one node.',
    },
  ]),
  {
    version: '0.5.0',
    kind: 'chart',
    change:
      /:3 (Secret\/sigil-state(-traffic)?|Role\/sigil-server\.rules\S+"sigil-state"\S+): \S+ -> undefined$/,
    reason:
      'A forced upgrade emptied the Secrets that the chart declared. The server creates them, and its role names more of them.',
  },
  {
    version: '0.5.0',
    kind: 'chart',
    change: /:3 Deployment\/sigil-server\S+\.max(Surge: 0 -> 1|Unavailable: 1 -> 0)$/,
    reason: 'An upgrade ended the only server before it knew that the next one can start.',
  },
];
