/** What an operator would be woken for: each kind of event, with the constant log messages that mean it. */
export const incidentKinds: Readonly<Record<string, readonly string[]>> = {
  nack: ['Envoy refused a secret'],
  envoy_stalled: ['Envoy leaves a response unanswered, sending nothing more'],
  svid_expired: [
    'X509-SVID expired before it could be renewed',
    'X509-SVID expired and none is newer',
  ],
  signing_failed: ['Failed to mint X509-SVIDs', 'Failed to mint X509-SVID'],
  sync_failed: ['Synchronization failed'],
  bundle_failed: ['Refused a bundle; the last one stays', 'Failed to fetch federated bundle'],
  agent_svid_failed: ['Failed to attest', 'Failed to rotate the X509-SVID of the agent'],
  attestor_failed: [
    'Workload attestor failed',
    'Unable to list pods of the kubelet',
    'Callers cannot be identified; all are refused',
  ],
  plugin_failed: ['Plugin process exited', 'Failed to reconfigure plugin'],
  store_failed: ['Failed to put X509-SVID', 'Failed to delete SVID'],
  disk_failed: [
    'Failed to store agent data',
    'No new key could be made; the X509-SVID of the agent keeps its key',
  ],
  clock_jumped: ['The wall clock jumped'],
  loop_ended: [
    'Agent loop ended unexpectedly',
    'Manager loop ended unexpectedly',
    'The pod directory stopped',
  ],
};
