// A node:test reporter that writes one JSON line with the counts and failures of a run, and the seconds of each file.
// .ci/run sums these lines, and repeats the failures at its end, because a CI host may keep only the end of a long log.
import { relative } from 'node:path';
import { inspect } from 'node:util';

/** @param {AsyncIterable<{ type: string, data: any }>} events */
export default async function* countReporter(events) {
  const failures = [];
  const seconds = {};
  for await (const { type, data } of events) {
    if (type === 'test:fail' && data.details.error.failureType !== 'subtestsFailed') {
      failures.push(`${data.name}: ${describe(data.details.error.cause ?? data.details.error)}`);
    }
    // A run that is ended by a signal has no summary.
    if (type === 'test:interrupted') {
      failures.push(...data.tests.map(({ name }) => `${name}: still ran when the suite was ended`));
      yield `${JSON.stringify({ passed: 0, failed: failures.length, skipped: 0, failures })}\n`;
    }
    if (type === 'test:summary' && data.file !== undefined)
      seconds[relative('.', data.file)] = Math.round(data.duration_ms / 1000);
    // The summary without a file is the one of the whole run.
    if (type === 'test:summary' && data.file === undefined) {
      const { passed, failed, skipped, cancelled, todo } = data.counts;
      const counts = { passed, failed: failed + cancelled, skipped: skipped + todo };
      yield `${JSON.stringify({ ...counts, failures, seconds })}\n`;
    }
  }
}

/** Returns one line: both ends of the message, the place in the test, and the cause. */
function describe(error) {
  const message = (typeof error?.message === 'string' ? error.message : inspect(error)).replace(
    /\s+/g,
    ' ',
  );
  const short =
    message.length > 700 ? `${message.slice(0, 200)} … ${message.slice(-500)}` : message;
  const [place] = /[\w.-]+\.test\.ts:\d+/.exec(inspect(error)) ?? [];
  const cause = error?.cause === undefined ? '' : `; cause: ${describe(error.cause)}`;
  return `${short}${place === undefined ? '' : ` (${place})`}${cause}`;
}
