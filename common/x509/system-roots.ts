import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { env as ownEnvironment } from 'node:process';
import { getCACertificates } from 'node:tls';
import type { Environment } from '../config/expand-env.ts';

/** The locations of a host's trusted CA certificates. */
interface RootStore {
  /** Only the first readable file is used. */
  readonly files: readonly string[];
  /**
   * All folders are used, because a company's CA is often added next to the distribution's bundle.
   */
  readonly folders: readonly string[];
}

/**
 * Returns the host's CA certificates in PEM, rereading them when the store changes. Uses the
 * Debian, Red Hat, SUSE and Alpine locations, or `SSL_CERT_FILE` and `SSL_CERT_DIR`. Adds Node's
 * bundled roots unless one of these variables is set. An empty store is assumed to be a mistake and
 * always gets Node's roots.
 */
export function systemRoots(
  env: Environment = ownEnvironment,
  defaults: RootStore = defaultStore,
): readonly string[] {
  const [file, folders] = [env['SSL_CERT_FILE'] ?? '', env['SSL_CERT_DIR'] ?? ''];
  const store = {
    files: file === '' ? defaults.files : [file],
    folders: folders === '' ? defaults.folders : folders.split(':').filter((path) => path !== ''),
  };
  const key = [file, folders, ...[...store.files, ...store.folders].map(stateOf)].join('\0');
  if (last?.key !== key) last = { key, roots: readRoots(store, file + folders !== '') };
  return last.roots;
}

/** Like `systemRoots`, but the variables only add to Node's roots. For the clients that trusted only those before 0.5. */
export function systemAndNodeRoots(env?: Environment): readonly string[] {
  return [...systemRoots(env), ...getCACertificates('default')];
}

let last: { readonly key: string; readonly roots: readonly string[] } | undefined;

function readRoots(store: RootStore, isChosen: boolean): readonly string[] {
  const texts = [
    store.files.map(findText).find((text) => text !== ''),
    ...store.folders.flatMap((folder) => filesIn(folder).map(findText)),
  ];
  const own = certificatesIn(texts.join('\n'));
  if (isChosen && own.length > 0) return own;
  return [...new Set([...own, ...certificatesIn(getCACertificates('default').join('\n'))])];
}

/** Extracts the valid certificates, so that one bad file does not hide the others. */
function certificatesIn(text: string): readonly string[] {
  const blocks = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  const found = [...new Set(blocks)].flatMap((block) => {
    try {
      return [new X509Certificate(block).toString()];
    } catch {
      return [];
    }
  });
  return [...new Set(found)];
}

function filesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder).map((name) => join(folder, name));
  } catch {
    return [];
  }
}

/** Returns a file's text, or '' if it cannot be read. */
function findText(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

function stateOf(path: string): string {
  try {
    const { ino, mtimeMs, size } = statSync(path);
    return `${ino} ${mtimeMs} ${size}`;
  } catch {
    return 'none';
  }
}

const defaultStore: RootStore = {
  files: [
    '/etc/ssl/certs/ca-certificates.crt',
    '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
    '/etc/pki/tls/certs/ca-bundle.crt',
    '/etc/ssl/ca-bundle.pem',
    '/etc/ssl/cert.pem',
  ],
  folders: ['/etc/ssl/certs', '/etc/pki/tls/certs'],
};
