import type { PluginType } from './plugin.ts';

/** Plugins of SPIRE that are not built in, for one reason. */
export interface Absence {
  readonly type: PluginType;
  readonly names: readonly string[];
  readonly why: string;
  readonly instead: string;
}

/** Says why a plugin is absent and what replaces it. A name that SPIRE lacks too gets the list of built-in ones. */
export function explainAbsence(
  absences: readonly Absence[],
  plugin: { readonly type: string; readonly name: string },
  builtInNames: readonly string[],
): string {
  const known = absences.find(
    ({ type, names }) => type === plugin.type && names.includes(plugin.name),
  );
  if (known !== undefined) return `${known.why}: ${known.instead}`;
  return `the name is unknown: use one of ${builtInNames.toSorted().join(', ')}`;
}
