// The row iterator of custom programs, for every storage type and range.
import { unknownClassTarget } from '../../src/base/unknown-classes.ts';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sampleRows } from '../../src/engine/dataset/rows/samples.ts';
import type { Storage } from '../../src/engine/dataset/dataset.ts';
import { withHost } from '../helpers/hosts.ts';
import { integers, createTestPrng } from '../helpers/lab.ts';
import { placeSamples } from '../helpers/models.ts';

const [rows, columns] = [23, 37];
const prng = createTestPrng(5);
const values = Array.from({ length: rows }, () =>
  Array.from(integers(columns, 9, prng), (x) => Math.max(0, x - 4)),
);
const targets = Array.from(integers(rows, 3, prng));
const weights = Float64Array.from(integers(columns, 100, prng));

for (const [storage, scale] of [
  ['f32', 1],
  ['u8', 0.25],
  ['csr', 1],
] as const satisfies readonly (readonly [Storage, number])[]) {
  test(`rows: any range yields the values, label and index of each row (${storage})`, () =>
    withHost(1, ({ arena }) => {
      const plain = { storage, scale, values, targets, columns, classes: 3 };
      const data = placeSamples(arena, plain);
      for (const range of [
        { first: 0, last: rows },
        { first: 3, last: 9 },
        { first: 7, last: 8 },
        { first: 5, last: 5 },
      ]) {
        const found = [];
        const own = sampleRows(arena, data, range);
        for (const row of own) {
          const sums = new Float32Array(columns).fill(1);
          row.addTo(sums, 2);
          found.push([row.number, row.y, [...row.x], row.dot(weights), [...sums]]);
          row.x.fill(99); // no other row sees it
        }
        const scaled = values.map((row) => row.map((x) => x * scale));
        const wanted = scaled.map((x, i) => {
          const dot = x.reduce((sum, value, j) => sum + value * weights[j]!, 0);
          return [i, targets[i], x, dot, x.map((value) => 1 + 2 * value)];
        });
        assert.equal(found, wanted.slice(range.first, range.last));
        assert.is(own.count, range.last - range.first);
        assert.is(
          own.blocks.reduce((sum, block) => sum + block.rows, 0),
          own.count,
        );
      }
      return Promise.resolve();
    }));
}

test('rows: using a row after its iteration, or with invalid weights, throws', () =>
  withHost(1, ({ arena }) => {
    const plain = { storage: 'f32' as const, scale: 1, values, targets, columns, classes: 3 };
    const own = sampleRows(arena, placeSamples(arena, plain), { first: 0, last: rows });
    const [first] = [...own];
    assert.throws(
      () => first?.y,
      /a row is valid only during its own iteration.*\ncopy what you need later/,
    );
    assert.throws(() => first?.dot(weights), /during its own iteration/);
    for (const row of own) {
      assert.throws(() => row.dot([1]), /dot takes an array of 37 numbers, one per column, got 1/);
      assert.throws(() => row.addTo([]), /addTo takes an array of 37 numbers/);
    }
    return Promise.resolve();
  }));

test('rows: a program sees −1 for a class that the training data lacks', () =>
  withHost(1, ({ arena }) => {
    const labels = [2, -1, unknownClassTarget(0), unknownClassTarget(1)];
    const samples = { storage: 'f32', scale: 1, columns, classes: 3 } as const;
    const data = placeSamples(arena, { ...samples, values: values.slice(0, 4), targets: labels });
    const seen = Array.from(sampleRows(arena, data, { first: 0, last: 4 }), ({ y }) => y);
    assert.equal(seen, [2, -1, -1, -1]);
    return Promise.resolve();
  }));

test.run();
