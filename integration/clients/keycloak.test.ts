// The real Keycloak takes a JWT-SVID as a client assertion, and finds its keys at the server's OIDC discovery endpoint.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { freePort } from '../../testkit/network/free-port.ts';
import { startAgent } from '../harness/agent.ts';
import { envoyUnderOwnName, startEnvoy } from '../harness/envoy.ts';
import { claimsOf, startApi, type Received } from '../harness/outside-api.ts';
import { eventually, when } from '../harness/poll.ts';
import { projectRoot } from '../harness/project.ts';
import { startServer } from '../harness/server.ts';
import { register } from '../harness/sidecar-pair.ts';
import { createWebPki } from '../harness/web-pki.ts';
import { inWorkspace } from '../harness/workspace.ts';

test('a workload calls an API with tokens of Keycloak, which renew, and an unknown client gets none', () =>
  inWorkspace(async (workspace) => {
    const pki = createWebPki(workspace, 'web');
    const ca = readFileSync(pki.rootPath, 'utf8');
    const [keycloakPort, discoveryPort] = [await freePort(), await freePort()];
    const [issuer, realm] = [
      `https://localhost:${discoveryPort}`,
      `https://localhost:${keycloakPort}/realms/shop`,
    ];

    const home = workspace.path('keycloak');
    const built = execFileSync('bash', [`${projectRoot}/scripts/setup-keycloak.sh`], {
      encoding: 'utf8',
    });
    cpSync(built.trim(), home, { recursive: true });
    mkdirSync(`${home}/data/import`, { recursive: true });
    const trust = { trustDomain: 'spiffe://demo.test', bundleEndpoint: `${issuer}/keys` };
    const attributes = {
      'jwt.credential.issuer': 'sigil',
      'jwt.credential.sub': 'spiffe://demo.test/web',
    };
    const shop = {
      ...{ realm: 'shop', enabled: true, accessTokenLifespan: 10 },
      identityProviders: [{ alias: 'sigil', providerId: 'spiffe', enabled: true, config: trust }],
      clients: [
        {
          clientId: 'web',
          serviceAccountsEnabled: true,
          clientAuthenticatorType: 'federated-jwt',
          attributes,
        },
      ],
    };
    writeFileSync(`${home}/data/import/shop-realm.json`, JSON.stringify(shop));
    const keycloak = workspace.start('keycloak', [
      // It would otherwise probe the machine's D-Bus.
      ...[
        'env',
        `DBUS_SYSTEM_BUS_ADDRESS=unix:path=${home}/no-bus`,
        'JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1',
      ],
      ...[
        `${home}/bin/kc.sh`,
        'start',
        '--optimized',
        '--import-realm',
        '--cache=local',
        '--http-host=127.0.0.1',
      ],
      ...[
        `--hostname=https://localhost:${keycloakPort}`,
        `--https-port=${keycloakPort}`,
        `--truststore-paths=${pki.rootPath}`,
      ],
      ...[
        `--https-certificate-file=${pki.certPath}`,
        `--https-certificate-key-file=${pki.keyPath}`,
      ],
    ]);

    const certificate = `serving_cert_file { cert_file_path = "${pki.certPath}" key_file_path = "${pki.keyPath}" }`;
    const server = await startServer(workspace, {
      settings: [
        `jwt_issuer = "${issuer}"`,
        `federation { oidc_discovery { port = ${discoveryPort} ${certificate} } }`,
      ],
    });
    const source = `spiffe_ids = ["spiffe://demo.test/*"], audience = "${realm}", grant = "client_assertion"
      url = "${realm}/protocol/openid-connect/token", ca = ${JSON.stringify(ca)}`;
    const agent = await startAgent(workspace, server, {
      settings: [`sds { tokens "api" { ${source} } }`],
    });
    const api = await startApi(pki);
    await eventually('Keycloak has started', () => {
      keycloak.assertRunning();
      return when(/Listening on/.test(keycloak.output));
    });

    const ports = { web: await freePort(), stranger: await freePort() };
    for (const [name, port] of Object.entries(ports)) {
      const binary = envoyUnderOwnName(workspace, name);
      await register(server, agent, name, binary, 3600);
      const apis = [{ name: 'api', port, host: 'localhost', remote_port: api.port, ca }];
      await startEnvoy(workspace, binary, { node_id: name, socket_path: agent.socketPath, apis });
    }
    const tokens = new Set<unknown>();
    await eventually('the API has got two tokens', async () => {
      const { headers } = (await (await fetch(`http://127.0.0.1:${ports.web}`)).json()) as Received;
      const { iss, azp, jti } = claimsOf(headers['authorization']);
      assert.deepEqual([iss, azp], [realm, 'web']);
      return when(tokens.add(jti).size === 2);
    });
    await agent.process.printed(/invalid_client.*stranger/);
    assert.equal((await fetch(`http://127.0.0.1:${ports.stranger}`)).status, 503);
  }));
