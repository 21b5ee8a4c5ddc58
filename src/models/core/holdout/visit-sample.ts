// Samples every n-th row of the data, on all hosts, whether it is in memory or in a file.
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import type { Steps } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { createRowReader, visitRows } from '../../../engine/dataset/rows/blocks.ts';
import { leasedRows } from '../../../engine/dataset/rows/file-blocks.ts';
import { readAddress, readInteger } from '../../../engine/memory/address.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Session } from '../model.ts';
import { countLocalRows } from '../parallel/rows.ts';
import { nextTurn } from '../../../base/next-turn.ts';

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
export function* visitSampleInMemory(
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

/** Visits spilled rows, read a block at a time or singly. Yields to the event loop after each read. */
async function visitSampleOnDisk(
  { host }: Session,
  data: Samples,
  step: number,
  visit: Visit,
): Promise<number> {
  const { arena } = host;
  const end = data.first + countLocalRows(data);
  const grain = leasedRows(data, 1);
  const reader = createRowReader(host, data, { directory: 0, grain });
  const mark = arena.mark();
  let rows = 0;
  for (let first = Math.ceil(data.first / step) * step; first < end;) {
    const more = Math.floor((Math.min(end, first + grain) - 1 - first) / step);
    const last = first + more * step + 1;
    const localIndex = first - data.first;
    visitRows(reader, { first, last }, ({ directory }) => {
      for (let i = 0; i <= more; i++) {
        visit(readIndexedRow(arena, data, directory + i * step * 16, localIndex + i * step));
      }
    });
    rows += more + 1;
    first = last - 1 + step;
    await nextTurn();
  }
  arena.release(mark);
  return rows;
}

/** Visits every `step`-th row, wherever the rows are. */
export const visitSample = (
  session: Session,
  data: Samples,
  step: number,
  visit: Visit,
): Promise<number> =>
  data.spill === undefined
    ? runCooperatively(visitSampleInMemory(session.host.arena, data, step, visit), undefined)
    : visitSampleOnDisk(session, data, step, visit);
