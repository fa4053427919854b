/**
 * The libraries that the build joins with the programs (ADR 0015). They are devDependencies, so that users do not install
 * them a second time; `sigil/testing` is not bundled and needs `yaml` and `zod`. Every other package is loaded unchanged
 * from node_modules.
 */
export const bundledPackages = [
  '@azure/core-rest-pipeline',
  '@azure/identity',
  '@grpc/grpc-js',
  '@kubernetes/client-node',
  'fastify',
  'htm',
  'https-proxy-agent',
  'node-forge',
  'pino',
  'preact',
  'preact-render-to-string',
  'prom-client',
  'protobufjs',
  'yaml',
  'zod',
];
