// Finds the columns of wide tables and of libsvm files that need remainders (engine/dataset/rows/remainders.ts). Few files
// have any, so a file is first loaded without them.
import type { SampleBlock, Samples } from '../../engine/dataset/dataset.ts';
import { mapStoredBlocks } from '../../engine/dataset/rows/file-blocks.ts';
import { isCoarse, keepsRemainders, SAMPLED_ROWS } from '../../engine/dataset/rows/remainders.ts';
import type { SamplesOptions } from './sample-options.ts';
import { gatherShards, type Session } from './session.ts';

/** `base`: the index of column 0 in a libsvm file. */
export type CoarseColumns = { readonly columns: readonly number[]; readonly base: number };

/** The ascending columns that have a coarse value. `isSampled`: in a sample of the rows. */
async function findCoarseColumns(session: Session, data: Samples, isSampled: boolean) {
  const found = new Set<number>();
  const { f32, i32 } = session.arena;
  const scan = ({ rows, x, rowStart, index, value }: SampleBlock) => {
    for (let row = 0; row < rows; row += isSampled ? Math.ceil(rows / SAMPLED_ROWS) : 1) {
      if (data.storage === 'csr') {
        for (let at = i32[rowStart / 4 + row]!; at < i32[rowStart / 4 + row + 1]!; at++)
          if (isCoarse(f32[value / 4 + at]!)) found.add(i32[index / 4 + at]!);
      } else {
        for (let j = 0; j < data.columns; j++)
          if (isCoarse(f32[x / 4 + row * data.stride + j]!)) found.add(j);
      }
    }
  };
  await mapStoredBlocks(session.arena, data, 'read', scan);
  return [...new Set((await gatherShards(session, [...found])).flat())].sort((a, b) => a - b);
}

/** Calls `load` without columns, and once more if it should have kept the remainders of some. */
export async function loadWithCoarseColumns<Loaded extends Samples>(
  session: Session,
  options: SamplesOptions,
  load: (coarse?: CoarseColumns) => Promise<Loaded>,
): Promise<Loaded> {
  const mark = session.arena.mark();
  const data = await load();
  if (!keepsRemainders(options) || data.remainderColumns || data.storage === 'u8') return data;
  const columns = await findCoarseColumns(session, data, options.like?.hasRemainders !== true);
  if (columns.length === 0) return data;
  session.arena.release(mark);
  return load({ columns, base: data.base });
}
