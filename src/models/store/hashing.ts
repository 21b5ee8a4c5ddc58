// The SHA-256 of large weights, computed beside the main thread, which only lays out the rows and passes them on.
import { createHash, subtle, type Hash } from 'node:crypto';
import { copyBytes } from '../../base/copy.ts';
import { fromFault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Range } from '../../base/ranges.ts';
import type { HostGroup } from './host-group.ts';
import type { Hasher } from './safetensors.ts';

/** `chunk`: bytes, or their addresses: no message can refer to a memory of 4 GiB. The first task of a hash has neither field. */
export type HashTask = { readonly chunk?: Uint8Array | Range; readonly isLast?: true };

/** Returns a function that runs the tasks of a worker with this memory. */
export function createHashRunner(memory: ArrayBufferLike): (task: HashTask) => string | undefined {
  let hash: Hash;
  return ({ chunk, isLast }) => {
    if (isLast) return hash.digest('hex');
    if (chunk === undefined) hash = createHash('sha256');
    else
      hash.update(
        'first' in chunk ? new Uint8Array(memory, chunk.first, chunk.last - chunk.first) : chunk,
      );
    return undefined;
  };
}

/** Calls `use` with a hasher on a worker of the host; with none if there is no worker, or `bytes` are not worth waking it. */
export function withWorkerHasher<T>(
  { arena, idleHost }: HostGroup,
  bytes: number,
  use: (hasher: Hasher | undefined) => Promise<T>,
): Promise<T> {
  const pool = bytes > limits.workerHashBytes ? idleHost?.getTaskPool() : undefined;
  if (pool?.withWorker === undefined) return use(undefined);
  return pool.withWorker(async (run) => {
    const ask = async (hashing: HashTask) => {
      const outcome = await run({ hashing });
      if (!outcome.ok) throw fromFault(outcome.fault);
      return outcome.value as string;
    };
    // A model must not be lost with a thread.
    if (!(await run({ hashing: {} })).ok) return use(undefined);
    const locate = (chunk: Uint8Array) =>
      chunk.buffer === arena.u8.buffer
        ? { first: chunk.byteOffset, last: chunk.byteOffset + chunk.length }
        : chunk;
    return use({
      update: (chunk) => ask({ chunk: locate(chunk) }),
      digest: () => ask({ isLast: true }),
    });
  });
}

/** Node's thread pool has four threads by default, and one of them writes. */
const hashesAtOnce = 3;

/** Hashes blocks one by one, side by side. A block may be overwritten as soon as `add` has been called. */
export function createBlockHasher() {
  const digests: Promise<ArrayBuffer>[] = [];
  let copy = new Uint8Array(0);
  return {
    async add(block: Uint8Array): Promise<void> {
      // Web Crypto takes no shared memory.
      if (copy.length < block.length) copy = new Uint8Array(block.length);
      copyBytes(block, copy, 0);
      digests.push(subtle.digest('SHA-256', copy.subarray(0, block.length)));
      await digests.at(-1 - hashesAtOnce);
    },
    /** The digests of all blocks, one after the other. */
    finish: async (): Promise<Buffer> =>
      Buffer.concat((await Promise.all(digests)).map((digest) => new Uint8Array(digest))),
  };
}
