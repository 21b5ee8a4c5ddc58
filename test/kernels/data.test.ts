// assembly/data.ts: the row directory and the sums over it.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { integers, onEveryBuild, createTestPrng, same, type Lab } from '../helpers/lab.ts';
import { listRowPairs, placeRows, randomRows, storages } from '../helpers/samples.ts';
import { shuffled } from '../oracle/shuffle.ts';

onEveryBuild('directory_dense records the address and target of every row', (lab) => {
  for (const rows of [0, 1, 2, 9]) {
    lab.reset();
    const targets = integers(rows, 10, createTestPrng(rows));
    const out = lab.output(rows * 16);
    lab.kernels.directory_dense(rows, 48, 4096, lab.input(targets), out);
    const want = Array.from(targets, (target, i) => [4096 + 48 * i, 0, 0, target]).flat();
    same(lab.i32(out, rows * 4), want, `${rows} rows`);
    lab.check(`${rows} rows`);
  }
});

onEveryBuild(
  'directory_csr records addresses, length and target, including for empty rows',
  (lab) => {
    for (const sizes of [[], [0], [3], [2, 0, 0, 5, 1], [0, 0, 4]]) {
      lab.reset();
      // A block in the middle of a longer one: its first entry is number 10.
      const starts = Int32Array.of(10, ...sizes.map((_, i) => 10 + addUp(sizes.slice(0, i + 1))));
      const targets = integers(sizes.length, 10, createTestPrng(sizes.length));
      const out = lab.output(sizes.length * 16);
      const [cells, targetsAt] = [lab.input(starts), lab.input(targets)];
      lab.kernels.directory_csr(sizes.length, cells, 8000, 9600, targetsAt, out);
      const entry = (size: number, i: number) => {
        const skip = 4 * starts[i]!;
        return [8000 + skip, 9600 + skip, size, targets[i]!];
      };
      same(lab.i32(out, sizes.length * 4), sizes.flatMap(entry), sizes.join());
      lab.check(sizes.join());
    }
  },
);

const addUp = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

function shuffle(lab: Lab, count: number, seed: number) {
  lab.reset();
  const entries = Array.from({ length: count }, (_, i) => [i, i + 1, i + 2, -i]).flat();
  const at = lab.output(Int32Array.from(entries));
  const weights = lab.output(Float64Array.from({ length: count }, (_, i) => i / 2));
  const state = lab.kernels.directory_shuffle(count, seed, at, weights) >>> 0;
  const cells = lab.i32(at, count * 4);
  lab.check(`count=${count}`);
  for (let i = 0; i < count; i++) {
    const id = cells[4 * i]!;
    assert.equal([...cells.subarray(4 * i, 4 * i + 4)], [id, id + 1, id + 2, -id], 'whole entries');
    assert.is(lab.f64(weights, count)[i], id / 2, 'its weight');
  }
  return { order: Array.from({ length: count }, (_, i) => cells[4 * i]!), state };
}

onEveryBuild('directory_shuffle permutes whole entries as determined by the seed', (lab) => {
  for (const count of [0, 1, 2, 3, 10, 67, 1000]) {
    for (const seed of [1, 12345, 0xffffffff]) {
      assert.equal(shuffle(lab, count, seed), shuffled(count, seed), `${count} entries, ${seed}`);
    }
  }
});

onEveryBuild('directory_shuffle: every entry comes first equally often (seed chained)', (lab) => {
  const count = 8;
  const rounds = 4000;
  const firsts = Array<number>(count).fill(0);
  let seed = 1;
  for (let round = 0; round < rounds; round++) {
    const { order, state } = shuffle(lab, count, seed);
    firsts[order[0]!]!++;
    seed = state;
  }
  // χ² with 7 degrees of freedom is below 24.3 in 999 of 1000 cases; the seed is fixed.
  const mean = rounds / count;
  const chi = firsts.reduce((total, seen) => total + (seen - mean) ** 2 / mean, 0);
  assert.ok(chi < 24.3, `χ² = ${chi}`);
});

onEveryBuild('csr_count_columns: counts every entry of every row once', (lab) => {
  for (const columns of [1, 7, 67]) {
    lab.reset();
    const rows = randomRows({ count: 12, columns, classes: 2, seed: columns });
    const { directory } = placeRows(lab, rows, 'csr');
    const counts = lab.output(new Int32Array(columns).fill(5));
    lab.kernels.csr_count_columns(12, directory, counts);
    const want = Array<number>(columns).fill(5);
    for (const row of rows.pixels) row.forEach((value, j) => (want[j]! += value === 0 ? 0 : 1));
    same(lab.i32(counts, columns), want, `${columns} columns`);
    lab.check(`${columns} columns`);
  }
});

onEveryBuild(
  'columns_moments computes count, sum and squares of nonzeros in every format',
  (lab) => {
    for (let columns = 1; columns <= 67; columns++) {
      const rows = randomRows({ count: 19, columns, classes: 2, seed: columns });
      const before = Float64Array.from({ length: 4 * columns }, (_, at) => (at % 4 === 3 ? 0 : at));
      const want = before.slice();
      rows.pixels.forEach((_, i) => {
        for (const [j, x] of listRowPairs(rows, i))
          [1, x, x * x].forEach((v, m) => (want[4 * j + m]! += v));
      });
      for (const storage of storages) {
        lab.reset();
        const { code, directory, scale } = placeRows(lab, rows, storage);
        const [moments, work] = [lab.output(before), lab.output(2 * (columns + 16) * 4)];
        lab.kernels.columns_moments(code, 19, directory, columns, scale, 0, moments, work);
        lab.check(`${storage}, ${columns} columns`);
        same(lab.f64(moments, 4 * columns), want, `${storage}, ${columns} columns`);
      }
    }
  },
);

test.run();
