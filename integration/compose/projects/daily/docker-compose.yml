# A project for daily work: it has an override file, a profile, a wait loop, and a port that a variable sets.
x-node: &node
  image: node:24-bookworm-slim
  pull_policy: never
  init: true

services:
  db:
    <<: *node
    # It listens only once the file /data/open exists.
    command:
      - bash
      - -c
      - |
        until [ -e /data/open ]; do sleep 0.1; done
        exec node -e "http.createServer((_, answer) => answer.end('rows')).listen(5432)"

  web:
    <<: *node
    depends_on: [db]
    ports: ['127.0.0.1:${PORT}:${PORT}']
    command:
      - bash
      - -c
      - |
        until (echo -n >/dev/tcp/db/5432) 2>/dev/null; do echo waiting; sleep 0.5; done
        exec node -e "fetch('http://db:5432').then((one) => one.text()).then((text) => http.createServer((_, answer) => answer.end(text)).listen(${PORT}))"

  seed:
    <<: *node
    profiles: [seed]
    command: [node, -e, "fetch('http://db:5432').then((one) => one.text()).then(console.log)"]
