/**
 * Runs on a node. Requests a URL at a constant rate, each time on a new connection.
 * Stops once stdin has closed and enough requests were sent, then prints the results as JSON.
 *
 * usage: load.ts URL REQUESTS_A_SECOND MIN_REQUESTS
 */
import { get } from 'node:http';

const url = String(process.argv[2]);
const inFlight = new Set<Promise<void>>();
const failures: string[] = [];
const minRequests = Number(process.argv[4]);
let requests = 0;
let slowestMs = 0;

setTimeout(next, 0);
function next(): void {
  if (process.stdin.readableEnded && requests >= minRequests) {
    void report();
    return;
  }
  setTimeout(next, 1000 / Number(process.argv[3]));
  const asked = ask();
  inFlight.add(asked);
  void asked.finally(() => inFlight.delete(asked));
}
process.stdout.write('started\n');
process.stdin.resume();

async function ask(): Promise<void> {
  requests++;
  const at = new Date();
  await new Promise<void>((resolve) => {
    const fail = (reason: string) => {
      failures.push(`${at.toISOString()} ${reason}`);
      resolve();
    };
    const asked = get(url, { agent: false, timeout: 10_000 }, (response) => {
      let body = '';
      response.on('data', (part: Buffer) => (body += part.toString()));
      response.on('end', () => {
        if (response.statusCode === 200) resolve();
        else fail(`${String(response.statusCode)} ${body}`);
      });
    });
    asked.on('timeout', () => asked.destroy(new Error('timeout')));
    asked.on('error', (error) => fail(error.message));
  });
  slowestMs = Math.max(slowestMs, Date.now() - at.getTime());
}

async function report(): Promise<void> {
  await Promise.all(inFlight);
  const summary = { requests, slowestMs, failed: failures.length, failures: failures.slice(0, 5) };
  process.stdout.write(`${JSON.stringify(summary)}\n`);
  process.exit();
}
