// Makes ratings.csv.gz: one to five stars that made-up users have given to made-up items.
//
//   node examples/data/make-ratings.mjs
//
// A rating is the item's quality, plus the product of two hidden factors of the user and the item, plus noise.
import { writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';

let state = 1;
const uniform = () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
const drawFactors = (count) =>
  Array.from({ length: count }, () => [0, 1, 2].map(() => 2 * uniform() - 1));
const [users, items] = [drawFactors(300), drawFactors(100)];

const lines = users.flatMap(([a, b], user) =>
  items.flatMap(([x, y, quality], item) => {
    if (uniform() > 0.3) return [];
    const stars = Math.round(3.2 + 0.7 * quality + 1.5 * (a * x + b * y) + uniform() - 0.5);
    return [`${user + 1},${item + 1},${Math.max(1, Math.min(5, stars))}\n`];
  }),
);
const text = `user,item,rating\n${lines.join('')}`;
writeFileSync(new URL('ratings.csv.gz', import.meta.url), gzipSync(text));
