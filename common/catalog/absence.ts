import type { PluginType } from './plugin.ts';

/** Plugins of SPIRE that are not built in, for one reason. */
export interface Absence {
  readonly type: PluginType;
  readonly names: readonly string[];
  readonly why: string;
  readonly instead: string;
}

/** Absent from both programs. */
export const cloudNodeAttestors: Absence = {
  type: 'NodeAttestor',
  names: ['aws_iid', 'azure_imds', 'azure_msi', 'gcp_iit'],
  why: 'Sigil does not read the identity documents of clouds',
  instead:
    'use k8s_psat in a cluster, x509pop or join_token outside, or an external plugin (plugin_cmd) on agent and server',
};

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
  if (builtInNames.length === 0) return 'plugins of this type are external: set plugin_cmd';
  return `the name is unknown: use one of ${builtInNames.toSorted().join(', ')}`;
}
