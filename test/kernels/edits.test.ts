// assembly/tables/edits.ts: private copies of rows, and the reducer adaptiveSum.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import {
  allClose,
  createTestPrng,
  floats,
  integers,
  onEveryBuild,
  permutation,
  same,
  type Lab,
} from '../helpers/lab.ts';

onEveryBuild('edits_index: numbers rows by their first occurrence, over several calls', (lab) => {
  for (const bits of [1, 3, 8]) {
    lab.reset();
    const [prng, capacity] = [createTestPrng(bits), 2 ** (bits - 1)];
    const pool = [0, ...integers(capacity - 1, 2 ** 31 - 1, prng)];
    const [buckets, distinct] = [lab.output(new Int32Array(2 ** bits)), lab.output(4 * capacity)];
    const known = new Set<number>();
    for (const count of [0, 1, 40, 7, 600]) {
      const rows = integers(count, capacity, prng).map((i) => pool[i]!);
      const out = lab.output(count % 2 === 0 ? rows : 4 * count);
      const at = count % 2 === 0 ? out : lab.input(rows);
      const length = lab.kernels.edits_index(count, known.size, bits, at, buckets, distinct, out);
      rows.forEach((row) => known.add(row));
      const want = [...known];
      same(lab.i32(distinct, length), want, 'distinct rows');
      same(
        lab.i32(out, count),
        rows.map((row) => want.indexOf(row)),
        'positions',
      );
    }
    lab.check(`${bits} bits`);
  }
});

onEveryBuild('i32_look_up: replaces indexes with their values', (lab) => {
  for (const count of [0, 1, 3, 4, 5, 17]) {
    const prng = createTestPrng(count);
    const [values, indexes] = [
      integers(9, 1000, prng).map((x) => x - 500),
      integers(count, 9, prng),
    ];
    const list = lab.output(indexes);
    lab.kernels.i32_look_up(count, lab.input(values), list);
    same(
      lab.i32(list, count),
      indexes.map((i) => values[i]!),
      `${count}`,
    );
    lab.check(`${count}`);
  }
});

onEveryBuild(
  'edits_subtract: each copy minus its listed row, or the row of its position',
  (lab) => {
    for (const stride of [4, 8, 20, 68])
      for (const count of [0, 1, 6])
        for (const isListed of [false, true]) {
          lab.reset();
          const prng = createTestPrng(stride + count);
          const [source, rows] = [floats(9 * stride, prng), integers(count, 9, prng)];
          const copies = upTo(count).map(() => floats(stride, prng));
          const addresses = lab.input(Int32Array.from(copies, (copy) => lab.input(copy)));
          const [list, out] = [isListed ? lab.input(rows) : 0, lab.output(4 * count * stride)];
          lab.kernels.edits_subtract(count, 4 * stride, list, addresses, lab.input(source), out);
          const want = copies.flatMap((copy, i) => [
            ...copy.map((x, j) => x - source[(isListed ? rows[i]! : i) * stride + j]!),
          ]);
          same(lab.f32(out, count * stride), want, `${count} × ${stride}`);
          lab.check(`${count} × ${stride}`);
        }
  },
);

/** A table of `rows` rows of zeros with the reducer. */
function createReducer(lab: Lab, values: number, accumulators: number, rows: number) {
  const stride = 4 * Math.ceil((values + accumulators) / 4);
  const base = lab.output(new Float32Array(rows * stride));
  const states = lab.output(new Float32Array(rows * (4 + 2 * stride)));
  return {
    read: (row: number) => lab.f32(base + 4 * row * stride, stride),
    pad: (cells: readonly number[]) => upTo(stride).map((j) => cells[j] ?? 0),
    add(clock: number, list: readonly number[], deltas: readonly (readonly number[])[]): number {
      const head = [clock, values, accumulators, list.length, 4 * stride] as const;
      const cells = lab.input(Float32Array.from(deltas.flatMap(this.pad)));
      const listed = lab.input(Int32Array.from(list));
      return lab.kernels.rows_add_adaptive(...head, listed, cells, base, states);
    },
  };
}

/** A row after the deltas of its clocks, in float64. */
function reduceExactly(clocks: readonly (readonly number[][])[], values: number, columns: number) {
  const squares = (cells: readonly number[]) => sumBy(cells.slice(0, values), (x) => x * x);
  const row = upTo(columns).map(() => 0);
  let [apart, together, step] = [0, 0, [...row]];
  for (const deltas of clocks.filter(({ length }) => length > 0)) {
    const sum = row.map((_, j) => sumBy(deltas, (delta) => delta[j]!));
    [apart, together] = [0.5 * apart + sumBy(deltas, squares), 0.5 * together + squares(sum)];
    const factor = Math.min(1, (1.2 * apart) / together);
    step = step.map((x, j) => (j < values ? factor * sum[j]! + 0.7 * (1 - factor) * x : sum[j]!));
    step.forEach((x, j) => (row[j]! += x));
  }
  return row;
}

onEveryBuild(
  'rows_add_adaptive: after each delta, a row has moved by its scaled sums, with momentum',
  (lab) => {
    for (const values of [1, 2, 3, 4, 5, 7, 8, 9, 17, 33])
      for (const accumulators of [0, 1, 2, 5]) {
        lab.reset();
        const [prng, columns] = [createTestPrng(10 * values + accumulators), values + accumulators];
        const table = createReducer(lab, values, accumulators, 4);
        const history = upTo(4).map(() => upTo(5).map((): number[][] => []));
        for (const clock of upTo(5)) {
          const common = floats(columns, prng).map((x) => x * prng.below(3));
          for (let pushes = prng.below(6); pushes > 0; pushes--) {
            const rows = [...permutation(4, prng).subarray(prng.below(4))];
            const deltas = rows.map(() => [
              ...floats(columns, prng).map((x, j) => x / 4 + common[j]!),
            ]);
            assert.is(table.add(clock, rows, deltas), -1);
            rows.forEach((row, i) => history[row]![clock]!.push(deltas[i]!));
            history.forEach((clocks, row) => {
              // Each delta rounds a few times, and the norms once for each value. No partial sum exceeds Σ|d|.
              const deltas = clocks.flat();
              const size = sumBy(deltas, (delta) => Math.max(...delta.map(Math.abs)));
              const bound = (4 * deltas.length + values) * size * 2 ** -23;
              const want = table.pad(reduceExactly(clocks, values, columns));
              allClose(table.read(row), want, bound, `${values} + ${accumulators}, row ${row}`);
            });
          }
        }
        lab.check(`${values} + ${accumulators}`);
      }
  },
);

onEveryBuild(
  'rows_add_adaptive: independent deltas add up, and equal ones count 1.2 times',
  (lab) => {
    const table = createReducer(lab, 5, 1, 2);
    for (const push of upTo(5)) {
      const own = upTo(5).map((j) => (j === push ? 2 : 0));
      table.add(
        0,
        [0, 1],
        [
          [...own, 3],
          [1, -2, 0, 4, 8, 3],
        ],
      );
    }
    same(table.read(0), [2, 2, 2, 2, 2, 15, 0, 0], 'independent');
    allClose(table.read(1), [1.2, -2.4, 0, 4.8, 9.6, 15, 0, 0], 20 * 40 * 2 ** -23, 'equal');
  },
);

onEveryBuild('rows_add_adaptive: names the row that is not finite, in any column', (lab) => {
  for (const column of upTo(7))
    for (const value of [NaN, Infinity]) {
      lab.reset();
      const ones = upTo(7).map(() => 1);
      const found = createReducer(lab, 5, 2, 4).add(0, [1, 3], [ones, ones.with(column, value)]);
      assert.is(found, 3, `${value} in column ${column}`);
    }
});

test.run();
