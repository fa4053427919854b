import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { freePort } from '../../../testkit/network/free-port.ts';
import { inWorkspace } from '../../harness/workspace.ts';
import { firstIdentity, followFirstIdentity } from './follow.ts';

test('the script of docs/install.md gives a first identity and a safe sidecar in an empty folder', () =>
  inWorkspace(async (workspace) => {
    assert.match(await followFirstIdentity(workspace, await freePort()), firstIdentity);
  }));

test('the script of docs/install.md ends when the server does not start', () =>
  inWorkspace(async (workspace) => {
    writeFileSync(workspace.path('server'), 'not a folder');
    await assert.rejects(followFirstIdentity(workspace, await freePort()), /No such process/);
  }));
