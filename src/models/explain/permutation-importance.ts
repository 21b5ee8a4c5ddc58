// Importance by permutation (Breiman 2001): how much worse the predictions are when a column is shuffled. Accuracy
// hardly changes if a class is rare, so columns are compared by the loss of each row:
//
//   classes    the binary log loss of the explained class against all others
//   numbers    the loss with which the model was trained, else the squared error
import type { Samples } from '../../engine/dataset/dataset.ts';
import { computeRowLoss } from '../metrics/losses.ts';
import { meanMargin } from '../metrics/margins.ts';
import { evaluateModel, hasReport, predictRows } from '../core/evaluate/evaluate.ts';
import type { ClassPredictions, NumberPredictions } from '../core/predict/predictions.ts';
import { computeMean, type ExplainContext } from './curves.ts';
import type { Field } from './fields.ts';
import { withShuffledColumns } from './sample.ts';
import { readTrueLabels } from '../core/prepare/read-labels.ts';

export const shuffles = 5;

type Measurement = {
  readonly metric: 'accuracy' | 'rmse' | 'ndcg';
  readonly quality: number;
  /** Number of rows whose label the model knows: only these are compared. */
  readonly rows: number;
  /** Loss of each of these rows; for a ranking a single number. */
  readonly losses: Float64Array;
  /** What an increase of `losses` means, such as `increase in log loss`. */
  readonly lossChange: string;
};

/** `costs`: the loss increase from shuffling each field. */
export type PermutationImportance = NonNullable<
  Awaited<ReturnType<typeof computePermutationImportance>>
>;

function measureClasses(
  { classes, best, probabilities, scores }: ClassPredictions,
  truth: Int32Array,
  classIndex: number,
): Measurement {
  const cells = probabilities ?? scores;
  const labelled = [...truth.keys()].filter((row) => truth[row]! >= 0);
  // Floor for probabilities in the logarithm: n rows cannot show that something is rarer than 1 in 2n.
  const minProbability = 0.5 / labelled.length;
  const losses = Float64Array.from(labelled, (row) => {
    const isPositive = truth[row] === classIndex;
    if (cells === undefined) return Number((best[row] === classIndex) !== isPositive);
    const p = cells[row * classes.length + classIndex]!;
    return -Math.log(Math.max(minProbability, isPositive ? p : 1 - p));
  });
  const quality = computeMean(labelled.map((row) => Number(best[row] === truth[row])));
  const lossChange = `increase in ${cells === undefined ? 'error rate' : 'log loss'}`;
  return { metric: 'accuracy', quality, rows: labelled.length, losses, lossChange };
}

function measureNumbers({ values, loss }: NumberPredictions, truth: Float64Array): Measurement {
  const labelled = [...truth.keys()].filter((row) => !Number.isNaN(truth[row]));
  const squares = Float64Array.from(labelled, (row) => (values[row]! - truth[row]!) ** 2);
  const losses =
    loss === undefined
      ? squares
      : Float64Array.from(labelled, (row) => computeRowLoss(loss, truth[row]!, values[row]!));
  return {
    metric: 'rmse',
    quality: Math.sqrt(computeMean(squares)),
    rows: labelled.length,
    losses,
    lossChange: `increase in ${loss === undefined ? 'squared error' : `${loss.kind} loss`}`,
  };
}

async function measure(
  { session, model, trained, classIndex }: ExplainContext,
  sample: Samples,
): Promise<Measurement> {
  const { arena } = session.host;
  const mark = arena.mark();
  try {
    if (!hasReport(model, trained.facts, sample)) {
      const { ndcg = 0 } = (await evaluateModel(session, model, trained, sample)).metrics;
      const { rows } = sample;
      const losses = Float64Array.of(-ndcg);
      return { metric: 'ndcg', quality: ndcg, rows, losses, lossChange: 'decrease in NDCG' };
    }
    const predictions = await predictRows(session, model, trained, sample, { probabilities: true });
    const truth = readTrueLabels(arena, sample);
    return predictions.kind === 'classes'
      ? measureClasses(predictions, truth as Int32Array, classIndex)
      : measureNumbers(predictions as NumberPredictions, truth as Float64Array);
  } finally {
    arena.release(mark);
  }
}

/** Half the width of the 95 % interval of a mean. */
const computeMargin = (values: ArrayLike<number>) =>
  meanMargin(computeMean(values), computeMean(Array.from(values, (x) => x ** 2)), values.length);

/** `copies`: the rows of the sample for each independent one. */
function computeCost(
  { metric, quality, losses }: Measurement,
  trials: readonly Measurement[],
  copies: number,
) {
  const sign = metric === 'rmse' ? -1 : 1;
  const drops = trials.map((trial) => sign * (quality - trial.quality));
  const mean = computeMean(drops);
  const squares = drops.reduce((sum, drop) => sum + (drop - mean) ** 2, 0);
  // The loss varies between rows and between shuffles: the wider of the two intervals is used.
  const rows = losses.map((loss, row) =>
    computeMean(trials.map((trial) => trial.losses[row]! - loss)),
  );
  const means = trials.map((trial) => computeMean(trial.losses));
  return {
    loss: computeMean(rows),
    margin: Math.max(Math.sqrt(copies) * computeMargin(rows), computeMargin(means)),
    shown: {
      importanceMean: mean,
      importanceStd: Math.sqrt(squares / (trials.length - 1)),
      firstImportance: drops[0]!,
    },
  };
}

/**
 * Shuffles each field several times, and measures how much worse the predictions are. The sample is restored
 * afterwards. Undefined if no row has a label that the model knows. `independentRows`: of the data, which the sample
 * repeats by their weights.
 */
export async function computePermutationImportance(
  context: ExplainContext,
  sample: Samples,
  {
    fields,
    independentRows,
  }: { readonly fields: readonly Field[]; readonly independentRows: number },
) {
  const baseline = await measure(context, sample);
  if (baseline.rows === 0) return undefined;
  const rawCosts: ReturnType<typeof computeCost>[] = [];
  for (const field of fields) {
    const trials: Measurement[] = [];
    const { arena } = context.session.host;
    await withShuffledColumns(arena, sample, { fields: [field], repeats: shuffles }, async () => {
      trials.push(await measure(context, sample));
    });
    rawCosts.push(computeCost(baseline, trials, Math.max(1, sample.rows / independentRows)));
  }
  const total = rawCosts.reduce((sum, { loss }) => sum + Math.max(0, loss), 0);
  // Shares are divided by at least the largest error margin. Otherwise pure noise could give a column a large share.
  const divisor = rawCosts.reduce((max, { margin }) => Math.max(max, margin), total) || 1;
  const costs = rawCosts.map(({ loss, margin, shown }) => ({
    loss,
    /** True if the mean loss increases by more than its uncertainty. */
    isCertain: loss > margin,
    /** The importance of the column, as explanations show it. */
    shown: { share: Math.max(0, loss) / divisor, margin: margin / divisor, ...shown },
  }));
  const { metric, quality, rows, lossChange } = baseline;
  return { metric, quality, rows, costs, measure: `${lossChange} when a feature is shuffled` };
}
