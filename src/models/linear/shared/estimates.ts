// Statistics that the training of a linear model saves for explanations: the standard error of each weight, and the
// mean prediction.
import { together } from '../../../base/together.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { NumberLoss } from '../../metrics/losses.ts';
import type { Learnt, Train } from '../../core/learnt.ts';
import type { Session } from '../../core/model.ts';
import { fieldsOf, type Estimate } from '../../explain/fields.ts';
import { visitSome } from '../../core/some-rows.ts';
import { rowsHere } from '../../core/parallel/rows.ts';
import { shownAs } from '../../explain/units.ts';
import { explained, lineOfNumber, linesOfClasses, scoresOf, type Lines } from './lines.ts';
import { countWeights, weightOf } from '../../core/weighing.ts';
import {
  addMoments,
  covariancesOf,
  errorsAmong,
  openMoments,
  slopesOfClass,
  slopesOfNumber,
  type Moments,
} from './standard-errors.ts';

/** Maximum number of multiplications for the second moments: about 20 ms. */
const productsMax = 1e7;
const rowsMax = 5_000;
/** Minimum number of sampled rows per column: with fewer, the estimates are too noisy. */
const rowsForColumn = 10;

/** Dense copies of the sampled rows. */
type Kept = Readonly<Record<'cells' | 'targets' | 'weights' | 'counts' | 'offsets', Float64Array>>;

/** Two classes need only one output: the second class. */
const outputsOf = ({ classes }: Samples) => (classes.length > 2 ? classes.length : 1);

/** Returns n, for sampling every n-th row. Undefined if there are too many columns. */
function stepOf(data: Samples): number | undefined {
  const { rows, columns } = data;
  const products = outputsOf(data) * (columns + 1) ** 2;
  const most = Math.min(rowsMax, Math.floor(productsMax / products));
  if (rows <= columns + 1 || most < Math.min(rows, rowsForColumn * columns)) return undefined;
  return Math.ceil(rows / most);
}

/** Copies every n-th row. */
async function keepRows(session: Session, data: Samples, step: number): Promise<Kept> {
  const { f32, f64, i32 } = session.host.arena;
  const { columns, labels, weights, offsets } = data;
  const most = Math.ceil(rowsHere(data) / step);
  const kept: Kept = {
    cells: new Float64Array(most * columns),
    targets: new Float64Array(most),
    weights: new Float64Array(most).fill(1),
    counts: new Float64Array(most).fill(1),
    offsets: new Float64Array(most),
  };
  const counts = weights?.byClass ? undefined : countWeights(session.host.arena, data);
  let n = 0;
  const rows = await visitSome(session, data, step, ({ place, target, ...row }) => {
    for (let i = 0; i < row.count; i++) {
      const column = row.columns === undefined ? i : row.columns[row.from + i]!;
      kept.cells[n * columns + column] = row.cells[row.from + i]! * row.scale;
    }
    kept.targets[n] = labels === 'number' ? f32[target]! : i32[target]!;
    if (weights !== undefined) kept.weights[n] = f64[weights.at / 8 + place]!;
    if (counts !== undefined) kept.counts[n] = counts[place]!;
    if (offsets !== undefined) kept.offsets[n] = f64[offsets / 8 + place]!;
    n += 1;
  });
  return { ...kept, targets: kept.targets.subarray(0, rows) };
}

/** The trained model's linear scores. `width`: the number of classes that have weights; 0 for regression. */
function linesOf(session: Session, { facts, tensors }: Learnt, width: number): Lines {
  const { weights = 0, intercept = 0 } = tensors as Readonly<Record<string, number>>;
  if (width === 0) {
    const loss = facts['loss'] as NumberLoss | undefined;
    return lineOfNumber(session, { weights, intercept: facts['intercept'] as number, loss });
  }
  const places = { weights, intercept: facts['intercept'] === true ? intercept : 0, width };
  return linesOfClasses(session, places, { what: '', unit: 'log odds' });
}

/** Sums over the rows of this host, for one output: a number, or a class against all others. */
type Sums = Moments & { predicted: number; rows: number };

function addRows(
  {
    lines,
    columns,
    loss,
    areWhole,
  }: { lines: Lines; columns: readonly number[]; loss: NumberLoss | undefined; areWhole: boolean },
  { cells, targets, weights, counts, offsets }: Kept,
  all: readonly Sums[],
): void {
  // The last column belongs to the intercept.
  const x = new Float64Array(columns.length + 1).fill(1);
  const width = cells.length / weights.length;
  for (const [row, target] of targets.entries()) {
    const own = cells.subarray(row * width, (row + 1) * width);
    const scores = scoresOf(lines, own);
    for (let i = 0; i < columns.length; i++) x[i] = own[columns[i]!]!;
    const [weight, count] = [weights[row]!, counts[row]!];
    // Whole weights are frequencies, of rows with independent errors. Others are sampling weights.
    const share = areWhole ? weight / Math.sqrt(count) : weight;
    for (const [k, sums] of all.entries()) {
      const one = all.length === 1 ? 1 : k;
      const score = explained(scores, one);
      const { slope, bend } =
        lines.outputs > 1
          ? slopesOfClass(score, target === one)
          : slopesOfNumber(loss, target, score + offsets[row]!);
      addMoments(sums, x, { slope: share * slope, bend: weight * bend });
      sums.predicted += count * shownAs(lines.unit, score);
      sums.rows += count;
    }
  }
}

async function addOthers({ world }: Session, all: readonly Sums[]): Promise<void> {
  if (world.size === 1) return;
  const own = all.map(({ bends, slopes, predicted, rows }) => {
    return { bends: [...bends], slopes: [...slopes], predicted, rows };
  });
  const found = await together(world, 'estimates', (talk) => talk.exchange(own));
  all.forEach((sums, k) => {
    const hosts = found.map((host) => host[k]!);
    const total = (of: (host: (typeof hosts)[number]) => number) =>
      hosts.reduce((sum, host) => sum + of(host), 0);
    sums.bends.forEach((_, i) => (sums.bends[i] = total(({ bends }) => bends[i]!)));
    sums.slopes.forEach((_, i) => (sums.slopes[i] = total(({ slopes }) => slopes[i]!)));
    sums.predicted = total(({ predicted }) => predicted);
    sums.rows = total(({ rows }) => rows);
  });
}

const rounded = (x: number) => Number(x.toPrecision(4));

/** Computes one output's estimate from its sums. `columns`: the columns that have weights. */
function estimateOf(sums: Sums, data: Samples, columns: readonly number[]): Estimate {
  const covariances = covariancesOf(sums);
  // Scale the variances from the sample to all rows, and correct for the degrees of freedom.
  const all = data.weights?.byClass ? data.rows : weightOf(data);
  const rows = data.weights?.areWhole ? all : data.rows;
  const factor = (sums.rows / all) * (rows / (rows - columns.length - 1));
  const errors = new Array<number>(data.columns).fill(0);
  const put = (column: number, error: number) => {
    errors[column] = rounded(Math.sqrt(factor) * error);
  };
  columns.forEach((column, i) => put(column, Math.sqrt(Math.max(0, covariances[i]![i]!))));
  for (const { columns: own, feature } of fieldsOf({ ...data, features: data.columns }, true)) {
    const known = own.filter((column) => columns.includes(column));
    if (feature?.kind !== 'category' || known.length < 2) continue;
    const among = errorsAmong(
      covariances,
      known.map((column) => columns.indexOf(column)),
    );
    known.forEach((column, i) => put(column, among[i]!));
  }
  return { mean: rounded(sums.predicted / sums.rows), errors };
}

/**
 * Wraps `train` to add the estimates to the model's facts. `width` returns the number of classes that have weights,
 * 0 for regression, or undefined if the estimates do not apply, as with the class weights of `logistic`.
 */
export function estimating<Values>(
  train: Train<Values>,
  width: (data: Samples, options: Values) => number | undefined,
): Train<Values> {
  return async (session, request) => {
    const { data, options } = request;
    const [own, step] = [width(data, options), stepOf(data)];
    if (own === undefined || step === undefined) return train(session, request);
    const kept = await keepRows(session, data, step);
    const learnt = await train(session, request);
    const lines = linesOf(session, learnt, own);
    const outputs = [...Array(lines.outputs).keys()];
    const columns = [...Array(data.columns).keys()].filter((column) =>
      outputs.some((output) => lines.weightOf(column, output) !== 0),
    );
    const all = Array.from({ length: outputsOf(data) }, (): Sums => {
      return { ...openMoments(columns.length + 1), predicted: 0, rows: 0 };
    });
    addRows(
      {
        lines,
        columns,
        loss: learnt.facts['loss'] as NumberLoss | undefined,
        areWhole: data.weights?.areWhole === true,
      },
      kept,
      all,
    );
    await addOthers(session, all);
    const estimates = all.map((sums) => estimateOf(sums, data, columns));
    // A training that diverged has no estimates: its scores are not finite.
    const isKnown = estimates.every(({ mean, errors }) => [mean, ...errors].every(Number.isFinite));
    return isKnown ? { ...learnt, facts: { ...learnt.facts, estimates } } : learnt;
  };
}
