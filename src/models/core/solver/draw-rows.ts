// Draws rows from all hosts, with probabilities proportional to a value of each row times its sample weight. The driver
// picks positions in the partitions' cumulative values, and a task copies the rows at these positions.
import type { Prng } from '../../../base/prng.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { weightsAddress } from '../../../engine/dataset/rows/row-index.ts';
import type { Context } from '../../../engine/program/program.ts';
import { viewRecord } from './buffers.ts';
import type { Partition } from './partition.ts';

/** The sum of the weighted values of all rows, and of each partition's. */
export type RowMasses = {
  readonly total: number;
  readonly partitions: readonly { readonly mass: number }[];
};

/** `offset`: the position within the partition. `to`: the index of the copy. */
export type Draws = readonly Readonly<Record<'partition' | 'offset' | 'to', number>>[];

/** Picks `count` rows, whose copies are numbered from `first`. */
export function pickDraws(
  prng: Prng,
  { total, partitions }: RowMasses,
  { first, count }: Readonly<Record<'first' | 'count', number>>,
): Draws {
  return Array.from({ length: count }, (_, i) => {
    let [partition, offset] = [0, prng.uniform() * total];
    for (; partition < partitions.length - 1; partition++) {
      if (offset < partitions[partition]!.mass) break;
      offset -= partitions[partition]!.mass;
    }
    return { partition, offset, to: first + i };
  });
}

export const selectDraws = (draws: Draws, { first, last }: Range): Draws =>
  draws.filter(({ partition }) => partition >= first && partition < last);

/** Writes a partition's drawn rows to the dense matrix `into`, and sends them to the driver. `values` begin at its first row. */
export function copyDrawnRows(
  ctx: Pick<Context<unknown>, 'kernels'> & {
    readonly data: Samples;
    shareArray(array: Float32Array): void;
  },
  { first, last, index, scan }: Partition<unknown>,
  { draws, values, into }: { draws: Draws; values: Float32Array; into: Float32Array },
): void {
  const { kernels, data } = ctx;
  for (const { partition, offset, to } of draws) {
    if (partition !== index) continue;
    const row =
      first +
      kernels.f32_draw(last - first, values.byteOffset, weightsAddress(data, first), offset);
    const copy = viewRecord(into, to, data.columns);
    scan(
      ({ storage, directory, d, scale, work }) =>
        kernels.row_dense(storage, directory, d, scale, copy.byteOffset, work),
      { first: row, last: row + 1 },
    );
    ctx.shareArray(copy);
  }
}
