import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { apisSchema } from '../webhook/outside-apis.ts';
import { docker } from './docker.ts';
import { composeCall, isFile, type ProjectFiles } from './project-files.ts';

export type ComposeService = z.output<typeof serviceSchema>;

/** A project as `docker compose config` resolves it. Values keep Compose's escaping of `$`. */
export interface ComposeProject extends z.output<typeof projectSchema> {
  readonly settings: z.output<typeof settingsSchema>;
  /** The services with their variables unresolved, so that a copied setting follows its variables and holds no secret. */
  readonly templates: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  /** An included file may have variables of its own, which the generated file cannot see. */
  readonly hasIncludes: boolean;
}

/**
 * Runs `docker compose config` with all profiles, and leaves out the checks that a profile which is off need not pass. The
 * result has no templates. Throws INVALID_ARGUMENT with Compose's own error.
 */
export async function readProject(source: ProjectFiles): Promise<ComposeProject> {
  const resolved = await config(source, '--no-env-resolution').catch((error: unknown) => {
    // Compose has this flag since 2.35.
    if (messageOf(error).includes('unknown flag')) return config(source);
    throw error;
  });
  return parseProject(resolved);
}

/** Returns no templates if Compose cannot load the project without its variables, as when one of them names a dependency. */
export async function readTemplates(source: ProjectFiles) {
  const raw = await config(source, '--no-interpolate').catch(() => ({}));
  const { services: templates = {} } = raw as { services?: ComposeProject['templates'] };
  const hasIncludes = source.files.some(
    (file) => !isFile(file) || /\binclude["']?\s*:/.test(readFileSync(file, 'utf8')),
  );
  return { templates, hasIncludes };
}

/** Returns the name that Compose gives the project, even if its files are invalid. */
export async function readProjectName(source: ProjectFiles): Promise<string> {
  const resolved = await config(source).catch(() => {
    const texts = source.files.map((file) =>
      isFile(file) ? readFileSync(file, 'utf8') : source.input,
    );
    const line =
      texts
        .join('\n')
        .match(/^name\s*:.*/gm)
        ?.at(-1) ?? '';
    const options = [...source.options, `--project-directory=${source.folder}`];
    const input = `${line}\nservices: { a: { image: a } }`;
    return config({ ...source, files: ['-'], areNamed: true, options, input });
  });
  return projectSchema.pick({ name: true }).parse(resolved).name;
}

/** Throws INVALID_ARGUMENT for invalid settings of the mesh. */
export function parseProject(resolved: unknown): ComposeProject {
  const project = projectSchema.parse(resolved);
  const { data: settings, error } = settingsSchema.safeParse(project[settingsKey] ?? {});
  if (settings !== undefined) return { ...project, settings, templates: {}, hasIncludes: false };
  const reasons = error.issues.map(
    ({ path, message }) => `${[settingsKey, ...path].join('.')}: ${message}`,
  );
  throw new SpiffeError('INVALID_ARGUMENT', reasons.join('; '));
}

export function replicasOf({ deploy, scale }: ComposeService): number {
  return scale ?? deploy?.replicas ?? 1;
}

async function config(source: ProjectFiles, ...flags: readonly string[]): Promise<unknown> {
  const command = ['--profile=*', 'config', '--format=json', '--no-consistency', ...flags];
  return JSON.parse((await docker(composeCall(source, command))).stdout);
}

const settingsKey = 'x-sigil-mesh';

/** The settings that a project gives its mesh, in an extension field of its Compose file. */
const settingsSchema = z.strictObject({
  namespace: z.string().optional(),
  trustDomain: z.string().optional(),
  /** Relative to the project's folder. */
  policies: z.string().optional(),
  apis: apisSchema.optional(),
});

const serviceSchema = z.looseObject({
  container_name: z.string().optional(),
  depends_on: z.record(z.string(), z.looseObject({})).default({}),
  deploy: z.looseObject({ replicas: z.number().optional() }).optional(),
  environment: z.record(z.string(), z.unknown()).default({}),
  expose: z.array(z.coerce.string()).default([]),
  labels: z.record(z.string(), z.string()).default({}),
  links: z.array(z.string()).default([]),
  network_mode: z.string().optional(),
  networks: z
    .record(z.string(), z.looseObject({ aliases: z.array(z.string()).optional() }).nullable())
    .default({}),
  ports: z
    .array(z.looseObject({ target: z.number(), protocol: z.string().default('tcp') }))
    .default([]),
  profiles: z.array(z.string()).optional(),
  scale: z.number().optional(),
  user: z.string().optional(),
});

const projectSchema = z.object({
  name: z.string(),
  [settingsKey]: z.unknown().optional(),
  services: z.record(z.string(), serviceSchema).default({}),
  networks: z
    .record(
      z.string(),
      z.looseObject({
        name: z.string().optional(),
        external: z.unknown().optional(),
        enable_ipv6: z.boolean().optional(),
      }),
    )
    .default({}),
});
