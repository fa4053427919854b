import { test } from 'node:test';
import { envoyBinary } from '../../../testkit/envoy/envoy-binary.ts';
import { freePort } from '../../../testkit/network/free-port.ts';
import { followTutorial } from '../../harness/tutorial.ts';
import { inWorkspace } from '../../harness/workspace.ts';
import { openTerminal } from './terminal.ts';

test('the Envoy tutorial prints what its page shows', () =>
  inWorkspace(async (workspace) => {
    // Other programs on this machine may use the page's folder and ports.
    const moved = new Map([['/tmp/', `${workspace.folder}/`]]);
    const ports = '8080 8081 8082 8083 8443 8444 8445 9000 9001 9002 9901 9902'.split(' ');
    for (const port of ports) moved.set(port, String(await freePort()));
    const pattern = new RegExp([...moved.keys()].join('|'), 'g');
    const run = openTerminal(workspace, { ENVOY: envoyBinary(), no_proxy: '127.0.0.1' });
    await followTutorial('envoy', 'Start the server', (commands) =>
      run(commands.replaceAll(pattern, (found) => moved.get(found) ?? found)),
    );
  }));
