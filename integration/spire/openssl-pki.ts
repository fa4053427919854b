import { readFileSync, writeFileSync } from 'node:fs';
import { openssl } from '../../testkit/pki/openssl.ts';
import type { Workspace } from '../harness/workspace.ts';

/** How OpenSSL makes one certificate. */
export interface Recipe {
  /** The arguments of `-newkey`. Defaults to P-256. */
  readonly key?: string;
  /** Lines of an extension file. Without any, a root is what `openssl req -x509` makes by default. */
  readonly extensions?: readonly string[];
  /** More arguments for the command that signs. */
  readonly flags?: string;
  readonly isVersion1?: boolean;
}

export interface Issued {
  readonly certPath: string;
  readonly keyPath: string;
}

export const caFlag = 'basicConstraints=critical,CA:true';

let issued = 0;

/** Creates a key and its certificate, which is self-signed unless there is an issuer. */
export function issue(workspace: Workspace, recipe: Recipe, issuer?: Issued): Issued {
  const { key = 'ec -pkeyopt ec_paramgen_curve:P-256', extensions, flags, isVersion1 } = recipe;
  const name = `certificate-${++issued}`;
  const path = (ending: string) => workspace.path(`${name}.${ending}`);
  const [certPath, keyPath] = [path('crt'), path('key')];
  const request = [
    'req',
    '-newkey',
    ...key.split(' '),
    '-nodes',
    '-keyout',
    keyPath,
    '-subj',
    `/CN=${name}`,
  ];
  const sign = ['-days', '30', '-out', certPath, ...(flags?.split(' ') ?? [])];
  if (issuer === undefined && extensions === undefined && isVersion1 !== true) {
    openssl([...request, '-x509', ...sign]);
    return { certPath, keyPath };
  }
  writeFileSync(path('ext'), (extensions ?? []).join('\n'));
  const by = issuer ? ['-CA', issuer.certPath, '-CAkey', issuer.keyPath] : ['-signkey', keyPath];
  const version = isVersion1 === true ? [] : ['-extfile', path('ext')];
  openssl(['x509', '-req', ...by, ...version, ...sign], openssl(request));
  return { certPath, keyPath };
}

export function pemOf(...chain: readonly Issued[]): string {
  return chain.map(({ certPath }) => readFileSync(certPath, 'utf8')).join('');
}
