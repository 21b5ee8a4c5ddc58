// Word vectors by skip-gram with negative sampling (Mikolov et al. 2013): words that occur in similar contexts get
// similar vectors. Each partition trains a local copy on its documents, and the copies are averaged.
//
//   max Σ_{word v, context word u} log σ(v·u) + Σ_{k random words} log σ(−v·u_k)
//
// Uses a custom loader, with one document per line. Prints an objective of about 2.11:
//
//     perpetuum train build/examples/09-word2vec.js examples/data/sotu.tsv.gz
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { defineRows } from 'perpetuum';

const [vocabulary, size, window, negative] = [1000, 16, 2, 3];
/** The documents as word indices, assigned by descending frequency. Rare words are dropped. */
function load(path: string): Uint16Array[] {
  const bytes = readFileSync(path);
  const text = (bytes[0] === 0x1f ? gunzipSync(bytes) : bytes).toString().toLowerCase();
  const texts = text.split('\n').map((line) => line.match(/[a-z]+/g) ?? []);
  const counts = new Map<string, number>();
  for (const word of texts.flat()) counts.set(word, (counts.get(word) ?? 0) + 1);
  const frequent = [...counts].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1));
  const numbers = new Map(frequent.slice(0, vocabulary).map(([word], number) => [word, number]));
  return texts.map((words) => Uint16Array.from(words.flatMap((word) => numbers.get(word) ?? [])));
}

export const program = defineRows({
  maxIter: 3,
  options: { rate: { default: 0.05, help: 'learning rate' } },
  load,
  tables: () =>
    ['words', 'near'].map((name) => ({
      name,
      rows: vocabulary,
      columns: size,
      initial: (_, prng) => Array.from({ length: size }, () => prng.uniform() / size - 0.5 / size),
      reducer: 'replace',
    })),
  push(ctx) {
    const copyOf = (name: string) =>
      Array.from(ctx.table(name).each(), ([, row]) => Float64Array.from(row));
    const copies = { words: copyOf('words'), near: copyOf('near') };
    const all = [...ctx.rows()].flatMap((text) => [...text]);
    let [loss, rows] = [0, 0];
    const learn = (v: Float64Array, near: number) => {
      for (let k = 0; k <= negative; k++) {
        const u = copies.near[k === 0 ? near : all[ctx.prng.below(all.length)]!]!;
        let score = 0;
        for (let d = 0; d < size; d++) score += v[d]! * u[d]!;
        const chance = 1 / (1 + Math.exp(k === 0 ? -score : score));
        const by = ctx.options.rate * (k === 0 ? 1 - chance : chance - 1);
        for (let d = 0; d < size; d++) [v[d], u[d]] = [v[d]! + by * u[d]!, u[d]! + by * v[d]!];
        loss -= Math.log(chance);
      }
      rows += 1;
    };
    for (const text of ctx.rows()) {
      text.forEach((word, i) => {
        const others = text.subarray(Math.max(0, i - window), i + window + 1);
        for (const near of others) if (near !== word) learn(copies.words[word]!, near);
      });
    }
    for (const [name, copy] of Object.entries(copies)) {
      copy.forEach((vector, row) => {
        const part = vector.map((value) => value / ctx.partitions);
        ctx.table(name).inc(row, part);
      });
    }
    ctx.sum({ loss, rows });
  },
});
