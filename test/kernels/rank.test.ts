// assembly/trees/rank.ts: gradients and hessians of all pairs, and NDCG, against the formulas in float64.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { createPrng } from '../../src/base/prng.ts';
import { close, onEveryBuild, type Lab } from '../helpers/lab.ts';

const sizes = [1, 2, 5, 12, 7, 4];
const starts = sizes.reduce((all, size) => [...all, all.at(-1) + size], [0]);
const rows = starts.at(-1);
const prng = createPrng(8);
/** The last group has no gain. */
const grades = Array.from({ length: rows }, (_, i) => (i < starts[5]! ? prng.below(4) : 0));
const scores = Array.from({ length: rows }, () => Math.fround(4 * prng.uniform() - 2));
const weights = Array.from({ length: rows }, () => 1 + prng.below(3));

const gain = (row: number) => 2 ** grades[row]! - 1;
const discount = (place: number, top: number) => (place < top ? 1 / Math.log2(place + 2) : 0);

function ranked(group: number, top: number) {
  const own = Array.from({ length: sizes[group]! }, (_, i) => starts[group]! + i);
  const computeDcg = (by: (row: number) => number) =>
    [...own]
      .sort((a, b) => by(b) - by(a))
      .reduce((sum, row, place) => sum + gain(row) * discount(place, top), 0);
  const order = [...own].sort((a, b) => scores[b]! - scores[a]!);
  const of = (row: number) => discount(order.indexOf(row), top);
  return { own, ideal: computeDcg(gain), real: computeDcg((row) => scores[row]!), of };
}

/** Groups that have any gain. */
const scoredGroups = sizes.filter((_, group) => ranked(group, 99).ideal > 0).length;

function open(lab: Lab) {
  return {
    starts: lab.input(Int32Array.from(starts)),
    labels: lab.input(Float32Array.from(grades)),
    weights: lab.input(Float32Array.from(weights)),
    scores: lab.input(Float32Array.from(scores)),
  };
}

onEveryBuild('ranking: pairwise gradients are weighted by the change in NDCG', (lab) => {
  for (const top of [1, 3, 20]) {
    lab.reset();
    const places = open(lab);
    const [pairs, sums] = [lab.output(rows * 8), lab.output(new Float64Array(8))];
    const work = lab.output(top * 4 + 13 * 40 + 32);
    const own = [top, 1, places.labels, places.weights, places.scores, 1, 0, pairs] as const;
    lab.kernels.rank_pairs(0, sizes.length, places.starts, ...own, sums, work);
    lab.check(`top ${top}`);
    const found = lab.f32(pairs, 2 * rows);
    let [loss, slopes, curves] = [0, 0, 0];
    sizes.forEach((_, group) => {
      const { own: mine, ideal, real, of } = ranked(group, top);
      if (ideal > 0) loss += 1 - real / ideal;
      for (const i of mine) {
        let [slope, curve] = [0, 0];
        for (const j of ideal > 0 ? mine : []) {
          if (gain(i) === gain(j)) continue;
          const sign = gain(i) > gain(j) ? 1 : -1;
          const delta = Math.abs((gain(i) - gain(j)) * (of(i) - of(j))) / ideal;
          const rho = 1 / (1 + Math.exp(sign * (scores[i]! - scores[j]!)));
          slope -= sign * delta * rho;
          curve += delta * rho * (1 - rho);
        }
        close(found[2 * i]!, weights[i]! * slope, 1e-6, `slope of row ${i}, top ${top}`);
        close(found[2 * i + 1]!, weights[i]! * curve, 1e-6, `curvature of row ${i}, top ${top}`);
        slopes += Math.abs(weights[i]! * slope);
        curves += weights[i]! * curve;
      }
    });
    [loss, scoredGroups, 0, 0, slopes, curves].forEach((wanted, i) =>
      close(lab.f64(sums, 6)[i]!, wanted, 1e-9, `sum ${i}, top ${top}`),
    );
  }
});

onEveryBuild('ranking: held-out groups count only toward the validation score', (lab) => {
  const places = open(lab);
  const [pairs, sums, work] = [
    lab.output(rows * 8),
    lab.output(new Float64Array(8)),
    lab.output(999),
  ];
  const own = [5, 1, places.labels, places.weights, places.scores, 1, 2 ** 32, pairs] as const;
  lab.kernels.rank_pairs(0, sizes.length, places.starts, ...own, sums, work);
  lab.check('held out');
  assert.ok(lab.f32(pairs, 2 * rows).every((x) => x === 0));
  const [loss, count, heldLoss = 0, held] = lab.f64(sums, 6);
  assert.equal([loss, count, held], [0, 0, scoredGroups]);
  const score = lab.output(new Float64Array(2));
  const all = [places.starts, 5, 1, places.labels, places.scores, 4] as const;
  lab.kernels.rank_score(0, sizes.length, ...all, score, work);
  const [ndcg = 0, scored] = lab.f64(score, 2);
  close(ndcg, scoredGroups - heldLoss, 1e-12, 'NDCG');
  assert.is(scored, scoredGroups);
});

onEveryBuild('ranking: equal scores share their gains, also across the cutoff', (lab) => {
  const bounds = lab.input(Int32Array.of(0, 6));
  const labels = lab.input(Float32Array.of(0, 2, 1, 3, 0, 1));
  const tied = lab.input(Float32Array.of(5, 5, 2, 2, 2, 1));
  const [first, second, third] = [0, 1, 2].map((place) => discount(place, 3));
  const expected = (1.5 * (first! + second!) + (8 / 3) * third!) / (7 + 3 * second! + third!);
  for (const ties of [1, 2, 3]) {
    const [score, sums] = [lab.output(new Float64Array(2)), lab.output(new Float64Array(8))];
    const [pairs, work] = [lab.output(48), lab.output(999)];
    lab.kernels.rank_score(0, 1, bounds, 3, ties, labels, tied, 4, score, work);
    lab.kernels.rank_pairs(0, 1, bounds, 3, ties, labels, 0, tied, 1, 0, pairs, sums, work);
    close(lab.f64(score, 1)[0]!, expected, 1e-9, 'NDCG');
    close(lab.f64(sums, 1)[0]!, 1 - expected, 1e-9, 'objective');
  }
});

onEveryBuild('ranking: gradients of sampled rows are quantized in place', (lab) => {
  const pairs = Float32Array.from(
    { length: 2 * rows },
    (_, i) => (i % 2 ? 1 : -2) * Math.abs(scores[i >> 1]!),
  );
  const [unit, all] = [2 ** 20, 2 ** 32];
  const cells = lab.output(pairs);
  lab.kernels.boost_cells(0, rows, 1, 3, all, unit, unit, cells);
  const none = lab.output(pairs);
  lab.kernels.boost_cells(0, rows, 1, 3, 0, unit, unit, none);
  lab.check('cells');
  const found = new BigInt64Array(lab.u8(cells, rows * 8).buffer);
  found.forEach((cell, i) => {
    // Rounded up or down, at random.
    close(Number(cell >> 32n) / unit, pairs[2 * i]!, 1 / unit, `slope of row ${i}`);
    close(Number(cell & 0xffffffffn) / unit, pairs[2 * i + 1]!, 1 / unit, `curvature of row ${i}`);
  });
  assert.ok(lab.u8(none, rows * 8).every((byte) => byte === 0));
});

onEveryBuild('boosting: the lowest bits of the Hessians count the rows that have a cell', (lab) => {
  // Hessian and gradient of three rows, for two trees.
  const cells = lab.output(Int32Array.of(9, 9, 5, -3, 0, 0, 9, 9, 0, -1, 7, 2));
  assert.is(lab.kernels.boost_mark_rows(1, 3, 3, 2, 4, cells), 113);
  lab.check('cells');
  assert.equal([...lab.i32(cells, 12)], [9, 9, 81, -3, 0, 0, 9, 9, 1, -1, 113, 2]);
});

test.run();
