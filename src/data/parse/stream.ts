// Reads the bytes of a file in chunks, and shares the state of a load with its threads.
import { createReadStream } from 'node:fs';
import { SystemError } from '../../base/errors.ts';
import { controlCell, PROGRESS_CELL, type ChunkSource } from '../tasks.ts';
import { READ_CHUNK_BYTES } from '../../base/files/bytes.ts';

export function isCancelled(control: SharedArrayBuffer): boolean {
  return Atomics.load(new Int32Array(control), controlCell.cancel) !== 0;
}

export function addProgress(control: SharedArrayBuffer, bytes: number): void {
  Atomics.add(new BigInt64Array(control), PROGRESS_CELL, BigInt(bytes));
}

/** Chunks of the file, in order. Ends early when the load is cancelled. */
export async function* readFileChunks(
  source: Pick<ChunkSource, 'path' | 'control'>,
): AsyncGenerator<Uint8Array> {
  const file = createReadStream(source.path, { highWaterMark: READ_CHUNK_BYTES });
  const closed = new Promise<void>((resolve) => file.once('close', () => resolve()));
  try {
    for await (const chunk of file as AsyncIterable<Buffer>) {
      addProgress(source.control, chunk.length);
      if (isCancelled(source.control)) return;
      yield chunk;
    }
  } finally {
    file.destroy();
    // The thread may sleep after this task: its event loop must have nothing left to do.
    await closed;
  }
}

export const abortedError = (): SystemError =>
  new SystemError('ERR_ABORTED', 'loading was aborted by its signal');

/** @throws ERR_ABORTED if the load is cancelled */
export function throwIfCancelled(control: SharedArrayBuffer): void {
  if (isCancelled(control)) throw abortedError();
}
