/** Matches the annotation `sigil/apis` of a pod with the outside APIs that an administrator has configured. */
import { X509Certificate } from 'node:crypto';
import { z } from 'zod';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { matchesIdPattern } from '../../common/spiffe/id-pattern.ts';
import { checkTokenSource, tokenSourceFields } from '../../common/spiffe/token-source.ts';
import { apiHostFields, apiNameSchema } from '../../envoy/outside-api-options.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import { isSidecarPort, tcpPortsOf, type PodObject } from './pod-spec.ts';

/** The chart's `mesh.apis`, and `apis` of a Compose project. `secret` holds a static key: it is a Secret, or in Compose a folder. */
export const apisSchema = z.record(
  apiNameSchema,
  z
    .strictObject({
      ...tokenSourceFields(),
      ...apiHostFields,
      secret: z.string().min(1).optional(),
    })
    .superRefine(checkTokenSource('secret')),
);

export type Apis = z.output<typeof apisSchema>;
export type ChosenApi = Apis[string] & { readonly name: string; readonly port: number };

/** Returns the folder in the sidecar whose file `key` holds an API's static key. The chart's agent.conf repeats it. */
export function keyFolderOf(api: string): string {
  return `/run/sigil-keys/${api}`;
}

/** Throws INVALID_ARGUMENT for an unknown API, an identity that may not use it, or a port that is taken. */
export function chooseApis(
  wanted: readonly { readonly name: string; readonly port: number }[],
  apis: Apis,
  { spec = {} }: PodObject,
  identity: string,
): ChosenApi[] {
  const declared = [...(spec.containers ?? []), ...(spec.initContainers ?? [])].flatMap(tcpPortsOf);
  const taken = new Set([
    ...declared.map((one) => one.containerPort),
    ...sidecar.spareGrpcProbePorts,
  ]);
  return wanted.map(({ name, port }, at) => {
    const api = Object.hasOwn(apis, name) ? apis[name] : undefined;
    const known = Object.keys(apis).join(', ') || 'none';
    if (api === undefined)
      refuse(
        `names the unknown API ${name}; an administrator must add it to the mesh's apis, which has: ${known}`,
      );
    // The agent decides for a default identity, which is not known yet.
    if (identity !== 'default' && !matchesIdPattern(api.spiffe_ids, identity))
      refuse(
        `names the API ${name}, which ${identity} may not use; an administrator must add that to the API's spiffe_ids`,
      );
    if (wanted.findIndex((one) => one.name === name) !== at)
      refuse(`names the API ${name} twice; keep one`);
    if (taken.has(port) || isSidecarPort(port))
      refuse(
        `gives ${name} the port ${port}, which the application, the sidecar or another API has; choose another`,
      );
    if (api.ca !== undefined && !areCertificates(api.ca))
      refuse(
        `names the API ${name}, whose ca has a malformed certificate, with which Envoy cannot start; an administrator must correct it`,
      );
    taken.add(port);
    return { ...api, name, port };
  });
}

function areCertificates(pem: string): boolean {
  try {
    return (pem.match(/^-----BEGIN CERTIFICATE-----[^-]*.*/gm) ?? ['']).every(
      (one) => new X509Certificate(one).raw.length > 0,
    );
  } catch {
    return false;
  }
}

function refuse(problem: string): never {
  throw new SpiffeError('INVALID_ARGUMENT', `annotation sigil/apis ${problem}`);
}
