// Bayesian personalized ranking (Rendle et al. 2009): a book that a reader borrowed should score above a random one.
// IDs are hashed into an embedding table that can exceed one host's memory: a push declares the rows that it
// reads, and a host holds its shard and at most `--cache` rows of other hosts.
//
//   min Σ log(1 + exp(−u·(i − j)))     u: a reader, i: a borrowed book, j: a negative sample
//
// With --buckets 100000000 --size 64 the table has 26 GB. A module for the command line; prints an objective of about 0.57:
//
//     perpetuum train build/examples/11-embeddings.js examples/data/books.csv
import { readFileSync } from 'node:fs';
import { defineRows } from 'perpetuum';

type Loans = {
  readonly options: { readonly buckets: number };
  readonly prng: { below(count: number): number };
  rows(): Iterable<readonly string[]>;
};

function hashOf(name: string): number {
  let hash = 7;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193);
  return hash >>> 0;
}

/** Rows of the readers and books of a push, each with a negative sample. */
function triplesOf({ options, prng, rows }: Loans): readonly (readonly number[])[] {
  const loans = Array.from(rows(), (names) => names.map((name) => hashOf(name) % options.buckets));
  return loans.map(([reader = 0, book = 0]) => {
    return [reader, book, loans[prng.below(loans.length)]![1]!];
  });
}

export const program = defineRows({
  name: 'embeddings',
  maxIter: 10,
  options: {
    buckets: { default: 4096, type: 'integer', minimum: 1, help: 'rows of the table' },
    size: { default: 8, type: 'integer', minimum: 1, help: 'numbers in a row' },
    rate: { default: 0.1, help: 'learning rate' },
    cache: { default: 4096, type: 'integer', minimum: 1, help: 'rows of other hosts' },
  },
  load: (path) =>
    readFileSync(path, 'utf8')
      .trimEnd()
      .split('\n')
      .slice(1)
      .map((line) => line.split(',')),
  tables: ({ options: { buckets: rows, size: columns, cache: cacheRows } }) => [
    {
      name: 'vectors',
      rows,
      columns,
      access: 'rows',
      cacheRows,
      initial: (_, prng) => new Float32Array(columns).map(() => prng.uniform() - 0.5),
    },
  ],
  reads: (ctx) => ({ vectors: triplesOf(ctx).flat() }),
  push(ctx) {
    const vectors = ctx.table('vectors');
    let [loss, rows] = [0, 0];
    for (const [reader = 0, book = 0, other = 0] of triplesOf(ctx)) {
      const [u, i, j] = [vectors.get(reader), vectors.get(book), vectors.get(other)];
      let lead = 0;
      u.forEach((value, k) => (lead += value * (i[k]! - j[k]!)));
      const by = ctx.options.rate / (1 + Math.exp(lead));
      const towards = i.map((value, k) => by * (value - j[k]!));
      const step = u.map((value) => by * value);
      const back = step.map((value) => -value);
      vectors.inc(reader, towards);
      vectors.inc(book, step);
      vectors.inc(other, back);
      loss += Math.log1p(Math.exp(-lead));
      rows += 1;
    }
    ctx.sum({ loss, rows });
  },
});
