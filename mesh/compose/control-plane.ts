export interface ControlPlaneOptions {
  readonly trustDomain: string;
  /** The name of the mesh, and the namespace of services and policies that name none. */
  readonly namespace: string;
  /** The folder of policies, as Compose resolves it from the project's folder. */
  readonly policies: string;
  readonly images: Readonly<Record<'server' | 'agent' | 'envoy', string>>;
  /** How Compose builds the images of server and agent if they are missing. */
  readonly build?: { readonly context: string; readonly dockerfile: string };
}

export const workloadsMount = 'sigil-workloads:/run/sigil-workloads';
export const agentSocketMount = 'sigil-agent-socket:/run/sigil';
export const confined = { cap_drop: ['ALL'], security_opt: ['no-new-privileges:true'] };

export function agentIdOf(trustDomain: string): string {
  return `spiffe://${trustDomain}/compose/agent`;
}

/**
 * Returns a health check that runs every 2 s until it passes, and then every 30 s. Each check starts a process in its
 * container, so frequent ones would keep a laptop busy. Docker has `start_interval` for this only since version 25.
 * So a check that passes leaves a file, which makes the next one sleep first. /dev/shm is empty at each start of a
 * container, so a restarted one is checked at once.
 */
export function pacedHealthcheck(...command: readonly string[]) {
  const script =
    'rm /dev/shm/healthy 2>/dev/null && sleep 28; "$$0" "$$@" && touch /dev/shm/healthy';
  return { test: ['CMD', 'sh', '-c', script, ...command], interval: '2s', timeout: '60s' };
}

/** Returns the services, volumes and network of the server, the agent and the console. None of the services is a one-off job. `tokens` are lines for the agent's configuration. */
export function controlPlane(options: ControlPlaneOptions, tokens = '') {
  const { build, images, policies, trustDomain } = options;
  const imageOf = (target: 'server' | 'agent') => ({
    image: images[target],
    ...(build && { build: { ...build, target } }),
  });
  const healthcheck = (...command: string[]) => ({
    ...pacedHealthcheck(...command),
    start_period: '120s',
  });
  const common = { ...confined, restart: 'on-failure', networks: ['sigil'] };
  const afterServer = { 'sigil-server': { condition: 'service_healthy' } };
  const serverSocketMount = 'sigil-server-socket:/run/sigil-server';
  const serverSocket = { SPIRE_SERVER_PRIVATE_SOCKET: '/run/sigil-server/private/api.sock' };
  const inMemory = { driver_opts: { type: 'tmpfs', device: 'tmpfs', o: 'mode=1777' } };
  return {
    services: {
      'sigil-server': {
        ...imageOf('server'),
        ...common,
        entrypoint: ['sh', '-ec', serverScript],
        environment: {
          ...serverSocket,
          SIGIL_CONSOLE_SOCKET: '/run/sigil-console/api.sock',
          CONFIGURATION: serverConfiguration(options, tokens !== ''),
        },
        volumes: [
          'sigil-data:/var/lib/sigil',
          serverSocketMount,
          'sigil-console-socket:/run/sigil-console',
          `${workloadsMount}:ro`,
          {
            type: 'bind',
            source: policies,
            target: '/etc/sigil/policies',
            read_only: true,
            // Docker would create a missing folder, and the server would start without policies.
            bind: { create_host_path: false },
          },
        ],
        healthcheck: healthcheck('sigil-server', 'healthcheck'),
      },
      'sigil-agent': {
        ...imageOf('agent'),
        ...common,
        // It finds the container of a calling process, and asks Docker for that container's labels.
        pid: 'host',
        cap_add: ['DAC_OVERRIDE'],
        entrypoint: ['sh', '-ec', agentScript(trustDomain)],
        environment: { ...serverSocket, CONFIGURATION: agentConfiguration(trustDomain, tokens) },
        volumes: [
          '${SIGIL_DOCKER_SOCKET:-/var/run/docker.sock}:/run/docker.sock:ro',
          serverSocketMount,
          agentSocketMount,
        ],
        healthcheck: healthcheck('sigil-agent', 'healthcheck', '-socketPath=/run/sigil/api.sock'),
        depends_on: afterServer,
      },
      'sigil-console': {
        image: images.server,
        ...confined,
        init: true,
        // On the host's network it can fall back to a free port. A published port that is in use would fail the start.
        network_mode: 'host',
        command: [
          ...['console', '-socketPath=/run/sigil-console/api.sock'],
          ...['-port=${SIGIL_CONSOLE_PORT:-8090}', '-orFreePort'],
        ],
        volumes: ['sigil-console-socket:/run/sigil-console:ro'],
        depends_on: afterServer,
      },
    },
    networks: { sigil: { internal: true } },
    volumes: {
      'sigil-data': {},
      'sigil-agent-socket': {},
      'sigil-console-socket': {},
      'sigil-server-socket': inMemory,
      // In memory, so that the addresses of a project that was killed are gone at its next start.
      'sigil-workloads': inMemory,
    },
  };
}

const serverScript = `printf '%s\\n' "$$CONFIGURATION" >/tmp/server.conf
exec sigil-server run -config /tmp/server.conf
`;

/**
 * The agent keeps no state, and joins with a new token at each start. It evicts the agents of earlier starts, which would count
 * as silent. An old volume may have hundreds, so that happens in the background.
 */
function agentScript(trustDomain: string): string {
  return `rm -rf /tmp/agent && mkdir -m 700 /tmp/agent && cd /tmp/agent
printf '%s\\n' "$$CONFIGURATION" >agent.conf
sigil-server bundle show >bundle.pem
sigil-server entry show -spiffeID ${agentIdOf(trustDomain)} -output json >earlier.json
(jq -r '.entries[].parent_id | "spiffe://" + .trust_domain + .path' earlier.json | xargs -rn 1 sigil-server agent evict -spiffeID &)
sigil-server token generate -spiffeID ${agentIdOf(trustDomain)} -output json >token.json
jq -r .value token.json >token
exec sigil-agent run -config agent.conf
`;
}

/**
 * A laptop sleeps for days, so the CA and the agent's SVID are long-lived. The rotation of a CA of
 * less than five years would cut that SVID short.
 */
function serverConfiguration(
  { namespace, trustDomain }: ControlPlaneOptions,
  hasTokens: boolean,
): string {
  // RFC 7523 requires an issuer.
  const issuer = hasTokens ? `  jwt_issuer = "https://${trustDomain}"\n` : '';
  return `server {
  trust_domain = "${trustDomain}"
  data_dir = "/var/lib/sigil"
  socket_path = "/run/sigil-server/private/api.sock"
  ca_ttl = "87600h"
  agent_ttl = "672h"
  prune_attested_nodes_expired_for = "24h"
${issuer}  registration {
    cluster "${namespace}" {
      kubernetes = false
      mesh { manifests = ["/run/sigil-workloads", "/etc/sigil/policies"] }
    }
  }
}
plugins {
  DataStore "sql" {
    plugin_data {
      database_type = "sqlite3"
      connection_string = "/var/lib/sigil/datastore.sqlite3"
    }
  }
  KeyManager "disk" { plugin_data { keys_path = "/var/lib/sigil/keys.json" } }
  NodeAttestor "join_token" { plugin_data {} }
}
`;
}

function agentConfiguration(trustDomain: string, tokens: string): string {
  return `agent {
  trust_domain = "${trustDomain}"
  server_address = "sigil-server"
  server_port = 8081
  data_dir = "/tmp/agent"
  socket_path = "/run/sigil/api.sock"
  admin_socket_path = "/tmp/spire-agent/private/admin.sock"
  trust_bundle_path = "/tmp/agent/bundle.pem"
  join_token_file = "/tmp/agent/token"
  serve_mesh = true
${tokens}}
plugins {
  NodeAttestor "join_token" { plugin_data {} }
  KeyManager "disk" { plugin_data { directory = "/tmp/agent" } }
  WorkloadAttestor "docker" { plugin_data { docker_socket_path = "unix:///run/docker.sock" } }
}
`;
}
