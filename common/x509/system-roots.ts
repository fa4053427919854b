import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { env as ownEnvironment } from 'node:process';
import { getCACertificates } from 'node:tls';
import type { Environment } from '../config/expand-env.ts';

/** Where a host keeps the CA certificates that it trusts. */
interface RootStore {
  /** The first that can be read counts. */
  readonly files: readonly string[];
  /** All count: a company's CA is often put beside what the distribution brings. */
  readonly folders: readonly string[];
}

/**
 * The CA certificates of the host, in PEM, read anew when its store changes: where Debian, Red Hat, SUSE and Alpine
 * keep them, or where `SSL_CERT_FILE` and `SSL_CERT_DIR` say. Those that come with Node are added unless one of these
 * variables is set, and always stand in for a store that is empty: nobody means to trust nobody.
 */
export function systemRoots(
  env: Environment = ownEnvironment,
  usual: RootStore = usualStore,
): readonly string[] {
  const [file, folders] = [env['SSL_CERT_FILE'] ?? '', env['SSL_CERT_DIR'] ?? ''];
  const store = {
    files: file === '' ? usual.files : [file],
    folders: folders === '' ? usual.folders : folders.split(':').filter((path) => path !== ''),
  };
  const key = [file, folders, ...[...store.files, ...store.folders].map(stateOf)].join('\0');
  if (last?.key !== key) last = { key, roots: readRoots(store, file + folders !== '') };
  return last.roots;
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

/** What is no certificate is passed over: one bad file must not take the others away. */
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

/** Empty for what is no readable file. */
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

const usualStore: RootStore = {
  files: [
    '/etc/ssl/certs/ca-certificates.crt',
    '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
    '/etc/pki/tls/certs/ca-bundle.crt',
    '/etc/ssl/ca-bundle.pem',
    '/etc/ssl/cert.pem',
  ],
  folders: ['/etc/ssl/certs', '/etc/pki/tls/certs'],
};
