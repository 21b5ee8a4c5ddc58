// The two passes of naive Bayes: one sums the rows of each class, and the other scores rows.
import { countClassCells } from '../../engine/memory/bindings/models/bayes.ts';
import { predictFromScores, scoringBuffers } from '../core/evaluate/scoring.ts';
import { linkCode } from '../core/predict/link-functions.ts';
import { allocateArray, callKernel, f32, f64, viewSums } from '../core/solver/buffers.ts';
import { defineState, Solver, type SolverSetup } from '../core/solver/solver.ts';

/** Arguments of both kernels. */
export type Reading = Readonly<Record<'K' | 'threshold' | 'hasSquares', number>>;

const summing = new Solver({
  name: 'bayes-sums',
  shape: ({ data, options: { K, hasSquares } }: SolverSetup<Reading>) => ({
    cells: K * countClassCells(data.columns, hasSquares),
  }),
  buffers: ({ cells }) => ({ sums: f64(cells), negativeColumn: f64(1) }),
  hasPlainTasks: () => true,
  indexesOnScan: true,
  hasReplicableDriver: () => true,
});

const sumRows = summing.task('sum', { sums: 'sums', sparse: true }, (ctx, { scan, term }) => {
  const { threshold, hasSquares } = ctx.options;
  let negative = -1;
  scan((chunk) => {
    const found = callKernel(ctx, 'bayes_sums', { threshold, hasSquares, sums: term }, chunk);
    if (negative < 0) negative = found;
  });
  return { negative };
});

export const bayesSums = summing.program(['negativeColumn'], function* (ctx) {
  const results = yield* sumRows.byPartition(ctx);
  ctx.buffers.negativeColumn[0] = results.find(({ negative }) => negative >= 0)?.negative ?? -1;
});

const chunkRows = 256;

const scoring = new Solver({
  name: 'bayes-scores',
  shape: ({ data, options, partitions }: SolverSetup<Reading & { readonly table: number }>) => ({
    rows: data.rows,
    K: options.K,
    partitions,
  }),
  buffers: ({ rows, K, partitions }) => scoringBuffers(rows, K, partitions),
  chunkRows: () => chunkRows,
});

const getScratch = defineState((ctx: typeof scoring.DirectWorker) => ({
  totals: allocateArray(ctx, f64(ctx.shape.K + 1)),
  scores: allocateArray(ctx, f32(chunkRows * (ctx.shape.K + 1) + 4)),
}));

export const bayesScores = scoring.localProgram((ctx, { index, scan }) => {
  const [{ K }, scratch] = [ctx.options, getScratch(ctx)];
  const sums = viewSums(ctx.buffers.sums, index).fill(0).byteOffset;
  const softmax = { K, width: K, link: linkCode.softmax, base: 0, factors: 0, sums };
  scan((chunk) => {
    callKernel(ctx, 'bayes_scores', { ...ctx.options, ...scratch }, chunk);
    predictFromScores(ctx, chunk, { ...softmax, scores: scratch.scores.byteOffset });
  });
});
