// Importance by permutation (Breiman 2001): how much worse the predictions are when a column is shuffled. Accuracy
// hardly changes if a class is rare, so columns are compared by the loss of each row:
//
//   classes    the binary log loss of the explained class against all others
//   numbers    the loss with which the model was trained, else the squared error
import type { Samples } from '../../engine/dataset/dataset.ts';
import { lossOfNumber } from '../metrics/losses.ts';
import { marginOfMean } from '../metrics/margins.ts';
import { evaluateModel, hasReport, predictRows, readTrueLabels } from '../core/evaluate.ts';
import type { ClassPredictions, NumberPredictions } from '../core/predictions.ts';
import { meanOf, type Asked } from './curves.ts';
import type { Field } from './fields.ts';
import { whileShuffled } from './sample.ts';

const shuffles = 5;

type Measured = {
  readonly metric: 'accuracy' | 'rmse' | 'ndcg';
  readonly quality: number;
  /** Number of rows whose label the model knows: only these are compared. */
  readonly rows: number;
  /** Loss of each of these rows; for a ranking a single number. */
  readonly losses: Float64Array;
};

/** `costs`: the loss increase from shuffling each field. It covers only the fields that there was time for. */
export type Shuffled = NonNullable<Awaited<ReturnType<typeof shuffleFields>>>;

function judgeClass(
  { classes, best, probabilities, scores }: ClassPredictions,
  truth: Int32Array,
  one: number,
): Measured {
  const cells = probabilities ?? scores;
  const known = [...truth.keys()].filter((row) => truth[row]! >= 0);
  // Floor for probabilities in the logarithm: n rows cannot show that something is rarer than 1 in 2n.
  const least = 0.5 / known.length;
  const losses = Float64Array.from(known, (row) => {
    const isOne = truth[row] === one;
    if (cells === undefined) return Number((best[row] === one) !== isOne);
    const chance = cells[row * classes.length + one]!;
    return -Math.log(Math.max(least, isOne ? chance : 1 - chance));
  });
  const quality = meanOf(known.map((row) => Number(best[row] === truth[row])));
  return { metric: 'accuracy', quality, rows: known.length, losses };
}

function judgeNumber({ values, loss }: NumberPredictions, truth: Float64Array): Measured {
  const known = [...truth.keys()].filter((row) => !Number.isNaN(truth[row]));
  const squares = Float64Array.from(known, (row) => (values[row]! - truth[row]!) ** 2);
  const losses =
    loss === undefined
      ? squares
      : Float64Array.from(known, (row) => lossOfNumber(loss, truth[row]!, values[row]!));
  return { metric: 'rmse', quality: Math.sqrt(meanOf(squares)), rows: known.length, losses };
}

async function measure(
  { session, model, trained, one }: Asked,
  sample: Samples,
): Promise<Measured> {
  const { arena } = session.host;
  const mark = arena.mark();
  try {
    if (!hasReport(model, trained.facts, sample)) {
      const { ndcg = 0 } = (await evaluateModel(session, model, trained, sample)).metrics;
      const { rows } = sample;
      return { metric: 'ndcg', quality: ndcg, rows, losses: Float64Array.of(-ndcg) };
    }
    const found = await predictRows(session, model, trained, sample, { probabilities: true });
    const truth = readTrueLabels(arena, sample);
    return found.kind === 'classes'
      ? judgeClass(found, truth as Int32Array, one)
      : judgeNumber(found as NumberPredictions, truth as Float64Array);
  } finally {
    arena.release(mark);
  }
}

/** Half the width of the 95 % interval of a mean. */
const marginOf = (values: ArrayLike<number>) =>
  marginOfMean(meanOf(values), meanOf(Array.from(values, (x) => x ** 2)), values.length);

function costOf({ metric, quality, losses }: Measured, tries: readonly Measured[]) {
  const sign = metric === 'rmse' ? -1 : 1;
  const falls = tries.map((own) => sign * (quality - own.quality));
  const mean = meanOf(falls);
  const squares = falls.reduce((sum, fall) => sum + (fall - mean) ** 2, 0);
  // The loss varies between rows and between shuffles: the wider of the two intervals is used.
  const rows = losses.map((loss, row) => meanOf(tries.map((own) => own.losses[row]! - loss)));
  const means = tries.map((own) => meanOf(own.losses));
  return {
    loss: meanOf(rows),
    margin: Math.max(marginOf(rows), marginOf(means)),
    shown: { lost: mean, spread: Math.sqrt(squares / (tries.length - 1)), shuffled: falls[0]! },
  };
}

/**
 * Shuffles each field several times, and measures how much worse the predictions are. The sample is restored
 * afterwards. Undefined if no row has a label that the model knows.
 */
export async function shuffleFields(asked: Asked, sample: Samples, fields: readonly Field[]) {
  const whole = await measure(asked, sample);
  if (whole.rows === 0) return undefined;
  const found: ReturnType<typeof costOf>[] = [];
  for (const { columns } of fields) {
    if (asked.isLate()) break;
    const tries: Measured[] = [];
    const { arena } = asked.session.host;
    await whileShuffled(arena, sample, { columns, times: shuffles }, async () => {
      tries.push(await measure(asked, sample));
    });
    found.push(costOf(whole, tries));
  }
  const together = found.reduce((sum, { loss }) => sum + Math.max(0, loss), 0);
  // Shares are divided by at least the largest error margin. Otherwise pure noise could give a column a large share.
  const all = found.reduce((most, { margin }) => Math.max(most, margin), together) || 1;
  const costs = found.map(({ loss, margin, shown }) => ({
    loss,
    /** True if the mean loss increases by more than its uncertainty. */
    isCertain: loss > margin,
    /** The importance of the column, as explanations show it. */
    shown: { share: Math.max(0, loss) / all, margin: margin / all, ...shown },
  }));
  const { metric, quality, rows } = whole;
  return { metric, quality, rows, costs };
}
