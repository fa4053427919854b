import type { RestorePreview } from '../../backup/restore.ts';

/** Returns what `restore` says before it replaces anything. */
export function previewLines(
  { caExpiryMs = Infinity, undone }: RestorePreview,
  keepsBlocks: boolean,
  nowMs: number,
): string[] {
  const lines = [];
  if (caExpiryMs <= nowMs) {
    lines.push(
      `Warning: the last CA of this backup expired at ${new Date(caExpiryMs).toISOString()}. Without an upstream authority, the server needs a new root, which no agent trusts. Restore a newer backup, or see docs/outages.md.`,
    );
  }
  lines.push('A restore undoes the evictions and changes of entries since the backup.');
  if (undone === undefined) {
    lines.push(
      'Warning: there is no readable state to compare with. Repeat each block, ban and revocation that you made since the backup.',
    );
    return lines;
  }
  const denials = [
    ...undone.blocks.map((row) => `the block of ${String(row['spiffe_id'])}`),
    ...undone.bans.map((row) => `the ban of ${String(row['spiffe_id'])}`),
  ];
  for (const denial of denials)
    lines.push(keepsBlocks ? `It keeps ${denial}` : `Warning: it lifts ${denial}`);
  if (!keepsBlocks && denials.length > 0) lines.push('The flag -keepBlocks keeps these.');
  for (const { kind, id } of undone.revoked)
    lines.push(`Warning: it trusts the revoked ${kind} authority ${id} again`);
  return lines;
}
