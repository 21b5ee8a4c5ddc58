// Scores of rows by a linear model, x_i'w + b in f64, and the squared errors of rows with labels. Every host scores
// its own rows.
//
//   { weights: columns × f32, intercept } ─▶ scores: rows × f64      sums: Σ (y − s)², Σ y, Σ y²
import type { Setup } from '../../../engine/program/program.ts';
import { storageCode } from '../../../engine/dataset/rows/row-index.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { sampleRows } from '../../../engine/dataset/rows/samples.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { localSamples } from '../../core/parallel/rows.ts';
import { countEntries } from '../../core/train/run.ts';
import { callKernel, f64 } from '../../core/solver/buffers.ts';
import { Solver } from '../../core/solver/solver.ts';

export type LinearScoreOptions = {
  /** Byte offset of the weights in the shared memory; 0 if all weights are zero. */
  readonly weights: number;
  readonly intercept: number;
  /** Scores several models in one pass instead. Their weights follow each other; their f32 scores go to the rows at `to`. */
  readonly models?: {
    readonly intercepts: readonly number[];
    readonly to: number;
    readonly rowBytes: number;
  };
};

const solver = new Solver({
  name: 'linear-score',
  shape: ({ options }: Setup<LinearScoreOptions>) => ({
    w: options.weights,
    intercept: options.intercept,
  }),
  buffers: () => ({ sums: f64(3) }),
  perRow: () => ({ scores: f64(1) }),
});

const scoreRows = solver.task('score', {}, (ctx, { scan }) => {
  const sums = ctx.array('f64', 3);
  const { weights, models } = ctx.options;
  // Without weights, the kernel sees dense rows of no columns.
  const operands = { ...ctx.shape, sums, ...(weights === 0 && { storage: storageCode.f32, d: 0 }) };
  scan((chunk) => {
    if (models === undefined) return void callKernel(ctx, 'linear_scores', operands, chunk);
    const { intercepts, to, rowBytes } = models;
    intercepts.forEach((intercept, k) => {
      callKernel(ctx, 'linear_scores', { w: weights + k * chunk.d * 4, intercept, sums }, chunk);
      ctx.kernels.weights_narrow(
        chunk.count,
        1,
        8,
        chunk.scores,
        rowBytes,
        to + chunk.row * rowBytes + k * 4,
      );
    });
  });
  return { sums: [...sums] };
});

export const linearScore = solver.program(['sums'], function* (ctx) {
  ctx.buffers.sums.set((yield* scoreRows(ctx)).sums);
});

/** Starting a run takes as long as scoring this many values in JavaScript. A model of several targets starts one for each. */
const fewEntries = 2 ** 13;

/** The scores of `linearScore`, bit for bit, without a run. Undefined unless the rows are few. */
export function scoreFewRows(
  arena: Arena,
  { weights, intercept }: LinearScoreOptions,
  data: Samples,
): Float64Array | undefined {
  const local = localSamples(data);
  if (local.spill || local.scale !== 1 || countEntries(local) > fewEntries) return undefined;
  const [scores, w] = [new Float64Array(local.rows), arena.f32.subarray(weights / 4)];
  let row = 0;
  for (const { indices, values } of sampleRows(arena, local, { first: 0, last: local.rows })) {
    let score = intercept;
    for (let i = 0; weights !== 0 && i < indices.length; i++) score += w[indices[i]!]! * values[i]!;
    scores[row++] = score;
  }
  return scores;
}
