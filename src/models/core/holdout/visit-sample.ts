// Samples every n-th row of the data, on all hosts, whether it is in memory or in a file.
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import type { Steps } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { createRowReader, visitRows } from '../../../engine/dataset/rows/blocks.ts';
import { leasedRows } from '../../../engine/dataset/rows/file-blocks.ts';
import { writeRowIndex, type KernelContext } from '../../../engine/dataset/rows/row-index.ts';
import { readAddress, readInteger } from '../../../engine/memory/address.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Session } from '../model.ts';
import { countLocalRows } from '../parallel/rows.ts';

/** The values of a row. Sparse rows also have their column indices. */
export type SampledRow = {
  /** Index of the row among this host's rows. */
  readonly localIndex: number;
  readonly cells: Uint8Array | Float32Array;
  readonly from: number;
  readonly count: number;
  readonly scale: number;
  readonly columns?: Int32Array;
  /** Index of the row's target in memory, in words of 4 bytes: an i32 for classes, an f32 for numbers. */
  readonly target: number;
};

type Visit = (row: SampledRow) => void;

/** Visits every `step`-th row in memory, and returns the number of visited rows. */
function* visitSampleInMemory(
  { u8, f32, i32 }: Arena,
  { columns, storage, stride, scale, blocks, first }: Samples,
  step: number,
  visit: Visit,
): Steps<number> {
  const dense = storage === 'u8' ? u8 : f32;
  let [row, rows] = [first, 0];
  for (const block of blocks) {
    const { x, rowStart } = block;
    const [values, indices] = [f32.subarray(block.value / 4), i32.subarray(block.index / 4)];
    for (let i = (step - (row % step)) % step; i < block.rows; i += step) {
      if (++rows % 1024 === 0) yield;
      const localIndex = row + i - first;
      const target = block.target / 4 + i;
      if (storage === 'csr') {
        const from = i32[rowStart / 4 + i]!;
        const count = i32[rowStart / 4 + i + 1]! - from;
        visit({ localIndex, target, cells: values, columns: indices, from, count, scale: 1 });
        continue;
      }
      const from = (storage === 'u8' ? x : x / 4) + i * stride;
      visit({ localIndex, target, cells: dense, from, count: columns, scale });
    }
    row += block.rows;
  }
  return rows;
}

/** The row of an entry of a row index (assembly/data.ts). */
export function readIndexedRow(
  arena: Arena,
  { storage, columns, scale }: Samples,
  entry: number,
  localIndex: number,
): SampledRow {
  const { u8, f32, i32 } = arena;
  const at = readAddress(arena, entry);
  const target = entry / 4 + 3;
  if (storage === 'u8') return { localIndex, target, cells: u8, from: at, count: columns, scale };
  if (storage === 'f32')
    return { localIndex, target, cells: f32, from: at / 4, count: columns, scale };
  return {
    localIndex,
    target,
    cells: f32.subarray(readAddress(arena, entry + 4) / 4),
    columns: i32.subarray(at / 4),
    from: 0,
    count: readInteger(arena, entry + 8),
    scale: 1,
  };
}

/** `count` sampled rows, whose entries are `step` apart in the row index at `directory`. `localIndex`: that of the first. */
export type SampledChunk = Readonly<Record<'count' | 'directory' | 'localIndex', number>>;

/** Rows in memory that are indexed at a time. */
const indexedRows = 1 << 13;

/** Visits every `step`-th row in chunks, for kernels. Spilled rows are read a block at a time, or singly. */
export function* visitSampledChunks(
  host: KernelContext,
  data: Samples,
  step: number,
  visit: (chunk: SampledChunk) => void,
): Steps<number> {
  const { arena } = host;
  const end = data.first + countLocalRows(data);
  const grain = data.spill ? leasedRows(data, 1) : indexedRows;
  const reader = data.spill && createRowReader(host, data, { directory: 0, grain });
  const mark = arena.mark();
  const index = reader ? 0 : arena.allocate(Math.min(grain, end - data.first) * 16);
  let rows = 0;
  for (let first = Math.ceil(data.first / step) * step; first < end;) {
    const count = Math.ceil((Math.min(end, first + grain) - first) / step);
    const range = { first, last: first + (count - 1) * step + 1 };
    const localIndex = first - data.first;
    if (reader)
      visitRows(reader, range, ({ directory }) => visit({ count, directory, localIndex }));
    else visit({ count, directory: writeRowIndex(host, data, range, index).at, localIndex });
    rows += count;
    first += count * step;
    yield;
  }
  arena.release(mark);
  return rows;
}

/** Visits every `step`-th row, wherever the rows are. */
export function visitSample(
  { host }: Session,
  data: Samples,
  step: number,
  visit: Visit,
): Promise<number> {
  const visitChunk = ({ count, directory, localIndex }: SampledChunk) => {
    for (let i = 0; i < count * step; i += step)
      visit(readIndexedRow(host.arena, data, directory + i * 16, localIndex + i));
  };
  const steps = data.spill
    ? visitSampledChunks(host, data, step, visitChunk)
    : visitSampleInMemory(host.arena, data, step, visit);
  return runCooperatively(steps, undefined);
}
