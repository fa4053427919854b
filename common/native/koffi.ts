import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { arch } from 'node:os';

/** The part of koffi that is used; its own declarations are loose. */
export interface Koffi {
  load(path: null): { func(declaration: string): (...values: unknown[]) => number };
  errno(): number;
}

let koffi: unknown;

/** Loaded when it is asked for: a machine may not have it. */
export function requireKoffi(): unknown {
  if (koffi === undefined) koffi = findNativePart(createRequire(import.meta.url), existsSync);
  return koffi === undefined ? requireKoffiOnAnyNode() : koffi;
}

/** By koffi's own loader, which throws on a Node so old that the native part would crash it. */
export function requireKoffiOnAnyNode(): unknown {
  return createRequire(import.meta.url)('koffi');
}

/**
 * Koffi's own search for its native part takes ten times as long as loading it. Undefined where the search is needed:
 * for another version, which may be laid out otherwise, and wherever musl is, because there the part for glibc may crash.
 */
export function findNativePart(
  load: (path: string) => unknown,
  exists: (path: string) => boolean,
): object | undefined {
  if (exists(`/lib/ld-musl-${arch() === 'arm64' ? 'aarch64' : 'x86_64'}.so.1`)) return undefined;
  try {
    const native = load(`@koromix/koffi-linux-${arch()}/linux_${arch()}/koffi.node`) as {
      version: unknown;
    };
    return native.version === '3.3.4' ? native : undefined;
  } catch {
    return undefined;
  }
}
