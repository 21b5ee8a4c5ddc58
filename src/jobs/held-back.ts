// Held-out evaluation: the training is repeated on some of the rows and tested on the rest. The saved model is trained
// on all rows.
import { SystemError } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import { countOf, type Dataset, type Samples } from '../engine/dataset/dataset.ts';
import { partsOf } from '../engine/dataset/rows/parts.ts';
import { ratingRows } from '../engine/dataset/rows/ratings.ts';
import { withTarget } from '../engine/dataset/targets.ts';
import { chooseThreshold, type Wish } from '../models/metrics/operating-point.ts';
import { metricsIn, type Report } from '../models/metrics/report.ts';
import { crossSplits, holdBack, type RowFacts, type Split } from '../models/metrics/splits.ts';
import { decisiveOf, meansOf } from '../models/metrics/worth.ts';
import {
  decidedAt,
  evaluateModel,
  openJudge,
  predictRows,
  readTrueLabels,
  type TrueLabels,
  type Judged,
  type TargetEvaluation,
} from '../models/core/evaluate.ts';
import type { Arena } from '../engine/memory/arena.ts';
import type { Model, Session, TrainedModel, TrainRequest } from '../models/core/model.ts';
import type { Metrics, ModelOptions } from '../models/core/options.ts';
import { joined } from '../base/joined.ts';
import { joinPredictions, type Predictions } from '../models/core/predictions.ts';
import { countWeights } from '../models/core/weighing.ts';
import { resampleRows } from '../models/resample.ts';
import { divisionOf, takePart, type Division } from '../models/core/subset.ts';
import { forgetCategories, type Grouping } from './row-groups.ts';
import { withColumns } from './saving.ts';
import type { OperatingPoint } from '../models/metrics/wanted.ts';
import type { HeldBack, Unseen } from './unseen-types.ts';

type Tried = Omit<Unseen, 'from' | 'files' | 'learntFrom'> & { readonly folds: number };

/** One target's predictions for one fold, in batches, and the true values. */
type Part = {
  readonly predictions: readonly Predictions[];
  readonly truth: TrueLabels;
  /** The rows' sample weights, if they have any. */
  readonly weights: Float64Array | undefined;
};

type Trial = {
  readonly model: Model<Samples>;
  readonly request: TrainRequest<Samples>;
  /** The group column, if it is also a feature. Its held-out categories are unknown to the model. */
  readonly grouping?: Grouping | undefined;
  readonly how: HeldBack;
  readonly wish: Wish | undefined;
};

/** Default fraction of rows to hold out. It is enough unless the data set is small. */
const usualShare = 0.2;

function splitsOf(facts: RowFacts, { share, folds }: HeldBack, seed: number): readonly Split[] {
  if (folds !== undefined) return crossSplits(facts, { folds, seed });
  const groups = facts.groups && new Set(facts.groups).size;
  const parts = Math.min(5, groups ?? 5);
  // A fifth of a small data set is too little, so cross-validation tests every row.
  const isSmall = facts.rows < limits.crossedRows && facts.times === undefined && parts > 1;
  if (share === undefined && isSmall) return crossSplits(facts, { folds: parts, seed });
  return [holdBack(facts, { share: share ?? usualShare, seed })];
}

const quietly = (session: Session): Session => ({
  ...session,
  keeping: undefined,
  onProgress: () => undefined,
  warn: () => undefined,
  say: () => undefined,
  onEvent: (event, thread) => event.kind !== 'progress' && session.onEvent(event, thread),
});

/** Drops the `page` option: the page shows only the model trained on all rows. */
const trialOptions = ({ options }: Pick<TrainRequest<Dataset>, 'options'>): ModelOptions => {
  const { page: _, ...others } = options;
  return others;
};

/** Baseline RMSE for ratings: always predicts the mean training rating. */
function guessOf(arena: Arena, seen: Dataset, test: Dataset): Metrics {
  if (seen.kind !== 'ratings' || test.kind !== 'ratings' || seen.minimum === seen.maximum)
    return {};
  let squares = 0;
  for (const { rating } of ratingRows(arena, test, { first: 0, last: test.count })) {
    squares += (rating - seen.mean) ** 2;
  }
  return { plainGuessRmse: Math.sqrt(squares / test.count) };
}

/** Prepares rows, ratings or documents for splitting, without stratifying by label. */
function partsToTake<Data extends Dataset>(arena: Arena, data: Data): Division<Data> {
  const all: Dataset = data;
  if (all.kind === 'samples' && all.spill !== undefined) {
    // TypeScript cannot know that the data has the kind that the model reads.
    return divisionOf(arena, all) as Division<Dataset> as Division<Data>;
  }
  return { facts: { rows: countOf(data) }, take: (some) => takePart(arena, data, some) };
}

type Learning<Data extends Dataset> = {
  readonly model: Pick<Model<Data>, 'train'>;
  readonly request: TrainRequest<Data>;
};

/** Trains on the `train` rows, and passes the model and the held-out rows to `use`. Frees both afterwards. */
async function onPart<Data extends Dataset, T>(
  session: Session,
  { model, request }: Learning<Data>,
  { take, train, held }: Split & Pick<Division<Data>, 'take'>,
  use: (trained: TrainedModel, test: Data) => Promise<T>,
): Promise<T> {
  const { arena } = session.host;
  const mark = arena.mark();
  try {
    const options = trialOptions(request);
    const trial = { ...request, data: take(train), test: undefined, options };
    const { trained } = await model.train(session, trial);
    // The model needs the column schema to tell whether the numbers are dates.
    return await use(withColumns(trained, request.data), take(held));
  } finally {
    arena.release(mark);
  }
}

/**
 * The model's own metrics on held-out rows, ratings or documents, averaged over the folds. A single split also yields a
 * report.
 */
export async function measureTraining<Data extends Dataset>(
  session: Session,
  trial: Learning<Data> & {
    readonly model: Pick<Model<Data>, 'train' | 'ranking'> & Judged<Data>;
    readonly how: HeldBack;
  },
): Promise<{ readonly metrics: Metrics; readonly folds: number; readonly report?: Report }> {
  const { arena } = session.host;
  const { model, request, how } = trial;
  const { facts, take } = partsToTake(arena, request.data);
  const splits = splitsOf(facts, { share: usualShare, ...how }, request.seed);
  const scores: Metrics[] = [];
  const reports: Report[] = [];
  for (const split of splits) {
    await onPart(quietly(session), trial, { ...split, take }, async (trained, test) => {
      const { metrics, report } = await evaluateModel(session, model, trained, test);
      if (report !== undefined) reports.push(report);
      // Takes the rows again, because mf reorders its ratings.
      const seen = take(split.train);
      const ranked = await model.ranking?.(session, trained, { data: test, seen, top: 10 });
      scores.push({ ...metrics, ...guessOf(arena, seen, test), ...ranked });
    });
  }
  const [report] = reports;
  const isWhole = splits.length === 1 && report !== undefined;
  return { metrics: meansOf(scores), folds: splits.length, ...(isWhole && { report }) };
}

/**
 * Predictions for each target; undefined if they are neither classes nor numbers. They are copied, because spilled rows
 * are in memory only one part at a time.
 */
async function predictAll(
  session: Session,
  model: Model<Samples>,
  trained: TrainedModel,
  rows: Samples,
): Promise<readonly (readonly Predictions[])[] | undefined> {
  const parts = rows.spill === undefined ? [[0, rows] as const] : partsOf(session.host, rows);
  const targets: Predictions[][] = [];
  for (const [, part] of parts) {
    const found = await predictRows(session, model, trained, part, { probabilities: true });
    const each = found.kind === 'targets' ? found.targets.map((own) => own.found) : [found];
    for (const [t, own] of each.entries()) {
      const copied = joinPredictions([own]);
      if (copied === undefined) return undefined;
      (targets[t] ??= []).push(copied);
    }
  }
  return targets;
}

/** @throws errors of the training, and ERR_CONFIG for impossible splits or thresholds */
export async function tryTraining(session: Session, trial: Trial): Promise<Tried | undefined> {
  const { model, request, grouping, how, wish } = trial;
  const { arena } = session.host;
  const quiet = quietly(session);
  const division = divisionOf(arena, request.data);
  // Spilled data gets a single split by default. It is split by pieces, so it looks small, but it has many rows.
  const isInFile = request.data.spill !== undefined;
  const wanted = isInFile ? { share: usualShare, ...how } : how;
  const splits = splitsOf(division.facts, wanted, request.seed);
  const all: (readonly Part[])[] = [];
  for (const split of splits) {
    const parts = await onPart(quiet, trial, { ...division, ...split }, async (trained, test) => {
      const rows = grouping === undefined ? test : forgetCategories(arena, test, grouping);
      const found = await predictAll(quiet, model, trained, rows);
      return found?.map((predictions, t): Part => {
        const target = rows.targets?.[t];
        const truth = readTrueLabels(arena, target === undefined ? rows : withTarget(rows, target));
        return { predictions, truth, weights: countWeights(arena, rows) };
      });
    });
    if (parts === undefined) return undefined;
    all.push(parts);
  }
  const { targets } = request.data;
  if (targets === undefined)
    return judgeParts(
      all.map(([part]) => part!),
      wish,
    );
  const each = targets.flatMap(({ name }, t): TargetEvaluation[] => {
    const own = judgeParts(
      all.map((parts) => parts[t]!),
      undefined,
    );
    return own === undefined ? [] : [{ name, metrics: own.metrics, report: own.report! }];
  });
  const metrics = meansOf(each.map((own) => own.metrics));
  return { metrics, targets: each, folds: splits.length };
}

/** Evaluates the predictions of all folds. @throws ERR_CONFIG for impossible thresholds */
function judgeParts(parts: readonly Part[], wish: Wish | undefined): Tried | undefined {
  const point = wish && pointFor(parts, wish);
  const reportOn = (some: readonly Part[]) => {
    const judge = openJudge(joinTruth(some.map(({ truth }) => truth)));
    let first = 0;
    for (const found of some.flatMap(({ predictions }) => predictions)) {
      judge.add(point === undefined ? found : decidedAt(found, point), first);
      first += rowsIn(found);
    }
    return judge.end()?.report;
  };
  const report = reportOn(parts);
  if (report === undefined) return undefined;
  const metric = decisiveOf(metricsIn(report));
  const scoreOf = (part: Part) => {
    const own = reportOn([part]);
    return (own && metricsIn(own)[metric]) ?? NaN;
  };
  return {
    metrics: metricsIn(report),
    report,
    folds: parts.length,
    metric,
    scores: parts.length === 1 ? [metricsIn(report)[metric] ?? NaN] : parts.map(scoreOf),
    ...(point && { operatingPoint: point }),
  };
}

const rowsIn = (found: Predictions): number => {
  if (found.kind === 'classes') return found.best.length;
  return found.kind === 'numbers' ? found.values.length : 0;
};

function joinTruth(parts: readonly TrueLabels[]): TrueLabels {
  const numbers = parts.filter((part) => part instanceof Float64Array);
  if (numbers.length > 0) return joined(numbers, Float64Array);
  return joined(
    parts.filter((part) => part instanceof Int32Array),
    Int32Array,
  );
}

/** @throws ERR_CONFIG if the model gives no class probabilities */
function pointFor(parts: readonly Part[], wish: Wish): OperatingPoint {
  const predictions = joinPredictions(parts.flatMap((part) => part.predictions));
  const truth = joinTruth(parts.map((part) => part.truth));
  if (predictions?.kind !== 'classes' || !(truth instanceof Int32Array)) {
    throw new SystemError('ERR_CONFIG', '--threshold and --cost decide between two classes');
  }
  if (predictions.probabilities === undefined) {
    const rule = '--threshold and --cost need probabilities, which the model does not give';
    throw new SystemError('ERR_CONFIG', `${rule}; svm has them with --calibration-folds 5`);
  }
  const weights = parts.flatMap((part) => (part.weights ? [part.weights] : []));
  if (weights.length === 0) return chooseThreshold({ ...predictions, truth }, wish);
  const rows = resampleRows(joined(weights, Float64Array), 10 * truth.length + 100_000);
  const { probabilities: all, best, classes } = predictions;
  const K = classes.length;
  const probabilities = Float32Array.from(
    { length: K * rows.length },
    (_, i) => all[K * rows[Math.floor(i / K)]! + (i % K)]!,
  );
  const repeated = { truth: rows.map((row) => truth[row]!), best: rows.map((row) => best[row]!) };
  return chooseThreshold({ classes, probabilities, ...repeated }, wish);
}
