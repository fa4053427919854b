/** Returns the lines that Sigil's programs or Envoy logged at the level of a warning or above. */
export function warningsIn(log: string): string[] {
  const level = /level=(warn|error)|"level":"(warn|error)|\]\[(warning|error|critical)\]/i;
  return log.split('\n').filter((line) => level.test(line));
}
