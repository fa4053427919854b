# Alerts for sigil-agent and sigil-server. sigil.test.yml has their unit tests: promtool test rules sigil.test.yml
# Scrape jobs are expected to be named sigil-agent and sigil-server.
groups:
  - name: sigil-agent
    rules:
      - alert: SigilAgentAway
        expr: up{job="sigil-agent"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The agent on {{ $labels.instance }} cannot be reached
          description: Envoys keep what they have until it expires; new workloads get nothing.

      # An agent whose pod is gone has no series, so SigilAgentAway does not fire for it.
      - alert: SigilNoAgents
        expr: absent(up{job="sigil-agent"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: No agent is running
          description: Identities are not renewed. Check the DaemonSet sigil-agent, and that Prometheus scrapes its pods.

      - alert: SigilSyncStale
        expr: time() - spire_agent_manager_last_sync_timestamp_seconds > 120
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The agent on {{ $labels.instance }} has not heard from a server for {{ $value | humanizeDuration }}
          description: Changed entries do not arrive. `sigil-agent status` says how long identities last.

      # Also covers an agent that has restarted, and so has neither a last sync nor identities.
      - alert: SigilAgentCannotSync
        expr: |
          up{job="sigil-agent"}
          unless on (instance, job) time() - spire_agent_manager_last_sync_timestamp_seconds <= 120
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: The agent on {{ $labels.instance }} cannot sync with a server
          description: Its workloads get no new identities or policies. `sigil-agent status` names the cause.

      - alert: SigilIdentitiesRunOut
        expr: |
          spire_agent_outage_identity_horizon_timestamp_seconds - time() < 900
          and on (instance, job) time() - spire_agent_manager_last_sync_timestamp_seconds > 120
        labels: { severity: critical }
        annotations:
          summary: Without a server the first workload on {{ $labels.instance }} {{ if gt $value 0.0 }}loses its identity in {{ $value | humanizeDuration }}{{ else }}has lost its identity{{ end }}
          description: Bring a server back, or its way to the agent, before that.

      - alert: SigilTrustRunsOut
        expr: spire_agent_outage_trust_horizon_timestamp_seconds - time() < 3600
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: All authorities of {{ $labels.trust_domain_id }} that {{ $labels.instance }} knows expire within {{ $value | humanizeDuration }}
          description: Peers of that trust domain cannot be verified afterwards. Look at the server's CA, or at the federation.

      - alert: SigilIdentityExpired
        expr: spire_agent_sds_expired_names > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} names on {{ $labels.instance }} have an expired X509-SVID and no newer one'
          description: mTLS of these Envoys fails. `sigil-agent explain` says why.

      - alert: SigilEnvoyRefusesSecrets
        expr: sum by (instance, kind, class) (increase(spire_agent_sds_nack_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: An Envoy on {{ $labels.instance }} refused a {{ $labels.kind }} ({{ $labels.class }})
          description: It goes on with what it had. Its words are in the agent's log.

      - alert: SigilAttestationFails
        expr: sum by (instance, attestor) (rate(spire_agent_workload_api_workload_attestor{status!="OK"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The attestor {{ $labels.attestor }} on {{ $labels.instance }} fails
          description: Workloads that only it can tell apart get no identity. The agent's log has the reason.

  - name: sigil-server
    rules:
      - alert: SigilServerAway
        expr: up{job="sigil-server"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The server {{ $labels.instance }} cannot be reached
          description: Agents go on with what they have, until the moment that `sigil-agent status` tells.

      # A pod that is Pending or gone has no series. Agents that sync have a server, which may run elsewhere.
      - alert: SigilNoServer
        expr: |
          absent(up{job="sigil-server"} == 1)
          unless on () time() - spire_agent_manager_last_sync_timestamp_seconds <= 120
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No server is running, and no agent syncs
          description: Identities are not renewed. Check whether the server's pod is Pending, Terminating or missing.

      # If the server vanishes, its last value counts until SigilNoServer has taken over.
      - alert: SigilDatastoreUnreachable
        expr: |
          last_over_time(spire_server_datastore_available[5m]) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The server {{ $labels.instance }} cannot read its datastore
          description: Known agents are served up to datastore_outage_limit. Bring the database back, and do not restart the server.

      # An unreachable datastore is not writable either, but has its own alert.
      - alert: SigilDatastoreNotWritable
        expr: |
          last_over_time(spire_server_datastore_writable[5m]) == 0
          unless last_over_time(spire_server_datastore_available[5m]) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The server {{ $labels.instance }} cannot write to its datastore
          description: Known agents are served up to datastore_outage_limit. The server's log names the cause, such as a full disk.

      - alert: SigilClusterViewIncomplete
        expr: spire_server_registrar_view_complete == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The server {{ $labels.instance }} cannot follow the cluster {{ $labels.cluster }}
          description: New service accounts get no identity, and sidecars get no new Services or policies. `sigil k8s check` names the cause.

      - alert: SigilRootMissing
        expr: last_over_time(spire_server_root_missing[5m]) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The server {{ $labels.instance }} has lost the root that agents trust
          description: It signs nothing. Restore a backup, or accept a new root.

      - alert: SigilStateSecretNotWritable
        expr: last_over_time(spire_server_state_secret_writable[5m]) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The server {{ $labels.instance }} cannot write its state Secret
          description: New keys, bans and blocks are refused. `sigil k8s check` names the cause.

      - alert: SigilStateSecretFull
        expr: spire_server_state_secret_used_ratio >= 0.8
        labels: { severity: warning }
        annotations:
          summary: The state Secret of {{ $labels.instance }} is {{ $value | humanizePercentage }} full
          description: At 100%, new entries and tokens are refused. Move to PostgreSQL.

      - alert: SigilSigningSlow
        expr: |
          histogram_quantile(0.99, sum by (instance, le) (
            rate(spire_server_rpc_svid_v1_svid_batch_new_x509_svid_elapsed_time_bucket[5m])
          )) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Signing takes {{ $value | humanizeDuration }} on {{ $labels.instance }} (99th percentile)

      - alert: SigilSigningFails
        expr: sum by (instance, status) (rate(spire_server_rpc_svid_v1_svid_batch_new_x509_svid{status!="OK"}[5m])) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} refuses to sign X509-SVIDs: {{ $labels.status }}'
          description: Identities are not renewed. The server's log has the reason.

      # An authority is replaced when a sixth of its lifetime is left: 4 hours of the default 24.
      - alert: SigilAuthorityExpires
        expr: spire_server_ca_manager_authority_expiry_timestamp_seconds - time() < 7200
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The {{ $labels.type }} authority of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: Its rotation fails. Nothing can be signed afterwards.

      # The server retries within half a minute. The current authority keeps signing until it expires.
      - alert: SigilCaRotationFails
        expr: spire_server_ca_manager_rotation_failing > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot rotate its authorities'
          description: The upstream authority or the datastore is away. The server's log has the reason.
