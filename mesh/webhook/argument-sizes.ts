import { SpiffeError } from '../../common/errors/spiffe-error.ts';

/** Linux starts no program with an argument or a variable of 128 KiB. The kubelet still inserts the pod's address. */
const maxBytes = 128 * 1024 - 64;

/** Throws INVALID_ARGUMENT if Envoy could not start with these arguments and variables. */
export function checkArgumentSizes(words: readonly string[]): void {
  const bytes = Math.max(...words.map((word) => Buffer.byteLength(word)));
  if (bytes <= maxBytes) return;
  throw new SpiffeError(
    'INVALID_ARGUMENT',
    `the sidecar's configuration takes ${Math.ceil(bytes / 1024)} KiB, and Linux starts no program with an argument of 128 KiB; ` +
      'keep only the needed certificates in the ca of each API of sigil/apis, or use fewer APIs, probes or probe headers',
  );
}
