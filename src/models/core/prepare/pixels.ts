// Guesses whether the columns are pixels, by checking that they share one range of values in a sample of rows. The
// sample is the same on any number of hosts.
import { collective } from '../../../base/collective.ts';
import { maxBy, minBy, upTo } from '../../../base/lists.ts';
import type { RowBlock } from '../../../engine/dataset/rows/block-source.ts';
import { readAddress } from '../../../engine/memory/address.ts';
import { pairArrayBytes } from '../../../engine/memory/bindings/data.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../model.ts';
import { sameUnitMin } from '../parallel/moments.ts';
import { rowIndexBytes, createRowReader, visitRows } from '../../../engine/dataset/rows/blocks.ts';
import { localSamples, countLocalRows, storageCode, unpackBytes } from '../parallel/rows.ts';

const rowsMax = 1000;
/** Maximum number of cells in the sample. */
const cellsMax = 4_000_000;

type Range = { readonly min: number; readonly max: number };

/** The minimum and maximum of each column in a sample of rows, evenly spread over all hosts. */
async function sampleColumnRanges(session: Session, data: Samples): Promise<readonly Range[]> {
  const { host, world } = session;
  const { arena, kernels } = host;
  const { rows, columns, first, storage, scale } = data;
  const count = Math.max(1, Math.min(rows, rowsMax, Math.floor(cellsMax / columns)));
  const last = first + countLocalRows(data);
  const directory = arena.allocate(rowIndexBytes(localSamples(data))) - first * 16;
  const reader = createRowReader(host, data, { directory, grain: 1 });
  reader.open({ first, last });
  const work = arena.allocate(unpackBytes(data, 0));
  const min = new Array<number>(columns).fill(Number.MAX_VALUE);
  const max = new Array<number>(columns).fill(-Number.MAX_VALUE);
  const widen = (j: number, x: number) => {
    min[j] = Math.min(min[j]!, x);
    max[j] = Math.max(max[j]!, x);
  };
  // Only the nonzero values are visited. A column with fewer of them than rows also has a zero.
  const nonzeros = new Int32Array(columns);
  const addRow = ({ directory: entry }: RowBlock) => {
    const length = kernels.row_pairs(storageCode[storage], entry, columns, scale, work);
    const [indices, values] =
      storage === 'csr'
        ? [readAddress(arena, entry), readAddress(arena, entry + 4)]
        : [work, work + pairArrayBytes(columns)];
    for (let i = 0; i < length; i++) {
      const j = arena.i32[indices / 4 + i]!;
      nonzeros[j]! += 1;
      widen(j, arena.f32[values / 4 + i]!);
    }
  };
  const sample = upTo(count)
    .map((i) => Math.floor((i * rows) / count))
    .filter((row) => row >= first && row < last);
  for (const row of sample) visitRows(reader, { first: row, last: row + 1 }, addRow);
  for (let j = 0; j < columns; j++) if (nonzeros[j]! < sample.length) widen(j, 0);
  const all = await collective(world, 'ranges', (comm) => comm.allGather({ min, max }));
  return min.map((_, j) => ({
    min: minBy(all, (range) => range.min[j]!),
    max: maxBy(all, (range) => range.max[j]!),
  }));
}

/** True if most columns that vary have the same range, and none exceeds it. */
export async function arePixels(session: Session, data: Samples): Promise<boolean> {
  if (data.columns < sameUnitMin) return false;
  const ranges = (await sampleColumnRanges(session, data)).filter(({ min, max }) => max > min);
  const min = ranges.reduce((bound, range) => Math.min(bound, range.min), Infinity);
  const max = ranges.reduce((bound, range) => Math.max(bound, range.max), -Infinity);
  const matching = ranges.filter((range) => range.min === min && range.max === max);
  return matching.length > ranges.length / 2;
}
