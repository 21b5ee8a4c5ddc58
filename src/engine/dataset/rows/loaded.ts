// Stores the rows that a program loads itself, arbitrary values, in shared memory. Each host then reads a file only
// once, and every thread takes the rows of its partitions.
//
//   row i of the files belongs to partition i % partitions, in batches:
//   batch   f64 address of the next one, 0 at the end │ f64 bytes │ a list of rows, serialized by V8
import { deserialize, serialize } from 'node:v8';
import { SystemError, toFault } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { Arena } from '../../memory/arena.ts';

/** Rows of a partition. */
export type LoadedPart = {
  readonly rows: number;
  /** Address of the first batch; 0 if this host holds none of the rows. */
  readonly at: number;
};

const headerBytes = 16;
const batchRows = 512;

function serializeRows(rows: readonly unknown[]): Uint8Array {
  try {
    return serialize(rows);
  } catch (thrown) {
    const rule = 'load must return plain data: strings, numbers, arrays, objects';
    throw new SystemError('ERR_PROGRAM', msg`${rule}; ${toFault(thrown).message}`, {
      cause: thrown,
    });
  }
}

/** Writes the batches of a partition, one after the other. */
function createPartWriter({ allocate, f64, u8 }: Arena) {
  let [rows, first, last] = [0, 0, 0];
  let pending: unknown[] = [];
  const flush = () => {
    if (pending.length === 0) return;
    const bytes = serializeRows(pending);
    const at = allocate(headerBytes + bytes.length);
    f64.set([0, bytes.length], at / 8);
    u8.set(bytes, at + headerBytes);
    if (last === 0) first = at;
    else f64[last / 8] = at;
    last = at;
    pending = [];
  };
  return {
    count: () => void (rows += 1),
    put(row: unknown): void {
      pending.push(row);
      if (pending.length === batchRows) flush();
    },
    end(): LoadedPart {
      flush();
      return { rows, at: first };
    },
  };
}

/** Deals rows round-robin to partitions, and stores only the local ones. `poll` is called between batches. */
export function distributeRows(
  arena: Arena,
  rows: Iterable<unknown>,
  {
    partitions,
    isLocal,
    poll,
  }: { readonly partitions: number; isLocal(partition: number): boolean; poll(): void },
): readonly LoadedPart[] {
  const parts = Array.from({ length: partitions }, () => createPartWriter(arena));
  let number = 0;
  for (const row of rows) {
    const partition = number++ % partitions;
    parts[partition]!.count();
    if (isLocal(partition)) parts[partition]!.put(row);
    if (number % batchRows === 0) poll();
  }
  return parts.map((part) => part.end());
}

/** The loaded parts for one partition of a run, which may have a different number of partitions. */
export function selectLoadedParts(
  loaded: readonly LoadedPart[],
  partitions: number,
  partition: number,
): readonly LoadedPart[] {
  const { first, last } = splitRange(loaded.length, partitions, partition);
  return loaded.slice(first, last);
}

export function decodeLoadedRows({ f64, u8 }: Arena, parts: readonly LoadedPart[]): unknown[] {
  const rows: unknown[] = [];
  for (const part of parts) {
    for (let { at } = part; at !== 0; at = f64[at / 8]!) {
      const from = at + headerBytes;
      // Copy first: deserialized arrays would otherwise be views into shared memory.
      const copy = Uint8Array.from(u8.subarray(from, from + f64[at / 8 + 1]!));
      for (const row of deserialize(copy) as unknown[]) rows.push(row);
    }
  }
  return rows;
}
