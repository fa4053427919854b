import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

const version = '1.85.3';

/** Returns a Python with grpcio, installed once per user, or the reason why there is none. */
export function findPythonWithGrpcio(): { readonly python: string } | { readonly missing: string } {
  const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'sigil');
  const folder = join(cache, `python-grpcio-${version}`);
  const python = join(folder, 'bin/python');
  try {
    if (existsSync(python) && hasGrpcio(python)) return { python };
    run('bash', [join(import.meta.dirname, '../../../scripts/may-install.sh'), 'grpcio']);
    mkdirSync(cache, { recursive: true });
    run('python3', ['-m', 'venv', '--clear', folder]);
    run(python, ['-m', 'pip', 'install', '--quiet', `grpcio==${version}`]);
    return { python };
  } catch (error) {
    return { missing: `python3 with grpcio ${version} cannot be had: ${String(error)}` };
  }
}

// `npm run setup` runs this file.
if (import.meta.main) {
  const found = findPythonWithGrpcio();
  if ('missing' in found) throw new Error(found.missing);
}

function hasGrpcio(python: string): boolean {
  try {
    run(python, ['-c', 'import grpc']);
    return true;
  } catch {
    // The installation was interrupted and must be repeated.
    return false;
  }
}

function run(program: string, args: readonly string[]): void {
  execFileSync(program, args, { stdio: ['ignore', 'ignore', 'pipe'], timeout: 180_000 });
}
