# Unit tests of sigil.yml: promtool test rules sigil.test.yml
rule_files: [sigil.yml]
evaluation_interval: 1m
tests:
  - name: 'SigilAgentAway fires after two minutes down, but not for a restart'
    interval: 1m
    input_series:
      - series: 'up{job="sigil-agent", instance="a:1"}'
        values: '1 0 1 1 0 0 0 0'
    alert_rule_test:
      - eval_time: 2m
        alertname: SigilAgentAway
        exp_alerts: []
      - eval_time: 7m
        alertname: SigilAgentAway
        exp_alerts:
          - exp_labels: { job: 'sigil-agent', instance: 'a:1', severity: 'critical' }
            exp_annotations:
              summary: 'The agent on a:1 cannot be reached'
              description: 'Envoys keep what they have until it expires; new workloads get nothing.'
  - name: 'SigilServerAway fires after two minutes down'
    interval: 1m
    input_series:
      - series: 'up{job="sigil-server", instance="s:1"}'
        values: '1 0 0 0'
    alert_rule_test:
      - eval_time: 2m
        alertname: SigilServerAway
        exp_alerts: []
      - eval_time: 3m
        alertname: SigilServerAway
        exp_alerts:
          - exp_labels: { job: 'sigil-server', instance: 's:1', severity: 'critical' }
            exp_annotations:
              summary: 'The server s:1 cannot be reached'
              description: 'Agents go on with what they have, until the moment that `sigil-agent status` tells.'
  - name: 'SigilSyncStale fires when syncs stop'
    interval: 1m
    input_series:
      - series: 'spire_agent_manager_last_sync_timestamp_seconds{job="sigil-agent", instance="a:1"}'
        values: '0 60 60 60 60 60 60'
    alert_rule_test:
      - eval_time: 3m
        alertname: SigilSyncStale
        exp_alerts: []
      - eval_time: 5m
        alertname: SigilSyncStale
        exp_alerts:
          - exp_labels: { job: 'sigil-agent', instance: 'a:1', severity: 'warning' }
            exp_annotations:
              summary: 'The agent on a:1 has not heard from a server for 4m 0s'
              description: 'Changed entries do not arrive. `sigil-agent status` says how long identities last.'
  - name: 'SigilIdentitiesRunOut fires while no server is reachable, but not while syncs succeed'
    interval: 1m
    input_series:
      - series: 'spire_agent_outage_identity_horizon_timestamp_seconds{job="sigil-agent", instance="a:1", trust_domain_id="example.org"}'
        values: '600x10'
      - series: 'spire_agent_manager_last_sync_timestamp_seconds{job="sigil-agent", instance="a:1"}'
        values: '0 60 120 120 120 120 120 120'
    alert_rule_test:
      - eval_time: 3m
        alertname: SigilIdentitiesRunOut
        exp_alerts: []
      - eval_time: 5m
        alertname: SigilIdentitiesRunOut
        exp_alerts:
          - exp_labels:
              {
                job: 'sigil-agent',
                instance: 'a:1',
                severity: 'critical',
                trust_domain_id: 'example.org',
              }
            exp_annotations:
              summary: 'Without a server the first workload on a:1 loses its identity in 5m 0s'
              description: 'Bring a server back, or its way to the agent, before that.'
  - name: 'SigilIdentitiesRunOut does not fire while identities have enough time left'
    interval: 1m
    input_series:
      - series: 'spire_agent_outage_identity_horizon_timestamp_seconds{job="sigil-agent", instance="a:1", trust_domain_id="example.org"}'
        values: '5000x10'
      - series: 'spire_agent_manager_last_sync_timestamp_seconds{job="sigil-agent", instance="a:1"}'
        values: '0x10'
    alert_rule_test:
      - eval_time: 5m
        alertname: SigilIdentitiesRunOut
        exp_alerts: []
  - name: 'SigilTrustRunsOut fires for expiring authorities, but not for a trust domain without any'
    interval: 1m
    input_series:
      - series: 'spire_agent_outage_trust_horizon_timestamp_seconds{job="sigil-agent", instance="a:1", trust_domain_id="example.org"}'
        values: '3000x10'
      - series: 'spire_agent_outage_trust_horizon_timestamp_seconds{job="sigil-agent", instance="a:1", trust_domain_id="none.org"}'
        values: 'Inf Inf Inf Inf Inf Inf'
    alert_rule_test:
      - eval_time: 5m
        alertname: SigilTrustRunsOut
        exp_alerts:
          - exp_labels:
              {
                job: 'sigil-agent',
                instance: 'a:1',
                severity: 'critical',
                trust_domain_id: 'example.org',
              }
            exp_annotations:
              summary: 'All authorities of example.org that a:1 knows expire within 45m 0s'
              description: "Peers of that trust domain cannot be verified afterwards. Look at the server's CA, or at the federation."
  - name: 'SigilIdentityExpired fires for an expired identity'
    interval: 1m
    input_series:
      - series: 'spire_agent_sds_expired_names{job="sigil-agent", instance="a:1"}'
        values: '0 2 2 2'
    alert_rule_test:
      - eval_time: 1m
        alertname: SigilIdentityExpired
        exp_alerts: []
      - eval_time: 3m
        alertname: SigilIdentityExpired
        exp_alerts:
          - exp_labels: { job: 'sigil-agent', instance: 'a:1', severity: 'critical' }
            exp_annotations:
              summary: '2 names on a:1 have an expired X509-SVID and no newer one'
              description: 'mTLS of these Envoys fails. `sigil-agent explain` says why.'
  - name: 'SigilEnvoyRefusesSecrets fires for one NACK and resolves after ten minutes'
    interval: 1m
    input_series:
      - series: 'spire_agent_sds_nack_total{job="sigil-agent", instance="a:1", kind="certificate", class="rejected"}'
        values: '0 0 1x20'
    alert_rule_test:
      - eval_time: 1m
        alertname: SigilEnvoyRefusesSecrets
        exp_alerts: []
      - eval_time: 5m
        alertname: SigilEnvoyRefusesSecrets
        exp_alerts:
          - exp_labels:
              { instance: 'a:1', kind: 'certificate', class: 'rejected', severity: 'warning' }
            exp_annotations:
              summary: 'An Envoy on a:1 refused a certificate (rejected)'
              description: "It goes on with what it had. Its words are in the agent's log."
      - eval_time: 15m
        alertname: SigilEnvoyRefusesSecrets
        exp_alerts: []
  - name: 'SigilAttestationFails fires for repeated failures, but not for a single one'
    interval: 1m
    input_series:
      - series: 'spire_agent_workload_api_workload_attestor{job="sigil-agent", instance="a:1", attestor="docker", status="Internal"}'
        values: '0+1x20'
      - series: 'spire_agent_workload_api_workload_attestor{job="sigil-agent", instance="a:1", attestor="docker", status="OK"}'
        values: '0+10x20'
      - series: 'spire_agent_workload_api_workload_attestor{job="sigil-agent", instance="a:1", attestor="unix", status="Internal"}'
        values: '0 1x20'
    alert_rule_test:
      - eval_time: 4m
        alertname: SigilAttestationFails
        exp_alerts: []
      - eval_time: 10m
        alertname: SigilAttestationFails
        exp_alerts:
          - exp_labels: { instance: 'a:1', attestor: 'docker', severity: 'warning' }
            exp_annotations:
              summary: 'The attestor docker on a:1 fails'
              description: "Workloads that only it can tell apart get no identity. The agent's log has the reason."
  - name: 'SigilSigningSlow fires for slow signing'
    interval: 1m
    input_series:
      - series: 'spire_server_rpc_svid_v1_svid_batch_new_x509_svid_elapsed_time_bucket{job="sigil-server", instance="s:1", status="OK", le="1"}'
        values: '0x20'
      - series: 'spire_server_rpc_svid_v1_svid_batch_new_x509_svid_elapsed_time_bucket{job="sigil-server", instance="s:1", status="OK", le="5"}'
        values: '0+10x20'
      - series: 'spire_server_rpc_svid_v1_svid_batch_new_x509_svid_elapsed_time_bucket{job="sigil-server", instance="s:1", status="OK", le="+Inf"}'
        values: '0+10x20'
    alert_rule_test:
      - eval_time: 3m
        alertname: SigilSigningSlow
        exp_alerts: []
      - eval_time: 10m
        alertname: SigilSigningSlow
        exp_alerts:
          - exp_labels: { instance: 's:1', severity: 'warning' }
            exp_annotations:
              summary: 'Signing takes 4.96s on s:1 (99th percentile)'
  - name: 'SigilSigningSlow does not fire for fast signing'
    interval: 1m
    input_series:
      - series: 'spire_server_rpc_svid_v1_svid_batch_new_x509_svid_elapsed_time_bucket{job="sigil-server", instance="s:1", status="OK", le="0.01"}'
        values: '0+10x20'
      - series: 'spire_server_rpc_svid_v1_svid_batch_new_x509_svid_elapsed_time_bucket{job="sigil-server", instance="s:1", status="OK", le="+Inf"}'
        values: '0+10x20'
    alert_rule_test:
      - eval_time: 10m
        alertname: SigilSigningSlow
        exp_alerts: []
  - name: 'SigilSigningFails fires when signing requests fail'
    interval: 1m
    input_series:
      - series: 'spire_server_rpc_svid_v1_svid_batch_new_x509_svid{job="sigil-server", instance="s:1", status="Unavailable"}'
        values: '0+1x20'
      - series: 'spire_server_rpc_svid_v1_svid_batch_new_x509_svid{job="sigil-server", instance="s:1", status="OK"}'
        values: '0+9x20'
    alert_rule_test:
      - eval_time: 4m
        alertname: SigilSigningFails
        exp_alerts: []
      - eval_time: 10m
        alertname: SigilSigningFails
        exp_alerts:
          - exp_labels: { instance: 's:1', status: 'Unavailable', severity: 'critical' }
            exp_annotations:
              summary: 's:1 refuses to sign X509-SVIDs: Unavailable'
              description: "Identities are not renewed. The server's log has the reason."
  - name: 'SigilAuthorityExpires fires only for an authority that is overdue for rotation'
    interval: 1m
    input_series:
      - series: 'spire_server_ca_manager_authority_expiry_timestamp_seconds{job="sigil-server", instance="s:1", type="x509"}'
        values: '7000x20'
      - series: 'spire_server_ca_manager_authority_expiry_timestamp_seconds{job="sigil-server", instance="s:1", type="jwt"}'
        values: '15000x20'
    alert_rule_test:
      - eval_time: 5m
        alertname: SigilAuthorityExpires
        exp_alerts:
          - exp_labels: { job: 'sigil-server', instance: 's:1', severity: 'critical', type: 'x509' }
            exp_annotations:
              summary: 'The x509 authority of s:1 expires in 1h 51m 40s'
              description: 'Its rotation fails. Nothing can be signed afterwards.'
  - name: 'SigilCaRotationFails fires after ten minutes of failed rotations'
    interval: 1m
    input_series:
      - series: 'spire_server_ca_manager_rotation_failing{job="sigil-server", instance="s:1"}'
        values: '1x20'
      - series: 'spire_server_ca_manager_rotation_failing{job="sigil-server", instance="s:2"}'
        values: '0x20'
    alert_rule_test:
      - eval_time: 9m
        alertname: SigilCaRotationFails
        exp_alerts: []
      - eval_time: 15m
        alertname: SigilCaRotationFails
        exp_alerts:
          - exp_labels: { job: 'sigil-server', instance: 's:1', severity: 'warning' }
            exp_annotations:
              summary: 's:1 cannot rotate its authorities'
              description: "The upstream authority or the datastore is away. The server's log has the reason."
  - name: 'SigilNoServer fires from when the series of the server vanishes until a server is back'
    interval: 1m
    input_series:
      - series: 'up{job="sigil-server", instance="s:1"}'
        values: '1 1 stale _x117 1 1'
      - series: 'spire_agent_manager_last_sync_timestamp_seconds{job="sigil-agent", instance="a:1"}'
        values: '0 60x120'
    alert_rule_test:
      - { eval_time: 3m, alertname: SigilNoServer, exp_alerts: [] }
      - eval_time: 5m
        alertname: SigilNoServer
        exp_alerts: &SigilNoServer
          - exp_labels: { severity: 'critical' }
            exp_annotations:
              summary: 'No server is running, and no agent syncs'
              description: "Identities are not renewed. Check whether the server's pod is Pending, Terminating or missing."
      - { eval_time: 119m, alertname: SigilNoServer, exp_alerts: *SigilNoServer }
      - { eval_time: 120m, alertname: SigilNoServer, exp_alerts: [] }
  - name: 'SigilNoServer does not fire where agents sync with a server that is not scraped'
    interval: 1m
    input_series:
      - series: 'spire_agent_manager_last_sync_timestamp_seconds{job="sigil-agent", instance="a:1"}'
        values: '0+60x20'
    alert_rule_test:
      - { eval_time: 15m, alertname: SigilNoServer, exp_alerts: [] }
  - name: 'SigilAgentCannotSync keeps firing through a restart of the agent, until it syncs'
    interval: 1m
    input_series:
      - series: 'up{job="sigil-agent", instance="a:1"}'
        values: '1x9 0 1x60'
      - series: 'spire_agent_manager_last_sync_timestamp_seconds{job="sigil-agent", instance="a:1"}'
        values: '0 60x8 stale _x19 0x29 3600'
    alert_rule_test:
      - { eval_time: 6m, alertname: SigilAgentCannotSync, exp_alerts: [] }
      - eval_time: 7m
        alertname: SigilAgentCannotSync
        exp_alerts: &SigilAgentCannotSync
          - exp_labels: { job: 'sigil-agent', instance: 'a:1', severity: 'critical' }
            exp_annotations:
              summary: 'The agent on a:1 cannot sync with a server'
              description: 'Its workloads get no new identities or policies. `sigil-agent status` names the cause.'
      - { eval_time: 11m, alertname: SigilAgentCannotSync, exp_alerts: *SigilAgentCannotSync }
      - { eval_time: 29m, alertname: SigilAgentCannotSync, exp_alerts: *SigilAgentCannotSync }
      - { eval_time: 59m, alertname: SigilAgentCannotSync, exp_alerts: *SigilAgentCannotSync }
      - { eval_time: 60m, alertname: SigilAgentCannotSync, exp_alerts: [] }
  - name: 'SigilDatastoreUnreachable fires alone, also through a restart of the server, until the datastore answers'
    interval: 1m
    input_series:
      - series: 'spire_server_datastore_available{job="sigil-server", instance="s:1"}'
        values: '1 0x8 stale _ 0x47 1'
      - series: 'spire_server_datastore_writable{job="sigil-server", instance="s:1"}'
        values: '1 0x8 stale _ 0x47 1'
    alert_rule_test:
      - { eval_time: 1m, alertname: SigilDatastoreUnreachable, exp_alerts: [] }
      - eval_time: 2m
        alertname: SigilDatastoreUnreachable
        exp_alerts: &SigilDatastoreUnreachable
          - exp_labels: { job: 'sigil-server', instance: 's:1', severity: 'critical' }
            exp_annotations:
              summary: 'The server s:1 cannot read its datastore'
              description: 'Known agents are served up to datastore_outage_limit. Bring the database back, and do not restart the server.'
      - { eval_time: 5m, alertname: SigilDatastoreNotWritable, exp_alerts: [] }
      - {
          eval_time: 11m,
          alertname: SigilDatastoreUnreachable,
          exp_alerts: *SigilDatastoreUnreachable,
        }
      - {
          eval_time: 59m,
          alertname: SigilDatastoreUnreachable,
          exp_alerts: *SigilDatastoreUnreachable,
        }
      - { eval_time: 60m, alertname: SigilDatastoreUnreachable, exp_alerts: [] }
  - name: 'SigilDatastoreNotWritable fires until writes succeed'
    interval: 1m
    input_series:
      - series: 'spire_server_datastore_available{job="sigil-server", instance="s:1"}'
        values: '1x60'
      - series: 'spire_server_datastore_writable{job="sigil-server", instance="s:1"}'
        values: '1 0x58 1'
    alert_rule_test:
      - { eval_time: 1m, alertname: SigilDatastoreNotWritable, exp_alerts: [] }
      - eval_time: 2m
        alertname: SigilDatastoreNotWritable
        exp_alerts: &SigilDatastoreNotWritable
          - exp_labels: { job: 'sigil-server', instance: 's:1', severity: 'critical' }
            exp_annotations:
              summary: 'The server s:1 cannot write to its datastore'
              description: "Known agents are served up to datastore_outage_limit. The server's log names the cause, such as a full disk."
      - {
          eval_time: 59m,
          alertname: SigilDatastoreNotWritable,
          exp_alerts: *SigilDatastoreNotWritable,
        }
      - { eval_time: 59m, alertname: SigilDatastoreUnreachable, exp_alerts: [] }
      - { eval_time: 60m, alertname: SigilDatastoreNotWritable, exp_alerts: [] }
  - name: 'SigilNoServer takes over from SigilDatastoreNotWritable without a gap when the server vanishes'
    interval: 1m
    input_series:
      - series: 'up{job="sigil-server", instance="s:1"}'
        values: '1x9 stale'
      - series: 'spire_server_datastore_available{job="sigil-server", instance="s:1"}'
        values: '1x9 stale'
      - series: 'spire_server_datastore_writable{job="sigil-server", instance="s:1"}'
        values: '0x9 stale'
      - series: 'spire_agent_manager_last_sync_timestamp_seconds{job="sigil-agent", instance="a:1"}'
        values: '0+60x9 540x20'
    alert_rule_test:
      - {
          eval_time: 13m,
          alertname: SigilDatastoreNotWritable,
          exp_alerts: *SigilDatastoreNotWritable,
        }
      - { eval_time: 13m, alertname: SigilNoServer, exp_alerts: *SigilNoServer }
      - { eval_time: 25m, alertname: SigilDatastoreNotWritable, exp_alerts: [] }
      - { eval_time: 25m, alertname: SigilNoServer, exp_alerts: *SigilNoServer }
  - name: 'SigilIdentitiesRunOut keeps firing after the first identity has expired'
    interval: 1m
    input_series:
      - series: 'spire_agent_outage_identity_horizon_timestamp_seconds{job="sigil-agent", instance="a:1"}'
        values: '600x60'
      - series: 'spire_agent_manager_last_sync_timestamp_seconds{job="sigil-agent", instance="a:1"}'
        values: '0x59 3600'
    alert_rule_test:
      - eval_time: 59m
        alertname: SigilIdentitiesRunOut
        exp_alerts:
          - exp_labels: { job: 'sigil-agent', instance: 'a:1', severity: 'critical' }
            exp_annotations:
              summary: 'Without a server the first workload on a:1 has lost its identity'
              description: 'Bring a server back, or its way to the agent, before that.'
      - { eval_time: 60m, alertname: SigilIdentitiesRunOut, exp_alerts: [] }
  - name: 'the alerts for the root and the state Secret outlast a restart, and end with the failure'
    interval: 1m
    input_series:
      - series: 'spire_server_root_missing{instance="s:1"}'
        values: '1x5 stale _ 1x5 0'
      - series: 'spire_server_state_secret_writable{instance="s:1"}'
        values: '0x5 stale _ 0x5 1'
      - series: 'spire_server_state_secret_used_ratio{instance="s:1"}'
        values: '0.8x13 0.79'
    alert_rule_test:
      - eval_time: 7m
        alertname: SigilRootMissing
        exp_alerts:
          - exp_labels: { instance: 's:1', severity: 'critical' }
            exp_annotations:
              summary: 'The server s:1 has lost the root that agents trust'
              description: 'It signs nothing. Restore a backup, or accept a new root.'
      - { eval_time: 14m, alertname: SigilRootMissing, exp_alerts: [] }
      - eval_time: 7m
        alertname: SigilStateSecretNotWritable
        exp_alerts:
          - exp_labels: { instance: 's:1', severity: 'critical' }
            exp_annotations:
              summary: 'The server s:1 cannot write its state Secret'
              description: 'New keys, bans and blocks are refused. `sigil k8s check` names the cause.'
      - { eval_time: 14m, alertname: SigilStateSecretNotWritable, exp_alerts: [] }
      - eval_time: 7m
        alertname: SigilStateSecretFull
        exp_alerts:
          - exp_labels: { instance: 's:1', severity: 'warning' }
            exp_annotations:
              summary: 'The state Secret of s:1 is 80% full'
              description: 'At 100%, new entries and tokens are refused. Move to PostgreSQL.'
      - { eval_time: 14m, alertname: SigilStateSecretFull, exp_alerts: [] }

  - name: all agents vanish, and a server loses its view of the cluster
    interval: 1m
    input_series:
      - series: 'up{job="sigil-agent", instance="a:1"}'
        values: '1 1 stale _x10 1x5'
      - series: 'spire_server_registrar_view_complete{instance="s:1", cluster="main"}'
        values: '1 1 0x10 1x5'
    alert_rule_test:
      - { eval_time: 5m, alertname: SigilNoAgents, exp_alerts: [] }
      - eval_time: 8m
        alertname: SigilNoAgents
        exp_alerts:
          - exp_labels: { job: 'sigil-agent', severity: 'critical' }
            exp_annotations:
              summary: 'No agent is running'
              description: 'Identities are not renewed. Check the DaemonSet sigil-agent, and that Prometheus scrapes its pods.'
      - { eval_time: 15m, alertname: SigilNoAgents, exp_alerts: [] }
      - { eval_time: 5m, alertname: SigilClusterViewIncomplete, exp_alerts: [] }
      - eval_time: 8m
        alertname: SigilClusterViewIncomplete
        exp_alerts:
          - exp_labels: { instance: 's:1', cluster: 'main', severity: 'critical' }
            exp_annotations:
              summary: 'The server s:1 cannot follow the cluster main'
              description: 'New service accounts get no identity, and sidecars get no new Services or policies. `sigil k8s check` names the cause.'
      - { eval_time: 15m, alertname: SigilClusterViewIncomplete, exp_alerts: [] }
