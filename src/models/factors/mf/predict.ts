// Predicts ratings with a saved model's factors, or measures the error compared with the given ratings. One clock,
// data-parallel over the blocks of the data, no tables.
//
//   sums: Σ e², Σ |e|
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { allocateRatingReader } from '../../../engine/dataset/rows/rating-reader.ts';
import { ranges } from '../../../engine/scheduler/rotation.ts';
import type { Context, PartitionWork, Setup } from '../../../engine/program/program.ts';
import type { Session } from '../../core/model.ts';
import { f32, partitionSums, viewSums, callKernel } from '../../core/solver/buffers.ts';
import { defineTypedProgram } from '../../core/solver/typed-program.ts';
import { getRatings, type Side } from './layout.ts';

/** Arguments of mf_predict in assembly/models/mf.ts that stay the same for all ratings. */
export type Scorer = {
  readonly rowBytes: number;
  readonly bias: boolean;
  readonly mean: number;
  /** Factor that converts the dot product of a user row and an item row to rating units; default 1. */
  readonly scale?: number;
  readonly low: number;
  readonly high: number;
  /** Addresses of the padded rows. */
  readonly users: number;
  readonly items: number;
  /** Addresses of the maps from id to row index. 0 if the id is the row index. */
  readonly userRows: number;
  readonly itemRows: number;
};

/** Predicts some ratings. `out`, `sums`: addresses for the predictions and the error sums; 0 if not needed. */
export function predictRatings(
  ctx: Pick<Context<unknown>, 'kernels'>,
  { scale = 1, userRows: userRow, itemRows: itemRow, ...scorer }: Scorer,
  { count, user, item, value }: Readonly<Record<'count' | 'user' | 'item' | 'value', number>>,
  to: Readonly<Record<'out' | 'sums', number>>,
): void {
  const rows = { userRow, itemRow, count, user, item, value };
  callKernel(ctx, 'mf_predict', { scale, ...scorer, ...rows, ...to });
}

/** `kept`: predictions are stored, 4 bytes each; otherwise there are only the sums. */
type MfPredictOptions = { readonly scorer: Scorer; readonly kept: boolean };

/** Ratings per kernel call: about a millisecond of work. */
const chunkRatings = 32_768;

export const mfPredict = defineTypedProgram({
  name: 'mf-predict',
  tables: () => [],
  clocks: () => 1,
  buffers: ({ data, partitions, options }: Setup<MfPredictOptions>) => ({
    predictions: f32(options.kept ? getRatings({ data }).count : 0),
    sums: partitionSums(partitions),
  }),
  start: (ctx) => allocateRatingReader(ctx.arena, getRatings(ctx)),
  push(ctx, { partition }: PartitionWork) {
    const { buffers, options } = ctx;
    const { blocks } = getRatings(ctx);
    const range = ranges(blocks.length, ctx.partitions)[partition]!;
    const ratingsBefore = blocks.slice(0, range.first).reduce((sum, block) => sum + block.count, 0);
    let out = options.kept ? buffers.predictions.byteOffset + ratingsBefore * 4 : 0;
    const sums = viewSums(buffers.sums, partition).fill(0).byteOffset;
    for (const blockRef of blocks.slice(range.first, range.last)) {
      const { count: total, ...block } = ctx.state.read(blockRef);
      for (let first = 0; first < total; first += chunkRatings) {
        ctx.poll();
        const count = Math.min(chunkRatings, total - first);
        const [user, item, value] = [block.user, block.item, block.value].map(
          (at) => at + first * 4,
        );
        const chunk = { count, user: user!, item: item!, value: value! };
        predictRatings(ctx, options.scorer, chunk, { out, sums });
        if (options.kept) out += count * 4;
      }
    }
  },
});

/**
 * Finds the users or items that occur in the data. `only`: their rows. `indexByRow`: address of an i32 array that maps each
 * row to its index in `only`, or to −1.
 */
export function findUsedRows(
  { host: { arena } }: Session,
  data: Ratings,
  { side, count }: { readonly side: Side; readonly count: number },
): { readonly only: readonly number[]; readonly indexByRow: number } {
  const indexByRow = arena.allocate(count * 4 + 16);
  const cells = arena.i32.subarray(indexByRow / 4, indexByRow / 4 + count).fill(-1);
  const reader = allocateRatingReader(arena, data);
  for (const block of data.blocks) {
    const { count: size, [side]: rows } = reader.read(block);
    for (const row of arena.i32.subarray(rows / 4, rows / 4 + size)) if (row >= 0) cells[row] = 0;
  }
  const only: number[] = [];
  // Ascending rows, because files are read fastest in order.
  cells.forEach((cell, row) => {
    if (cell === 0) cells[row] = only.push(row) - 1;
  });
  return { only, indexByRow };
}
