import { isUtf8, transcode } from 'node:buffer';

/**
 * Undoes what editors and shells do to a text file: a byte order mark, UTF-16 with its mark (`>` in Windows PowerShell),
 * and a lone CR as line end, behind which the first comment would hide the rest. Other bytes pass as they are. The result
 * is no string, and a clean file is not copied, so a key can be wiped.
 */
export function normalizeSaved(saved: Uint8Array): Buffer {
  const bytes = withoutMark(Buffer.from(saved.buffer, saved.byteOffset, saved.byteLength));
  if (!bytes.includes(cr)) return bytes;
  return Buffer.from(bytes.map((byte, at) => (byte === cr && bytes[at + 1] !== lf ? lf : byte)));
}

/** The text of a saved file; undefined for a legacy encoding, whose letters could only be guessed. */
export function findUtf8Text(saved: Uint8Array): string | undefined {
  const bytes = normalizeSaved(saved);
  return isUtf8(bytes) ? bytes.toString() : undefined;
}

const cr = 0x0d;
const lf = 0x0a;

function withoutMark(bytes: Buffer): Buffer {
  const start = bytes.toString('hex', 0, 4);
  if (start.startsWith('efbbbf')) return bytes.subarray(3);
  // FF FE 00 00 is UTF-32.
  if (!/^(feff|fffe(?!0000))/.test(start) || bytes.length % 2 === 1) return bytes;
  const units = Buffer.from(bytes.subarray(2));
  try {
    return transcode(start.startsWith('feff') ? units.swap16() : units, 'utf16le', 'utf8');
  } catch {
    return bytes;
  }
}
