// This folder holds the `entry` commands: SPIRE's create, update, show, count and delete, and
// Sigil's `apply` and `explain`. A file is fully validated before anything is sent. `apply` deletes
// only entries of its owner, and only after every create and update has succeeded.
import { defineCommand, exitCodes, type CliIo } from '../../../common/cli/command.ts';
import { readInput } from '../../../common/cli/files.ts';
import { booleanFlag, listFlag, stringFlag } from '../../../common/cli/flags.ts';
import { withProgress } from '../../../common/cli/progress.ts';
import { countText } from '../../../common/cli/text.ts';
import type { RpcClient } from '../../../common/cli/rpc-client.ts';
import { spiffeIdText } from '../../../common/cli/spiffe-id-message.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { bundleService } from '../../../common/rpc/services/bundle.ts';
import { entryService } from '../../../common/rpc/services/entry.ts';
import { parseTrustDomain } from '../../../common/spiffe/trust-domain.ts';
import { spire } from '../../../proto/gen/spire-api.js';
import { adminFlags, withServer } from '../shared/admin-connection.ts';
import { refusalsOf } from './entry-refusals.ts';
import { warnOfSuspectSelectors } from './entry-results.ts';
import { planJson, planText } from './entry-apply-text.ts';
import { creatableOf, entriesFromJson } from './entry-file.ts';
import { impactOf, planEntries, type EntryPlan, type DesiredEntry } from './entry-plan.ts';
import { isOk, statusText, type EntryMessage, type StatusMessage } from './entry-text.ts';
import { entriesFromYaml } from './entry-yaml.ts';
import { listAllAgents, listAllEntries, listAllOrigins } from '../shared/list-all.ts';

/** Sigil only: reconciles the registered entries with a file. */
export const entryApply = defineCommand({
  path: ['entry', 'apply'],
  summary: 'Makes the entries match a file; with -owner it also deletes',
  flags: {
    ...adminFlags,
    f: listFlag(
      'Path to a file with entries, JSON as for entry create -data, what entry show -output json prints, or the same in YAML; - is standard input; repeatable',
    ),
    owner: stringFlag(
      'Prefix the entry IDs with this name and a dot, and delete entries with that prefix that no file has',
    ),
    'dry-run': booleanFlag('Only show which entries and agents would change'),
  },
  run: async (flags, io) => {
    if (!flags.f.some(Boolean))
      throw new SpiffeError('INVALID_ARGUMENT', 'a file (-f) is required');
    const desired = (await Array.fromAsync(new Set(flags.f), (path) => entriesOf(path, io))).flat();
    const { plan, impact, refused } = await withServer(flags, io, async (client) => {
      const registered = await listAllEntries(client, {});
      const planned = planEntries(registered, desired, checkOwner(flags.owner), (fresh) =>
        creatableOf(fresh, io),
      );
      // Never delete the registrar's entries. Their IDs begin with a cluster name, which may equal
      // the owner.
      const origins = planned.delete.length === 0 ? undefined : await listAllOrigins(client);
      const finalPlan = {
        ...planned,
        delete: planned.delete.filter(({ id }) => !origins?.has(id)),
      };
      if (!flags['dry-run']) {
        return {
          plan: await withProgress(io, (show) => apply(client, finalPlan, show)),
          impact: undefined,
          refused: [],
        };
      }
      const agents = await listAllAgents(client, {});
      const bundle = await client.call(bundleService.GetBundle, { output_mask: {} });
      const trustDomain = parseTrustDomain(bundle.trust_domain);
      const others = await client.call(bundleService.ListFederatedBundles, {});
      const federated = new Set([trustDomain, ...others.bundles.map((one) => one.trust_domain)]);
      return {
        plan: finalPlan,
        impact: impactOf(finalPlan, registered, agents, trustDomain),
        refused: refusalsOf(finalPlan, { trustDomain, registered, federated }),
      };
    });
    const format = flags.output === 'json' ? planJson : planText;
    io.stdout.write(format(plan, impact));
    warnOfSuspectSelectors(
      io,
      [...plan.create, ...plan.update.map(({ after }) => after)].flatMap((one) => one.selectors),
    );
    if (refused.length > 0) {
      const what = `the server would refuse ${countText(refused.length, 'entry', 'entries')}`;
      throw new SpiffeError('FAILED_PRECONDITION', `${what}:\n  ${refused.join('\n  ')}`);
    }
    return exitCodes.ok;
  },
});

async function entriesOf(path: string, io: CliIo): Promise<DesiredEntry[]> {
  const text = await readInput(path, io);
  const isJson = text.trimStart().startsWith('{');
  const entries = isJson ? entriesFromJson(text, path) : await entriesFromYaml(text, path);
  return entries.map(({ entry, ...rest }) => ({
    ...rest,
    entry: Entry.decode(Entry.encode(entry).finish()),
  }));
}

function checkOwner(owner: string): string {
  if (/^[A-Za-z0-9_-]{0,64}$/.test(owner)) return owner;
  const rule = `owner ${JSON.stringify(owner.slice(0, 80))} must have at most 64 letters, digits, "-" and "_"`;
  throw new SpiffeError('INVALID_ARGUMENT', rule);
}

/**
 * Creates and updates before deleting, so that no workload loses its identity in between. Returns the plan with the
 * IDs that the server assigned.
 */
async function apply(
  client: RpcClient,
  plan: EntryPlan,
  show: (text: string) => void,
): Promise<EntryPlan> {
  const created: EntryMessage[] = [];
  const failures = [
    ...(await inBatches(show, plan.create, 'create', async (entries) => {
      const answer = await client.call(entryService.BatchCreateEntry, {
        entries,
      });
      created.push(...answer.results.flatMap(({ entry }) => entry ?? []));
      return answer;
    })),
    ...(await inBatches(
      show,
      plan.update.map(({ after }) => after),
      'update',
      (entries) => client.call(entryService.BatchUpdateEntry, { entries: [...entries] }),
    )),
  ];
  // Skip deletions after a failure: the failed entry may be the replacement of an old one.
  if (failures.length === 0) {
    const remove = (entries: readonly EntryMessage[]) =>
      client.call(entryService.BatchDeleteEntry, { ids: entries.map(({ id }) => id) });
    failures.push(...(await inBatches(show, plan.delete, 'delete', remove)));
  }
  if (failures.length > 0) {
    const text = `failed to apply ${failures.length} entries:\n  ${failures.join('\n  ')}`;
    throw new SpiffeError('FAILED_PRECONDITION', text);
  }
  return { ...plan, create: created };
}

async function inBatches(
  show: (text: string) => void,
  entries: readonly EntryMessage[],
  verb: string,
  call: (
    batch: readonly EntryMessage[],
  ) => Promise<{ readonly results: readonly { readonly status: StatusMessage | null }[] }>,
): Promise<string[]> {
  const failures: string[] = [];
  for (let at = 0; at < entries.length; at += batchSize) {
    show(`${verb}: ${at} of ${entries.length} entries`);
    const batch = entries.slice(at, at + batchSize);
    const { results } = await call(batch);
    for (const [index, entry] of batch.entries()) {
      const result = results[index];
      if (result !== undefined && isOk(result)) continue;
      const name = entry.id === '' ? spiffeIdText(entry.spiffe_id) : entry.id;
      failures.push(`${verb} ${name} (${statusText(result?.status ?? null)})`);
    }
  }
  return failures;
}

const { Entry } = spire.api.types;
const batchSize = 500;
