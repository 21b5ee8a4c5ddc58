// Anomaly scores and labels of rows. The trees' scoring program finds each row's mean path length. This one turns the
// lengths into scores, and finds the threshold that a given fraction of the rows of all hosts exceeds.
import { defaultPartitionCount } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import { f32, f64 } from '../core/solver/buffers.ts';
import { Solver, type SolverSetup, type TaskSteps } from '../core/solver/solver.ts';
import { run } from '../core/train/run.ts';
import { predictNumbers } from '../trees/score.ts';
import type { TreesMetadata } from '../trees/stored.ts';

/** Rows with a score above `threshold` are anomalies, or else this fraction of the rows. */
export type AnomalyRule = { readonly threshold: number } | { readonly contamination: number };

/** `lengths`: the address of the mean path lengths of this host's rows. */
type ScoreOptions = AnomalyRule & { readonly lengths: number };

const solver = new Solver({
  name: 'isolation-score',
  shape: (_: SolverSetup<ScoreOptions>) => ({}),
  buffers: () => ({ results: f64(3) }),
  perRow: () => ({ outputs: f32(2) }),
  workBytes: () => 0,
});
type Driver = typeof solver.Driver;

const computeScores = solver.task('scores', {}, (ctx, { first, last }) => {
  const lengths = ctx.options.lengths + 8 * (first - ctx.data.first);
  const outputs = ctx.buffers.outputs.byteOffset + 8 * (first - ctx.data.first);
  return { sum: ctx.kernels.isolation_scores(last - first, lengths, outputs) };
});

const labelRows = solver.task('label', {}, (ctx, { first, last }, threshold: number) => {
  const outputs = ctx.buffers.outputs.byteOffset + 8 * (first - ctx.data.first);
  return { anomalies: ctx.kernels.isolation_label(last - first, threshold, outputs) };
});

const fromBits = (bits: number) => new Float32Array(Int32Array.of(bits).buffer)[0]!;
const bitsOfOne = 0x3f80_0000;

/** The score that has `rank` others before it, in descending order. It bisects the bits, which are ordered like the scores. */
function* selectScore(ctx: Driver, rank: number): TaskSteps<number> {
  let [low, high] = [0, bitsOfOne];
  while (low < high) {
    const middle = (low + high) >> 1;
    const { anomalies } = yield* labelRows(ctx, fromBits(middle));
    if (anomalies > rank) low = middle + 1;
    else high = middle;
  }
  return fromBits(low);
}

/** The quantile 1 − `contamination` of the scores, interpolated linearly. */
function* findThreshold(ctx: Driver, contamination: number): TaskSteps<number> {
  const position = contamination * (ctx.data.rows - 1);
  const rank = Math.floor(position);
  const upper = yield* selectScore(ctx, rank);
  if (position === rank) return upper;
  return upper + (position - rank) * ((yield* selectScore(ctx, rank + 1)) - upper);
}

export const isolationScore = solver.program(['results'], function* (ctx) {
  const { options } = ctx;
  const { sum } = yield* computeScores(ctx);
  const threshold =
    'threshold' in options ? options.threshold : yield* findThreshold(ctx, options.contamination);
  const { anomalies } = yield* labelRows(ctx, threshold);
  ctx.buffers.results.set([threshold, sum, anomalies]);
});

/** `outputs`: the label and the score of each row of this host. The other results are those of all hosts. */
export async function scoreAnomalies(
  session: Session,
  trained: TrainedModel<TreesMetadata>,
  {
    data,
    partitions = defaultPartitionCount(session.world),
  }: { data: Samples; partitions?: number },
  rule: AnomalyRule,
) {
  const lengths = (await predictNumbers(session, trained, data)).byteOffset;
  const options: ScoreOptions = { ...rule, lengths };
  const request = { data, partitions, options, stepNs: data.rows };
  const { results, outputs } = (await run(session, isolationScore, request)).buffers;
  const [threshold = 0, sum = 0, anomalies = 0] = results;
  return { threshold, sum, anomalies, outputs };
}
