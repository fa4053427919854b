# Server and agent from an installed package, for projects that use it: `sigil/testing`, `sigil compose` and Compose build them when the Docker
# engine has no such images. The context is the package; in a checkout the Dockerfile of its root is used.
ARG NODE_IMAGE=node:24-bookworm-slim

FROM ${NODE_IMAGE} AS sigil
# For the redirect rules of a Compose project's mesh.
RUN if command -v apt-get >/dev/null; then \
    apt-get update -qq && apt-get install -y -qq --no-install-recommends nftables jq >/dev/null && rm -rf /var/lib/apt/lists/*; \
  fi
WORKDIR /opt/sigil
COPY package.json LICENSE NOTICE ./
# npm would download the optional Node, and resolve the development packages that it omits.
RUN npm pkg delete devDependencies optionalDependencies \
 && npm install --ignore-scripts --no-audit --no-fund --no-package-lock
COPY dist dist
# The files have the umask of whoever installed the package, and the server runs as another user.
RUN chmod -R a+rX dist package.json \
 && ln -s /opt/sigil/dist/agent/main.js /usr/local/bin/sigil-agent \
 && ln -s /opt/sigil/dist/server/main.js /usr/local/bin/sigil-server

FROM sigil AS server
RUN install -d -o 65532 -g 65532 /var/lib/sigil /run/sigil /run/sigil-console
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/sigil-server"]

FROM sigil AS agent
RUN install /opt/sigil/dist/mesh/cni/sigil-* /usr/local/bin/
RUN install -d /var/lib/sigil /run/sigil
ENTRYPOINT ["/usr/local/bin/sigil-agent"]
