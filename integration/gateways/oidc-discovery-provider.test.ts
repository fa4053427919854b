// Runs SPIRE's OIDC discovery provider against Sigil, with the agent and with the server as its source of keys.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createRemoteJWKSet, decodeProtectedHeader, jwtVerify } from 'jose';
import { freePort } from '../../testkit/network/free-port.ts';
import { startAgent } from '../harness/agent.ts';
import { eventually, when } from '../harness/poll.ts';
import { startServer } from '../harness/server.ts';
import { inWorkspace } from '../harness/workspace.ts';
import { folderOf } from './peers.ts';

test("SPIRE's OIDC discovery provider publishes Sigil's JWT keys from the agent and from the server, also after a rotation", () =>
  inWorkspace(async (workspace) => {
    const program = join(folderOf('oidc-discovery-provider'), 'oidc-discovery-provider');
    const server = await startServer(workspace);
    const agent = await startAgent(workspace, server);
    await server.createEntry({
      spiffeId: 'spiffe://demo.test/oidc',
      parentId: agent.nodeId,
      selectors: [`unix:path:${program}`],
    });
    const sources = {
      workload_api: `socket_path = "${agent.socketPath}"\ntrust_domain = "demo.test"`,
      server_api: `address = "unix://${server.socketPath}"`,
    };
    const issuers: string[] = [];
    for (const [source, settings] of Object.entries(sources)) {
      const address = `127.0.0.1:${await freePort()}`;
      const path = workspace.path(`${source}.conf`);
      writeFileSync(
        path,
        `domains = ["127.0.0.1"]
        insecure_addr = "${address}"
        allow_insecure_scheme = true
        ${source} {\n${settings}\npoll_interval = "1s"\n}`,
      );
      workspace.start(source, [program, '-config', path]);
      issuers.push(`http://${address}`);
    }

    /** Verifies a new JWT-SVID through each provider, and returns the ID of its key. */
    async function verifyNewToken(): Promise<string | undefined> {
      const subject = 'spiffe://demo.test/web';
      const minted = await server.cli('jwt', 'mint', '-spiffeID', subject, '-audience', 'api');
      const token = minted.stdout.trim();
      for (const issuer of issuers)
        await eventually(`${issuer} has the token's key`, async () => {
          const answer = await fetch(`${issuer}/.well-known/openid-configuration`);
          const { jwks_uri } = (await answer.json()) as { jwks_uri: string };
          const keys = createRemoteJWKSet(new URL(jwks_uri));
          return jwtVerify(token, keys, { audience: 'api', subject });
        });
      return decodeProtectedHeader(token).kid;
    }

    await verifyNewToken();
    const { prepared_authority } = (await server.json('localauthority', 'jwt', 'prepare')) as {
      prepared_authority: { authority_id: string };
    };
    const newKey = prepared_authority.authority_id;
    await server.json('localauthority', 'jwt', 'activate', '-authorityID', newKey);
    await eventually('a token of the new key is verified', async () =>
      when((await verifyNewToken()) === newKey),
    );
  }));
