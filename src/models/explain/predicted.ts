// Explains any model from its predictions alone. A column's importance is how much shuffling it changes the
// predictions. A row's Shapley values are estimated from random orders of its columns (Štrumbelj and Kononenko 2014).
import { createPrng } from '../../base/prng.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { limits } from '../../base/limits.ts';
import type { TrainedModel } from '../core/model.ts';
import { meanOf, scoresOf, type Asked } from './curves.ts';
import type { Explainer, Shares, Weighed } from './explanation.ts';
import { fieldsOf, type ColumnFacts, type Field } from './fields.ts';
import { denseRows, rowAt, sampleRows, whileShuffled } from './sample.ts';

/** Number of rows whose predictions are compared. */
const rowsCompared = 300;

export const notExplained = ({ model }: Pick<TrainedModel, 'model'>) =>
  `explain is for models that predict classes or numbers, and for clusters, got ${model}`;

/** Estimates Shapley values: turns random sample rows into the explained row, one field at a time. */
async function estimateShares(
  asked: Asked,
  { sample, fields }: { readonly sample: Samples; readonly fields: readonly Field[] },
  row: Float32Array,
): Promise<Shares> {
  const { host } = asked.session;
  const prng = createPrng(1, 7);
  const steps = fields.length + 1;
  const draws = 2 * Math.max(1, Math.min(100, Math.floor(limits.explainedRowsMax / steps)));
  const mark = host.arena.mark();
  const ways = denseRows(host, sample, draws * steps);
  const orders: (readonly number[])[] = [];
  let from = 0;
  for (let draw = 0; draw < draws; draw++) {
    // Antithetic sampling: every second draw reverses the order of the previous one.
    const last = draw % 2 === 1 ? orders.at(-1) : undefined;
    if (last === undefined) from = prng.below(sample.rows);
    const keys = fields.map(() => prng.uniform());
    const order = last?.toReversed() ?? [...fields.keys()].sort((a, b) => keys[a]! - keys[b]!);
    orders.push(order);
    const way = (step: number) => rowAt(host.arena, ways, draw * steps + step);
    way(0).set(rowAt(host.arena, sample, from));
    order.forEach((field, i) => {
      const next = way(i + 1);
      next.set(way(i));
      for (const column of fields[field]!.columns) next[column] = row[column]!;
    });
  }
  const { values: scores } = await scoresOf(asked, ways);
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

export async function explainPredictions(asked: Asked, sample: Samples): Promise<Explainer> {
  const { session, trained } = asked;
  const all = fieldsOf(trained.facts as ColumnFacts, false);
  const data = sampleRows(session, sample, rowsCompared);
  const { unit, values } = await scoresOf(asked, data);
  const moved: number[] = [];
  for (const { columns } of all.slice(0, limits.explainedColumnsMax)) {
    if (asked.isLate()) break;
    await whileShuffled(session.host.arena, data, { columns, times: 1 }, async () => {
      const { values: others } = await scoresOf(asked, data);
      moved.push(Math.sqrt(meanOf(values.map((x, row) => (x - others[row]!) ** 2))));
    });
  }
  if (moved.length < all.length) {
    session.warn(`only the first ${moved.length} of ${all.length} columns were looked at`);
  }
  const together = moved.reduce((sum, x) => sum + x, 0) || 1;
  const order = [...moved.keys()].sort((a, b) => moved[b]! - moved[a]!);
  const fields = order.map((i): Weighed => ({ ...all[i]!, gain: moved[i]! / together }));
  return {
    what: unit === 'share' || unit === 'distance' ? names[unit] : '',
    unit,
    mean: meanOf(values),
    fields,
    sharesOf: (row) => estimateShares(asked, { sample, fields }, row),
    isSampled: true,
  };
}
