// Gives the classes of a limited update the rates that a training on all rows would. A share of the change in the scores does not:
// a batch without a rare class pushes its score down without end, and early stopping may take nothing from a batch that has it.
//
//   mean probability on the batch = (1 − share) · that of the saved model + share · the class's part of the batch
import { allReduceSums, collective } from '../../../base/collective.ts';
import { singleHostWorld } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { iterateParts } from '../../../engine/dataset/rows/parts.ts';
import { muteSession } from '../holdout/fold-model.ts';
import type { Session } from '../model.ts';
import type { ClassPredictions, Predictions } from '../predict/predictions.ts';
import { readLabels } from '../prepare/read-labels.ts';
import { countWeights, weightOf } from '../prepare/sample-weights.ts';

type RateUpdate<Trained> = {
  readonly data: Samples;
  /** The batch's share of all rows. */
  readonly share: number;
  /** Undefined if the model chooses it. */
  readonly learningRate: number | undefined;
  /** The factors of the rows' weights by class, unless the weights include them. */
  readonly classWeights?: ArrayLike<number>;
  readonly from: Trained;
  readonly predict: (session: Session, model: Trained, rows: Samples) => Promise<Predictions>;
  /** The updated model, with a number added to the score of each class. */
  readonly shiftScores: (shifts: readonly number[]) => Trained;
};

/** The shifts for a model with `outputs` scores. A single score is that of the second class. */
export const toOutputShifts = (shifts: readonly number[], outputs: number): readonly number[] =>
  outputs === 1 ? [shifts[1]! - shifts[0]!] : shifts;

/** Each round predicts the batch. Well separated classes would need more, and are left nearer to their saved rates. */
const maxRounds = 6;
/** A shift is at most this many times the learning rate, so a rate that is meant to hold the model still does. */
const maxSteps = 10_000;
/** Terms are rounded to multiples of this. Their sums are then exact, and so the same on any number of hosts. */
const quantum = 2 ** -32;

/** For each class, the weighted sums of its probabilities and of its rows, in units of the mean sample weight. */
async function sumByClass<Trained>(
  session: Session,
  { data, predict, classWeights }: RateUpdate<Trained>,
  model: Trained,
) {
  const { host, world } = session;
  const alone = { ...muteSession(session), world: singleHostWorld(host.threads) };
  const { length } = data.classes;
  const sums = new Float64Array(2 * length);
  const add = (at: number, term: number) => (sums[at]! += Math.round(term / quantum) * quantum);
  for (const [, part] of data.spill ? iterateParts(host, data) : [[0, data] as const]) {
    const labels = readLabels(host.arena, part);
    if (labels.length === 0) continue;
    const mark = host.arena.mark();
    const weights = countWeights(host.arena, part);
    const { probabilities } = (await predict(alone, model, part)) as ClassPredictions;
    labels.forEach((label, row) => {
      const own = weights ? (weights[row]! * data.rows) / weightOf(data) : 1;
      const weight = own * (classWeights?.[label] ?? 1);
      for (let k = 0; k < length; k++) add(k, weight * probabilities![row * length + k]!);
      add(length + label, weight);
    });
    host.arena.release(mark);
  }
  if (world.size > 1)
    await collective(world, 'class rates', (comm) => allReduceSums(world, comm, sums));
  return { predicted: [...sums.subarray(0, length)], actual: [...sums.subarray(length)] };
}

/** The shift of each class's score that gives it its rate. All hosts must call this. */
export async function findRateShifts<Trained>(
  session: Session,
  update: RateUpdate<Trained>,
): Promise<readonly number[]> {
  const [{ arena }, { data, share, from, shiftScores }] = [session.host, update];
  const { predicted: saved, actual } = await sumByClass(session, update, from);
  // Class weights can make a batch weigh more or less than its rows.
  const weight = (share * actual.reduce((sum, rows) => sum + rows)) / data.rows;
  const part = weight / (1 - share + weight);
  const limit = maxSteps * (update.learningRate ?? Infinity);
  let shifts = saved.map(() => 0);
  for (let round = 0; round < maxRounds; round++) {
    const mark = arena.mark();
    const { predicted } = await sumByClass(session, update, shiftScores(shifts));
    arena.release(mark);
    const steps = predicted.map((sum, k) => {
      const wanted = (1 - part) * saved[k]! + part * actual[k]!;
      return Math.log((wanted + quantum) / (sum + quantum));
    });
    shifts = shifts.map((shift, k) => Math.max(-limit, Math.min(shift + steps[k]!, limit)));
    if (steps.every((step) => Math.abs(step) < part / 100)) break;
  }
  return shifts;
}
