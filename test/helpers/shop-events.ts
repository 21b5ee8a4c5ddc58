// Drawn purchases of a shop, and the ranking metrics of a recommender by their definition.
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import type { MatrixFactorizationModel } from '../../src/index.ts';

export type Purchase = {
  user: number | string;
  item: number | string;
  rating: number;
  day: number;
};

const tastes = 4;

/** A user buys mostly the items of one taste. With `seasons`, each item sells only for some weeks. Days start in 2024. */
export function drawPurchases(
  count: number,
  { seed = 1, seasons = true, users = 150, days = 100 } = {},
) {
  const { uniform, below } = createPrng(seed);
  return upTo(count).map((k): Purchase => {
    const [user, day] = [below(users), Math.floor((k * days) / count)];
    const place = Math.floor(seasons ? day / 4 + 6 * uniform() : 30 * uniform() ** 2);
    const taste = uniform() < 0.85 ? user % tastes : below(tastes);
    return { user, item: tastes * place + taste, rating: 1 + below(3), day: 19_723 + day };
  });
}

export const spellIds = (rows: readonly Purchase[]): Purchase[] =>
  rows.map((row) => ({ ...row, user: `u${row.user}`, item: `i${row.item}` }));

export const formatCsv = (rows: readonly Purchase[], spell: (day: number) => unknown = String) =>
  `user,item,rating,day\n${rows.map((row) => `${row.user},${row.item},${row.rating},${String(spell(row.day))}\n`).join('')}`;

/** Mean recall and NDCG of the top 10, over all users who have an item in `liked` that they lack in `known`. */
export async function scoreByHand(
  model: MatrixFactorizationModel,
  liked: readonly Purchase[],
  known: readonly Purchase[],
) {
  const list = (rows: readonly Purchase[], user: unknown) =>
    rows.filter((row) => row.user === user).map(({ item }) => String(item));
  const sum = (values: readonly number[]) => values.reduce((a, b) => a + b, 0);
  const users = [...new Set(liked.map(({ user }) => user))];
  const [recalls, ndcgs]: [number[], number[]] = [[], []];
  for await (const { user, items } of model.recommendAll({ users, exclude: known })) {
    const wanted = new Set(list(liked, user));
    for (const item of list(known, user)) wanted.delete(item);
    if (wanted.size === 0) continue;
    const hits = items.map(({ item }) => Number(wanted.has(String(item))));
    const gain = (flags: readonly number[]) => sum(flags.map((hit, at) => hit / Math.log2(at + 2)));
    recalls.push(sum(hits) / wanted.size);
    ndcgs.push(gain(hits) / gain(upTo(Math.min(10, wanted.size)).map(() => 1)));
  }
  return { recall10: sum(recalls) / recalls.length, ndcg10: sum(ndcgs) / ndcgs.length };
}
