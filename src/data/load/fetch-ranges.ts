// Fetches the byte ranges that loader tasks read from a file at a URL, or on another host.
import { SystemError } from '../../base/errors.ts';
import type { RemoteFile } from '../../base/files/address.ts';
import { withBytes } from '../../base/files/bytes.ts';
import { limits } from '../../base/limits.ts';
import type { HostFile, World } from '../../base/world.ts';
import type { LoaderTask } from '../tasks.ts';
import { writeScratchBytes } from '../convert/scratch.ts';

const LINE_FEED = 10;
/** The last line of a chunk may run past the chunk. Its end is searched for in steps of this size. */
const TAIL_BYTES = 64 * 1024;

/** The byte range [first, last) that a task reads. `lines`: it also reads on to the end of the last line. */
function computeTaskRange(task: LoaderTask, bytes: number) {
  const whole = { first: 0, last: bytes, lines: false };
  if (task.kind === 'parse') {
    const { chunkBytes, typed } = task.source;
    const extent = typed?.chunk.extent;
    if (extent) return { first: extent.first, last: Math.min(extent.last, bytes), lines: false };
    const first = Math.max(task.chunk * chunkBytes - 1, 0);
    return { first, last: Math.min((task.chunk + 1) * chunkBytes, bytes), lines: true };
  }
  if (task.kind !== 'images') return whole;
  const first = task.source.dataAt + task.firstRow * task.rowBytes;
  return { first, last: Math.min(first + task.rows * task.rowBytes, bytes), lines: false };
}

const readRange = ({ place }: RemoteFile, first: number, last: number): Buffer =>
  withBytes(place, ({ read }) => read(first, last - first));

/** For each task, the byte up to which it and the tasks behind it read their file without skipping a chunk. */
export function planReadAhead(tasks: readonly LoaderTask[]): readonly number[] {
  const ends = tasks.map((task) => computeTaskRange(task, Infinity).last);
  for (let i = tasks.length - 2; i >= 0; i--) {
    const [task, next] = [tasks[i]!, tasks[i + 1]!];
    const isSameFile =
      'source' in task && 'source' in next && task.source.path === next.source.path;
    if (isSameFile && computeTaskRange(next, Infinity).first <= ends[i]!)
      ends[i] = Math.max(ends[i]!, ends[i + 1]!);
  }
  return ends;
}

/** Fetches the bytes that a task reads into the sparse file. */
export async function fetchTaskBytes(
  task: LoaderTask,
  from: RemoteFile,
  until: number,
): Promise<void> {
  const typed = task.kind === 'parse' ? task.source.typed : undefined;
  for (const range of [
    typed?.metadata ?? [],
    typed?.chunk.recordBatches?.dictionaries ?? [],
  ].flat())
    await from.fetchRange(range.first, Math.min(range.last, from.bytes));
  const { first, last, lines } = computeTaskRange(task, from.bytes);
  await from.fetchRange(first, last, Math.max(last, Math.min(until, from.bytes)));
  if (!lines || last === first) return;
  const end = Math.min(last + limits.lineBytesMax + TAIL_BYTES, from.bytes);
  let ended = readRange(from, last - 1, last)[0] === LINE_FEED;
  for (let at = last; !ended && at < end; at += TAIL_BYTES) {
    const next = Math.min(at + TAIL_BYTES, end);
    await from.fetchRange(at, next);
    ended = readRange(from, at, next).includes(LINE_FEED);
  }
}

/** Returns a function that copies a byte range from another host's file to `place`. Each range is copied once. */
export function createRangeFetcher(
  world: World,
  path: string,
  source: HostFile,
  place: string,
): RemoteFile['fetchRange'] {
  const copy = async (first: number, last: number) => {
    for (let from = first; from < last; from += limits.chunkBytes) {
      const bytes = Math.min(limits.chunkBytes, last - from);
      const chunk = await world.readRemote(source, from, bytes);
      if (chunk.length !== bytes) {
        const rule = `${path}: the file changed while it was being read`;
        throw new SystemError('ERR_DATA', `${rule}; found ${chunk.length} bytes at ${from}`);
      }
      await writeScratchBytes(place, chunk, from);
    }
  };
  const fetched = new Map<string, Promise<void>>();
  return (first, last) => {
    const key = `${first}-${last}`;
    const pending = fetched.get(key) ?? copy(first, last);
    fetched.set(key, pending);
    return pending;
  };
}
