// Step sizes and weight decay of mlr's SGD, per column.
//
// SGD converges fast if columns have the same scale and mean 0, which is rare. So it steps as if the data were
// standardized: for a column with mean m and scale s, the step is scaled by 1/s² and goes along x − m
// (assembly/models/softmax.ts). Objective and weights still refer to the original data.
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../../engine/memory/arena.ts';
import type { RowTraffic } from '../../../../engine/program/internals.ts';
import type { Session } from '../../../core/model.ts';
import { computeMoments, type ColumnMoments } from '../../../core/parallel/moments.ts';
import { mlrShape, type MlrShape } from '../../mlr/shape.ts';
import { nextTurn } from '../../../../base/next-turn.ts';

export type StepOptions = {
  readonly lambda: number;
  readonly fitIntercept: boolean;
  readonly batchSize: number;
  readonly learningRate: number;
  /** Keeps the decay of a step below `maxDecay`. */
  readonly limitsDecay: boolean;
  /** True if nearly all of a step is computed without the step before it. */
  readonly isDelayed?: boolean;
};

/** Bytes of a column's {length, length · decay, mean, 0} of f32, which mlr_sgd_step reads. */
const stepBytes = 16;
/** Number of columns to process before yielding to the event loop. */
const columnsPerYield = 1 << 18;
/** Initial learning rate for rows of mean square 1. Measured: much lower rates learn too little in 10 passes. */
const normalRate = 40;
/** A column that varies less than this fraction of its mean is constant as far as f32 can tell. */
const constantFraction = 1e-6;
/** Columns are similar when their mean squares differ by no more than this factor from the average. */
const similarRange = 100;
/** Weights decay by at most this fraction in a step. */
const maxDecay = 0.5;

type ColumnScale = {
  readonly mean: number;
  /**
   * For a centred column, `spread` and `square` are both its variance. Otherwise they are the mean of x²: `spread`
   * over the nonzero values, `square` over all rows.
   */
  readonly spread: number;
  readonly square: number;
};

/** A column's mean and scale. A column that is mostly 0 is not centred, and its scale comes from its nonzero values. */
function computeColumnScale(
  moments: ColumnMoments,
  column: number,
  rows: number,
  centred: boolean,
): ColumnScale {
  const [count, squares] = [moments.count(column), moments.squares(column)];
  if (count === 0) return { mean: 0, spread: 0, square: 0 };
  if (!centred || count < rows / 2) {
    return { mean: 0, spread: squares / count, square: squares / rows };
  }
  const mean = moments.sum(column) / rows;
  const variance = squares / rows - mean ** 2;
  const varies = variance > (constantFraction * mean) ** 2;
  return { mean, spread: varies ? variance : 0, square: varies ? variance : 0 };
}

function hasOnlyIndicators(moments: ColumnMoments, { columns }: Samples): boolean {
  for (let j = 0; j < columns; j++) {
    const count = moments.count(j);
    if (moments.sum(j) !== count || moments.squares(j) !== count) return false;
  }
  return true;
}

/** True if one step length suits all columns of sparse rows, such as weighted words. */
function hasSimilarScales(moments: ColumnMoments, { rows, columns, storage }: Samples): boolean {
  if (storage !== 'csr') return false;
  let [entries, squares] = [0, 0];
  for (let j = 0; j < columns; j++) {
    entries += moments.count(j);
    squares += moments.squares(j);
  }
  const typical = squares / entries;
  for (let j = 0; j < columns; j++) {
    const [count, columnSquares] = [moments.count(j), moments.squares(j)];
    if (count === 0) continue;
    const ratio = columnSquares / count / typical;
    const offset = (moments.sum(j) / rows) ** 2;
    if (ratio > similarRange || ratio * similarRange < 1) return false;
    if (offset > similarRange * (columnSquares / rows - offset)) return false;
  }
  return true;
}

/**
 * Probability that a column occurs in a batch of n rows: 1 − (1 − density)^n. Uses repeated squaring, because `**` may
 * differ in its last bits between engines.
 */
function batchHitProbability(density: number, n: number): number {
  let missed = 1;
  for (let square = 1 - density, left = n; left > 0; left >>= 1, square *= square) {
    if (left & 1) missed *= square;
  }
  return 1 - missed;
}

/** Calls `visit` for all columns, and yields to the event loop now and then. */
async function forEachColumn(columns: number, visit: (column: number) => void): Promise<void> {
  for (let first = 0; first < columns; first += columnsPerYield) {
    const last = Math.min(columns, first + columnsPerYield);
    for (let column = first; column < last; column++) visit(column);
    if (last < columns) await nextTurn();
  }
}

/** Relative step size of each column, given a learning rate that suits rows whose mean ‖x‖² is `norm`. */
async function planStepLengths(
  data: Samples,
  { lambda, fitIntercept, isDelayed, learningRate: rate, moments, norm }: StepOptions & ColumnNorms,
): Promise<(column: number) => { length: number; mean: number }> {
  const { rows, columns } = data;
  const getScale = (column: number) => computeColumnScale(moments, column, rows, fitIntercept);
  if (hasOnlyIndicators(moments, data)) {
    // A delay halves the stable step. The loss curves most along the mean of the rows, so delayed steps are centred.
    const getMean = (column: number) => (isDelayed && column < columns ? getScale(column).mean : 0);
    return (column) => ({ length: 1, mean: getMean(column) });
  }
  if (hasSimilarScales(moments, data)) return () => ({ length: 1, mean: 0 });
  /** Mean ‖x‖² of the rows after each column is scaled to spread 1. */
  const scaledNorm = async (ridge: number) => {
    let sum = 0;
    await forEachColumn(columns, (column) => {
      const { spread, square } = getScale(column);
      if (spread > 0) sum += square / (spread + ridge);
    });
    return sum || 1;
  };
  // Without the ridge, a column of tiny values would get steps so large that its weight only decays.
  const ridge = (2 * lambda * rate * norm) / (await scaledNorm(0));
  const factor = norm / (await scaledNorm(ridge));
  return (column) => {
    if (column === columns) return { length: factor, mean: 0 };
    const { mean, spread } = getScale(column);
    return { length: spread > 0 ? factor / (spread + ridge) : 0, mean };
  };
}

/** The same step size for all columns, with weight decay λ. Returns the address of the steps. */
export function createUniformSteps(
  arena: Arena,
  { rows, features }: MlrShape,
  lambda: number,
): number {
  const at = arena.allocate(rows * stepBytes);
  for (let row = 0; row < rows; row++) {
    arena.f32.set([1, row < features ? lambda : 0, 0, 0], (at + row * stepBytes) / 4);
  }
  return at;
}

/** For sparse data, whose batches change only the weights of their own columns, and the intercept. */
async function estimateTraffic(
  moments: ColumnMoments,
  { rows, columns }: Samples,
  { batchSize, hosts }: Readonly<Record<'batchSize' | 'hosts', number>>,
): Promise<RowTraffic> {
  const traffic = { changed: 1, unread: 0 };
  await forEachColumn(columns, (column) => {
    const density = moments.count(column) / rows;
    const changed = batchHitProbability(density, batchSize);
    traffic.changed += changed;
    traffic.unread += changed * (1 - batchHitProbability(density, Math.ceil(rows / hosts)));
  });
  return traffic;
}

/** `norm`: the mean ‖x‖² of the rows. */
export type ColumnNorms = { readonly moments: ColumnMoments; readonly norm: number };

export async function measureColumns(session: Session, data: Samples): Promise<ColumnNorms> {
  const moments = await computeMoments(session, data);
  let squares = 0;
  await forEachColumn(data.columns, (column) => (squares += moments.squares(column)));
  return { moments, norm: squares > 0 ? squares / data.rows : 1 };
}

export const getDefaultRate = ({ norm }: ColumnNorms): number => normalRate / norm;

/** Returns the initial learning rate, and the address of the per-column steps in the host's memory. */
export async function planSteps(
  session: Session,
  data: Samples,
  options: StepOptions & ColumnNorms,
): Promise<{
  readonly learningRate: number;
  readonly steps: number;
  readonly traffic?: RowTraffic;
}> {
  const { lambda, batchSize, fitIntercept, learningRate, moments } = options;
  const { rows: n, columns } = data;
  const getLength = await planStepLengths(data, options);
  const { rows } = mlrShape(data, fitIntercept);
  const steps = session.host.arena.allocate(rows * stepBytes);
  const { f32 } = session.host.arena;
  await forEachColumn(rows, (column) => {
    const { length, mean } = getLength(column);
    // Sparse rows only decay the columns of their batch: the rarer a column, the more it decays each time.
    const density = data.storage === 'csr' ? moments.count(column) / n : 1;
    const fullDecay =
      column < columns ? lambda / (batchHitProbability(density, Math.min(batchSize, n)) || 1) : 0;
    const decayLimit = options.limitsDecay ? maxDecay / (learningRate * length || 1) : 1e3;
    const decay = Math.min(fullDecay, decayLimit);
    f32.set([length, length * decay, mean, 0], (steps + column * stepBytes) / 4);
  });
  const hosts = session.world.size;
  if (hosts === 1 || data.storage !== 'csr') return { learningRate, steps };
  const traffic = await estimateTraffic(moments, data, { batchSize, hosts });
  return { learningRate, steps, traffic };
}
