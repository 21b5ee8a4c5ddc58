// Shared by all linear regression models: x·w + b, its errors, and the saved model.
import { collective } from '../../../base/collective.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { tensorAddress, type InitialWeights } from '../../core/warm-start/warm-start-checks.ts';
import type { FitResult, Train } from '../../core/train/fit-result.ts';
import type { Session, TrainedModel, ColumnFacts } from '../../core/model.ts';
import type { Metrics } from '../../core/options/options.ts';
import type { NumberPredictions } from '../../core/predict/predictions.ts';
import { runPass } from '../../core/train/pass.ts';
import { readExposures } from '../../core/prepare/row-columns.ts';
import { computeIntervalBounds } from '../../core/predict/error-interval.ts';
import { scoreToPrediction } from '../one-row.ts';
import type { Explainer } from '../../explain/explanation.ts';
import { linearAxes } from '../axes.ts';
import { checkLassoState } from '../stored.ts';
import { explainLinearModel } from './explain.ts';
import { createRegressionModel } from './linear-model.ts';
import { linearScore, scoreFewRows, type LinearScoreOptions } from './score.ts';
import type { RegressionFacts, UnsavedRegressionFacts } from './facts.ts';

async function scoreLocal(session: Session, options: LinearScoreOptions, data: Samples) {
  const runResult = await runPass(session, linearScore, { data, options });
  const [errors = 0, labels = 0, squares = 0] = runResult.buffers.sums;
  return { sums: { errors, labels, squares }, scores: runResult.buffers.scores };
}

const locateCoefficients = ({
  facts,
  tensors,
}: TrainedModel<RegressionFacts>): LinearScoreOptions => ({
  weights: tensors[0]?.at ?? 0,
  intercept: facts.intercept,
});

/** Bounds of the prediction intervals, if the model has an interval. */
function computeIntervals({ interval, ...facts }: RegressionFacts, values: Float64Array) {
  if (interval === undefined) return {};
  const bounds = Array.from(values, (value) =>
    computeIntervalBounds({ ...facts, interval }, value),
  );
  const [low, high] = [0, 1].map((side) => Float64Array.from(bounds, (end) => end[side]!));
  return { ends: { percent: interval.percent, low: low!, high: high! } };
}

/** Predictions for the rows on this host. */
export async function predictRegression(
  session: Session,
  trained: TrainedModel<RegressionFacts>,
  data: Samples,
): Promise<NumberPredictions> {
  const { facts } = trained;
  const coefficients = locateCoefficients(trained);
  const scores =
    scoreFewRows(session.host.arena, coefficients, data) ??
    (await scoreLocal(session, coefficients, data)).scores;
  const { loss, exposure } = facts;
  if (loss === undefined)
    return { kind: 'numbers', values: scores, ...computeIntervals(facts, scores) };
  const exposed = readExposures(session.host.arena, data, exposure);
  const values = scores.map((score, row) =>
    scoreToPrediction(facts, score, exposed.exposures?.[row]),
  );
  return {
    kind: 'numbers',
    values,
    loss,
    ...exposed,
    ...computeIntervals(facts, values),
  };
}

/** Σ (y − s)², Σ y and Σ y² over the rows of all hosts. */
async function computeErrorSums(session: Session, coefficients: LinearScoreOptions, data: Samples) {
  const hostSums = await collective(session.world, 'scores', async (comm) => {
    const { sums } = await scoreLocal(session, coefficients, data);
    return comm.allGather(sums);
  });
  const total = (key: 'errors' | 'labels' | 'squares') =>
    hostSums.reduce((sum, sums) => sum + sums[key], 0);
  return { errors: total('errors'), labels: total('labels'), squares: total('squares') };
}

/** Root mean squared error, and R². */
export async function evaluateRegression(
  session: Session,
  coefficients: LinearScoreOptions,
  data: Samples,
): Promise<Metrics> {
  const { errors, labels, squares } = await computeErrorSums(session, coefficients, data);
  const totalSquares = squares - labels ** 2 / data.rows;
  return {
    rmse: Math.sqrt(errors / data.rows),
    ...(totalSquares > 0 && { r2: 1 - errors / totalSquares }),
  };
}

/** The standard deviation of numeric labels; without an intercept, their root mean square. */
export async function computeLabelStdDev(
  session: Session,
  data: Samples,
  { fitIntercept }: { readonly fitIntercept: boolean },
): Promise<number> {
  const { labels, squares } = await computeErrorSums(session, { weights: 0, intercept: 0 }, data);
  const mean = fitIntercept ? labels / data.rows : 0;
  return Math.sqrt(Math.max(0, squares / data.rows - mean ** 2));
}

/** Addresses of a warm-start model's weights and intercept. The intercept is metadata, so it is copied to memory. */
export function loadWarmStartWeights({ host }: Session, from: TrainedModel): InitialWeights {
  const intercept = host.arena.allocate(4);
  host.arena.f32[intercept / 4] = Number(from.facts.intercept);
  return { weights: tensorAddress(from, 'weights'), intercept };
}

/** Wraps a `train` that returns the intercept as a tensor. Regression models store it as metadata instead. */
export function storeInterceptAsMetadata<Request>(
  train: (session: Session, request: Request) => Promise<FitResult<UnsavedRegressionFacts>>,
): (session: Session, request: Request) => Promise<FitResult<RegressionFacts>> {
  return async (session, request) => {
    const fitResult = await train(session, request);
    const { weights = 0, intercept = 0 } = fitResult.tensors as Readonly<Record<string, number>>;
    const facts = { ...fitResult.facts, intercept: session.host.arena.f32[intercept / 4]! };
    return { ...fitResult, facts, tensors: { weights } };
  };
}

/** Wraps `train` to support `--interval`. */
export function addIntervalSupport<
  Options extends { readonly interval: number | undefined; readonly exposure?: string | undefined },
>(train: Train<Options, RegressionFacts>): Train<Options, RegressionFacts> {
  return async (session, request) => {
    const { interval: percent } = request.options;
    if (percent === undefined) return train(session, request);
    const { trainWithInterval } = await import('./interval.ts');
    return trainWithInterval(session, request, { train, percent });
  };
}

/** The parts of `defineModel` for a model with the tensor `weights` and the metadata field `intercept`. */
export const linearRegressionBase = {
  ...({ input: 'samples', labels: 'number', state: checkLassoState } as const),
  axes: linearAxes,
  predict: predictRegression,
  explain(
    session: Session,
    trained: TrainedModel<ColumnFacts & RegressionFacts>,
    { data }: { readonly data: Samples | undefined },
  ): Explainer {
    const { loss } = trained.facts;
    const linear = createRegressionModel(session, { ...locateCoefficients(trained), loss });
    return explainLinearModel(session, trained, { linear, classIndex: 0, data });
  },
};
