import { readFileSync, statSync } from 'node:fs';
import { defineCommand, exitCodes } from '../../common/cli/command.ts';
import { inputText, readInput } from '../../common/cli/files.ts';
import { stringFlag } from '../../common/cli/flags.ts';
import { outputFlag } from '../../common/cli/output.ts';
import { countText } from '../../common/cli/text.ts';
import { socketPathOf } from '../../common/text/unix-address.ts';
import { hasCode, messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { lintEnvoyConfig, type LintReport } from '../../envoy/lint.ts';

/** Finds Envoy settings that trust too much or can lose the identity. SPIRE has no such command. */
export const envoyLint = defineCommand({
  path: ['envoy', 'lint'],
  summary: 'Checks how an Envoy bootstrap (YAML or JSON) or /config_dump answer uses SDS',
  operand: 'FILE',
  flags: {
    socketPath: stringFlag("Path of the agent's socket; if set, another path is a finding"),
    output: outputFlag(),
  },
  run: async ({ output, socketPath }, io, _, file) => {
    const text = await readInput(file, io);
    const name = file === '-' ? 'stdin' : file;
    const report = lint(text, name, socketPath);
    io.stdout.write(output === 'json' ? `${JSON.stringify(report)}\n` : lintText(report, name));
    return report.findings.length === 0 ? exitCodes.ok : exitCodes.failed;
  },
});

function lint(text: string, name: string, socketPath: string): LintReport {
  try {
    return lintEnvoyConfig(text, {
      readFile,
      ...(socketPath !== '' && { socketPath: socketPathOf(socketPath) }),
    });
  } catch (error) {
    if (!hasCode(error, 'CONFIG_INVALID')) throw error;
    throw new SpiffeError('CONFIG_INVALID', `${name}: ${messageOf(error)}`, { cause: error });
  }
}

function readFile(path: string): string {
  if (!statSync(path).isFile()) throw new SpiffeError('INVALID_ARGUMENT', 'not a regular file');
  return inputText(readFileSync(path), 'the file');
}

function lintText(report: LintReport, name: string): string {
  return [
    ...report.findings.map(
      ({ file = name, fix, line, risk, rule }) =>
        `${file}:${line}: ${rule}\n  Risk: ${risk}\n  Fix:  ${fix}\n\n`,
    ),
    ...report.warnings.map(
      ({ file = name, line, message }) => `${file}:${line}: warning: ${message}\n`,
    ),
    `${summaryOf(report, name)}\n`,
  ].join('');
}

function summaryOf({ checked, findings, warnings }: LintReport, name: string): string {
  // A file with only outside APIs has no such context, and no warning about that.
  if (checked.tls_contexts + findings.length === 0 && warnings.length > 0)
    return `No TLS context was checked in ${name}.`;
  const count = findings.length === 0 ? 'Nothing' : countText(findings.length, 'thing', 'things');
  const scope = warnings.length === 0 ? name : `the checked parts of ${name}`;
  return `Checked ${countText(checked.tls_contexts, 'TLS context', 'TLS contexts')}.\n${count} to fix in ${scope}.`;
}
