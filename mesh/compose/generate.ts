import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { parseTrustDomain } from '../../common/spiffe/trust-domain.ts';
import { nameSchema } from '../workload/workload.ts';
import { createOverride, overrideHeader, type Override } from './override.ts';
import { readProject } from './project.ts';
import { kubernetesName } from './service-workload.ts';

/** An empty string selects the default. */
interface GenerateOptions {
  /** The project's Compose files. The folder of the first is the project's folder. */
  readonly files: readonly [string, ...string[]];
  readonly envFiles: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly output: string;
  /** The folder of MeshPolicy files. It is created if it is missing. */
  readonly policies: string;
  /** By default the project's name. */
  readonly namespace: string;
  readonly trustDomain: string;
  readonly images: Readonly<Record<'server' | 'agent' | 'envoy', string>>;
  readonly version: string;
}

export const envoyImage =
  'envoyproxy/envoy:distroless-v1.40.2@sha256:09ca6f2140a61ad8df11779a4a30d52b48433d444466328494f9188c9c35eded';

/** Writes the Compose file that adds the mesh to a project. Throws INVALID_ARGUMENT before it writes anything. */
export async function generateCompose(options: GenerateOptions) {
  const { files, output, version } = options;
  const trustDomain = parseTrustDomain(options.trustDomain);
  if (
    existsSync(output) &&
    !/^\s*$/.test(readFileSync(output, 'utf8').split(overrideHeader)[0] ?? '')
  )
    throw new SpiffeError('INVALID_ARGUMENT', `${output} exists and was not written by Sigil`);
  const fromProject = (path: string) =>
    `./${relative(dirname(files[0]), path)}`.replaceAll('$', () => '$$');
  let override: Override;
  let namespace: string;
  try {
    const project = await readProject(files, options.envFiles, options.env);
    namespace = options.namespace || kubernetesName(project.name);
    const [issue] = nameSchema.safeParse(namespace).error?.issues ?? [];
    if (issue !== undefined) throw new Error(`the namespace ${issue.message}`);
    const { context, dockerfile } = imageSource();
    const { server, agent, envoy } = options.images;
    override = createOverride(project, {
      trustDomain,
      namespace,
      version,
      policies: fromProject(options.policies),
      images: {
        server: server || `sigil-server:${version}`,
        agent: agent || `sigil-agent:${version}`,
        envoy: envoy || envoyImage,
      },
      ...(server + agent === '' && { build: { context: fromProject(context), dockerfile } }),
    });
  } catch (cause) {
    throw new SpiffeError('INVALID_ARGUMENT', `${files.join(', ')}: ${messageOf(cause)}`, {
      cause,
    });
  }
  writeFileSync(output, override.text);
  mkdirSync(options.policies, { recursive: true });
  return { namespace, services: override.services };
}

/** Returns where the images are built from: the checkout that this file is in, or the installed package. */
export function imageSource(): { readonly context: string; readonly dockerfile: string } {
  const root = fileURLToPath(new URL('../..', import.meta.url));
  return existsSync(`${root}Dockerfile`)
    ? { context: root, dockerfile: 'Dockerfile' }
    : { context: resolve(root, '..'), dockerfile: 'dist/testcontainers/Dockerfile' };
}
