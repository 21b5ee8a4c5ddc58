// Explains any model from its predictions alone. A column's importance is how much shuffling it changes the
// predictions. A row's Shapley values are estimated from random orders of its columns (Štrumbelj and Kononenko 2014).
import { createPrng } from '../../base/prng.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { limits } from '../../base/limits.ts';
import type { TrainedModel } from '../core/model.ts';
import { computeMean, predictScores, type ExplainContext } from './curves.ts';
import type { Explainer, Contributions, RankedField } from './explanation.ts';
import { listFields, type Field } from './fields.ts';
import { allocateDenseRows, viewDenseRow, sampleDenseRows, withShuffledColumns } from './sample.ts';

/** Number of rows whose predictions are compared. */
const rowsCompared = 300;

export const notExplainableMessage = ({ model }: Pick<TrainedModel, 'model'>) =>
  `explain supports classifiers, regressors, decompositions, kmeans and gaussian-mixture, got ${model}`;

/** Estimates Shapley values: turns random sample rows into the explained row, one field at a time. */
async function estimateShapleyValues(
  context: ExplainContext,
  { sample, fields }: { readonly sample: Samples; readonly fields: readonly Field[] },
  row: Float32Array,
): Promise<Contributions> {
  const { host } = context.session;
  const prng = createPrng(1, 7);
  const steps = fields.length + 1;
  const draws = 2 * Math.max(1, Math.min(100, Math.floor(limits.explainedRowsMax / steps)));
  const mark = host.arena.mark();
  const paths = allocateDenseRows(host, sample, draws * steps);
  const orders: (readonly number[])[] = [];
  let from = 0;
  for (let draw = 0; draw < draws; draw++) {
    // Antithetic sampling: every second draw reverses the order of the previous one.
    const last = draw % 2 === 1 ? orders.at(-1) : undefined;
    if (last === undefined) from = prng.below(sample.rows);
    const keys = fields.map(() => prng.uniform());
    const order = last?.toReversed() ?? [...fields.keys()].sort((a, b) => keys[a]! - keys[b]!);
    orders.push(order);
    const pathRow = (step: number) => viewDenseRow(host.arena, paths, draw * steps + step);
    pathRow(0).set(viewDenseRow(host.arena, sample, from));
    order.forEach((field, i) => {
      const next = pathRow(i + 1);
      next.set(pathRow(i));
      for (const column of fields[field]!.columns) next[column] = row[column]!;
    });
  }
  const { values: scores } = await predictScores(context, paths);
  host.arena.release(mark);
  const adds = fields.map(() => 0);
  let mean = 0;
  orders.forEach((order, draw) => {
    const at = draw * steps;
    mean += scores[at]! / draws;
    order.forEach((field, i) => (adds[field]! += (scores[at + i + 1]! - scores[at + i]!) / draws));
  });
  return { mean, adds };
}

const names = { share: 'probability of', distance: 'score of' } as const;

export async function explainPredictions(
  context: ExplainContext,
  sample: Samples,
): Promise<Explainer> {
  const { session, trained } = context;
  const all = listFields(trained.facts, false);
  const data = sampleDenseRows(session, sample, rowsCompared);
  const { unit, values } = await predictScores(context, data);
  const changes: number[] = [];
  for (const { columns } of all) {
    // The other half of the time is for the permutation importance.
    if (context.isTimedOut(0.5)) break;
    await withShuffledColumns(session.host.arena, data, { columns, repeats: 1 }, async () => {
      const { values: others } = await predictScores(context, data);
      changes.push(Math.sqrt(computeMean(values.map((x, row) => (x - others[row]!) ** 2))));
    });
  }
  if (changes.length < all.length) {
    const text = `time limit reached: only the first ${changes.length} of ${all.length} features were analyzed`;
    session.warn(text, 'TIME_LIMIT');
  }
  const total = changes.reduce((sum, x) => sum + x, 0) || 1;
  const order = [...changes.keys()].sort((a, b) => changes[b]! - changes[a]!);
  const fields = order
    .slice(0, limits.explainedColumnsMax)
    .map((i): RankedField => ({ ...all[i]!, gain: changes[i]! / total }));
  return {
    what: unit === 'share' || unit === 'distance' ? names[unit] : '',
    unit,
    mean: computeMean(values),
    gainMeasure: 'RMS change in the prediction when the feature is shuffled',
    fields,
    sharesOf: (row) => estimateShapleyValues(context, { sample, fields }, row),
    isSampled: true,
  };
}
