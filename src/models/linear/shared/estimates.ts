// Statistics that the training of a linear model saves for explanations: the standard error of each weight, and the
// mean prediction.
import { allReduceSums, collective } from '../../../base/collective.ts';
import { concatArrays } from '../../../base/concat.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { FitResult, Train } from '../../core/train/fit-result.ts';
import type { Session } from '../../core/model.ts';
import { listFields, type Estimate } from '../../explain/fields.ts';
import { visitSample, type SampledRow } from '../../core/holdout/visit-sample.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { createRegressionModel, createClassifierModel, type LinearModel } from './linear-model.ts';
import { countWeights, weightOf } from '../../core/prepare/sample-weights.ts';
import { sumSandwichMoments, type OutputSums, type SampledRows } from './sandwich-moments.ts';
import { computeCovariances, computeQuasiErrors, countPaddedColumns } from './standard-errors.ts';
import type { LinearFacts } from './facts.ts';

/** Maximum number of multiplications for the second moments: a few milliseconds. */
const maxProducts = 1e7;
const maxSampleRows = 5_000;
/** Minimum number of sampled rows per column: with fewer, the estimates are too noisy. */
const minRowsPerColumn = 10;

/** Two classes need only one output: the second class. */
const countOutputs = ({ classes }: Samples) => (classes.length > 2 ? classes.length : 1);

/** Returns n, for sampling every n-th row. Undefined if there are too many columns. */
function chooseSampleStep(data: Samples): number | undefined {
  const { rows, columns } = data;
  const products = countOutputs(data) * (columns + 1) ** 2;
  const maxRows = Math.min(maxSampleRows, Math.floor(maxProducts / products));
  if (rows <= columns + 1 || maxRows < Math.min(rows, minRowsPerColumn * columns)) return undefined;
  return Math.ceil(rows / maxRows);
}

function copyRow({ cells, columns, from, count, scale }: SampledRow, to: Float64Array, at: number) {
  for (let i = 0; i < count; i++)
    to[at + (columns === undefined ? i : columns[from + i]!)] = cells[from + i]! * scale;
}

/** Copies every n-th row. */
async function sampleRows(session: Session, data: Samples, step: number): Promise<SampledRows> {
  const { f32, f64, i32 } = session.host.arena;
  const { columns, labels, weights, offsets, offsetWidth = 1 } = data;
  const maxRows = Math.ceil(countLocalRows(data) / step);
  const stride = countPaddedColumns(columns);
  const sample: SampledRows = {
    columns,
    areWeightsWhole: weights?.areWhole === true,
    cells: new Float64Array(maxRows * stride),
    targets: new Float64Array(maxRows),
    weights: new Float64Array(maxRows).fill(1),
    counts: new Float64Array(maxRows).fill(1),
    offsets: new Float64Array(maxRows * offsetWidth),
    offsetWidth,
  };
  const counts = weights?.byClass ? undefined : countWeights(session.host.arena, data);
  let n = 0;
  const rows = await visitSample(session, data, step, (row) => {
    const { localIndex, target } = row;
    copyRow(row, sample.cells, n * stride);
    sample.cells[n * stride + columns] = 1;
    sample.targets[n] = labels === 'number' ? f32[target]! : i32[target]!;
    if (weights !== undefined) sample.weights[n] = f64[weights.at / 8 + localIndex]!;
    if (counts !== undefined) sample.counts[n] = counts[localIndex]!;
    for (let k = 0; offsets !== undefined && k < offsetWidth; k++)
      sample.offsets[n * offsetWidth + k] = f64[offsets / 8 + localIndex * offsetWidth + k]!;
    n += 1;
  });
  return { ...sample, targets: sample.targets.subarray(0, rows) };
}

/** The trained model's linear scores. `width`: the number of classes that have weights; 0 for regression. */
function createLinearModel(
  session: Session,
  { facts, tensors }: FitResult<LinearFacts>,
  width: number,
): LinearModel {
  const { weights = 0, intercept = 0 } = tensors as Readonly<Record<string, number>>;
  if (width === 0) {
    const { loss } = facts;
    return createRegressionModel(session, { weights, intercept: Number(facts.intercept), loss });
  }
  const addresses = { weights, intercept: facts.intercept === true ? intercept : 0, width };
  return createClassifierModel(session, addresses, { scoreLabel: '', unit: 'log odds' });
}

async function reduceMoments({ world }: Session, outputSums: readonly OutputSums[]): Promise<void> {
  if (world.size === 1) return;
  const lists = outputSums.flatMap(({ hessians, gradientSquares, predicted, rows }) => [
    hessians,
    gradientSquares,
    Float64Array.of(predicted, rows),
  ]);
  const cells = concatArrays(lists, Float64Array);
  await collective(world, 'estimates', (comm) => allReduceSums(world, comm, cells));
  let at = 0;
  for (const sums of outputSums) {
    for (const list of [sums.hessians, sums.gradientSquares])
      list.set(cells.subarray(at, (at += list.length)));
    sums.predicted = cells[at++]!;
    sums.rows = cells[at++]!;
  }
}

const roundEstimate = (x: number) => Number(x.toPrecision(4));

/** Computes one output's estimate from its sums. `columns`: the columns that have weights. */
function computeEstimate(
  { host }: Session,
  sums: OutputSums,
  { data, columns }: { readonly data: Samples; readonly columns: readonly number[] },
): Estimate {
  const mark = host.arena.mark();
  const covariances = computeCovariances(host, sums, columns);
  // Scale the variances from the sample to all rows, and correct for the degrees of freedom.
  const totalWeight = data.weights?.byClass ? data.rows : weightOf(data);
  const rows = data.weights?.areWhole ? totalWeight : data.rows;
  const factor = (sums.rows / totalWeight) * (rows / (rows - columns.length - 1));
  const errors = new Array<number>(data.columns).fill(0);
  const setError = (column: number, error: number) => {
    errors[column] = roundEstimate(Math.sqrt(factor) * error);
  };
  columns.forEach((column, i) => setError(column, Math.sqrt(Math.max(0, covariances(i, i)))));
  for (const { columns: fieldColumns, feature } of listFields(
    { ...data, features: data.columns },
    true,
  )) {
    const weighted = fieldColumns.filter((column) => columns.includes(column));
    if (feature?.kind !== 'category' || weighted.length < 2) continue;
    const contrastErrors = computeQuasiErrors(
      covariances,
      weighted.map((column) => columns.indexOf(column)),
    );
    weighted.forEach((column, i) => setError(column, contrastErrors[i]!));
  }
  host.arena.release(mark);
  return { mean: roundEstimate(sums.predicted / sums.rows), errors };
}

/**
 * Wraps `train` to add the estimates to the model's metadata. `width` returns the number of classes that have weights,
 * 0 for regression, or undefined if the estimates do not apply, as with the class weights of `logistic`.
 */
export function addEstimates<Values, Facts extends LinearFacts>(
  train: Train<Values, Facts>,
  width: (data: Samples, options: Values) => number | undefined,
): Train<Values, Facts> {
  return async (session, request) => {
    const { data, options } = request;
    const [classWidth, step] = [width(data, options), chooseSampleStep(data)];
    if (classWidth === undefined || step === undefined || request.isTrial)
      return train(session, request);
    const sample = await sampleRows(session, data, step);
    const fitResult = await train(session, request);
    const model = createLinearModel(session, fitResult, classWidth);
    const outputs = [...Array(model.outputs).keys()];
    const columns = [...Array(data.columns).keys()].filter((column) =>
      outputs.some((output) => model.getWeight(column, output) !== 0),
    );
    const { host } = session;
    const mark = host.arena.mark();
    const outputSums = sumSandwichMoments(host, { ...model, loss: fitResult.facts.loss }, sample);
    await reduceMoments(session, outputSums);
    const estimates = outputSums.map((sums) => computeEstimate(session, sums, { data, columns }));
    host.arena.release(mark);
    // A training that diverged has no estimates: its scores are not finite.
    const isFinite = estimates.every(({ mean, errors }) =>
      [mean, ...errors].every(Number.isFinite),
    );
    return isFinite ? { ...fitResult, facts: { ...fitResult.facts, estimates } } : fitResult;
  };
}
