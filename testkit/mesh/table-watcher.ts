import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { createReceiver, watchRequestOf } from '../../agent/mesh/table-mirror.ts';
import { defaultLimits } from '../../common/rpc/limits.ts';
import { meshService } from '../../common/rpc/services/server-mesh.ts';
import { Table } from '../../mesh/destinations/table.ts';
import type { TableFeed } from '../../server/api/mesh/table-feed.ts';

/** Connects an agent's table to a server's feed. The agent reads only when the test says so. */
export function watchFeed(t: TestContext, feed: TableFeed, table = new Table()) {
  const { request, response } = meshService.WatchTable;
  const held = request.decode(request.encode(watchRequestOf(table)).finish());
  const messages = feed.messages(held, t.signal);
  const receive = createReceiver(table);
  const readMessage = async () => {
    const message = (await messages.next()).value ?? assert.fail('the feed has ended');
    assert.ok(message.length <= defaultLimits.maxMessageBytes);
    return { bytes: message.length, isLast: receive(response.decode(message.join())) };
  };
  /** Reads one whole change, and returns its bytes. */
  const read = async (): Promise<number> => {
    const { bytes, isLast } = await readMessage();
    return isLast ? bytes : bytes + (await read());
  };
  return { table, read, readMessage };
}
