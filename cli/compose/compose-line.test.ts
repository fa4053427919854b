import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseProject } from '../../mesh/compose/project.ts';
import { parseComposeLine, rewriteCommand } from './compose-line.ts';

const project = parseProject({
  name: 'shop',
  services: { web: { ports: [{ target: 80 }] }, job: { scale: 2 }, top: { network_mode: 'host' } },
});
const rewrite = (line: string) => rewriteCommand(line.split(' '), project, '1');

test('parseComposeLine takes the files out of the options, in each spelling, and stops at the command', () => {
  const line = '-f a -p up --file=b --dry-run -fc -f=d --project-directory e logs -f web';
  assert.deepEqual(parseComposeLine(line.split(' ')), {
    files: ['a', 'b', 'c', 'd'],
    directory: 'e',
    options: ['-p', 'up', '--dry-run', '--project-directory', 'e'],
    command: ['logs', '-f', 'web'],
  });
});

for (const [line, expected] of Object.entries({
  'stop web top': 'stop web top web-sigil-proxy web-sigil-network',
  'kill -s HUP job': 'kill -s HUP job job-replica-2',
  'logs -f job': 'logs -f job job-replica-2',
  'up --exit-code-from job': 'up --exit-code-from job',
  'port web 80': 'port web-sigil-network 80',
  'port --index 2 job 80': 'port job-replica-2-sigil-network 80',
  'port job 80 --protocol udp --index=2': 'port --protocol udp job-replica-2-sigil-network 80',
  'exec -u job --index 2 job ls --index 1': 'exec -u job job-replica-2 ls --index 1',
  'exec --index 3 job ls': 'exec --index 3 job ls',
  'exec web stop job': 'exec web stop job',
  'run -itp 1:2 -e -p web ls -p 3': 'run -i -t -e -p web ls -p 3',
  'run -p 1:2 top': 'run -p 1:2 top',
})) {
  test(`rewriteCommand turns "${line}" into "${expected}"`, () => {
    assert.equal(rewrite(line).words.join(' '), expected);
  });
}

test('rewriteCommand opens the TCP ports that run publishes, and those of the service only with -P', () => {
  const { oneOff } = rewrite('run --publish=[::1]:1:2 -p 5-6:7-8/tcp -p 9:9/udp web');
  assert.equal(oneOff?.service.labels['sigil/permissive-ports'], '2,7-8');
  assert.deepEqual(oneOff.service.ports, []);
  assert.equal(rewrite('run -P web').oneOff?.service.ports.length, 1);
});

test('rewriteCommand keeps the sidecar of a detached run', () => {
  assert.deepEqual(rewrite('run -d web').removeLast, []);
  assert.equal(rewrite('run web').removeLast.length, 2);
});

test('rewriteCommand starts and removes no sidecar for a command that starts nothing', () => {
  assert.deepEqual(rewrite('up --no-deps web').startFirst, ['web-sigil-proxy']);
  for (const line of ['up --dry-run', 'up --no-start', 'run --dry-run']) {
    const { startFirst, removeLast } = rewrite(`${line} --no-deps web`);
    assert.deepEqual([startFirst, removeLast], [[], []], line);
  }
});
