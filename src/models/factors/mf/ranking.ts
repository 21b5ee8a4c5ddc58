// Ranking metrics of the top k recommendations. A user is recommended the best-scoring items that they have not rated
// in the training data. These are compared with the items that the user liked in the test set. Metrics are means over
// all users with at least one such liked item:
//
//   precision  hits / k      recall  hits / liked      ndcg  Σ_hits 1/log2(1 + position) / its maximum
//
// The same metrics are computed for the most popular items, a baseline without a model. Training computes them in its
// run (rank-phases.ts), `evaluate` in a separate run (evaluate-ranking.ts).
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import type { Kernels } from '../../../engine/memory/signatures.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Metrics } from '../../core/options/options.ts';

/** k: number of items that are recommended to each user. */
export const rankingTopK = 10;
/** Bounds on the number of users sampled. The sampling error is about 0.01 for 1,000 users, and 0.003 for 10,000. */
export const minRankedUsers = 1000;
const maxRankedUsers = 10_000;
/** Budget of user–item scores: about ten seconds on one core. */
const scoreBudget = 1e9;

/** Maximum number of users to evaluate. For implicit feedback only the `scoreBudget` budget limits it. */
export function rankedUserLimit(items: number, isImplicit: boolean): number {
  const affordable = Math.max(minRankedUsers, scoreBudget / items);
  return isImplicit ? affordable : Math.min(maxRankedUsers, affordable);
}

const metricNames = ['ndcg', 'precision', 'recall'] as const;
/** Number of sums: the user count, the model's metrics, and the popularity baseline's metrics. */
export const rankCells = 1 + 2 * metricNames.length;

/** The lowest rating that counts as "liked": anything above 0 for counts, else the mean rating. */
export function likedThreshold({ mean }: Pick<Ratings, 'mean'>, implicit: boolean): number {
  // The margin covers rounding: if all ratings are equal, their computed mean may be slightly above them.
  return implicit ? Number.MIN_VALUE : mean - 1e-6 * Math.abs(mean);
}

/** Selects about `count` evenly spaced users. */
export function sampleEvenly<T>(users: readonly T[], count: number): readonly T[] {
  const step = Math.max(1, Math.ceil(users.length / count));
  return users.filter((_, position) => position % step === 0);
}

/** Item indices by descending rating count. */
export function sortByPopularity(counts: Int32Array): Int32Array {
  return Int32Array.from(counts, (_, item) => item).sort(comparePopularity(counts));
}

export const comparePopularity = (counts: Int32Array) => (a: number, b: number) =>
  (counts[b] ?? 0) - (counts[a] ?? 0) || a - b;

const discount = (position: number) => 1 / Math.log2(2 + position);

/** Metrics of one list of recommendations. */
function scoreList(top: ArrayLike<number>, liked: ReadonlySet<number>, k: number) {
  let [hits, dcg, idealDcg] = [0, 0, 0];
  for (let position = 0; position < k; position++) {
    if (position < liked.size) idealDcg += discount(position);
    if (position >= top.length || !liked.has(top[position]!)) continue;
    hits += 1;
    dcg += discount(position);
  }
  return [dcg / idealDcg, hits / k, hits / liked.size] as const;
}

/** Adds a user to the `rankCells` sums. `lists`: the model's, and that of the popularity baseline. */
export function addListScores(
  sums: number[],
  lists: readonly [ArrayLike<number>, ArrayLike<number>],
  liked: ReadonlySet<number>,
  k: number,
): void {
  const scores = lists.flatMap((list) => scoreList(list, liked, k));
  [1, ...scores].forEach((value, cell) => (sums[cell]! += value));
}

/** A user with liked items in the test set; `row` is the address of the user's factors. */
export type RankedUser = {
  readonly row: number;
  readonly liked: ReadonlySet<number>;
  readonly known: ArrayLike<number>;
};

type Ranker = {
  readonly kernels: Kernels;
  readonly arena: Arena;
  readonly k: number;
  readonly items: number;
  readonly itemRows: number;
  readonly rowBytes: number;
  readonly popular: Int32Array;
  /** Address of scratch memory; `rankerBytes` gives its size. */
  readonly work: number;
  poll(): void;
};

/** Scratch size: a one-byte mark for each item, plus the top k items with their scores. */
export const rankerBytes = (items: number, k: number) => items + 16 + k * 8;

/** The most popular items that are not marked as known. */
function listMostPopular({ popular, k, arena, work }: Ranker): number[] {
  const top: number[] = [];
  for (let position = 0; position < popular.length && top.length < k; position++) {
    if (arena.u8[work + popular[position]!] === 0) top.push(popular[position]!);
  }
  return top;
}

/** Sums of the metrics over the users: see `rankCells`. */
export function rankUsers(ranker: Ranker, users: Iterable<RankedUser>): number[] {
  const { kernels, arena, k, items, itemRows, rowBytes, work } = ranker;
  const topList = Math.ceil((work + items) / 16) * 16;
  const sums = new Array<number>(rankCells).fill(0);
  arena.wipe(work, items);
  for (const { row, liked, known } of users) {
    ranker.poll();
    for (let j = 0; j < known.length; j++) arena.u8[work + known[j]!] = 1;
    const newLiked = new Set([...liked].filter((item) => arena.u8[work + item] === 0));
    if (newLiked.size > 0) {
      const count = kernels.mf_top(items, rowBytes, k, work, row, itemRows, topList);
      const top = arena.i32.subarray(topList / 4, topList / 4 + count);
      addListScores(sums, [top, listMostPopular(ranker)], newLiked, k);
    }
    for (let j = 0; j < known.length; j++) arena.u8[work + known[j]!] = 0;
  }
  return sums;
}

/** Metrics from sums over users: `ndcg10`, … and `popularNdcg10`, …; empty without users. */
export function rankingMetrics([users = 0, ...sums]: readonly number[], k: number): Metrics {
  if (users === 0) return {};
  const names = [
    ...metricNames.map((name) => `${name}${k}`),
    ...metricNames.map((name) => `popular${name[0]!.toUpperCase()}${name.slice(1)}${k}`),
  ];
  return Object.fromEntries(names.map((name, i) => [name, sums[i]! / users]));
}
