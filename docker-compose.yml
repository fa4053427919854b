# A mesh on one machine: `docker compose up --wait`, then `curl localhost:8080`. See docs/local-development.md.
#
# The sidecars of frontend and backend get their identities from the agent, which knows them by the label
# dev.sigil.app of their containers. Every image can be replaced by a variable.
#
# Compose builds only an image that is missing. So when this file needs newer images of ours, their tag must change.
name: sigil

x-defaults: &defaults
  restart: unless-stopped
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

x-patience: &patience
  interval: 3s
  timeout: 10s
  start_period: 120s
  retries: 20

x-server: &server
  <<: *defaults
  command: ['run', '-config', '/etc/sigil/server.conf', '-expandEnv']
  environment:
    SIGIL_CONSOLE_SOCKET: /run/sigil-console/api.sock
    POSTGRES_PASSWORD: &postgres-password ${SIGIL_POSTGRES_PASSWORD:-for-this-machine-only}
  depends_on:
    postgres:
      condition: service_healthy
      # Only with the profile postgres.
      required: false
  image: ${SIGIL_SERVER_IMAGE:-sigil-server:0.6.0}
  build:
    context: .
    target: server
  healthcheck:
    <<: *patience
    test: ['CMD', 'sigil-server', 'healthcheck', '-socketPath', '/run/sigil/api.sock']

x-app: &app
  <<: *defaults
  image: ${SIGIL_NODE_IMAGE:-node:24.18.0-bookworm-slim@sha256:6f7b03f7c2c8e2e784dcf9295400527b9b1270fd37b7e9a7285cf83b6951452d}
  user: '65534:65534'
  read_only: true
  init: true
  command: ['node', '/app/app.mjs']
  # Healthy when its sidecar has what it needs to serve.
  healthcheck:
    <<: *patience
    test:
      - CMD
      - node
      - -e
      - 'fetch("http://127.0.0.1:8080/ready").then(({ ok }) => process.exit(Number(!ok)), () => process.exit(1))'

x-sidecar: &sidecar
  <<: *defaults
  image: ${SIGIL_ENVOY_IMAGE:-envoyproxy/envoy:distroless-v1.40.2@sha256:09ca6f2140a61ad8df11779a4a30d52b48433d444466328494f9188c9c35eded}
  user: '101:101'
  read_only: true
  command: [
      '-c',
      '/etc/envoy/envoy.yaml',
      '--log-level',
      'warning',
      # Leaves out the notice that allow_custom_methods is work in progress.
      '--component-log-level',
      'misc:error',
      '--disable-hot-restart',
      '--concurrency',
      '1',
    ]

services:
  server:
    <<: *server
    volumes:
      - ./compose/${SIGIL_SERVER_CONF:-server.conf}:/etc/sigil/server.conf:ro
      - server-data:/var/lib/sigil
      - server-socket:/run/sigil
      - console-socket:/run/sigil-console

  # Prints the link that signs you in: `docker compose logs console`.
  console:
    <<: *defaults
    image: ${SIGIL_SERVER_IMAGE:-sigil-server:0.6.0}
    read_only: true
    init: true
    # On the machine's own loopback it can step aside when its port is taken; a published port would fail the start.
    network_mode: host
    entrypoint: ['sh', '/compose/console.sh']
    command: ['-port=${SIGIL_CONSOLE_PORT:-8090}', '-orFreePort']
    volumes:
      - ./compose/console.sh:/compose/console.sh:ro
      - console-socket:/run/sigil-console:ro
    depends_on:
      server:
        condition: service_healthy

  # Hands the agent a join token and the trust bundle, and registers compose/entries.json. Ends when that is done.
  register:
    <<: *defaults
    image: ${SIGIL_SERVER_IMAGE:-sigil-server:0.6.0}
    restart: 'no'
    entrypoint: ['node', '/compose/register.mjs']
    command: []
    volumes:
      - ./compose/register.mjs:/compose/register.mjs:ro
      - ./compose/entries.json:/compose/entries.json:ro
      - server-socket:/run/sigil
      - bootstrap:/var/lib/sigil
    depends_on:
      server:
        condition: service_healthy
      server-2:
        condition: service_healthy
        required: false

  agent:
    <<: *defaults
    image: ${SIGIL_AGENT_IMAGE:-sigil-agent:0.6.0}
    build:
      context: .
      target: agent
    # It looks up the processes that call it and, in their cgroups, their containers.
    pid: host
    cap_add: [DAC_OVERRIDE]
    volumes:
      - ./compose/agent.conf:/etc/sigil/agent.conf:ro
      - ${SIGIL_DOCKER_SOCKET:-/var/run/docker.sock}:/run/docker.sock:ro
      - bootstrap:/bootstrap:ro
      - agent-data:/var/lib/sigil
      - agent-socket:/run/sigil
    healthcheck:
      <<: *patience
      test: ['CMD', 'sigil-agent', 'healthcheck', '-socketPath', '/run/sigil/api.sock']
    depends_on:
      register:
        condition: service_completed_successfully

  frontend:
    <<: *app
    environment:
      APP: frontend
    ports: ['${SIGIL_PORT:-127.0.0.1:8080}:8080']
    volumes: ['./compose/app:/app:ro']

  frontend-sidecar:
    <<: *sidecar
    labels:
      dev.sigil.app: frontend
    network_mode: service:frontend
    volumes:
      - ./compose/envoy/frontend.yaml:/etc/envoy/envoy.yaml:ro
      - agent-socket:/run/sigil:ro
    depends_on: &after-agent
      agent:
        condition: service_healthy

  backend:
    <<: *app
    environment:
      APP: backend
    volumes: ['./compose/app:/app:ro']

  backend-sidecar:
    <<: *sidecar
    labels:
      dev.sigil.app: backend
    network_mode: service:backend
    volumes:
      - ./compose/envoy/backend.yaml:/etc/envoy/envoy.yaml:ro
      - agent-socket:/run/sigil:ro
    depends_on: *after-agent

  # Profile postgres: a second server, with which the first shares a database. The agent knows both as "server".
  # Start it with: docker compose --env-file compose/postgres.env up --wait
  server-2:
    <<: *server
    profiles: [postgres]
    networks:
      default:
        aliases: [server]
    volumes:
      - ./compose/${SIGIL_SERVER_CONF:-server.conf}:/etc/sigil/server.conf:ro
      - server-2-data:/var/lib/sigil

  postgres:
    <<: *defaults
    profiles: [postgres]
    image: ${SIGIL_POSTGRES_IMAGE:-postgres:17.7@sha256:2006493727bd5277eece187319af1ef82b4cf82cf4fc1ed00da0775b646ac2a4}
    # Its start script runs as root, makes its folders and becomes another user.
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER, SETGID, SETUID]
    environment:
      POSTGRES_PASSWORD: *postgres-password
      POSTGRES_USER: sigil
      POSTGRES_DB: sigil
    # Otherwise it waits for the servers to leave.
    stop_signal: SIGINT
    volumes:
      - postgres-data:/var/lib/postgresql/data
    healthcheck:
      <<: *patience
      # Over TCP: while it sets up its database it listens on its socket only.
      test: ['CMD', 'pg_isready', '-h', '127.0.0.1', '-U', 'sigil', '-d', 'sigil']

  # Profile observability: Prometheus on port 9090, Grafana on port 3000.
  prometheus:
    <<: *defaults
    profiles: [observability]
    image: ${SIGIL_PROMETHEUS_IMAGE:-prom/prometheus:v3.5.0@sha256:63805ebb8d2b3920190daf1cb14a60871b16fd38bed42b857a3182bc621f4996}
    command: ['--config.file=/etc/prometheus/prometheus.yml', '--storage.tsdb.path=/prometheus']
    ports: ['127.0.0.1:9090:9090']
    volumes:
      - ./observability/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./observability/alerts:/etc/prometheus/alerts:ro
      - prometheus-data:/prometheus

  grafana:
    <<: *defaults
    profiles: [observability]
    image: ${SIGIL_GRAFANA_IMAGE:-grafana/grafana:12.1.0@sha256:6ac590e7cabc2fbe8d7b8fc1ce9c9f0582177b334e0df9c927ebd9670469440f}
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: 'true'
      GF_ANALYTICS_REPORTING_ENABLED: 'false'
      GF_ANALYTICS_CHECK_FOR_UPDATES: 'false'
    ports: ['127.0.0.1:3000:3000']
    volumes:
      - ./observability/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./observability/grafana/dashboards:/var/lib/grafana/dashboards:ro

volumes:
  server-data:
  server-2-data:
  postgres-data:
  prometheus-data:
  server-socket:
  console-socket:
  bootstrap:
  agent-data:
  agent-socket:
