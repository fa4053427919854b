import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agentFindings } from './agent-findings.ts';
import { healthFindings } from './health-findings.ts';

test('healthFindings fails for each reported cause, and passes nothing that a starting server did not report', () => {
  const outcomes = (details: Parameters<typeof healthFindings>[0]) =>
    healthFindings(details).map(({ outcome, detail }) => `${outcome} ${detail}`.trim());
  assert.deepEqual(outcomes({ server: { err: 'starting' } }), ['missing starting']);
  assert.deepEqual(outcomes({ 'catalog.datastore': { write_err: 'full' } }), [
    'ok',
    'missing full',
  ]);
  assert.deepEqual(outcomes({ state_secret: { used_ratio: 0.79 } }), ['ok', 'ok']);
  assert.match(outcomes({ state_secret: { used_ratio: 0.8 } }).join(), /^ok,warning/);
  assert.deepEqual(outcomes({ state_secret: { primary_err: 'denied' } }), ['ok', 'warning denied']);
  assert.match(
    outcomes({ state_secret: { earlier_keys_until_ms: 0 } }).join(),
    /^ok,warning .*keys of the key manager "disk".* until 1970/,
  );
});

test('agentFindings fails for an agent that cannot sync, and warns of one that is not expected to', () => {
  const pod = (nodeName: string, ready = 'True', createdMs = 0) => ({
    metadata: { name: nodeName, uid: '', creationTimestamp: new Date(createdMs).toISOString() },
    spec: { nodeName },
    status: {
      conditions: [
        { type: 'ContainersReady', status: 'True' },
        { type: 'Ready', status: ready },
      ],
    },
  });
  const pods = [
    pod('good'),
    pod('cut'),
    pod('unknown'),
    pod('banned'),
    pod('dead', 'False'),
    pod('new', 'True', 90_000),
  ];
  const known = {
    attested: new Set(['good', 'cut']),
    connected: new Set(['good']),
    banned: new Set(['banned']),
  };
  assert.deepEqual(
    agentFindings(pods, known, 100_000).map(
      ({ outcome, detail }) => `${outcome} ${detail.split(':')[0]}`,
    ),
    [
      'ok ',
      'missing Node cut',
      'missing Node unknown',
      'warning Node banned',
      'warning Node dead',
      'warning Node new',
    ],
  );
});
