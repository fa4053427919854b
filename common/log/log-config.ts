import { findLogLevel } from './pino-logger.ts';

/** The log settings as given in a file or on the command line. */
interface LogKeys {
  readonly log_level?: string | undefined;
  readonly log_format?: string | undefined;
  readonly log_file?: string | undefined;
}

/** The validated log configuration. */
export interface LogConfig {
  /** One of SPIRE's level names. */
  readonly level: string;
  readonly format: 'text' | 'json';
  readonly file?: string;
}

/**
 * Applies SPIRE's defaults and validates the settings. Calls `fail` for each invalid key; the
 * result must then be discarded.
 */
export function resolveLog(
  { log_file: file, log_format, log_level }: LogKeys,
  fail: (key: keyof LogKeys, message: string) => void,
): LogConfig {
  const level = log_level || 'INFO';
  if (findLogLevel(level) === undefined) {
    fail(
      'log_level',
      `unknown level ${JSON.stringify(level)}, must be one of debug, info, warn, error`,
    );
  }
  const format = (log_format || 'text').toLowerCase();
  const isKnown = format === 'text' || format === 'json';
  if (!isKnown) fail('log_format', 'must be "text" or "json"');
  return { level, format: isKnown ? format : 'text', ...(file ? { file } : {}) };
}

export const noRotationWarning =
  'log_file_rotation has no effect: rotate log_file with a tool such as logrotate, and send SIGUSR2';
