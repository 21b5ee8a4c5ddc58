// Chooses the first method for a linear model, from the sizes of its data. Training and memory estimates both ask here.
//
//   primal         Newton's method. It solves every problem, and takes over when the dual ascent is too slow
//   dual           dual coordinate ascent: a few passes suffice if the rows are nearly orthogonal, as texts are
//   working-set    coordinate descent for the squared loss with an L1 penalty
//
// On wide dense rows, a start in their span (row-space/solve.ts) can replace the first two.
// sgd and scheduled-cd are the paper's programs, and run only when an option names them.
import {
  type Loss,
  type LossKind,
  hasMargin,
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

/** Products with wide dense rows: a solve under a weak penalty takes about `most`, and one from a good start `finish`. */
const wideProducts = { most: 150, perRootCondition: 6, finish: 15 } as const;

/**
 * True if the Gram matrix of the rows costs less than it saves. `condition`: their mean ‖x‖² over nλ. Other losses keep
 * their curvature at a close fit, so measuring their gap on the rows would take as long as the whole solve.
 */
export function isRowSpaceFaster(
  data: Samples,
  { loss, l1Ratio }: Objective,
  condition: number,
): boolean {
  const flattens = hasMargin(loss) || loss.kind === 'logistic' || loss.kind === 'softmax';
  if (!flattens || l1Ratio > 0 || data.storage !== 'f32' || data.spill !== undefined) return false;
  const { classes, problems, outputs } = countOutputs(data, loss);
  const { most, perRootCondition, finish } = wideProducts;
  const products = Math.min(most, perRootCondition * Math.sqrt(condition));
  const gram = data.rows / 2 / (problems * (4.5 + 1.5 * classes));
  const starts = (2 * startEntries) / (countEntries(data) * outputs);
  return gram + starts + finish < products * (1 - (2 * data.rows) / data.columns);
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
