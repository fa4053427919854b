import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { FakeClock, until } from '../../testkit/fake-clock.ts';
import { serveWeb, Reply } from '../../testkit/web-service.ts';
import { WebClient } from './web-client.ts';

const request = { signal: new AbortController().signal };

async function serving(...answers: unknown[]) {
  const clock = Object.assign(new FakeClock(), { sleep: () => Promise.resolve() });
  return { answers, clock, web: new WebClient(clock), url: await serveWeb(() => answers.shift()) };
}

test('a busy or failing service gets three attempts', async () => {
  const { web, url } = await serving(
    ...[429, 500, 503, 502].map((status) => new Reply(status)),
    'up',
  );
  await assert.rejects(web.read(url, request), /status 503/);
  assert.equal(String(await web.read(url, request)), 'up');
});

test('a silent service is asked again after ten seconds', async () => {
  const { web, url, clock, answers } = await serving(new Promise(() => undefined), 'up');
  const reading = web.read(url, request);
  await until(() => answers.length === 1);
  await clock.advance(10_000);
  assert.equal(String(await reading), 'up');
});

test('a refusal, a redirect, a huge or a malformed answer is final, and its error repeats no secret', async () => {
  for (const [answer, reason] of [
    [new Reply(403, {}, 'hush'), /\/ answered with status 403$/],
    [new Reply(302, { location: '/' }), /status 302$/],
    [Buffer.alloc(2 ** 24 + 1), /longer than/],
    ['hush', /\/ is not JSON$/],
    [{ id: 'hush' }, /id of the answer .*\/ is missing or malformed$/],
  ] as const) {
    const { web, url } = await serving(answer, { id: 1 });
    await assert.rejects(web.readJson(z.object({ id: z.int() }), `${url}?hush`, request), reason);
  }
});
