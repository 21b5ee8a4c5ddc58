// Shared by all linear regression models: x·w + b, its errors, and the saved model.
import { together } from '../../../base/together.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { NumberLoss } from '../../metrics/losses.ts';
import { tensorAt, type FirstWeights } from '../../core/begin.ts';
import type { Learnt, Train } from '../../core/learnt.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import type { Metrics } from '../../core/options.ts';
import type { NumberPredictions } from '../../core/predictions.ts';
import { cellsOf, runHere, totalsOf } from '../../core/run.ts';
import { exposuresOf } from '../../core/row-columns.ts';
import { rowsHere } from '../../core/parallel/rows.ts';
import { endsAround, predictedBy, type LineInterval } from '../one-row.ts';
import type { Explainer } from '../../explain/explanation.ts';
import { linearAxes } from '../axes.ts';
import { lassoState } from '../stored.ts';
import { explainLines } from './explain.ts';
import { lineOfNumber } from './lines.ts';
import { linearScore, type LinearScoreOptions } from './score.ts';

/** Scores the rows on this host. */
async function scoreHere(session: Session, options: LinearScoreOptions, data: Samples) {
  const done = await runHere(session, linearScore, { data, options });
  const [errors = 0, labels = 0, squares = 0] = totalsOf(session, done, 3);
  return { sums: { errors, labels, squares }, scores: cellsOf(session, done, 'scores') };
}

const lineOf = ({ facts, tensors }: TrainedModel): LinearScoreOptions => ({
  weights: tensors[0]?.at ?? 0,
  intercept: facts['intercept'] as number,
});

/** Facts that say how a score becomes a prediction. A plain least-squares model has none. */
type Scoring = {
  readonly loss?: NumberLoss;
  readonly exposure?: number;
  readonly interval?: LineInterval;
};

/** Bounds of the prediction intervals, if the model has an interval. */
function endsOf({ interval, ...facts }: Scoring, values: Float64Array) {
  if (interval === undefined) return {};
  const ends = Array.from(values, (value) => endsAround({ ...facts, interval }, value));
  const [low, high] = [0, 1].map((side) => Float64Array.from(ends, (end) => end[side]!));
  return { ends: { percent: interval.percent, low: low!, high: high! } };
}

/** Predictions for the rows on this host. */
export async function numbersHere(
  session: Session,
  trained: TrainedModel,
  data: Samples,
): Promise<NumberPredictions> {
  const facts = trained.facts as Scoring;
  const { scores } = await scoreHere(session, lineOf(trained), data);
  const own = scores.subarray(0, rowsHere(data));
  const { loss, exposure = data.exposureColumn } = facts;
  if (loss === undefined) return { kind: 'numbers', values: own, ...endsOf(facts, own) };
  const exposures =
    exposure === undefined ? undefined : exposuresOf(session.host.arena, data, exposure);
  const values = own.map((score, row) => predictedBy(facts, score, exposures?.[row]));
  return {
    kind: 'numbers',
    values,
    loss,
    ...(exposures && { exposures }),
    ...endsOf(facts, values),
  };
}

/** Σ (y − s)², Σ y and Σ y² over the rows of all hosts. */
async function sumsAt(session: Session, line: LinearScoreOptions, data: Samples) {
  const shares = await together(session.world, 'scores', async (talk) => {
    const { sums } = await scoreHere(session, line, data);
    return talk.exchange(sums);
  });
  const total = (of: 'errors' | 'labels' | 'squares') =>
    shares.reduce((sum, share) => sum + share[of], 0);
  return { errors: total('errors'), labels: total('labels'), squares: total('squares') };
}

/** Root mean squared error, and R². */
export async function evaluateLine(
  session: Session,
  line: LinearScoreOptions,
  data: Samples,
): Promise<Metrics> {
  const { errors, labels, squares } = await sumsAt(session, line, data);
  const spread = squares - labels ** 2 / data.rows;
  return { rmse: Math.sqrt(errors / data.rows), ...(spread > 0 && { r2: 1 - errors / spread }) };
}

/** The standard deviation of numeric labels; without an intercept, their root mean square. */
export async function spreadOfLabels(
  session: Session,
  data: Samples,
  { intercept }: { readonly intercept: boolean },
): Promise<number> {
  const { arena } = session.host;
  const weights = arena.allocate(data.columns * 4);
  arena.f32.fill(0, weights / 4, weights / 4 + data.columns);
  const { labels, squares } = await sumsAt(session, { weights, intercept: 0 }, data);
  const mean = intercept ? labels / data.rows : 0;
  return Math.sqrt(Math.max(0, squares / data.rows - mean ** 2));
}

/** Addresses of a warm-start model's weights and intercept. The intercept is a fact, so it is copied to memory. */
export function firstLine({ host }: Session, from: TrainedModel): FirstWeights {
  const intercept = host.arena.allocate(4);
  host.arena.f32[intercept / 4] = from.facts['intercept'] as number;
  return { weights: tensorAt(from, 'weights'), intercept };
}

/** Wraps a `train` that returns the intercept as a tensor. Regression models store it as a fact instead. */
export function withNumber<Request>(
  train: (session: Session, request: Request) => Promise<Learnt>,
): (session: Session, request: Request) => Promise<Learnt> {
  return async (session, request) => {
    const learnt = await train(session, request);
    const { weights = 0, intercept = 0 } = learnt.tensors as Readonly<Record<string, number>>;
    const facts = { ...learnt.facts, intercept: session.host.arena.f32[intercept / 4]! };
    return { ...learnt, facts, tensors: { weights } };
  };
}

/** Wraps `train` to support `--interval`. */
export function withInterval<
  Options extends { readonly interval: number | undefined; readonly exposure?: string | undefined },
>(train: Train<Options>): Train<Options> {
  return async (session, request) => {
    const { interval: percent } = request.options;
    if (percent === undefined) return train(session, request);
    const { trainWithInterval } = await import('./interval.ts');
    return trainWithInterval(session, request, { train, percent });
  };
}

/** The parts of `defineModel` for a model with the tensor `weights` and the fact `intercept`. */
export const linearNumbers = {
  ...({ input: 'samples', labels: 'number', state: lassoState } as const),
  axes: linearAxes,
  predict: numbersHere,
  explain(
    session: Session,
    trained: TrainedModel,
    { data }: { readonly data: Samples | undefined },
  ): Explainer {
    const { loss } = trained.facts as Scoring;
    const lines = lineOfNumber(session, { ...lineOf(trained), loss });
    return explainLines(session, trained, { lines, one: 0, data });
  },
};
