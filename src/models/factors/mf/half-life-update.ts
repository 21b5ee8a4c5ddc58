// Lets a series of updates shorten a half-life that was chosen on a past without trends. The model follows the items' recent
// sales for several shorter half-lives too. Each predicts the items of the events that follow, and is scored by its log loss.
import { minBy, upTo } from '../../../base/lists.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import { mapIdsToModelRows } from '../../core/warm-start/warm-start-checks.ts';
import { countSales, findQuantile, type Timeline } from './events.ts';
import { loadTensor } from './initial-rows.ts';
import { minLikedRating, type HalfLifeScores, type MfFacts } from './packed.ts';
import { minRecentSales, readSales, roundHalfLife, type Sales } from './trends.ts';

/** Each candidate is a quarter of the one before. */
const candidateCount = 8;
/** The losses are those of about this many of the latest sales. */
const scoredSales = 2000;
/** A shorter half-life must lower the loss by this much in all, and for each sale. */
const minGain = { total: 5, perSale: 0.05 };
/** The weight of all sales in a prediction, beside that of the recent ones. */
const smoothing = 0.1;

/** `recent`: for each candidate, the items' recent sales. `all`: their sales ever. */
export type Candidates = HalfLifeScores & {
  readonly recent: readonly Float64Array[];
  readonly all: Float64Array;
  readonly latest: number;
};

type Batch = { readonly data: Ratings; readonly from: TrainedModel<MfFacts> };

const sum = (counts: Float64Array) => counts.reduce((total, count) => total + count, 0);

/** The candidates of the saved model, by the batch's items. A first update assumes that sales came at the batch's `rate`. */
function readCandidates({ host: { arena } }: Session, { data, from }: Batch, rate: number) {
  const { halfLifeScores, recency } = from.facts;
  const rows = mapIdsToModelRows(from, data, 'item');
  const byItem = (read: (row: number) => number) =>
    Float64Array.from(rows, (row) => (row < 0 ? 0 : read(row)));
  const sales = readSales(arena, from);
  const shared = { all: byItem((row) => sales.all[row]!), latest: recency!.latest };
  if (halfLifeScores) {
    const { halfLives } = halfLifeScores;
    const at = loadTensor(arena, from, 'candidateSales') / 4;
    const recent = halfLives.map((_, c) =>
      byItem((row) => arena.f32[at + row * halfLives.length + c]!),
    );
    return { ...halfLifeScores, ...shared, recent };
  }
  const halfLives = upTo(candidateCount).map((c) =>
    c === 0 ? recency!.halfLife : roundHalfLife(recency!.halfLife / 4 ** c),
  );
  const total = sum(sales.recent);
  const recent = halfLives.map((halfLife, c) => {
    const share = c === 0 ? 1 : Math.min(1, (rate * halfLife) / Math.LN2 / total);
    return byItem((row) => share * sales.recent[row]!);
  });
  return { halfLives, losses: halfLives.map(() => 0), sales: 0, ...shared, recent };
}

/** The log loss of the items that were `sold`, if they sell as they did before. */
function measureLoss({ recent, all }: Sales, sold: Float64Array): number {
  const [recentTotal, allTotal] = [sum(recent) || 1, sum(all) + all.length];
  return sold.reduce((loss, count, item) => {
    if (count === 0) return loss;
    const usual = (all[item]! + 1) / allTotal;
    return (
      loss - count * Math.log(((1 - smoothing) * recent[item]!) / recentTotal + smoothing * usual)
    );
  }, 0);
}

/** Scores the candidates on the batch's events of a period, and adds these. */
async function addPeriod(
  session: Session,
  { data, from }: Batch,
  before: Candidates,
  period: Readonly<Record<'after' | 'until' | 'latest', number>>,
): Promise<Candidates> {
  const counted: Sales[] = [];
  for (const halfLife of before.halfLives)
    counted.push(
      await countSales(session, data, { ...period, halfLife, minRating: minLikedRating(from) }),
    );
  const sold = counted[0]!.all;
  const kept = Math.exp(-sum(sold) / scoredSales);
  return {
    halfLives: before.halfLives,
    losses: before.recent.map(
      (recent, c) => kept * before.losses[c]! + measureLoss({ recent, all: before.all }, sold),
    ),
    sales: kept * before.sales + sum(sold),
    recent: before.recent.map((recent, c) => {
      const decay = 2 ** ((before.latest - period.latest) / before.halfLives[c]!);
      return recent.map((count, item) => decay * count + counted[c]!.recent[item]!);
    }),
    all: before.all.map((count, item) => count + sold[item]!),
    latest: period.latest,
  };
}

/** The candidates after the batch. Its last quarter is predicted from the rest, so that one large batch can show a change. */
export async function updateCandidates(
  session: Session,
  batch: Batch,
  { sample, latest }: Timeline,
): Promise<Candidates> {
  const saved = batch.from.facts.recency!.latest;
  const first = readCandidates(session, batch, batch.data.count / (latest - saved));
  const until = findQuantile(sample, 0.75);
  const middle = Math.min(latest, Math.max(saved, until));
  const second = await addPeriod(session, batch, first, {
    after: -Infinity,
    until,
    latest: middle,
  });
  return addPeriod(session, batch, second, { after: until, until: Infinity, latest });
}

/** The index of the first candidate, unless a shorter one is clearly better. */
export function chooseCandidate({ losses, sales, recent }: Candidates): number {
  const margin = minGain.total + minGain.perSale * sales;
  const eligible = upTo(losses.length).filter(
    (c) => c === 0 || (losses[c]! < losses[0]! - margin && sum(recent[c]!) >= minRecentSales),
  );
  const least = minBy(eligible, (c) => losses[c]!);
  return eligible.find((c) => losses[c] === least)!;
}

/** What a model saves of the candidates: a fact, and the values of the tensor `candidateSales`. */
export function packCandidates({ halfLives, losses, sales, recent, all }: Candidates) {
  const { length } = halfLives;
  const values = new Float32Array(all.length * length).map(
    (_, at) => recent[at % length]![Math.floor(at / length)]!,
  );
  return { halfLifeScores: { halfLives, losses, sales }, values, shape: [all.length, length] };
}
