// Recommendations of mf with its default options against plain ones: NDCG of ten items, as `train` computes it, for a
// random fifth of the ratings.
//
//   most popular       the items with most ratings
//   item neighbours    Σ_j r_uj cos(i, j), over the items j of user u that are among the k nearest of i. The best of six:
//                      r the rating, or 1 for liked items and 0 for others; k 20, 50 or 100
//
// PERPETUUM_BENCH_RATINGS names files with a user, an item and a rating in each line, with commas between them.
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createPrng } from '../../src/base/prng.ts';
import { smoke, table } from '../bench.ts';
import { work } from './data.ts';
import { cli, run } from './images.ts';

const topK = 10;

type Rating = { readonly user: number; readonly item: number; readonly rating: number };
type Split = {
  readonly users: number;
  readonly items: number;
  readonly train: readonly Rating[];
  readonly test: readonly Rating[];
};

/** Numbers for names in the order in which they come. */
function numbering() {
  const numbers = new Map<string, number>();
  return {
    numbers,
    of(name: string) {
      if (!numbers.has(name)) numbers.set(name, numbers.size);
      return numbers.get(name)!;
    },
  };
}

function split(text: string): Split {
  const prng = createPrng(1);
  const [users, items] = [numbering(), numbering()];
  const [train, test]: [Rating[], Rating[]] = [[], []];
  for (const line of text.split('\n')) {
    const [user = '', item = '', rating = ''] = line.trim().split(/[\s,;:]+/);
    // The first line may name the columns.
    if (rating === '' || Number.isNaN(Number(rating))) continue;
    const one = { user: users.of(user), item: items.of(item), rating: Number(rating) };
    (prng.uniform() < 0.2 ? test : train).push(one);
  }
  return { users: users.numbers.size, items: items.numbers.size, train, test };
}

/** The items that each user has, with their values. */
function byUser({ users }: Split, ratings: readonly Rating[]): readonly Map<number, number>[] {
  const own = Array.from({ length: users }, () => new Map<number, number>());
  for (const { user, item, rating } of ratings) own[user]!.set(item, rating);
  return own;
}

/** Cosines of items, 0 where j is not among the k nearest of i: cell i + j · items. */
function nearest(items: number, own: readonly Map<number, number>[], k: number): Float32Array {
  const cosines = new Float32Array(items * items);
  for (const values of own) {
    for (const [i, a] of values) for (const [j, b] of values) cosines[i + j * items]! += a * b;
  }
  const lengths = Array.from(
    { length: items },
    (_, i) => Math.sqrt(cosines[i * (items + 1)]!) || 1,
  );
  for (let i = 0; i < items; i++) {
    const row = Float32Array.from(lengths, (length, j) => {
      return i === j ? 0 : cosines[i + j * items]! / length / lengths[i]!;
    });
    const least = row.toSorted()[Math.max(0, items - k)]!;
    row.forEach((cosine, j) => (cosines[i + j * items] = cosine < least ? 0 : cosine));
  }
  return cosines;
}

const gain = (place: number) => 1 / Math.log2(2 + place);
const sum = (values: readonly number[]) => values.reduce((all, value) => all + value, 0);

/** NDCG of the items with the highest scores, for users who like one that is new to them. */
function ndcg(
  data: Split,
  liked: readonly ReadonlySet<number>[],
  scoresOf: (user: number) => Float32Array,
): number {
  const known = byUser(data, data.train);
  const found = known.flatMap((has, user) => {
    if (has.size === 0 || liked[user]!.size === 0) return [];
    const scores = scoresOf(user);
    const offered = [...scores.keys()].filter((item) => !has.has(item));
    const top = offered.sort((a, b) => scores[b]! - scores[a]!).slice(0, topK);
    const hits = top.map((item, place) => (liked[user]!.has(item) ? gain(place) : 0));
    const most = Array.from({ length: Math.min(topK, liked[user]!.size) }, (_, i) => gain(i));
    return [sum(hits) / sum(most)];
  });
  return sum(found) / found.length;
}

function neighbours(data: Split): number {
  const { users, items, train, test } = data;
  const mean = sum(train.map(({ rating }) => rating)) / train.length;
  const trained = new Set(train.map(({ item }) => item));
  const liked = Array.from({ length: users }, () => new Set<number>());
  for (const { user, item, rating } of test) {
    if (rating >= mean && trained.has(item)) liked[user]!.add(item);
  }
  const likes = train.map((one) => ({ ...one, rating: one.rating >= mean ? 1 : 0 }));
  const all = [train, likes].flatMap((ratings) => {
    const own = byUser(data, ratings);
    return [20, 50, 100].map((k) => {
      const cosines = nearest(items, own, k);
      return ndcg(data, liked, (user) => {
        const scores = new Float32Array(items);
        for (const [j, value] of own[user]!) {
          for (let i = 0; i < items; i++) scores[i]! += value * cosines[i + j * items]!;
        }
        return scores;
      });
    });
  });
  return Math.max(...all);
}

function factors({ train, test }: Split): Readonly<Record<string, number>> {
  const [from, held] = [train, test].map((ratings, i) => {
    const file = join(work, `ratings-${i}.txt`);
    const lines = ratings.map(({ user, item, rating }) => `${user}\t${item}\t${rating}\n`);
    writeFileSync(file, lines.join(''));
    return file;
  });
  const args = [cli, 'train', 'mf', from!, '--test', held!, '--json', '--quiet'];
  const output = run(process.execPath, args, 2);
  const done = output.split('\n').find((line) => line.includes('"event":"done"'))!;
  return (JSON.parse(done) as { metrics: Record<string, number> }).metrics;
}

/** Users who mostly choose items of their own group. */
function generateRatings(): string {
  const prng = createPrng(2);
  const file = join(work, 'made.csv');
  const lines = Array.from({ length: 2000 }, () => {
    const [user, item] = [prng.below(60), prng.below(40)];
    return prng.uniform() < (user % 4 === item % 4 ? 0.9 : 0.1)
      ? `${user},${item},${1 + prng.below(5)}\n`
      : '';
  });
  writeFileSync(file, lines.join(''));
  return file;
}

const named = process.env['PERPETUUM_BENCH_RATINGS']?.split(',') ?? [];
const files = smoke ? [generateRatings()] : named;
if (files.length === 0) console.log('LEFT OUT: PERPETUUM_BENCH_RATINGS names no files\n');
const rows = files.map((file) => {
  const data = split(readFileSync(file, 'utf8'));
  const { ndcg10 = NaN, popularNdcg10 = NaN } = factors(data);
  const sizes = [data.users, data.items, data.train.length + data.test.length];
  const scores = [popularNdcg10, neighbours(data), ndcg10].map((score) => score.toFixed(3));
  return [basename(file), ...sizes.map(String), ...scores];
});
const header = ['ratings', 'users', 'items', 'ratings', 'most popular', 'item neighbours', 'mf'];
if (rows.length > 0) table('NDCG of ten recommendations', header, rows);
