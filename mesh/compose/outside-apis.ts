/** Adds the outside APIs of a project's `x-sigil-mesh.apis` to its agent and sidecars. The chart does the same with `mesh.apis`. */
import { tokenSourceSchema } from '../../common/spiffe/token-source.ts';
import { keyFolderOf, type Apis } from '../webhook/outside-apis.ts';
import type { MeshWorkload } from '../workload/workload.ts';
import type { ComposeProject } from './project.ts';

const annotation = 'sigil/apis';

/** Returns the `sds` blocks of the agent's configuration. JSON's strings and lists are also those of HCL. */
export function tokenBlocks(apis: Apis): string {
  const pairs = (fields: object): string =>
    Object.entries(fields as Record<string, unknown>)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => {
        const isBlock = typeof value === 'object' && !Array.isArray(value);
        return `${JSON.stringify(key)} = ${isBlock ? `{ ${pairs(value ?? {})} }` : JSON.stringify(value)}`;
      })
      .join(', ');
  const blocks = Object.entries(apis).map(([name, api]) => {
    const shared = Object.entries(api).filter(([key]) => key in tokenSourceSchema().shape);
    const source = {
      ...Object.fromEntries(shared),
      key_file: api.secret && `${keyFolderOf(name)}/key`,
    };
    return `  sds { tokens "${name}" { ${pairs(source)} } }\n`;
  });
  return blocks.join('');
}

/** Returns the networks of the project that the agent must join, because a token endpoint may be in or behind any. */
export function networksForTokens({ networks, settings }: ComposeProject): string[] {
  const hasEndpoint = Object.values(settings.apis ?? {}).some(({ url }) => url !== undefined);
  return hasEndpoint ? [...new Set(['default', ...Object.keys(networks)])] : [];
}

export function usesApis({ metadata }: MeshWorkload): boolean {
  return annotation in metadata.annotations;
}

/** Returns the mounts of the static keys that a workload's sidecar needs. */
export function keyMounts({ metadata }: MeshWorkload, apis: Apis) {
  const names = metadata.annotations[annotation]?.match(/[-\w]+(?==)/g) ?? [];
  return names.flatMap((name) => {
    const source = apis[name]?.secret;
    return source ? { type: 'bind', source, target: keyFolderOf(name), read_only: true } : [];
  });
}

/** Returns the workload as the server gets it. The server knows no APIs, and would refuse the annotation. */
export function withoutApis(workload: MeshWorkload): MeshWorkload {
  const annotations = Object.fromEntries(
    Object.entries(workload.metadata.annotations).filter(([key]) => key !== annotation),
  );
  return { ...workload, metadata: { ...workload.metadata, annotations } };
}
