# A web server with a cache and a database, and a job that prepares the database.
name: shop

x-healthcheck: &healthcheck
  interval: 3s
  retries: 120

services:
  web:
    image: node:24-bookworm-slim
    init: true
    command: [node, /app/web.mjs]
    volumes: ['./web.mjs:/app/web.mjs:ro']
    ports: ['${WEB_PORT:-127.0.0.1::}8080']
    healthcheck:
      <<: *healthcheck
      test: [CMD, bash, -c, 'exec 3<>/dev/tcp/localhost/8080']
    depends_on:
      cache: { condition: service_healthy }
      migrate: { condition: service_completed_successfully }

  cache:
    image: redis:7.0
    container_name: ${COMPOSE_PROJECT_NAME}_redis
    hostname: redis-host
    healthcheck:
      <<: *healthcheck
      test: [CMD, redis-cli, ping]

  db:
    image: postgres:17.7
    environment: { POSTGRES_USER: shop, POSTGRES_DB: shop, POSTGRES_PASSWORD: '${DB_PASSWORD}' }
    healthcheck:
      <<: *healthcheck
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, shop]

  migrate:
    image: postgres:17.7
    entrypoint: [psql, -h, db, -U, shop, -At, -c]
    command: ['CREATE TABLE IF NOT EXISTS orders (id int)']
    environment: { PGPASSWORD: '${DB_PASSWORD}' }
    depends_on:
      db: { condition: service_healthy }
