// Stores the rows that a program loads itself, arbitrary values, in shared memory. Each host then reads a file only
// once, and every thread takes the rows of its partitions.
//
//   row i of the files belongs to partition i % partitions, in batches:
//   batch   f64 place of the next one, 0 at the end │ f64 bytes │ a list of rows, serialized by V8
import { deserialize, serialize } from 'node:v8';
import { SystemError, toFault } from '../../../base/errors.ts';
import { rangeOf } from '../../../base/ranges.ts';
import type { Arena } from '../../memory/arena.ts';

/** Rows of a partition. */
export type LoadedPart = {
  readonly rows: number;
  /** Address of the first batch; 0 if this host holds none of the rows. */
  readonly at: number;
};

const headBytes = 16;
const batchRows = 512;

function serialized(rows: readonly unknown[]): Uint8Array {
  try {
    return serialize(rows);
  } catch (thrown) {
    const rule = 'load must return plain data: texts, numbers, lists, objects';
    throw new SystemError('ERR_PROGRAM', `${rule}; ${toFault(thrown).message}`, { cause: thrown });
  }
}

/** Writes the batches of a partition, one after the other. */
function openPart({ allocate, f64, u8 }: Arena) {
  let [rows, first, last] = [0, 0, 0];
  let waiting: unknown[] = [];
  const flush = () => {
    if (waiting.length === 0) return;
    const bytes = serialized(waiting);
    const at = allocate(headBytes + bytes.length);
    f64.set([0, bytes.length], at / 8);
    u8.set(bytes, at + headBytes);
    if (last === 0) first = at;
    else f64[last / 8] = at;
    last = at;
    waiting = [];
  };
  return {
    count: () => void (rows += 1),
    put(row: unknown): void {
      waiting.push(row);
      if (waiting.length === batchRows) flush();
    },
    end(): LoadedPart {
      flush();
      return { rows, at: first };
    },
  };
}

/** Deals rows round-robin to partitions, and stores only the local ones. `poll` is called between batches. */
export function shareOut(
  arena: Arena,
  rows: Iterable<unknown>,
  {
    partitions,
    isHere,
    poll,
  }: { readonly partitions: number; isHere(partition: number): boolean; poll(): void },
): readonly LoadedPart[] {
  const parts = Array.from({ length: partitions }, () => openPart(arena));
  let number = 0;
  for (const row of rows) {
    const partition = number++ % partitions;
    parts[partition]!.count();
    if (isHere(partition)) parts[partition]!.put(row);
    if (number % batchRows === 0) poll();
  }
  return parts.map((part) => part.end());
}

/** The loaded parts for one partition of a run, which may have a different number of partitions. */
export function partsOf(
  loaded: readonly LoadedPart[],
  partitions: number,
  partition: number,
): readonly LoadedPart[] {
  const { first, last } = rangeOf(loaded.length, partitions, partition);
  return loaded.slice(first, last);
}

/** The rows of some parts, decoded. */
export function loadedRows({ f64, u8 }: Arena, parts: readonly LoadedPart[]): unknown[] {
  const rows: unknown[] = [];
  for (const part of parts) {
    for (let { at } = part; at !== 0; at = f64[at / 8]!) {
      const from = at + headBytes;
      // Copy first: deserialized arrays would otherwise be views into shared memory.
      const own = Uint8Array.from(u8.subarray(from, from + f64[at / 8 + 1]!));
      for (const row of deserialize(own) as unknown[]) rows.push(row);
    }
  }
  return rows;
}
