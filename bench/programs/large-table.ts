// A program with a table that may be larger than a host. Each row of the data adds a share of one vector to another.
import { defineSamples } from '../../src/index.ts';

const columns = 256;
const first = new Float32Array(columns).fill(1);

type Push = {
  readonly options: { readonly vectors: number };
  readonly prng: { below(count: number): number };
  rows(): { readonly count: number };
};

const drawPairs = ({ options: { vectors }, prng, rows }: Push) =>
  Array.from({ length: rows().count }, () => [prng.below(vectors), prng.below(vectors)] as const);

export const program = defineSamples({
  name: 'large-table',
  maxIter: 2,
  options: { vectors: { default: 4096, type: 'integer', minimum: 1, help: 'rows of the table' } },
  tables: ({ options: { vectors: rows } }) => [
    { name: 'vectors', rows, columns, access: 'rows', cacheRows: 50_000, initial: () => first },
  ],
  reads: (ctx) => ({ vectors: drawPairs(ctx).flat() }),
  push(ctx) {
    const vectors = ctx.table('vectors');
    for (const [one, other] of drawPairs(ctx)) {
      const step = vectors.get(other).map((value) => 0.01 * value);
      vectors.inc(one, step);
    }
  },
});
