import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { agentService } from '../../common/rpc/services/agent.ts';
import { parseCertificate } from '../../common/x509/certificate.ts';
import { createCsr } from '../../common/x509/csr.ts';
import { attestWithToken, startTestServer } from '../../testkit/server/running-server.ts';

/** Returns the lifetimes in hours of the first and the renewed SVID of an agent with a token. */
async function lifetimesWith(t: TestContext, settings: string): Promise<number[]> {
  const server = await startTestServer(t, { server: `ca_ttl = "87600h"\n${settings}` });
  const { value } = await server.admin.unary(agentService.CreateJoinToken, { ttl: 600 });
  const agent = await attestWithToken(server, value);
  const params = { csr: createCsr(agent.keyPair as Parameters<typeof createCsr>[0]) };
  const { svid } = await server.dial(agent).unary(agentService.RenewAgent, { params });
  return [agent.chainDer, svid!.cert_chain].map(([der]) => {
    const { notAfterMs, notBeforeMs } = parseCertificate(der!);
    return Math.round((notAfterMs - notBeforeMs) / 3_600_000);
  });
}

test('single_use_agent_ttl is the lifetime of an agent that joined with a token', async (t) => {
  const settings = 'agent_ttl = "2h"\nsingle_use_agent_ttl = "2160h"';
  assert.deepEqual(await lifetimesWith(t, settings), [2160, 2160]);
});

test('without single_use_agent_ttl, an agent that joined with a token gets agent_ttl', async (t) => {
  assert.deepEqual(await lifetimesWith(t, 'agent_ttl = "2h"'), [2, 2]);
});
