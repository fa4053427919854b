import assert from 'node:assert/strict';
import { test } from 'node:test';
import { grpc } from '../../proto/gen/grpc-health.js';
import { grpcScriptRoute } from './lua-routes.ts';

test('grpcScriptRoute allows the bytes that protobuf makes of a short, a long and no service name', () => {
  for (const service of ['', 'db', 'é'.repeat(100)]) {
    const message = grpc.health.v1.HealthCheckRequest.encode(service ? { service } : {}).finish();
    const body = Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]);
    assert.ok(
      JSON.stringify(grpcScriptRoute([service])).includes(`"body ${body.toString('hex')}"`),
      service,
    );
  }
});
