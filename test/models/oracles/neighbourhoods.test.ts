// Neighbour search and DBSCAN against all pairs of rows, on drawn data for each kernel: trees, products and sparse lists.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { close as closeHosts, DBSCAN, NearestNeighbors } from '../../../src/index.ts';
import { allClose } from '../../helpers/lab.ts';
import { all } from '../../helpers/long.ts';
import { drawRows, toSparse } from '../../helpers/clustered-rows.ts';
import { cluster, distances } from '../../oracle/neighbourhoods.ts';
import { defineFamily } from './families.ts';

const oracleTest = defineFamily('neighbourhoods');
test.after(closeHosts);

const layouts = [
  { columns: 3, density: 1 },
  { columns: 20, density: 1 },
  { columns: 60, density: 0.08 },
];

for (const metric of ['euclidean', 'manhattan', 'cosine'] as const) {
  for (const { columns, density } of layouts) {
    const draws = upTo(all ? 20 : 2).map((seed) => {
      const rows = drawRows(seed, columns, density);
      const matrix = rows.map((a) => rows.map((b) => distances[metric](a, b)));
      return {
        seed,
        rows,
        matrix,
        X: density < 1 ? toSparse(rows) : rows,
        threads: 1 + (seed % 2),
      };
    });

    oracleTest(
      `neighbour-search ${metric}, ${columns} columns: finds the nearest rows`,
      async () => {
        for (const { seed, rows, matrix, X, threads } of draws) {
          const model = await new NearestNeighbors({ metric, threads }).fit(X);
          const k = 1 + 11 * (seed % 3);
          const found = await model.kneighbors(X, k);
          matrix.forEach((row, i) => {
            const nearest = row.toSorted((a, b) => a - b).slice(0, k);
            allClose(found.distances[i]!, nearest, 1e-5, `seed ${seed}, row ${i}`);
            allClose(
              found.indices[i]!.map((j) => row[j]!),
              nearest,
              1e-5,
              'indices',
            );
            assert.is(new Set(found.indices[i]).size, k);
            if (i % 9 === 0)
              assert.equal(
                [...model.kneighborsOne(rows[i]!, k)],
                [found.distances[i], found.indices[i]],
              );
          });
        }
      },
    );

    oracleTest(
      `dbscan ${metric}, ${columns} columns: finds the connected core points`,
      async () => {
        for (const { seed, rows, matrix, X, threads } of draws) {
          const sixth = matrix
            .map((row) => row.toSorted((a, b) => a - b)[6]!)
            .sort((a, b) => a - b);
          const radius = sixth[sixth.length >> 1]!;
          // Rounding must not decide, so the radius lies between two distances.
          const eps =
            (radius +
              matrix
                .flat()
                .reduce((min, x) => (x > radius + 1e-5 ? Math.min(min, x) : min), Infinity)) /
            2;
          const weights = rows.map((_, i) => (seed % 2 ? 0.5 + (i % 2) : 1));
          const { core, count, allowed } = cluster(matrix, { eps, minWeight: 7, weights });
          const estimator = new DBSCAN({ metric, eps, minSamples: 7, threads });
          const model = await estimator.fit(
            X,
            undefined,
            seed % 2 ? { sampleWeight: weights } : {},
          );
          assert.equal([model.coreSampleIndices, model.nClusters], [core, count], `seed ${seed}`);
          assert.ok(
            core.length > 0 && core.length < rows.length,
            'the case has both kinds of rows',
          );
          model.labels.forEach((label, i) =>
            assert.ok(allowed[i]!.includes(label), `seed ${seed}, row ${i}`),
          );
          assert.equal(await model.predict(X), model.labels);
          assert.equal(
            rows.map((row) => model.predictOne(row)),
            model.labels,
          );
        }
      },
    );
  }
}

oracleTest('dbscan: rows that still lack neighbours meet the later chunks of points', async () => {
  // Equal rows are 2,000 apart, and a chunk has 4,096 points. The last 1,000 positions have only two rows.
  const positions = upTo(5000).map((i) => i % 2000);
  const rows = positions.map((x) => upTo(20).map((j) => 1 + ((x >> j) & 1)));
  const model = await new DBSCAN({ eps: 0.5, minSamples: 3, threads: 1 }).fit(rows);
  assert.is(model.coreSampleIndices.length, 3000);
  allClose(
    model.labels,
    positions.map((x) => (x < 1000 ? x : -1)),
    0,
    'labels',
  );
});

test.run();
