import type { CliIo } from '../../../common/cli/command.ts';
import { readInput } from '../../../common/cli/files.ts';
import { messageOf, SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { isJsonObject } from '../../../common/text/json-object.ts';
import { oneLine } from '../../../common/text/one-line.ts';

/**
 * Returns each policy of the files as JSON. Objects of other kinds are skipped with a note, so a whole rendered chart can
 * be checked. Throws INVALID_ARGUMENT if a file is malformed, or none has a policy.
 */
export async function readPolicyFiles(paths: readonly string[], io: CliIo): Promise<string[]> {
  const files = await Array.fromAsync(new Set(paths), async (path) => {
    const objects = await parseObjects(await readInput(path, io), path);
    const { policies = [], others = [] } = Object.groupBy(objects, (one) =>
      /^(Cluster)?MeshPolicy$/.test(kindOf(one)) ? 'policies' : 'others',
    );
    return { path, policies, others };
  });
  if (files.every(({ policies }) => policies.length === 0))
    throw new SpiffeError(
      'INVALID_ARGUMENT',
      `${paths.join(', ')}: has no object of kind MeshPolicy or ClusterMeshPolicy`,
    );
  for (const { path, policies, others } of files) {
    const counts = [...Map.groupBy(others, kindOf)].map(([kind, all]) => `${all.length} ${kind}`);
    if (counts.length > 0)
      io.stderr.write(
        `Note: ${path}: skipped what is not a policy: ${oneLine(counts.join(', '))}\n`,
      );
    else if (policies.length === 0) io.stderr.write(`Note: ${path}: is empty\n`);
  }
  return files.flatMap(({ policies }) => policies.map((policy) => JSON.stringify(policy)));
}

async function parseObjects(text: string, source: string): Promise<unknown[]> {
  const { parseAllDocuments } = await import('yaml');
  return parseAllDocuments(text, { merge: true }).flatMap((document): unknown[] => {
    const [cause] = document.errors;
    if (cause !== undefined)
      throw new SpiffeError('INVALID_ARGUMENT', `${source}: ${messageOf(cause)}`);
    const value: unknown = document.toJS();
    if (value === null) return [];
    return isJsonObject(value) && Array.isArray(value['items'])
      ? (value['items'] as unknown[])
      : [value];
  });
}

function kindOf(object: unknown): string {
  return isJsonObject(object) && typeof object['kind'] === 'string'
    ? object['kind']
    : 'without a kind';
}
