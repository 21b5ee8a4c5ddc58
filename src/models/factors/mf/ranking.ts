// Ranking metrics of the top k recommendations. A user is recommended items that they have not rated in the training
// data. These are compared with the other items that the user liked in the test set. Metrics are means over all users
// with at least one such item. New users and new items count like the others.
//
//   precision  hits / k      recall  hits / liked      ndcg  Σ_hits 1/log2(1 + position) / its maximum
//
// The same metrics are computed for the most popular items, a baseline without a model.
import { collective } from '../../../base/collective.ts';
import { sumBy } from '../../../base/lists.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachInSteps } from '../../../base/steps.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import type { Recommendations, RecommendRequest, Session } from '../../core/model.ts';
import type { Metrics } from '../../core/options/options.ts';
import { countBatchUsers } from '../../core/predict/recommend-batches.ts';
import type { TestUsers } from './test-users.ts';

/** k: number of items that are recommended to each user. */
export const rankingTopK = 10;

const metricNames = ['ndcg', 'precision', 'recall'] as const;

/** The lowest rating that counts as "liked": anything above 0 for counts, else the mean rating. */
export function likedThreshold({ mean }: Pick<Ratings, 'mean'>, implicit: boolean): number {
  // The margin covers rounding: if all ratings are equal, their computed mean may be slightly above them.
  return implicit ? Number.MIN_VALUE : mean - 1e-6 * Math.abs(mean);
}

export const comparePopularity = (counts: ArrayLike<number>) => (a: number, b: number) =>
  counts[b]! - counts[a]! || a - b;

/** The first `top` of the `popular` items that are not `known`. */
export function selectUnseen(popular: ArrayLike<number>, known: ArrayLike<number>, top: number) {
  const [excluded, list] = [new Set(Array.from(known)), [] as number[]];
  for (let at = 0; at < popular.length && list.length < top; at++)
    if (!excluded.has(popular[at]!)) list.push(popular[at]!);
  return list;
}

const discount = (position: number) => 1 / Math.log2(2 + position);

/** Metrics of one list of recommendations. */
function scoreList(top: readonly number[], liked: ReadonlySet<number>, k: number) {
  let [hits, dcg, idealDcg] = [0, 0, 0];
  for (let position = 0; position < Math.min(k, liked.size); position++)
    idealDcg += discount(position);
  top.forEach((item, position) => {
    if (!liked.has(item)) return;
    hits += 1;
    dcg += discount(position);
  });
  return [dcg / idealDcg, hits / k, hits / liked.size] as const;
}

/** A term is added as two multiples, of this and of its square. Their sums are exact, and so the same on any number of hosts. */
const quantum = 2 ** -26;

type Ranker = {
  readonly k: number;
  /** The items of the baseline, the most popular first. */
  readonly popular: ArrayLike<number>;
  readonly recommend: (request: RecommendRequest) => Promise<readonly Recommendations[]>;
};

/** `ndcg10`, … and `popularNdcg10`, …; empty without users. All hosts must call this. */
export async function measureRanking(
  session: Session,
  { users, isSharded }: TestUsers,
  { k, popular, recommend }: Ranker,
): Promise<Metrics> {
  const { arena } = session.host;
  const names = [
    ...metricNames.map((name) => `${name}${k}`),
    ...metricNames.map((name) => `popular${name[0]!.toUpperCase()}${name.slice(1)}${k}`),
  ];
  const own = { count: users.length, high: names.map(() => 0), low: names.map(() => 0) };
  for (let first = 0; first < users.length; first += countBatchUsers(k)) {
    const [batch, mark] = [users.slice(first, first + countBatchUsers(k)), arena.mark()];
    const lists = await recommend({ users: batch, top: k, leastRatings: 1 });
    arena.release(mark);
    const addUser = (i: number) => {
      const { liked, known } = batch[i]!;
      const both = [lists[i]!.items.map(({ item }) => item), selectUnseen(popular, known, k)];
      for (const [cell, term] of both.flatMap((list) => scoreList(list, liked, k)).entries()) {
        const high = Math.round(term / quantum);
        own.high[cell]! += high;
        own.low[cell]! += Math.round((term / quantum - high) / quantum);
      }
    };
    await runCooperatively(forEachInSteps(batch.length, 500 * k, addUser), session.signal);
  }
  const hosts = isSharded
    ? await collective(session.world, 'ranking sums', (comm) => comm.allGather(own))
    : [own];
  const count = sumBy(hosts, (host) => host.count);
  const sum = (part: 'high' | 'low', cell: number) => sumBy(hosts, (host) => host[part][cell]!);
  const mean = (cell: number) =>
    ((sum('high', cell) + sum('low', cell) * quantum) * quantum) / count;
  return count === 0 ? {} : Object.fromEntries(names.map((name, cell) => [name, mean(cell)]));
}
