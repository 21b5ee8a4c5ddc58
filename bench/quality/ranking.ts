// Scores lists of recommendations on later events, user by user, without the library's metrics.
import { countOccurrences, groupBy, sumBy, upTo } from '../../src/base/lists.ts';
import type { MatrixFactorizationModel } from '../../src/index.ts';

export type Event = Readonly<Record<'user' | 'item', string>> & {
  readonly rating: number;
  readonly at: Date;
};

const top = 10;

export const listBestSellers = (events: readonly Event[]): string[] =>
  [...countOccurrences(events.map(({ item }) => item))]
    .sort((a, b) => b[1] - a[1])
    .map(([item]) => item);

/** `liked`: the later events that count as hits, unless their pair is `known`. The functions return each user's NDCG@10. */
export function planBacktest(known: readonly Event[], liked: readonly Event[]) {
  const collect = (events: readonly Event[]) =>
    new Map(
      [...groupBy(events, ({ user }) => user)].map(([user, own]) => [
        user,
        new Set(own.map(({ item }) => item)),
      ]),
    );
  const had = collect(known);
  const wanted = collect(liked.filter(({ user, item }) => !had.get(user)?.has(item)));
  const users = [...wanted.keys()];
  const gain = (position: number) => 1 / Math.log2(position + 2);
  function scoreList(user: string, order: Iterable<string>): number {
    const [own, hits] = [wanted.get(user)!, [] as boolean[]];
    for (const item of order)
      if (!had.get(user)?.has(item) && hits.push(own.has(item)) === top) break;
    const ideal = sumBy(upTo(Math.min(top, own.size)), gain);
    return sumBy(upTo(hits.length), (position) => (hits[position] ? gain(position) : 0)) / ideal;
  }
  return {
    users,
    scoreList,
    scoreOrder: (order: readonly string[]) => users.map((user) => scoreList(user, order)),
    async scoreModel(this: void, model: MatrixFactorizationModel): Promise<number[]> {
      const scores = [];
      for await (const { user, items } of model.recommendAll({ users, top, exclude: known }))
        scores.push(
          scoreList(
            user,
            items.map(({ item }) => String(item)),
          ),
        );
      return scores;
    },
  };
}
