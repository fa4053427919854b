import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { silentLogger, type LogFields, type Logger } from '../../common/log/logger.ts';
import type { InterceptedCall } from '../../common/rpc/contract.ts';
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { AuditLog } from './audit.ts';

function setUp() {
  const lines: LogFields[] = [];
  const log: Logger = {
    ...silentLogger,
    info(message, fields = {}) {
      assert.equal(message, 'API accessed');
      lines.push(fields);
    },
  };
  const closed = new AbortController().signal;
  const call: InterceptedCall = {
    path: '/spire.api.server.entry.v1.Entry/BatchCreateEntry',
    peer: { kind: 'local', connectionId: 'c', pid: 7, uid: 1, gid: 2, isAlive: () => true, closed },
    metadata: { get: () => [] },
    signal: closed,
    whenOver: () => undefined,
  };
  return { audit: new AuditLog(log), call, lines };
}

test('AuditLog writes one line per call with caller, method and status', async () => {
  const { audit, call, lines } = setUp();
  await audit.interceptor(call, () => {
    audit.authorized(call, { as: 'local', via: 'transport' });
    audit.add(call, { spiffe_id: 'spiffe://zeta.test/a' });
    return Promise.resolve();
  });
  const [{ request_id: requestId, ...line } = {}, ...more] = lines;
  assert.equal(more.length, 0);
  assert.match(String(requestId), /^[0-9a-f-]{36}$/);
  assert.deepEqual(line, {
    type: 'audit',
    service: 'spire.api.server.entry.v1.Entry',
    method: 'BatchCreateEntry',
    spiffe_id: 'spiffe://zeta.test/a',
    caller_uid: 1,
    caller_gid: 2,
    pid: 7,
    authorized_as: 'local',
    authorized_via: 'transport',
    status: 'success',
  });
});

test('AuditLog names a remote caller by its address, and by its SPIFFE ID if it has one', async () => {
  const { audit, call, lines } = setUp();
  const spiffeId = parseSpiffeId('spiffe://zeta.test/ops');
  const peer = { kind: 'remote', connectionId: 'c', address: '::1', closed: call.signal } as const;
  for (const more of [{}, { identity: { spiffeId, serialNumber: '1', notAfterMs: 0 } }])
    await audit.interceptor({ ...call, peer: { ...peer, ...more } }, () => Promise.resolve());
  assert.deepEqual(
    lines.map((line) => [line['caller_addr'], line['caller_id']]),
    [
      ['::1', undefined],
      ['::1', spiffeId],
    ],
  );
});

test('AuditLog writes a denied call and rethrows the error', async () => {
  const { audit, call, lines } = setUp();
  const refusal = new SpiffeError('PERMISSION_DENIED', 'authorization denied for method /x');
  await assert.rejects(
    audit.interceptor(call, () => Promise.reject(refusal)),
    refusal,
  );
  assert.equal(lines.length, 1);
  assert.equal(lines[0]?.status_code, 'PERMISSION_DENIED');
  assert.equal(lines[0].authorized_as, 'nobody');
});

test('AuditLog writes one line per batch item under the same request ID', async () => {
  const { audit, call, lines } = setUp();
  await audit.interceptor(call, () => {
    audit.addItem(call, { fields: { entry_id: 'a' } });
    const error = new SpiffeError('ALREADY_EXISTS', 'similar entry already exists');
    audit.addItem(call, { fields: { entry_id: 'b' }, error });
    return Promise.resolve();
  });
  assert.deepEqual(
    lines.map((line) => [line.entry_id, line.status, line.status_code]),
    [
      ['a', 'success', undefined],
      ['b', 'error', 'ALREADY_EXISTS'],
    ],
  );
  assert.equal(lines[0]?.request_id, lines[1]?.request_id);
});

test('AuditLog hides the message of an unexpected error', async () => {
  const { audit, call, lines } = setUp();
  await assert.rejects(audit.interceptor(call, () => Promise.reject(new Error('secret detail'))));
  assert.equal(lines[0]?.status_message, 'internal error');
});

test('AuditLog truncates caller-supplied text in fields and in the error message', async () => {
  const { audit, call, lines } = setUp();
  const long = 'x'.repeat(1_000_000);
  const work = () => {
    audit.add(call, { attestor: long });
    return Promise.reject(new SpiffeError('INVALID_ARGUMENT', `no such cluster: ${long}`));
  };
  await assert.rejects(audit.interceptor(call, work));
  assert.ok(JSON.stringify(lines).length < 10_000);
  assert.match(String(lines[0]?.status_message), /^no such cluster: x+$/);
});
