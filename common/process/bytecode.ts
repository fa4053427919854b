// Runs a bundle from bytecode that the build made: a read-only container has no compile cache (ADR 0015).
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

interface Chunk {
  exports: unknown;
}

type ChunkBody = (
  exports: unknown,
  require: (specifier: string) => unknown,
  module: Chunk,
  filename: string,
  folder: string,
) => void;

/** Bytecode is good for one build of Node only. */
const thisNode = `${process.version}-${process.platform}-${process.arch}`;
const checksumBytes = 4;

/**
 * Runs the chunk `entry` of a bundle, and returns its exports. Bytecode that is missing, damaged, of other source or
 * refused by V8 costs time only. `onChunk` hears of each chunk that is not left to Node's own loader.
 */
export function runBundle(
  folder: string,
  entry: string,
  onChunk?: (name: string, isFromBytecode: boolean) => void,
): unknown {
  const nodeRequire = createRequire(join(folder, entry));
  const first = compile(folder, entry);
  // Then no chunk is likely to fare better, and Node's loader has the compile cache.
  if (!isFromBytecode(first)) return nodeRequire(`./${entry}`);

  const chunks = new Map<string, Chunk>();
  const run = (name: string, script: Script): unknown => {
    onChunk?.(name, isFromBytecode(script));
    const chunk: Chunk = { exports: {} };
    // Before it runs: chunks require each other in circles.
    chunks.set(name, chunk);
    try {
      const body = script.runInThisContext() as ChunkBody;
      body(chunk.exports, require, chunk, join(folder, name), folder);
    } catch (error) {
      chunks.delete(name);
      throw error;
    }
    return chunk.exports;
  };
  const require = Object.assign((specifier: string): unknown => {
    if (!specifier.startsWith('./')) return nodeRequire(specifier);
    const name = specifier.slice('./'.length);
    const known = chunks.get(name);
    return known === undefined ? run(name, compile(folder, name)) : known.exports;
  }, nodeRequire);
  return run(entry, first);
}

/** Compiles every function of every chunk for the Node that runs this, in place of any earlier bytecode. */
export function writeBytecode(folder: string): void {
  const bytecode = join(folder, 'bytecode', thisNode);
  rmSync(dirname(bytecode), { recursive: true, force: true });
  mkdirSync(bytecode, { recursive: true });
  for (const name of readdirSync(folder).filter((file) => file.endsWith('.cjs'))) {
    const source = readFileSync(join(folder, name));
    setFlagsFromString('--no-lazy');
    const script = new Script(wrap(source), { filename: name });
    // V8 writes its flags into the bytecode, and takes it only under the same.
    setFlagsFromString('--lazy');
    const code = script.createCachedData();
    const checksum = Buffer.alloc(checksumBytes);
    checksum.writeUInt32BE(checksumOf(source, code));
    writeFileSync(join(bytecode, name), Buffer.concat([code, checksum]));
  }
}

function compile(folder: string, name: string): Script {
  const filename = join(folder, name);
  const source = readFileSync(filename);
  const cachedData = findBytecode(join(folder, 'bytecode', thisNode, name), source);
  return new Script(wrap(source), { filename, ...(cachedData && { cachedData }) });
}

function isFromBytecode(script: Script): boolean {
  return script.cachedDataRejected === false;
}

/** V8 compares only the length of the source, and crashes on bytecode that is damaged. */
function findBytecode(path: string, source: Buffer): Buffer | undefined {
  try {
    const file = readFileSync(path);
    const code = file.subarray(0, -checksumBytes);
    return file.readUInt32BE(code.length) === checksumOf(source, code) ? code : undefined;
  } catch {
    // Not there, not readable, or too short for a checksum.
    return undefined;
  }
}

function checksumOf(source: Buffer, code: Buffer): number {
  return crc32(code, crc32(source));
}

function wrap(source: Buffer): string {
  return `(function (exports, require, module, __filename, __dirname) {${source.toString()}\n})`;
}
