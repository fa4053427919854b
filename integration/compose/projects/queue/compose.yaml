# Two workers behind a queue whose server speaks first, and a tool in a profile.
name: queue

services:
  nats:
    image: nats:2.9
    command: [--http_port, '8222']
    healthcheck:
      test: [CMD, curl, -fs, 'http://localhost:8222/healthz']
      interval: 3s
      retries: 120

  Job_Worker:
    extends: { file: client.yaml, service: client }
    command: [node, /app/nats.mjs, work]
    environment: { API_KEY: '${API_KEY:-a-secret-of-the-worker}', PRICE: '$$5' }
    deploy: { replicas: 2 }
    depends_on:
      nats: { condition: service_healthy }

  submit:
    extends: { file: client.yaml, service: client }
    command: [node, /app/nats.mjs, ask]
    profiles: [tools]
    depends_on: [Job_Worker]
