import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path, { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { parseTrustDomain } from '../../common/spiffe/trust-domain.ts';
import { nameSchema } from '../workload/workload.ts';
import type { Environment } from './docker.ts';
import { createOverride, type OverrideOptions } from './override.ts';
import { makePolicyFolder, policyFolderOf } from './policy-files.ts';
import {
  defaultFiles,
  findProjectFiles,
  isGenerated,
  namedFilesOf,
  type ProjectFiles,
} from './project-files.ts';
import { readProject, readTemplates, type ComposeProject } from './project.ts';
import { kubernetesName } from './service-workload.ts';
import { keptFileWarnings, proxyWarnings } from './warnings.ts';

/** What the caller chooses. An empty string selects the project's own setting, or else the default. */
interface MeshChoice {
  readonly namespace: string;
  readonly trustDomain: string;
  readonly images: OverrideOptions['images'];
  readonly version: string;
}

interface GenerateOptions extends MeshChoice {
  /** Without any, the files that Compose finds. */
  readonly files: readonly string[];
  readonly envFiles: readonly string[];
  readonly env: Environment;
  readonly output: string;
  /** The folder of MeshPolicy files. It is created if it is missing. */
  readonly policies: string;
  readonly publishesConsole?: boolean;
}

export const envoyImage =
  'envoyproxy/envoy:distroless-v1.40.2@sha256:09ca6f2140a61ad8df11779a4a30d52b48433d444466328494f9188c9c35eded';

/** Writes the Compose file that adds the mesh to a project. Throws INVALID_ARGUMENT before it writes anything. */
export async function generateCompose(options: GenerateOptions) {
  const { env, output } = options;
  if (existsSync(output) && readFileSync(output, 'utf8').trim() !== '' && !isGenerated(output))
    refuse(`${output} exists and was not written by Sigil`);
  const envFiles = options.envFiles.map((file) => `--env-file=${file}`);
  const source = await findProjectFiles({ files: options.files, options: envFiles, env }, output);
  if (source === undefined) refuse('this folder has no Compose file; name one with -f');
  const { text, ...result } = await planFile(source, options).catch((cause: unknown) =>
    refuse(`${source.files.join(', ')}: ${messageOf(cause)}`),
  );
  writeFileSync(output, text);
  makePolicyFolder(result.policies);
  return result;
}

/** Fills in what the caller left open. Throws INVALID_ARGUMENT. */
export function meshOptionsOf({ name, settings }: ComposeProject, choice: MeshChoice) {
  const { images, version } = choice;
  const namespace = choice.namespace || (settings.namespace ?? kubernetesName(name));
  const [issue] = nameSchema.safeParse(namespace).error?.issues ?? [];
  if (issue !== undefined) refuse(`the namespace ${issue.message}`);
  return {
    namespace,
    trustDomain: parseTrustDomain(choice.trustDomain || (settings.trustDomain ?? 'compose.test')),
    version,
    images: {
      server: images.server || `sigil-server:${version}`,
      agent: images.agent || `sigil-agent:${version}`,
      envoy: images.envoy || envoyImage,
    },
    hasLocalImages: images.server + images.agent === '',
  };
}

/** Returns where the images are built from: the checkout that this file is in, or the installed package. */
export function imageSource(): { readonly context: string; readonly dockerfile: string } {
  const root = fileURLToPath(new URL('../..', import.meta.url));
  return existsSync(`${root}Dockerfile`)
    ? { context: root, dockerfile: 'Dockerfile' }
    : { context: resolve(root, '..'), dockerfile: 'dist/testcontainers/Dockerfile' };
}

/**
 * Writes a path for a Compose file. Only one inside the project's folder is relative: `..` leads elsewhere behind a symbolic
 * link, and cannot reach another drive of Windows.
 */
export function composePath(folder: string, target: string, paths = path): string {
  const inside = paths.relative(folder, target);
  const isOutside = paths.isAbsolute(inside) || inside.split(paths.sep)[0] === '..';
  const text = isOutside ? paths.resolve(target) : `./${inside.replaceAll(paths.sep, '/')}`;
  return text.replaceAll('$', () => '$$');
}

async function planFile(source: ProjectFiles, options: GenerateOptions) {
  const project = { ...(await readProject(source)), ...(await readTemplates(source)) };
  const mesh = meshOptionsOf(project, options);
  const projectPolicies = policyFolderOf(source, project);
  const policies =
    options.policies ||
    (project.settings.policies ? projectPolicies : join(dirname(options.output), 'sigil-policies'));
  const { context, dockerfile } = imageSource();
  const override = createOverride(project, {
    ...mesh,
    policies: composePath(source.folder, policies),
    publishesConsole: options.publishesConsole ?? false,
    ...(mesh.hasLocalImages && {
      build: { context: composePath(source.folder, context), dockerfile },
    }),
  });
  const warnings = [
    ...droppedOverride(source),
    ...proxyWarnings(project),
    ...keptFileWarnings(project),
  ];
  const files = namedFilesOf(source, options.envFiles);
  return { ...mesh, ...override, ...files, policies, projectPolicies, warnings };
}

/** Warns if `-f` names a default file without the override file that Compose would add to it by itself. */
function droppedOverride({ areNamed, files, folder }: ProjectFiles): string[] {
  const [main = '', override] = defaultFiles(folder);
  const isNamed = (file: string) => files.some((one) => basename(one) === basename(file));
  return areNamed && override !== undefined && isNamed(main) && !isNamed(override)
    ? [`${basename(override)} is not used, because -f does not name it; leave out -f to use it`]
    : [];
}

function refuse(reason: string): never {
  throw new SpiffeError('INVALID_ARGUMENT', reason);
}
