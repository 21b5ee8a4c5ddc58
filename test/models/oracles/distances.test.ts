// Nearest neighbours against brute force, k-means against plain Lloyd iterations, and dml against its convex form.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { allClose, close } from '../../helpers/lab.ts';
import { minimize } from '../../oracle/convex.ts';
import { defineFamily } from './families.ts';
import {
  average,
  chunk,
  drawRows,
  fit,
  measureColumns,
  toClasses,
  writeLines,
  writeTable,
  type Row,
} from './fit.ts';

const oracleTest = defineFamily('distances');

type Vector = readonly number[];

/** The Euclidean distance, of standardized columns if the options ask for that. */
function createDistance(rows: readonly Row[], options = '') {
  const units = measureColumns(rows).map(({ deviation }) =>
    options.includes('--standardize') ? deviation : 1,
  );
  return (a: Vector, b: Vector) => Math.hypot(...a.map((x, j) => (x - b[j]!) / units[j]!));
}

/** Few columns are searched with a k-d tree, and many with matrix products. `edge` is the distance of neighbour k + 1. */
const votes: readonly (readonly [
  options: string,
  columns: number,
  vote: (d: number, edge: number) => number,
])[] = [
  ['--weights uniform --no-standardize', 3, () => 1],
  ['--weights distance --no-standardize', 40, (d) => 1 / d],
  ['--weights triangular --standardize', 3, (d, edge) => Math.max(1e-3, 1 - d / edge)],
];

for (const [options, columns, vote] of votes) {
  oracleTest(`neighbours ${options}: matches a brute-force search`, async () => {
    // Fractional weights only scale the votes.
    const rows = drawRows(50, columns).map((row, i) => ({ ...row, w: 0.5 + i / 47 }));
    const queries = drawRows(15, columns, 2);
    const findVoters = (known: readonly Row[], query: Row) => {
      const distance = createDistance(known, options);
      const sorted = known
        .filter((row) => row !== query)
        .map((row) => ({ ...row, d: distance(row.x, query.x) }))
        .sort((a, b) => a.d - b.d);
      return sorted.slice(0, 4).map((row) => ({ ...row, w: row.w * vote(row.d, sorted[4]!.d) }));
    };
    const estimate = (known: readonly Row[], row: Row) =>
      average(findVoters(known, row), ({ y }) => y);
    const command = `neighbours --n-neighbors 4 ${options}`;
    const model = await fit(command, rows);
    allClose(
      (await model.predict(queries)).flat(),
      queries.map((row) => estimate(rows, row)),
      1e-4,
      'means',
    );
    // With fractional weights, the objective is an estimate from resampled rows.
    const plain = rows.map((row) => ({ ...row, w: 1 }));
    const error = average(plain, (row) => (row.y - estimate(plain, row)) ** 2);
    close((await fit(command, plain)).objective, error, 1e-4, 'leave-one-out error');
    const prior = options.includes('triangular') ? 0.2 : 0;
    const labelled = toClasses(rows, 3);
    const shares = queries.flatMap((row) =>
      upTo(3).map(
        (k) =>
          (4 * average(findVoters(labelled, row), ({ y }) => Number(y === k)) + prior / 3) /
          (4 + prior),
      ),
    );
    allClose(
      (await (await fit(command, labelled)).predict(toClasses(queries, 3))).flat(),
      shares,
      1e-4,
      'probabilities',
    );
  });
}

function runLloyd(rows: readonly Row[], initial: readonly Vector[], options: string) {
  const distance = createDistance(rows, options);
  let [centres, labels] = [initial, [] as number[]];
  for (let pass = 0; pass < 30; pass++) {
    labels = rows
      .map(({ x }) => centres.map((centre) => distance(x, centre)))
      .map((d) => d.indexOf(Math.min(...d)));
    centres = centres.map((_, k) =>
      measureColumns(rows.filter((__, i) => labels[i] === k)).map(({ mean }) => mean),
    );
  }
  const inertia = rows.reduce(
    (total, { x, w }, i) => total + w * distance(x, centres[labels[i]!]!) ** 2,
    0,
  );
  return { centres, labels, inertia };
}

for (const options of ['--no-standardize', '--standardize']) {
  oracleTest(`kmeans ${options}: matches Lloyd's algorithm from the same centers`, async () => {
    const rows = drawRows(60, 3);
    const initial = rows.slice(0, 4).map(({ x }) => x);
    const path = writeTable(rows.slice(0, 4));
    const model = await fit(`kmeans --centers ${path} --tol 0 ${options}`, rows);
    const { centres, labels, inertia } = runLloyd(rows, initial, options);
    close(model.objective, inertia, 1e-5 * inertia, 'inertia');
    assert.equal((await model.predict()).flat(), labels);
    allClose(model.tensor('centres'), centres.flat(), 1e-5, 'centers');
  });
}

for (const options of ['--init parallel', '--init k-means++', '--batch-size 20']) {
  oracleTest(`kmeans ${options}: finds the weighted means of separated clusters`, async () => {
    const rows = drawRows(60, 3).map((row, i) => ({
      ...row,
      x: row.x.map((x, j) => x + 30 * Number(i % 4 === j)),
    }));
    const model = await fit(`kmeans --n-clusters 4 --no-standardize ${options}`, rows);
    const { centres, inertia } = runLloyd(
      rows,
      rows.slice(0, 4).map(({ x }) => x),
      options,
    );
    const sort = (list: readonly Vector[]) => list.toSorted((a, b) => a[0]! - b[0]!).flat();
    close(model.objective, inertia, 1e-4 * inertia, 'inertia');
    allClose(sort(chunk(model.tensor('centres'), 3)), sort(centres), 1e-4, 'centers');
  });
}

oracleTest('dml: reaches the minimum over all positive semidefinite metrics', async () => {
  const rows = toClasses(drawRows(24, 2), 2).map((row) => ({ ...row, w: 1 }));
  const pairs = rows.flatMap((_, i) => upTo(i).map((j) => [i, j] as const));
  const similar = pairs.filter(([i, j]) => rows[i]!.y === rows[j]!.y);
  const dissimilar = pairs.filter((pair) => !similar.includes(pair)).slice(0, 70);
  const objective = (square: (pair: readonly [number, number]) => number) =>
    sumBy(similar, square) / similar.length +
    (3 * sumBy(dissimilar, (pair) => Math.max(0, 2 - square(pair)))) / dissimilar.length;
  // The objective is convex in M = LᵀL. An exact penalty keeps its smaller eigenvalue from being negative.
  const minimum = minimize(([a = 0, b = 0, c = 0]) => {
    const value = objective(([i, j]) => {
      const [u = 0, v = 0] = rows[i]!.x.map((x, k) => x - rows[j]!.x[k]!);
      return a * u * u + 2 * b * u * v + c * v * v;
    });
    return value + 10 * Math.max(0, Math.hypot(a - c, 2 * b) - a - c);
  }, 3);
  const [near, far] = [similar, dissimilar].map((list) =>
    writeLines(
      list.map((pair) => pair.join(' ')),
      'txt',
    ),
  );
  const model = await fit(
    `dml --similar ${near} --dissimilar ${far} --lambda 3 --margin 2 --tol 1e-7`,
    rows,
  );
  const [codes, distance] = [await model.predict(), createDistance(rows)];
  close(
    objective(([i, j]) => distance(codes[i]!, codes[j]!) ** 2),
    model.objective,
    1e-4,
    'objective of the codes',
  );
  close(model.objective, minimum, 1e-3 * minimum, 'minimum');
});

test.run();
