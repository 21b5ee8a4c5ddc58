// assembly/models/kmeans.ts, against distances in double precision.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { allClose, close, noise, onEveryBuild, same, type Lab } from '../helpers/lab.ts';
import { listRowPairs, placeRows, randomRows, storages } from '../helpers/samples.ts';

const count = 11;
const columns = 21;
const K = 5;
const rowBytes = 32;
const unknown = Infinity;

const rows = randomRows({ count, columns, classes: 2, seed: 4, ink: 0.95 });
const X = Array.from({ length: count }, (_, i) => {
  const row = new Float64Array(columns);
  for (const [j, x] of listRowPairs(rows, i)) row[j] = x;
  return row;
});
const scales = Float32Array.from(noise(columns, 8), (x) => Math.abs(x) + 0.5);
const mean = Float32Array.from(
  { length: columns },
  (_, j) => X.reduce((sum, x) => sum + x[j]!, 0) / count,
);
const square = (a: ArrayLike<number>, b: ArrayLike<number>) =>
  Array.from(a).reduce((sum, x, j) => sum + (scales[j]! * (x - b[j]!)) ** 2, 0);
const drawCentres = (many: number, seed: number) =>
  Float32Array.from(noise(many * columns, seed), Math.abs);
const sliceCentre = (centres: Float32Array, k: number) =>
  centres.subarray(k * columns, (k + 1) * columns);

/** Rows with their norms, and the function that assigns them to centres. */
function open(lab: Lab, storage: (typeof storages)[number]) {
  const { code, directory, scale } = placeRows(lab, rows, storage);
  const [s, m] = [lab.input(scales), lab.input(mean)];
  const norms = lab.output(count * 8);
  const [near, lower] = [lab.output(count * 4), lab.output(count * 4)];
  const nearest = lab.output(new Int32Array(count));
  const work = lab.output(rowBytes + 4 * columns + 2 * (columns + 16) * 4);
  const shared = [code, count, directory, columns, scale] as const;
  lab.kernels.rows_distances(...shared, s, m, norms, work);
  const assign = (centres: Float32Array, first: number, moved: number, sums: number) => {
    const many = centres.length / columns;
    const w = lab.output(new Float32Array(((columns + 3) * rowBytes) / 4));
    lab.kernels.kmeans_weights(many, columns, rowBytes, s, lab.input(centres), w);
    const own = [near, lower, nearest, sums, work] as const;
    lab.kernels.kmeans_assign(...shared, many, rowBytes, w, s, 0, first, moved, ...own);
    return lab.f64(sums, 1)[0]!;
  };
  return { s, norms, near, lower, nearest, assign };
}

for (const storage of storages) {
  onEveryBuild(`kmeans: assigns rows to their nearest centers, ${storage}`, (lab) => {
    const centres = drawCentres(K, 5);
    const { s, norms, near, lower, nearest, assign } = open(lab, storage);
    allClose(
      lab.f64(norms, count),
      X.map((x) => square(x, mean)),
      1e-6,
      'norms',
    );
    const want = X.map((x) =>
      Array.from({ length: K }, (_, k) => square(x, sliceCentre(centres, k))),
    );
    const least = want.map((all) => Math.min(...all));
    const total = least.reduce((sum, x) => sum + x, 0);
    const cells = 1 + K * (columns + 1);
    const sums = lab.output(new Float64Array(cells));
    assign(centres, -1, unknown, sums);
    const own = want.map((all, i) => all.indexOf(least[i]!));
    same(lab.i32(nearest, count), own, 'nearest');
    allClose(lab.f32(near, count), least, 1e-4, 'near');
    lab.f32(lower, count).forEach((bound, i) => {
      const other = Math.min(...want[i]!.filter((_, k) => k !== own[i]));
      assert.ok(bound <= Math.sqrt(other), `bound ${i}: ${bound}, another is at ${other}`);
      assert.ok(bound > 0.99 * Math.sqrt(other), `bound ${i} is of use: ${bound}, ${other}`);
    });
    for (let k = 0; k < K; k++) {
      const members = X.filter((_, i) => own[i] === k);
      const sum = Array.from({ length: columns }, (_, j) =>
        members.reduce((all, x) => all + x[j]!, 0),
      );
      const got = lab.f64(sums + 8 + k * (columns + 1) * 8, columns + 1);
      allClose(got, [...sum, members.length], 1e-9, `sums of centre ${k}`);
    }
    const next = lab.output((K * columns + 1) * 4);
    const place = lab.input(centres);
    lab.kernels.kmeans_step(K, columns, 0, s, place, sums, next);
    close(lab.f64(sums, 1)[0]!, total, 2 ** -22 * total, 'inertia');
    const again = lab.output(new Float64Array(cells));
    assign(centres, -1, 0, again);
    allClose(lab.f64(again, cells), lab.f64(sums, cells), 1e-9, 'nothing moved: rows stay');
    lab.check(storage);
  });

  onEveryBuild(`kmeans: reassigns a row when another center moves closer, ${storage}`, (lab) => {
    const { nearest, assign } = open(lab, storage);
    const sums = lab.output(new Float64Array(1 + K * (columns + 1)));
    const [before, after] = [drawCentres(K, 5), drawCentres(K, 6)];
    assign(before, -1, unknown, sums);
    const moved = Math.max(
      ...Array.from({ length: K }, (_, k) => square(sliceCentre(before, k), sliceCentre(after, k))),
    );
    assign(after, -1, Math.sqrt(moved), sums);
    const want = X.map((x) => {
      const all = Array.from({ length: K }, (_, k) => square(x, sliceCentre(after, k)));
      return all.indexOf(Math.min(...all));
    });
    same(lab.i32(nearest, count), want, 'nearest');
  });

  onEveryBuild(
    `kmeans: assignments update incrementally as centers are added, ${storage}`,
    (lab) => {
      const { near, nearest, assign } = open(lab, storage);
      const [one, other] = [drawCentres(3, 7), drawCentres(4, 9)];
      assign(one, 0, unknown, lab.output(new Float64Array(1)));
      const total = assign(other, 3, unknown, lab.output(new Float64Array(1)));
      const all = [...one, ...other];
      const want = X.map((x) =>
        Array.from({ length: 7 }, (_, k) => square(x, sliceCentre(Float32Array.from(all), k))),
      );
      const least = want.map((distances) => Math.min(...distances));
      allClose(lab.f32(near, count), least, 1e-4, 'near');
      same(
        lab.i32(nearest, count),
        want.map((distances, i) => distances.indexOf(least[i]!)),
        'nearest',
      );
      const sum = least.reduce((a, b) => a + b, 0);
      close(total, sum, 1e-4, 'sum');
    },
  );

  onEveryBuild(`row_dense expands a row to dense floats, ${storage}`, (lab) => {
    const { code, directory, scale } = placeRows(lab, rows, storage);
    const [to, work] = [lab.output(columns * 4), lab.output(2 * (columns + 16) * 4)];
    lab.kernels.row_dense(code, directory + 16 * 3, columns, scale, to, work);
    same(lab.f32(to, columns), X[3]!, 'row');
    lab.check(storage);
  });
}

onEveryBuild(
  'kmeans: sparse rows with large offsets are assigned correctly despite f32 rounding',
  (lab) => {
    const values = Float32Array.from({ length: 8 }, (_, i) => 50_000.25 + ((3 * i) % 8));
    const [index, at] = [lab.input(Int32Array.of(1)), lab.input(values)];
    const directory = lab.input(
      Int32Array.from([...values.keys()].flatMap((i) => [index, at + 4 * i, 1, 0])),
    );
    const centres = lab.input(
      Float32Array.from([...values.keys()].flatMap((k) => [0.5, 50_000 + k])),
    );
    const [s, w] = [lab.input(Float32Array.of(1, 1)), lab.output(5 * rowBytes)];
    const [near, lower, nearest] = [lab.output(32), lab.output(32), lab.output(32)];
    const outputs = [
      near,
      lower,
      nearest,
      lab.output(new Float64Array(25)),
      lab.output(rowBytes + 152),
    ] as const;
    lab.kernels.kmeans_weights(8, 2, rowBytes, s, centres, w);
    for (const moved of [unknown, 0]) {
      lab.kernels.kmeans_assign(2, 8, directory, 2, 1, 8, rowBytes, w, s, 0, -1, moved, ...outputs);
      same(lab.i32(nearest, 8), [0, 3, 6, 1, 4, 7, 2, 5], 'nearest');
      same(lab.f32(near, 8), new Float32Array(8).fill(0.25 ** 2 + 0.5 ** 2), 'near');
    }
    lab.check('far');
  },
);

onEveryBuild(
  'kmeans: centers move to their cluster means, and an empty cluster stays put',
  (lab) => {
    const s = lab.input(Float32Array.of(1, 1));
    const centres = lab.input(Float32Array.of(0, 0, 7, 8));
    const sums = lab.input(Float64Array.of(50, 6, 8, 2, 0, 0, 0));
    const next = lab.output(20);
    assert.is(lab.kernels.kmeans_step(2, 2, 0, s, centres, sums, next), 50);
    same(lab.f32(next, 5), [3, 4, 7, 8, 5], 'centres, and how far one went');
    assert.is(lab.kernels.kmeans_step(2, 2, 0.5, s, centres, sums, next), 37.5);
    same(lab.f32(next, 5), [4.5, 6, 7, 8, 7.5], 'centres that overshoot');
    lab.check('step');
  },
);

onEveryBuild('f32_draw samples in proportion to weight and never picks a zero weight', (lab) => {
  const x = lab.input(Float32Array.of(0, 2, 0, 1, 0));
  const draws = [0, 1.9, 2, 2.9, 3, 9].map((share) => lab.kernels.f32_draw(5, x, 0, share));
  assert.equal(draws, [1, 1, 3, 3, 3, 3]);
});

onEveryBuild('kmeans: the sparse rows of one cluster are summed, and their sums moved', (lab) => {
  const entries = [
    [1, 0, 2],
    [7, 7, 0],
    [0, 0, 4],
  ].flatMap((row) => {
    const [entry, pairs] = [
      lab.input(Int32Array.of(lab.input(Float32Array.from(row)))),
      lab.output(8 * 19),
    ];
    return [pairs, pairs + 4 * 19, lab.kernels.row_pairs(1, entry, 3, 1, pairs), 0];
  });
  const rows = [
    3,
    lab.input(Int32Array.from(entries)),
    3,
    5,
    lab.input(Int32Array.of(5, 0, 5)),
  ] as const;
  const [from, to] = [lab.output(new Float64Array(4)), lab.output(new Float64Array(4).fill(1))];
  lab.kernels.kmeans_sum_cluster(...rows, lab.input(Float64Array.of(2, 9, 3)), from);
  lab.kernels.kmeans_move_sums(...rows, from, to);
  lab.check('sums');
  assert.equal([...lab.f64(from, 4), ...lab.f64(to, 4)], [0, 0, 0, 0, 3, 1, 17, 6]);
});

test.run();
