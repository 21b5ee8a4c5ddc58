// Chooses the first method for a linear model, from the sizes of its data. Training and memory estimates both ask here.
//
//   primal         Newton's method. It solves every problem, and takes over when the dual ascent is too slow
//   dual           dual coordinate ascent: a few passes suffice if the rows are nearly orthogonal, as texts are
//   working-set    coordinate descent for the squared loss with an L1 penalty
//
// sgd and scheduled-cd are the paper's programs, and run only when an option names them.
import {
  type Loss,
  type LossKind,
  isPiecewiseLinear,
  isQuadratic,
  countOutputs,
} from './problem.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { countEntries } from '../../core/train/run.ts';
import { canShardVectors, shouldShard } from './primal/solve.ts';

export type Method = 'primal' | 'dual' | 'working-set';

/** `l1Ratio`: the fraction of L1 in the penalty. */
export type Objective = { readonly loss: Loss; readonly l1Ratio: number };

/** Newton's work in passes over the rows: with a diagonal preconditioner, or with factors where those cost less. */
export function estimateNewtonPasses(data: Samples, loss: Loss): number {
  const { rows, columns } = data;
  const entries = Math.max(1, countEntries(data));
  const iterations = isQuadratic(loss) ? 2 : isPiecewiseLinear(loss) ? 50 : 8;
  const smaller = Math.min(rows, columns);
  const factorPasses =
    (smaller ** 2 * Math.min(8 * smaller, Math.max(rows, columns))) / (20 * entries);
  return Math.min(20 + 4 * iterations, iterations * (2 + factorPasses));
}

const ascentLosses: readonly LossKind[] = [
  'logistic',
  'softmax',
  'hinge',
  'squared-hinge',
  'crammer-singer',
  'epsilon-insensitive',
  'squared-epsilon-insensitive',
];

/** Starting a second program, should the ascent give up, takes as long as a pass over this many entries. */
const startEntries = 5e6;

/** The ascent's work at its best. Each row undoes some of the steps of those that share its columns. */
function estimateAscentPasses(data: Samples, loss: Loss): number {
  // Only Newton's method adds offsets to the scores.
  if (!ascentLosses.includes(loss.kind) || data.offsets !== undefined) return Infinity;
  const { classes, outputs } = countOutputs(data, loss);
  const rowsPerWeight = data.rows / Math.max(1, data.columns * classes);
  // Dense rows share all columns, and Newton's method multiplies several of them at once.
  const passes = data.storage === 'f32' ? 20 + 20 * rowsPerWeight : 10 + Math.sqrt(rowsPerWeight);
  // Replicas do not pay for the logistic loss, so with more data Newton's threads catch up.
  const idle = loss.kind === 'logistic' ? countEntries(data) / 2e5 : 0;
  return passes + idle + startEntries / (countEntries(data) * outputs);
}

/** Every host holds the ascent's whole vectors: about 700 MB for this many weights. */
const maxReplicatedWeights = 1 << 24;

export function chooseMethod(
  data: Samples,
  { loss, l1Ratio }: Objective,
  hosts: number,
  partitions = 1,
): Method {
  if (loss.kind === 'logistic' && Math.max(hosts, partitions) > 1) return 'primal';
  // Only Newton's method divides its vectors among the hosts. Out of core it may have no room to, and the working set reads least.
  if (l1Ratio > 0)
    return loss.kind === 'squared' &&
      (data.spill !== undefined || !shouldShard(data, { partitions: hosts, hosts, l1Ratio }))
      ? 'working-set'
      : 'primal';
  const weights = data.columns * countOutputs(data, loss).classes;
  if (hosts > 1 && canShardVectors(data) && weights > Math.min(data.nonzeros, maxReplicatedWeights))
    return 'primal';
  return estimateAscentPasses(data, loss) < estimateNewtonPasses(data, loss) ? 'dual' : 'primal';
}
