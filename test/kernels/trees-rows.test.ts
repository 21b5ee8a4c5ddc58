// assembly/trees, row by row: a few rows, dense and sparse, against results written out here.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { close, onEveryBuild, type Lab } from '../helpers/lab.ts';

const cells = [
  [1, 0, 2],
  [0, 3, 2],
  [4, 0, NaN],
  [1, 9, 0],
  [0, 0, 7],
];
const [n, d] = [cells.length, 3];
const labels = [0, 1, 1, 0, 1];
const storages = { dense: 1, sparse: 2 } as const;

/** The directory of the rows; targets are i32, or f32 where `numbers` are given. */
function directory(lab: Lab, storage: number, numbers?: readonly number[]): number {
  const entries = new Int32Array(4 * n);
  cells.forEach((row, i) => {
    const own = row.map((x, j) => [j, x] as const).filter(([, x]) => x !== 0);
    const place =
      storage === storages.dense
        ? [lab.input(Float32Array.from(row)), 0, 0]
        : [
            lab.input(Int32Array.from(own, ([j]) => j)),
            lab.input(Float32Array.from(own, ([, x]) => x)),
            own.length,
          ];
    entries.set([...place, labels[i]!], 4 * i);
  });
  numbers?.forEach((y, i) => (new Float32Array(entries.buffer)[4 * i + 3] = y));
  return lab.input(entries);
}

for (const [name, storage] of Object.entries(storages)) {
  onEveryBuild(`trees: values, bins and weights are extracted from ${name} rows`, (lab) => {
    const rows = directory(lab, storage);
    const own = [0, 1, 2].map((j) => cells.map((row) => row[j]!).filter((x) => x !== 0));
    const ends = lab.output(Int32Array.of(0, own[0]!.length, own[0]!.length + own[1]!.length));
    const values = lab.output(own.flat().length * 4);
    lab.kernels.trees_values(storage, n, n, 0, n, rows, 1, 0, d, ends, values);
    assert.equal([...lab.f32(values, own.flat().length)], own.flat());

    const cuts = new Float32Array(3 * 256).fill(Infinity);
    cuts.set([0.5, 2]);
    cuts.set([1, 5], 512);
    const [bins, work] = [lab.output(n * d), lab.output(256)];
    const kinds = lab.input(Int32Array.of(3, -6, 3));
    const table = lab.input(cuts);
    lab.kernels.trees_bins(storage, n, rows, d, 1, kinds, table, n, 0, 1, bins, work);
    assert.equal([...lab.u8(bins, n * d)], [1, 0, 2, 1, 0, 0, 3, 0, 255, 0, 1, 1, 255, 0, 2]);
    const [interleaved, copy] = [lab.output(n * 4), lab.output(n * d)];
    lab.kernels.trees_bins(storage, n, rows, d, 1, kinds, table, n, 0, 2, interleaved, work);
    lab.kernels.trees_transpose(2, d, n, 0, 2, interleaved, copy);
    lab.kernels.trees_transpose(n - 2, d, n, 2, 2, interleaved, copy);
    assert.equal(lab.u8(copy, n * d), lab.u8(bins, n * d));

    const classes = lab.input(Float32Array.of(2, 10));
    const weights = lab.output(Float32Array.of(1, 0, 4, -3, NaN));
    lab.kernels.trees_weights(n, lab.input(Int32Array.from(labels)), classes, weights);
    assert.equal([...lab.f32(weights, n)], [2, 0, 40, 0, 0]);
    lab.check(name);
  });

  // compiled-trees.test.ts scores sparse rows.
  if (storage === storages.sparse) continue;
  onEveryBuild(`trees_score returns the leaf values for ${name} rows`, (lab) => {
    const rows = directory(lab, storage);
    const nodes = new Int32Array(12);
    const floats = new Float32Array(nodes.buffer);
    nodes.set([0, 0, 1, 0, -1, 0, 0, 0, -1, 0, 0, 0]);
    [floats[1], floats[5], floats[9]] = [0.5, 10, 20];
    const scores = lab.output(new Float32Array(2 * n));
    const [starts, tree, words] = [new Int32Array(2), nodes, new Int32Array(4)].map((all) =>
      lab.input(all),
    );
    lab.kernels.trees_score(
      storage,
      n,
      rows,
      d,
      1,
      1,
      1,
      starts!,
      tree!,
      words!,
      0,
      0,
      0,
      scores,
      lab.output(16 + 4 * n + 4 * (n + 2) * (d + 16)),
    );
    lab.check(name);
    assert.equal([...lab.f32(scores, 2 * n)], [20, 1, 10, 1, 20, 1, 20, 1, 10, 1]);
  });
}

onEveryBuild('trees: a sample of f32 rows keeps its zeros', (lab) => {
  const values = lab.output(4 * 2 * d);
  lab.kernels.trees_sample(n, 2, 0, 2, directory(lab, storages.dense), 2, d, 2, values);
  assert.equal([...lab.f32(values, 2 * d)], [2, 8, 0, 0, 4, NaN]);
  lab.check('sample');
});

onEveryBuild('trees: the last of 2^31 − 1 rows are sampled by their global numbers', (lab) => {
  const [rows, sample] = [2 ** 31 - 1, 2_000_000];
  // The last sampled row is the third of the index.
  const first = Number((BigInt(sample - 1) * BigInt(rows)) / BigInt(sample)) - 2;
  const index = (directory(lab, storages.dense) - 16 * first) >>> 0;
  const [all, nonzero, end] = [lab.output(4 * d), lab.output(4), lab.output(new Int32Array(1))];
  lab.kernels.trees_sample(rows, sample, sample - 1, sample, index, 1, d, 1, all);
  lab.kernels.trees_values(
    storages.dense,
    rows,
    sample,
    sample - 1,
    sample,
    index,
    1,
    0,
    1,
    end,
    nonzero,
  );
  assert.equal([...lab.f32(all, d), ...lab.f32(nonzero, 1)], [4, 0, NaN, 4]);
});

onEveryBuild('forests: the listed draws are the counted ones', (lab) => {
  for (const ends of [0, lab.input(Float64Array.of(1, 1, 4, 4.5, 9))]) {
    const seed = () => lab.output(Int32Array.of(3, 4));
    const [first, second, counts, rows] = [seed(), seed(), lab.output(4 * n), lab.output(4 * 30)];
    lab.kernels.forest_draw(n, 30, first, ends, 0, counts, lab.output(1));
    lab.kernels.forest_list_draws(n, 30, second, ends, rows);
    const listed = cells.map((_, i) => lab.i32(rows, 30).filter((row) => row === i).length);
    assert.equal([...listed, ...lab.i32(second, 2)], [...lab.i32(counts, n), ...lab.i32(first, 2)]);
  }
  lab.check('draws');
});

onEveryBuild(
  'trees: hashed and sorted values give the same cuts, with or without their zeros',
  (lab) => {
    const cut = (values: Float32Array, zeros: number) => {
      lab.reset();
      const [cuts, work] = [lab.output(1024), lab.output(12 * (values.length + 1) + 8192)];
      const bins = lab.kernels.trees_cuts(
        values.length,
        lab.output(values),
        zeros,
        255,
        cuts,
        work,
      );
      lab.check('cuts');
      return [bins, ...lab.f32(cuts, 256)];
    };
    const pad = (values: Float32Array, x: number) =>
      Float32Array.from({ length: values.length + 20_000 }, (_, i) => values[i] ?? x);
    for (const distinct of [7, 4095, 4096]) {
      // Only the padded values are enough for the hash table.
      const values = Float32Array.from({ length: 30_000 }, (_, i) => (i % distinct) - 2.5);
      assert.equal(cut(pad(values, 0), 0), cut(values, 20_000));
      assert.equal(cut(pad(values, NaN), 900), cut(values, 900));
    }
  },
);

onEveryBuild('trees: votes convert to classes, and scores to regression predictions', (lab) => {
  const rows = directory(lab, storages.dense);
  const votes = [3, 1, 4, 1, 3, 4, 4, 0, 4, 2, 0, 2, 0, 0, 0];
  const [shares, best, sums] = [
    lab.output(8 * n),
    lab.output(4 * n),
    lab.output(new Float64Array(4)),
  ];
  const scores = lab.input(Float32Array.from(votes));
  lab.kernels.trees_classes(n, rows, 2, 2, 0, 0.5, scores, shares, best, sums);
  assert.equal([...lab.f32(shares, 8)], [0.75, 0.25, 0.25, 0.75, 1, 0, 1, 0]);
  assert.equal([...lab.i32(best, 4)], [0, 1, 0, 0]);
  const [loss, ...counts] = lab.f64(sums, 4);
  // A class without votes counts as half a vote of four.
  close(loss!, -2 * Math.log(0.75) - Math.log(0.125), 1e-12, 'loss');
  assert.equal(counts, [4, 1, 4], 'known, wrong, judged');
  const clipped = lab.output(new Float64Array(4));
  lab.kernels.trees_classes(n, rows, 2, 2, 0, 0, scores, shares, best, clipped);
  close(lab.f64(clipped, 1)[0]!, -2 * Math.log(0.75) + 52 * Math.LN2, 1e-12, 'log loss');

  const ys = [1, 2, 3, 4, 5];
  const targets = directory(lab, storages.dense, ys);
  const said = lab.input(Float32Array.from(ys.flatMap((y) => [2 * y, 1])));
  const [numbers, errors] = [lab.output(8 * n), lab.output(new Float64Array(4))];
  lab.kernels.trees_numbers(n, targets, 3, 0.5, said, 0, numbers, errors);
  lab.check('numbers');
  assert.equal(
    [...lab.f64(numbers, n)],
    ys.map((y) => 0.5 + 2 * y),
  );
  const squares = ys.reduce((sum, y) => sum + (y + 0.5) ** 2, 0);
  assert.equal([...lab.f64(errors, 4)], [squares, 15, 55, 5]);
});

onEveryBuild('boosting: the error of a held-out row counts in full only up to a limit', (lab) => {
  assert.equal(
    [3, 4, 8, Infinity].map((loss) => lab.kernels.bound_loss(loss, 4)),
    [3, 4, 6, 8],
  );
  const rows = 150;
  const column = (cell: (row: number) => number) =>
    Float32Array.from({ length: rows }, (_, i) => cell(i));
  const [ys, weights, scores] = [
    column((i) => i % 11),
    column((i) => i % 3),
    column((i) => i / 100),
  ];
  const marks = Uint8Array.from({ length: rows + 4 }, (_, i) => Number(i % 4 === 1));
  const [y, w, s, held] = [ys, weights, scores, marks].map((values) => lab.input(values));
  for (const isExp of [0, 1]) {
    let expected = 0;
    for (let i = 5; i < rows; i += 4) {
      const score = 0.5 + scores[i]!;
      const loss = (ys[i]! - (isExp ? Math.exp(score) : score)) ** 2 / 2;
      expected += weights[i]! * (loss <= 4 ? loss : 8 - 16 / loss);
    }
    const work = lab.output(3072);
    const total = lab.kernels.boost_bounded_error(
      3,
      rows,
      isExp,
      y!,
      w!,
      s!,
      1,
      -held!,
      0.5,
      4,
      work,
    );
    lab.check('bounded error');
    close(total, expected, 1e-9, 'error');
  }
});

onEveryBuild('boosting: scores are initialized, then updated with leaf values', (lab) => {
  const ys = [1, 2, 3, 4, 5];
  const weights = lab.input(Float32Array.of(1, 2, 3, 4, 5));
  const [byClass, moments] = [lab.output(new Float64Array(2)), lab.output(new Float64Array(3))];
  const targets = lab.input(Float32Array.from(ys));
  lab.kernels.boost_prior(0, n, 2, lab.input(Int32Array.from(labels)), weights, 1, 0, byClass);
  lab.kernels.boost_prior(0, n, 0, targets, weights, 1, 0, moments);
  assert.equal([...lab.f64(byClass, 2)], [5, 10]);
  assert.equal([...lab.f64(moments, 3)], [15, 55, 225]);

  const scores = lab.output(8 * n);
  const prior = lab.input(Float32Array.of(0.5, -1));
  lab.kernels.boost_start(0, n, 2, prior, 0, scores);
  const rows = lab.output(4 * n);
  lab.kernels.boost_rows(1, 4, rows);
  assert.equal([...lab.i32(rows, 3)], [1, 2, 3]);
  lab.kernels.boost_add(3, rows, 2, 2, 1, scores);
  assert.equal([...lab.f32(scores, 2 * n)], [0.5, -1, 0.5, 1, 0.5, 1, 0.5, 1, 0.5, -1]);
  const model = lab.input(Float32Array.from({ length: 3 * n }, (_, i) => i));
  lab.kernels.boost_start(2, 3, 2, prior, model, scores);
  assert.equal([...lab.f32(scores + 16, 2)], [6, 7]);

  // y − base − score: 0 … 4, and steps of 1 from 1 on.
  const [spread, still] = [lab.output(258 * 8), lab.input(new Float32Array(n))];
  const all = lab.input(Int32Array.of(0, 1, 2, 3, 4));
  const pairs = lab.input(
    Int32Array.from({ length: 2 * n }, (_, i) => (i % 2 === 0 ? 10 + i : -7)),
  );
  lab.kernels.boost_spread(n, all, pairs, targets, still, 1, 1, 1, spread);
  lab.check('scores');
  assert.equal([...lab.i32(spread, 12)], [10, 0, 12, 0, 14, 0, 16, 0, 18, 0, 0, 0]);
});

onEveryBuild('boosting: a split partitions the rows stably', (lab) => {
  const bins = lab.input(Uint8Array.of(3, 0, 255, 7, 2, 255, 1, 9));
  const order = Int32Array.of(7, 6, 5, 4, 3, 2, 1, 0);
  const set = new Int32Array(8);
  set[0] = (1 << 9) | (1 << 3);
  for (const [missingLeft, sets, left, right] of [
    [0, 0, [6, 4, 1], [7, 5, 3, 2, 0]],
    [1, 0, [6, 5, 4, 2, 1], [7, 3, 0]],
    [0, lab.input(set), [7, 0], [6, 5, 4, 3, 2, 1]],
  ] as const) {
    const [rows, spare] = [lab.output(order), lab.output(order.byteLength)];
    const count = lab.kernels.boost_part(8, rows, bins, 1, 2, missingLeft, sets, spare);
    assert.is(count, left.length);
    assert.equal([...lab.i32(rows, 8)], [...left, ...right]);
  }
  lab.check('rows');
});

onEveryBuild('boosting: partitioning matches Array.filter for any number of rows', (lab) => {
  const codes = Uint8Array.from({ length: 80 }, (_, i) => (i % 7 === 3 ? 255 : (i * 101) % 255));
  const bins = lab.input(codes);
  for (let count = 1; count <= 40; count++) {
    const [bin, missingLeft] = [[0, 130, 254][count % 3]!, count % 2];
    const order = Int32Array.from({ length: count }, (_, i) => count - 1 - i);
    const isLeft = (row: number) =>
      codes[2 * row] === 255 ? missingLeft === 1 : codes[2 * row]! <= bin;
    const [rows, spare] = [lab.output(order), lab.output(order.byteLength)];
    const left = lab.kernels.boost_part(count, rows, bins, 2, bin, missingLeft, 0, spare);
    const parted = [...order.filter(isLeft), ...order.filter((row) => !isLeft(row))];
    assert.equal([left, ...lab.i32(rows, count)], [order.filter(isLeft).length, ...parted]);
  }
  lab.check('rows');
});

onEveryBuild('boosting: a categorical split respects every bit of its category set', (lab) => {
  const order = Int32Array.from({ length: 259 }, (_, i) => i);
  const bins = lab.input(Uint8Array.from(order));
  for (const [missingLeft, factor] of [
    [0, 0x9e3779b1],
    [1, 0x05ebca6b],
  ] as const) {
    const set = Int32Array.from({ length: 8 }, (_, i) => Math.imul(i + 1, factor));
    const isLeft = (row: number) =>
      row === 255 ? missingLeft === 1 : ((set[(row >> 5) % 8]! >> row) & 1) === 1;
    const [rows, spare] = [lab.output(order), lab.output(order.byteLength)];
    lab.kernels.boost_part(order.length, rows, bins, 1, 0, missingLeft, lab.input(set), spare);
    assert.equal(
      [...lab.i32(rows, order.length)],
      [...order.filter(isLeft), ...order.filter((row) => !isLeft(row))],
    );
  }
  lab.check('rows');
});

onEveryBuild('trees: dense numbers reach each of 255 bins, and are sampled evenly', (lab) => {
  const values = [NaN, -Infinity, Infinity, ...Array.from({ length: 520 }, (_, i) => i / 2 - 2)];
  const at = lab.input(Float32Array.from(values));
  const rows = lab.input(Int32Array.from(values.flatMap((_, i) => [at + 4 * i, 0, 0, 0])));
  const cuts = Float32Array.from({ length: 256 }, (_, i) => (i < 254 ? i : Infinity));
  const [count, bins] = [values.length, lab.output(values.length)];
  const kinds = lab.input(Int32Array.of(255));
  lab.kernels.trees_bins(
    1,
    count,
    rows,
    1,
    1,
    kinds,
    lab.input(cuts),
    count,
    0,
    1,
    bins,
    lab.output(256),
  );
  assert.equal(
    [...lab.u8(bins, count)],
    values.map((x) => (Number.isNaN(x) ? 255 : cuts.findIndex((cut) => x <= cut))),
  );
  const sample = Array.from({ length: 300 }, (_, i) => values[Math.floor((i * count) / 300)]!);
  const expected = sample.slice(2).filter((x) => x !== 0);
  const found = lab.output(4 * expected.length);
  lab.kernels.trees_values(
    1,
    count,
    300,
    2,
    300,
    rows,
    1,
    0,
    1,
    lab.output(new Int32Array(1)),
    found,
  );
  assert.equal([...lab.f32(found, expected.length)], expected);
  lab.check('bins');
});

test.run();
