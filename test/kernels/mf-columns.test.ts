// assembly/models/mf-columns.ts and mf-near.ts, and the kernels of mf-rows.ts besides mf_rows: ratings by rows, first
// values, moments, errors, the best of many.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allClose, floats, integers, onEveryBuild, createTestPrng, same } from '../helpers/lab.ts';
import { runOrder } from '../helpers/ratings.ts';
import { gamma, sum, U64 } from '../oracle/rounding.ts';

const others = 7;
const dot = (a: readonly number[], c: readonly number[]) => sum(a.map((v, k) => v * c[k]!));

onEveryBuild('mf_order splits unshuffled IDs into partitions of equal cost', (lab) => {
  for (const [n, G] of [1, 2, 3, 17, 400].flatMap((n) => [1, 4, 64].map((G) => [n, G] as const))) {
    lab.reset();
    const counts = integers(n, 20, createTestPrng(n)).map((count, id) => (id === 0 ? 90 : count));
    const { rank, order, sorted, starts: bounds } = runOrder(lab, counts, G, 0, 8).values;
    lab.check(`n=${n} G=${G}`);
    const ids = Int32Array.from(counts, (_, id) => id);
    same(rank, ids, 'rank is the id');
    same(order, ids, 'and so is its order');
    same(sorted, counts, 'counts stay');
    assert.is(bounds[0], 0);
    assert.is(bounds[G], n);
    const cost = (id: number) => counts[id]! + 8;
    const total = sum(Array.from(counts, (_, id) => cost(id)));
    for (let g = 0; g < G; g++) {
      let weight = 0;
      for (let id = bounds[g]!; id < bounds[g + 1]!; id++) weight += cost(id);
      // A part begins at the first id at or after its share: off by less than one id.
      assert.ok(Math.abs(weight - total / G) <= 98, `n=${n} G=${G} part ${g}: ${weight}`);
    }
  }
});

onEveryBuild(
  'mf_row_starts, mf_place_rows: keep input order within a row, pilot sample first',
  (lab) => {
    for (const [count, every] of [0, 1, 7, 500].flatMap((n) =>
      [1, 3].map((e) => [n, e] as const),
    )) {
      lab.reset();
      const prng = createTestPrng(count);
      const [rows, others, firstRow] = [9, 13, 40];
      const row = integers(count, rows, prng).map((r) => r + firstRow);
      const other = integers(count, others, prng);
      const values = floats(count, prng);
      const parts = integers(others, 5, prng);
      const counts = new Int32Array(rows);
      row.forEach((r) => (counts[r - firstRow] = counts[r - firstRow]! + 1));
      const [starts, cursors] = [lab.output((rows + 1) * 4), lab.output(rows * 4)];
      lab.kernels.mf_row_starts(rows, lab.input(counts), starts, cursors);
      const [ids, out] = [lab.output(count * 4), lab.output(count * 4)];
      const [rowAt, otherAt, valueAt] = [lab.input(row), lab.input(other), lab.input(values)];
      const partAt = lab.input(parts);
      const ends: number[][] = [];
      for (let which = 0; which < (every > 1 ? 2 : 1); which++) {
        lab.kernels.mf_place_rows(
          count,
          firstRow,
          0.5,
          every,
          which,
          rowAt,
          otherAt,
          valueAt,
          partAt,
          cursors,
          ids,
          out,
        );
        ends.push([...lab.i32(cursors, rows)]);
      }
      lab.check(`count=${count} every=${every}`);
      for (let r = 0; r < rows; r++) {
        const mine = [...row.keys()].filter((j) => row[j] === r + firstRow);
        const early = (j: number) => parts[other[j]!]! % every === 0;
        const want = [...mine.filter(early), ...mine.filter((j) => !early(j))];
        const start = lab.i32(starts, rows + 1)[r]!;
        assert.is(ends.at(-1)[r], start + mine.length);
        assert.is(ends[0]![r], start + mine.filter(early).length);
        want.forEach((j, place) => {
          assert.is(lab.i32(ids, count)[start + place], other[j]);
          assert.is(lab.f32(out, count)[start + place], Math.fround(values[j]! - 0.5));
        });
      }
    }
  },
);

onEveryBuild('mf_confidence computes √weight and target, both 0 for non-positive counts', (lab) => {
  const counts = Float32Array.of(3, 0, 0.25, 1000, -2);
  const [values, weights] = [lab.output(counts), lab.output(counts.length * 4)];
  lab.kernels.mf_confidence(counts.length, 0.5, values, weights);
  lab.check('confidence');
  counts.forEach((count, j) => {
    const w = count > 0 ? count / 2 : 0;
    assert.is(lab.f32(weights, 5)[j], Math.fround(Math.sqrt(w)));
    assert.is(lab.f32(values, 5)[j], w > 0 ? Math.fround((1 + w) / Math.sqrt(w)) : 0);
  });
});

onEveryBuild('mf_first_rows initializes small random factors determined by ID', (lab) => {
  for (const [lanes, skip, rank, one] of [
    [4, 0, 3, -1],
    [24, 2, 20, 0],
    [8, 2, 6, 1],
  ] as const) {
    for (const nonNegative of [0, 1]) {
      lab.reset();
      const n = 11;
      const counts = Int32Array.from({ length: n }, (_, id) => id % 3);
      const rowsFor = (ids: Int32Array) => {
        const rows = lab.output(n * lanes * 4);
        lab.kernels.mf_first_rows(
          n,
          lanes,
          skip,
          rank,
          one,
          nonNegative,
          5,
          0.01,
          0.1,
          lab.input(Int32Array.of(...ids, ...ids.map((id) => counts[id]!))),
          rows,
        );
        return lab.f32(rows, n * lanes);
      };
      const ids = Int32Array.from({ length: n }, (_, id) => id);
      const [cells, turned] = [rowsFor(ids), rowsFor(ids.slice().reverse())];
      lab.check(`lanes=${lanes}`);
      for (let id = 0; id < n; id++) {
        for (let lane = 0; lane < lanes; lane++) {
          const value = cells[id * lanes + lane]!;
          assert.is(turned[(n - 1 - id) * lanes + lane], value, 'wherever the row is');
          const factor = lane >= skip && lane < skip + rank;
          if (!factor || id % 3 === 0) assert.is(value, lane === one ? 1 : 0);
          else assert.ok(value !== 0 && value > (nonNegative ? 0 : -0.4) && value < 0.4);
        }
      }
    }
  }
});

onEveryBuild('mf_moments computes Σ x xᵀ', (lab) => {
  for (const [lanes, n] of [
    [4, 1],
    [12, 20],
    [24, 300],
  ] as const) {
    lab.reset();
    const rows = floats(n * lanes, createTestPrng(n));
    const G = lab.output(lanes * lanes * 4);
    lab.kernels.mf_moments(n, lanes * 4, lab.input(rows), G);
    lab.check(`lanes=${lanes}`);
    const want: number[] = [];
    const bounds: number[] = [];
    for (let i = 0; i < lanes; i++) {
      for (let j = 0; j < lanes; j++) {
        const terms = Array.from(
          { length: n },
          (_, row) => rows[row * lanes + i]! * rows[row * lanes + j]!,
        );
        want.push(sum(terms));
        bounds.push(gamma(n + 2) * sum(terms.map(Math.abs)));
      }
    }
    allClose(lab.f32(G, lanes * lanes), want, bounds, `lanes=${lanes}`);
  }
});

onEveryBuild('mf_near renumbers and copies the rows that ratings reference', (lab) => {
  for (const n of [1, 31, 32, 33, 64, 500]) {
    lab.reset();
    const ids = integers(Math.ceil(n / 3), n, createTestPrng(n));
    const wanted = [...new Set(ids)].sort((a, b) => a - b);
    const needs = lab.output(new Int32Array(2 * (Math.floor(n / 32) + 1)));
    const idsAt = lab.output(ids);
    lab.kernels.mf_need(ids.length, idsAt, needs);
    assert.is(lab.kernels.mf_count_needs(n, needs), wanted.length);
    assert.is(lab.kernels.mf_needed(n, needs), wanted.length);
    lab.kernels.mf_near(ids.length, idsAt, needs);
    same(
      lab.i32(idsAt, ids.length),
      ids.map((id) => wanted.indexOf(id)),
      'places among the needed ones',
    );
    // Two of the three words of a row, from the middle on.
    const rows = Int32Array.from({ length: 3 * n }, (_, i) => i);
    const first = Math.floor(n / 2);
    const some = wanted.filter((row) => row >= first);
    const out = lab.output(8 * Math.max(1, some.length));
    lab.kernels.mf_near_rows(first, n, 8, 12, needs, lab.input(rows.slice(3 * first)), out);
    const copied = some.flatMap((row) => [3 * row, 3 * row + 1]);
    assert.equal([...lab.i32(out, copied.length)], copied);
    lab.check(`n=${n}`);
  }
});

onEveryBuild('mf_top returns the top unmasked rows in descending order of score', (lab) => {
  for (const [n, known] of [
    [1, 0],
    [3, 3],
    [8, 2],
    [40, 7],
  ] as const) {
    lab.reset();
    const prng = createTestPrng(n);
    // Small whole numbers: scores are exact, and some are equal.
    const whole = (size: number) => floats(size, prng).map((v) => Math.round(3 * v));
    const [p, rows] = [whole(8), whole(n * 8)];
    const ids = Int32Array.from({ length: known }, (_, k) => (k * 5) % n);
    const marks = lab.input(Uint8Array.from({ length: n }, (_, i) => (ids.includes(i) ? 1 : 0)));
    const found = lab.output(10 * 8);
    const [pAt, rowsAt] = [lab.input(p), lab.input(rows)];
    const count = lab.kernels.mf_top(n, 32, 10, marks, pAt, rowsAt, found);
    lab.check(`n=${n}`);
    const score = (i: number) => dot([...p], [...rows.subarray(8 * i, 8 * i + 8)]);
    const want = Array.from({ length: n }, (_, i) => i)
      .filter((i) => !ids.includes(i))
      .sort((a, c) => score(c) - score(a) || a - c)
      .slice(0, 10);
    assert.equal([...lab.i32(found, count)], want, `n=${n}`);
  }
});

onEveryBuild('mf_rows_error computes errors and norms of packed rows in f64', (lab) => {
  for (const [lanes, weighted] of [4, 12].flatMap((n) =>
    [false, true].map((w) => [n, w] as const),
  )) {
    lab.reset();
    const prng = createTestPrng(lanes);
    const [n, total] = [5, 60];
    const starts = Int32Array.of(0, 10, 10, 11, 40, total);
    const [own, other] = [floats(n * lanes, prng), floats(others * lanes, prng)];
    const ids = integers(total, others, prng);
    const values = floats(total, prng);
    const roots = floats(total, prng).map((v, j) => (j % 7 === 0 ? 0 : Math.abs(v)));
    const startsAt = lab.input(starts);
    const part = Int32Array.of(
      0,
      startsAt,
      startsAt + 4,
      lab.input(ids),
      lab.input(values),
      weighted ? lab.input(roots) : 0,
      0,
    );
    const sums = lab.output(Float64Array.of(3, 4));
    const [ownAt, otherAt, partAt] = [lab.input(own), lab.input(other), lab.input(part)];
    const call = (with_: number) =>
      lab.kernels.mf_rows_error(0, n, lanes * 4, 2, 1, partAt, ownAt, with_, sums);
    call(otherAt);
    call(0);
    lab.check(`lanes=${lanes}`);
    let [errors, norms, size] = [3, 4, 3];
    for (let row = 0; row < n; row++) {
      const p = [...own.subarray(row * lanes, (row + 1) * lanes)];
      norms += 2 * (starts[row + 1]! - starts[row]!) * sum(p.slice(2).map((v) => v * v));
      for (let j = starts[row]!; j < starts[row + 1]!; j++) {
        const score = dot(p, [...other.subarray(ids[j]! * lanes, (ids[j]! + 1) * lanes)]);
        const w = roots[j]! ** 2;
        if (!weighted) errors += (values[j]! - score) ** 2;
        else if (w > 0) errors += (1 + w) * (1 - score) ** 2 - score ** 2;
        size += (1 + w) * (1 + Math.abs(score)) ** 2;
      }
    }
    const bound = 1e3 * U64 * (size + norms);
    allClose(lab.f64(sums, 2), [errors, norms], [bound, bound], `lanes=${lanes}`);
  }
});

onEveryBuild('mf_merge_rows adds up the values of equal ids within each row', (lab) => {
  for (const seed of [1, 2, 3]) {
    lab.reset();
    const prng = createTestPrng(seed);
    const rows = Array.from(integers(9, 12, prng), (length) => [...integers(length, others, prng)]);
    const flatten = (lists: readonly (readonly number[])[]) => {
      let end = 0;
      return [[0, ...lists.map((list) => (end += list.length))], lists.flat()] as const;
    };
    const [starts, ids] = flatten(rows).map((cells) => lab.output(Int32Array.from(cells)));
    const values = lab.output(Float32Array.from(rows.flat(), (id) => id - 2));
    // What an earlier call has left in the scratch does not matter.
    const scratch = lab.output(integers(others, 20, prng));
    const count = lab.kernels.mf_merge_rows(rows.length, starts!, ids!, values, scratch);
    lab.check('merge');
    const distinct = rows.map((row) => [...new Set(row)]);
    same(lab.i32(starts!, rows.length + 1), flatten(distinct)[0], 'starts');
    same(lab.i32(ids!, count), distinct.flat(), 'ids');
    const sums = distinct.flatMap((row, r) =>
      row.map((id) => sum(rows[r]!.filter((other) => other === id).map(() => id - 2))),
    );
    same(lab.f32(values, count), sums, 'values');
  }
});

test.run();
