// The direction rules of docs/architecture.md. A violation fails the build. scripts/check.sh also
// asserts that the tool resolved our modules, because it exits 0 when it finds none.
const test = '\\.test\\.ts$';
const pluginFolder = '^(agent|server)/plugins/([^/]+)/([^/]+)/';

/** @type {import('dependency-cruiser').IConfiguration} */
module.exports = {
  forbidden: [
    { name: 'no-circular', severity: 'error', from: {}, to: { circular: true } },
    {
      name: 'common-imports-no-component',
      severity: 'error',
      from: { path: '^common/', pathNot: test },
      to: { path: '^(agent|server|sds|envoy|mesh|testcontainers|integration)/' },
    },
    {
      name: 'sds-imports-no-program-or-mesh',
      severity: 'error',
      from: { path: '^sds/' },
      to: { path: '^(agent|server|mesh)/' },
    },
    {
      name: 'mesh-imports-no-program',
      severity: 'error',
      from: { path: '^mesh/' },
      to: { path: '^(agent|server)/' },
    },
    {
      name: 'agent-and-server-are-independent',
      severity: 'error',
      from: { path: '^(agent|server)/' },
      to: { path: '^(agent|server)/', pathNot: '^$1/' },
    },
    {
      name: 'no-component-imports-cli',
      severity: 'error',
      from: { path: '^(agent|server|sds|common|envoy|mesh|testcontainers)/' },
      to: { path: '^cli/' },
    },
    {
      name: 'plugins-are-independent',
      severity: 'error',
      from: { path: pluginFolder },
      to: { path: pluginFolder, pathNot: '^$1/plugins/$2/$3/' },
    },
    {
      name: 'plugins-wired-in-catalog-only',
      severity: 'error',
      from: {
        path: '^(agent|server|cli|sds|common|envoy|mesh|testcontainers)/',
        pathNot: [test, '^(agent|server)/catalog/', '^(agent|server)/plugins/'],
      },
      to: { path: pluginFolder },
    },
    {
      name: 'domain-is-proto-free',
      severity: 'error',
      from: {
        path: '^(common/(spiffe|x509|catalog|clock|errors)|agent/manager|server/(ca|entries|datastore|cache))/',
        pathNot: [test, '^common/catalog/external/'],
      },
      to: { path: '^proto/gen/' },
    },
    {
      name: 'testkit-stays-in-tests',
      severity: 'error',
      from: { path: '^(agent|server|cli|sds|common|envoy|mesh|testcontainers)/', pathNot: test },
      to: { path: '^(testkit|integration)/' },
    },
    {
      name: 'product-imports-no-testcontainers',
      severity: 'error',
      from: { path: '^(agent|server|cli|sds|common|envoy|mesh)/' },
      to: { path: '^testcontainers/' },
    },
    {
      name: 'testcontainers-imports-no-program',
      severity: 'error',
      from: { path: '^testcontainers/', pathNot: test },
      to: { path: '^(agent|server|sds)/' },
    },
    {
      name: 'grpc-only-in-common-rpc',
      severity: 'error',
      from: { pathNot: ['^common/rpc/', '^node_modules', '^(integration|bench|simulation)/'] },
      to: { path: '(^|/)(@grpc/grpc-js|http2$)' },
    },
    {
      name: 'fastify-only-in-common-http',
      severity: 'error',
      from: { pathNot: ['^common/http/', '^node_modules'] },
      to: { path: 'node_modules/fastify/' },
    },
    {
      name: 'kubernetes-client-only-in-common-kube',
      severity: 'error',
      from: { pathNot: ['^common/kube/', '^node_modules'] },
      to: { path: 'node_modules/@kubernetes/' },
    },
    {
      name: 'koffi-only-in-common-native',
      severity: 'error',
      from: { pathNot: ['^common/native/', '^node_modules'] },
      to: { path: 'node_modules/koffi/' },
    },
    {
      name: 'pino-only-in-common-log',
      severity: 'error',
      from: { pathNot: ['^common/log/', '^node_modules'] },
      to: { path: 'node_modules/pino/' },
    },
    {
      name: 'sql-drivers-only-in-datastore',
      severity: 'error',
      from: { pathNot: ['^server/datastore/', '^node_modules', '^integration/', test] },
      to: { path: '(node_modules/(pg|mysql2)/|^(node:)?sqlite$)' },
    },
    {
      name: 'forge-only-in-common-x509',
      severity: 'error',
      from: { pathNot: ['^common/x509/', '^node_modules'] },
      to: { path: 'node_modules/node-forge/' },
    },
    {
      name: 'reports-take-the-mesh-view',
      severity: 'error',
      from: {
        path: '^server/',
        pathNot: [test, '^server/wiring/', '^server/api/mesh/agent-methods'],
      },
      to: { path: '^server/mesh/cluster-mesh\\.ts$' },
    },
    {
      name: 'enforcement-imports-no-report',
      severity: 'error',
      from: { path: '^server/mesh/(policy/|model/|table-updater\\.ts$)', pathNot: test },
      to: { path: '^server/mesh/', pathNot: '^server/mesh/(policy|model)/' },
    },
    {
      name: 'only-pod-access-matches-rules',
      severity: 'error',
      from: { pathNot: [test, '^mesh/(access/pod-access|policy/grants)\\.ts$'] },
      to: { path: '^mesh/policy/rule-match\\.ts$' },
    },
    {
      name: 'envoy-is-a-leaf',
      severity: 'error',
      from: { path: '^envoy/' },
      to: { path: '^(agent|server|sds|mesh)/' },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '(^|/)(dist|coverage)/' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'require', 'node', 'default', 'types'],
      extensions: ['.ts', '.js', '.json'],
    },
  },
};
