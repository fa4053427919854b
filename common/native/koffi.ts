import { createRequire } from 'node:module';

/** The part of koffi that is used; its own declarations are loose. */
export interface Koffi {
  load(path: null): { func(declaration: string): (...values: unknown[]) => number };
  errno(): number;
}

/** The native part for glibc, as the pinned koffi lays it out. */
const koffiForGlibc = `@koromix/koffi-linux-${process.arch}/linux_${process.arch}/koffi.node`;

let koffi: unknown;

/** Loaded when it is asked for: a machine may not have it. */
export function requireKoffi(): unknown {
  if (koffi !== undefined) return koffi;
  const require = createRequire(import.meta.url);
  try {
    // Koffi's own search for it takes ten times as long as loading it.
    koffi = require(koffiForGlibc);
  } catch {
    koffi = require('koffi');
  }
  return koffi;
}
