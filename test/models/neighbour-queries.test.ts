// Queries of NearestNeighbors against all pairs of rows: both algorithms, every metric, filters and radii.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { close, NearestNeighbors } from '../../src/index.ts';
import { allClose } from '../helpers/lab.ts';
import { drawRows, toSparse } from '../helpers/clustered-rows.ts';
import { distances as oracle } from '../oracle/neighbourhoods.ts';

test.after(close);

const layouts = [
  { columns: 3, density: 1 },
  { columns: 21, density: 1 },
  { columns: 60, density: 0.08 },
];
const metrics = ['euclidean', 'manhattan', 'cosine', 'inner-product'] as const;

for (const algorithm of ['exact', 'approximate'] as const) {
  for (const metric of metrics) {
    test(`neighbour queries: filters and radii find the right rows (${algorithm}, ${metric})`, async () => {
      for (const { columns, density } of layouts) {
        const all = drawRows(1, columns, density);
        const [rows, queries] = [all.slice(6), all.slice(0, 12)];
        const store = (X: number[][]) => (density < 1 ? toSparse(X) : X);
        const model = await new NearestNeighbors({ algorithm, metric, threads: 2 }).fit(
          store(rows),
        );
        const matrix = queries.map((a) => rows.map((b) => oracle[metric](a, b)));
        // A distance that the model reports, so that a row lies on the boundary.
        const radius = model.kneighborsOne(queries[0]!, 15).distances[14]!;
        for (const allows of [
          undefined,
          (i: number) => i % 4 > 0,
          (i: number) => i % 40 === 7,
          () => false,
        ]) {
          const filter = allows && { filter: allows };
          const nearest = await model.kneighbors(store(queries), { nNeighbors: 7, ...filter });
          const within = await model.radiusNeighbors(store(queries), { radius, ...filter });
          queries.forEach((query, i) => {
            const label = `${columns} columns, row ${i}, ${String(allows)}`;
            const wanted = matrix[i]!.filter((_, j) => allows?.(j) ?? true).sort((a, b) => a - b);
            allClose(nearest.distances[i]!, wanted.slice(0, 7), 1e-4, label);
            const { length } = within.indices[i]!;
            const countWithin = (limit: number) => wanted.filter((x) => x <= limit).length;
            assert.ok(
              countWithin(radius - 1e-4) <= length && length <= countWithin(radius + 1e-4),
              label,
            );
            for (const { distances, indices } of [nearest, within]) {
              allClose(
                distances[i]!,
                indices[i]!.map((j) => matrix[i]![j]!),
                1e-4,
                label,
              );
              assert.is(
                new Set(indices[i]!.filter(allows ?? (() => true))).size,
                indices[i]!.length,
                label,
              );
            }
            assert.equal(
              [...model.kneighborsOne(query, { nNeighbors: 7, ...filter })],
              [nearest.distances[i], nearest.indices[i]],
              label,
            );
            assert.equal(
              [...model.radiusNeighborsOne(query, { radius, ...filter })],
              [within.distances[i], within.indices[i]],
              label,
            );
          });
          if (!allows) assert.is(within.distances[0]!.at(-1), radius, 'the boundary is included');
        }
      }
    });
  }

  const { uniform } = createPrng(5);
  const rows = upTo(200).map(() => upTo(13).map(uniform));
  const fit = (X = rows, options = {}) =>
    new NearestNeighbors({ algorithm, threads: 1, ...options }).fit(X);

  test(`neighbour queries: a filter is a function, indices or a mask (${algorithm})`, async () => {
    const [model, listed] = [await fit(), [3, 150, 20, 3, 77]];
    const mask = rows.map((_, i) => listed.includes(i));
    const wanted = model.kneighborsOne(rows[0]!, { filter: (i) => mask[i] }).indices;
    assert.equal(
      wanted.toSorted((a, b) => a - b),
      [3, 20, 77, 150],
    );
    for (const filter of [
      listed,
      new Set(listed),
      Int32Array.from(listed),
      Uint8Array.from(mask, Number),
      mask,
    ]) {
      assert.equal(model.kneighborsOne(rows[0]!, { filter }).indices, wanted);
      assert.equal((await model.kneighbors([rows[0]!], { filter })).indices, [wanted]);
    }
    const pending = model.kneighbors([rows[0]!], { filter: mask });
    mask.fill(true);
    assert.equal((await pending).indices, [wanted], 'a mask is copied');
  });

  test(`neighbour queries: invalid options are refused, and the model still answers (${algorithm})`, async () => {
    const model = await fit();
    const cases = [
      [{ filter: [200] }, /filter\[0\] must be the index of a row, from 0 to 199, got 200/],
      [{ filter: [true] }, /must have 200 elements/],
      [{ filter: rows.map((_, i) => i % 2) }, /list of booleans, or a Uint8Array/],
      [{ filter: 'all' }, /a function, a list of row indices, or a mask/],
      [{ filter: () => Promise.resolve(false) }, /got a promise/],
      [{ efSearch: 0 }, /efSearch must be an integer from 1/],
      [{ radius: -1 }, /radius must be a number of at least 0/],
      [{ radius: undefined }, /radius must be a number/],
    ] as const;
    for (const [options, message] of cases)
      assert.throws(
        () => model.radiusNeighborsOne(rows[0]!, { radius: 1, ...options } as never),
        message,
      );
    assert.equal(model.radiusNeighborsOne(rows[9]!, 0).indices, [9]);
    assert.equal((await model.radiusNeighbors([rows[9]!], 0)).indices, [[9]]);
    assert.is((await model.radiusNeighbors([rows[9]!], Infinity)).indices[0]!.length, 200);
  });

  test(`neighbour queries: a radius query finds up to its limit of neighbours (${algorithm})`, async () => {
    const [model, { radiusNeighboursMax }] = [await fit(), limits];
    const count = (max: number) => {
      Object.assign(limits, { radiusNeighboursMax: max });
      const search = model.radiusNeighbors(rows.slice(0, 2), Infinity);
      return search.then(
        ({ indices }) => indices.flat().length,
        ({ code }) => code,
      );
    };
    const results = [await count(400), await count(399)];
    Object.assign(limits, { radiusNeighboursMax });
    assert.equal(results, [400, 'ERR_LIMIT']);
  });

  test(`neighbour queries: a filter may query another model (${algorithm})`, async () => {
    const [model, other] = [await fit(), await fit(rows.slice(100))];
    const filter = (i: number) => other.kneighborsOne(rows[i]!, 1).distances[0] === 0;
    assert.equal(
      model.kneighborsOne(rows[0]!, { filter }),
      model.kneighborsOne(rows[0]!, { filter: (i) => i >= 100 }),
    );
  });

  test(`neighbour queries: zero vectors, one row, and fewer rows than neighbours (${algorithm})`, async () => {
    const model = await fit(
      [
        [0, 0],
        [1, 0],
        [0, 0],
      ],
      { metric: 'cosine' },
    );
    assert.equal(
      [...model.kneighborsOne([2, 0], 3)],
      [
        [0, 2, 2],
        [1, 0, 2],
      ],
    );
    assert.equal((await model.kneighbors([[0, 0]], 2)).indices, [[0, 2]]);
    assert.throws(() => model.kneighborsOne([2, 0]), /nNeighbors must be an integer from 1 to 3/);
    assert.equal([...(await fit([[3, 4]])).kneighborsOne([0, 0], 1)], [[5], [0]]);
  });
}

test.run();
