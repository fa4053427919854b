# Two images from one build: `docker build --target server .` and `docker build --target agent .`.
# The agent runs as root because it looks at the processes of others; it needs no privilege and no capability but
# DAC_OVERRIDE, for sockets of other users.
ARG NODE_IMAGE=node:24-bookworm-slim

FROM ${NODE_IMAGE} AS packages
WORKDIR /build
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund

# Keeps the packages that run, with their native parts, but not the Node for development. It is a stage of its own, so that a
# change of the sources does not repeat it. The slim image knows no CA, so it gets the list that Node brings.
FROM packages AS runtime
RUN npm prune --omit=dev --ignore-scripts --no-audit --no-fund \
 && rm -rf node_modules/node-linux-* node_modules/.bin node_modules/.cache \
 && rm -rf node_modules/@aws-sdk/*/dist-types node_modules/@smithy/*/dist-types \
 && find node_modules -type f \( -name '*.map' -o -name '*.d.ts' \) -delete \
 && node -e 'console.log(require("node:tls").rootCertificates.join("\n"))' > ca-certificates.crt

FROM packages AS build
COPY . .
# The build runs on the Node for development, so the bytecode is made again for the Node of the image.
# Copied files have the umask of the checkout, and the server runs as another user.
RUN npm run build && node scripts/bundle/write-bytecode.ts dist/agent/bundle \
 && chmod -R a+rX dist docs/configuration package.json

FROM ${NODE_IMAGE} AS sigil
ENV NODE_ENV=production
# For the mesh's redirection and its CNI plugin. A base without apt must bring them, or does without the mesh.
RUN if command -v apt-get >/dev/null; then \
    apt-get update -qq && apt-get install -y -qq --no-install-recommends nftables jq >/dev/null && rm -rf /var/lib/apt/lists/*; \
  fi
COPY --from=runtime /build/ca-certificates.crt /etc/ssl/certs/ca-certificates.crt
COPY --from=runtime /build/node_modules /opt/sigil/node_modules
COPY --from=build /build/package.json /build/LICENSE /build/NOTICE /opt/sigil/
COPY --from=build /build/docs/configuration /opt/sigil/docs/configuration
COPY --from=build /build/dist /opt/sigil/dist
RUN ln -s /opt/sigil/dist/agent/main.js /usr/local/bin/sigil-agent \
 && ln -s /opt/sigil/dist/server/main.js /usr/local/bin/sigil-server

FROM sigil AS server
RUN install -d -o 65532 -g 65532 /var/lib/sigil /run/sigil /run/sigil-console
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/sigil-server"]
CMD ["run", "-config", "/etc/sigil/server.conf"]

FROM sigil AS agent
COPY mesh/cni/ /usr/local/bin/
RUN install -d /var/lib/sigil /run/sigil
ENTRYPOINT ["/usr/local/bin/sigil-agent"]
CMD ["run", "-config", "/etc/sigil/agent.conf"]
