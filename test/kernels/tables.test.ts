// Kernels for sparse access to tables: row lists, batches, the row cache and the optimizers.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import {
  allClose,
  createTestPrng,
  floats,
  integers,
  lengths,
  onEveryBuild,
  same,
} from '../helpers/lab.ts';
import { optimize } from '../oracle/optimizers.ts';

const i32 = (...values: number[]) => Int32Array.from(values);

onEveryBuild('row lists are generated, validated and deduplicated', (lab) => {
  const { kernels } = lab;
  for (const n of lengths) {
    const rows = integers(n, 40, createTestPrng(n)).map((row) => 1024 * row - 1);
    const [list, buckets] = [lab.output(rows), lab.output(new Int32Array(128))];
    assert.is(
      kernels.rows_outside(n, 0, 39 * 1024 - 1, list),
      rows.findIndex((row) => row < 0 || row >= 39 * 1024 - 1),
    );
    const distinct = [...new Set(rows)];
    same(lab.i32(list, kernels.rows_distinct(n, 7, list, buckets)), distinct, 'distinct');
    for (const row of [...rows, 5])
      assert.is(kernels.rows_find(row, 7, list, buckets), distinct.indexOf(row));
    kernels.rows_sequence(n, 3, list);
    same(
      lab.i32(list, n),
      upTo(n).map((i) => 3 + i),
      'sequence',
    );
  }
  lab.check('lists');
});

onEveryBuild('marks_prefix ends after the given number of marks', (lab) => {
  const marks = Uint8Array.from(integers(99, 3, createTestPrng(1)));
  const ends = upTo(99).flatMap((i) => (marks[i] ? [i + 1] : []));
  const at = lab.input(marks);
  for (const i of upTo(99)) assert.is(lab.kernels.marks_prefix(99, i + 1, at), ends[i] ?? 99);
});

onEveryBuild('batch_append_dense appends the scaled nonzeros', (lab) => {
  for (const [isBytes, Values] of [Float32Array, Uint8Array].entries()) {
    const x = lab.input(new Values([0, 2, 4, 9, 0, 0, 0, 9, 6, 0, 0, 9]));
    const [starts, index, value] = [lab.output(i32(1, 0, 0, 0)), lab.output(40), lab.output(40)];
    lab.kernels.batch_append_dense(isBytes, 3, 3, 4, 0.5, x, starts, index, value);
    same(
      [...lab.i32(starts, 4), ...lab.i32(index + 4, 3), ...lab.f32(value + 4, 3)],
      [1, 3, 3, 4, 1, 2, 0, 1, 2, 3],
      'rows',
    );
  }
  lab.check('append');
});

onEveryBuild(
  'batch_localize maps columns to sorted positions, and leaves its work arrays zero',
  (lab) => {
    const [cells, used] = [lab.input(new Uint8Array(64 * 32)), lab.input(new Uint8Array(32))];
    for (const n of [0, 1, 50, 3000]) {
      const columns = integers(n, 8192, createTestPrng(n));
      const expected = [...new Set(columns.toSorted())];
      const [index, distinct] = [lab.output(columns), lab.output(4 * expected.length)];
      same(
        lab.i32(distinct, lab.kernels.batch_localize(n, 32, index, cells, used, distinct)),
        expected,
        'distinct',
      );
      same(
        lab.i32(index, n).map((position) => expected[position]!),
        columns,
        'positions',
      );
      lab.check('localize');
    }
  },
);

onEveryBuild('scattered rows are preloaded, copied and compacted', (lab) => {
  const { kernels } = lab;
  const table = lab.input(i32(1, 2, 3, 4, 5, 0, 0, 0, 0, 0, 6, 7, 8, 9, 10));
  const [rows, picks, out] = [lab.output(i32(2, 0, 1)), lab.input(i32(1, 2, 0)), lab.output(96)];
  assert.is(kernels.rows_preload(2, 16, rows, table), 6 + 7 + 1 + 3 + 4);
  kernels.rows_copy(3, 16, rows, picks, table, out);
  same(lab.i32(out, 12), [5, 0, 0, 0, 0, 0, 6, 7, 1, 2, 3, 4], 'copied');
  same(
    lab.i32(rows, kernels.rows_compact(3, 5, 20, rows, picks, table, out)),
    [0, 1],
    'nonzero rows',
  );
  same(lab.i32(out, 16), [6, 7, 8, 9, 10, 0, 0, 0, 1, 2, 3, 4, 5, 0, 0, 0], 'padded');
  lab.check('access');
});

onEveryBuild(
  'rows_randomize depends on seed, row and column, not on the range of a call',
  (lab) => {
    const widths = lab.input(Float32Array.of(1, 1, 1, 1, 1, 0, 0, 0));
    const draw = (first: number, seed: number) => {
      const out = lab.output(32 * (9 - first));
      lab.kernels.rows_randomize(first, 9, 32, seed, widths, out - 32 * first);
      return lab.f32(out, 8 * (9 - first));
    };
    same(draw(4, 1), draw(0, 1).subarray(32), 'range');
    assert.is(new Set([...draw(0, 1), ...draw(0, 2)]).size, 2 * 45 + 1);
    assert.ok(draw(0, 1).every((x, i) => (i % 8 < 5 ? Math.abs(x) <= 1 : Object.is(x, 0))));
    lab.check('randomize');
  },
);

onEveryBuild('row cache: only unpinned rows are evicted, and become stale', (lab) => {
  const { kernels } = lab;
  const zeros = () => lab.output(new Int32Array(8));
  const directory = [zeros(), zeros(), zeros(), zeros(), zeros()] as const;
  const [map, words, gone, , clocks] = directory;
  const [rows, out] = [lab.input(i32(0, 5, 7, 2)), zeros()];
  assert.is(kernels.cache_claim(3, 2, rows, out, ...directory), 2);
  kernels.rows_stamp(2, 9, rows, clocks);
  kernels.cache_unpin(1, out + 4, words);
  assert.is(kernels.cache_claim(1, 2, rows + 8, out, ...directory), 1);
  same(lab.i32(gone + 4, 2), [1, 5], 'evicted');
  kernels.cache_locate(3, 2, 1, 4, rows, map, out);
  same(lab.i32(out, 3), [0, 2, 1], 'slots');
  kernels.cache_locate(3, 5, 1, 4, rows, 0, out);
  same(lab.i32(out, 3), [0, 2, 4], 'fixed slots');
  same(lab.i32(out, kernels.rows_stale(4, 1, 4, 8, rows, clocks, out)), [5, 7], 'stale');
  same(lab.i32(out, kernels.rows_stale(4, 1, 4, 9, rows, clocks, out)), [0, 5, 7], 'remote');
  lab.check('cache');
});

onEveryBuild(
  'optimizers follow their rules, and write only the listed row and its state',
  (lab) => {
    const { kernels } = lab;
    const gradients = floats(24, createTestPrng(2));
    for (const [kind, stateBytes] of [
      ['sgd', 0],
      ['adagrad', 32],
      ['ftrl', 64],
      ['adam', 80],
    ] as const) {
      const row = lab.output(new Float32Array(8));
      const state = lab.output(new Uint8Array(stateBytes)) - stateBytes;
      const common = [
        3,
        32,
        0.1,
        0.01,
        0.3,
        lab.input(i32(1, 1, 1)),
        lab.input(gradients),
        row - 32,
      ] as const;
      const steps = {
        sgd: () => kernels.optimize_sgd(...common),
        adagrad: () => kernels.optimize_adagrad(...common, state, 0.1),
        ftrl: () => kernels.optimize_ftrl(...common, state, 0.1),
        adam: () => kernels.optimize_adam(...common, state, 0.9, 0.999, 1e-8),
      };
      assert.is(steps[kind](), -1);
      const optimizer = { kind, learningRate: 0.1, l1: 0.01, l2: 0.3 };
      const expected = upTo(8).map((j) =>
        optimize(
          optimizer,
          upTo(3).map((t) => gradients[8 * t + j]!),
        ),
      );
      // Three steps of about ten roundings.
      allClose(lab.f32(row, 8), expected, 30 * 2 ** -24, kind);
      lab.check(kind);
    }
  },
);

test.run();
