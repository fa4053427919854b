// Sends the requests of http-differential.test.ts with Node's fetch.
import { text } from 'node:stream/consumers';

for (const line of (await text(process.stdin)).trim().split('\n')) {
  const [method = '', url = '', size, ...headers] = line.split(' ');
  const response = await fetch(url, {
    method,
    headers: headers.map((header) => header.split('=') as [string, string]),
    body: size === '0' ? null : Buffer.alloc(Number(size)),
    redirect: 'manual',
  });
  const [body, answer] = [await response.text(), response.headers.get('x-answer')];
  console.log(
    response.status,
    answer?.length,
    response.headers.getSetCookie().length,
    body.split('\n')[0],
    body.split('\n')[1]?.length,
  );
}
