// `reads: 'features'`: the batches that kernels get.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { defineSamples, run } from '../../../src/index.ts';

/** Computes Xᵀy in the second column; the first has the row's number. */
const product = defineSamples({
  labels: 'number',
  maxIter: 2,
  batch: 3,
  reads: 'features',
  tables: ({ data }) => [
    { name: 'w', rows: data.columns, columns: 2, access: 'rows', initial: (row) => [row, 0] },
  ],
  push(ctx) {
    const { i32, f32 } = ctx.arena;
    const { rows, rowStart, position, value, target, features, featureCount } = ctx.batch();
    const table = ctx.table('w');
    const deltas = table.incRows(features, featureCount);
    const listed = [...i32.subarray(features / 4, features / 4 + featureCount)];
    const used = new Set<number>();
    for (const i of upTo(rows)) {
      for (let j = i32[rowStart / 4 + i]!; j < i32[rowStart / 4 + i + 1]!; j++) {
        const offset = i32[position / 4 + j]! * table.rowBytes;
        used.add(f32[(table.at + offset) / 4]!);
        f32[(deltas + offset) / 4 + 1]! += f32[value / 4 + j]! * f32[target / 4 + i]!;
      }
    }
    assert.equal(
      listed,
      [...used].sort((a, b) => a - b),
    );
    assert.equal(
      listed.map((feature) => table.get(feature)[0]),
      listed,
    );
  },
});

for (const [layout, columns, density] of [
  ['dense', 7, 0.7],
  ['sparse', 9000, 0.004],
] as const) {
  test(`a batch has each entry once, with the position of its feature's row (${layout})`, async () => {
    const prng = createPrng(columns);
    const x = upTo(101).map((i) =>
      upTo(columns).map(() => (i > 3 && prng.uniform() < density ? 1 + prng.below(5) : 0)),
    );
    const y = x.map(() => prng.below(9) - 4);
    const nonzeros = x.map((row) => row.flatMap((cell, j) => (cell === 0 ? [] : [j])));
    const sparse = {
      columns,
      rowStart: Int32Array.from(upTo(102), (i) => nonzeros.slice(0, i).flat().length),
      index: Int32Array.from(nonzeros.flat()),
      value: Float32Array.from(x.flat().filter(Boolean)),
    };
    const { tables } = await run(product, { data: layout === 'dense' ? x : sparse, target: y });
    const expected = upTo(columns).map((j) =>
      x.reduce((sum, row, i) => sum + 2 * row[j]! * y[i]!, 0),
    );
    assert.equal(
      tables['w']!.map((row) => row[1]),
      expected,
    );
  });
}

test.run();
