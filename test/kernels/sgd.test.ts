// The mini-batch step of mlr and the columns it declares (assembly/models/softmax.ts).
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allClose, floats, onEveryBuild, permutation, createTestPrng } from '../helpers/lab.ts';
import { same, type Lab } from '../helpers/lab.ts';
import { listRowPairs, placeRows, randomRows, type SampleRows } from '../helpers/samples.ts';
import { gamma } from '../oracle/rounding.ts';

type Step = { length: number; mean: number; decay: number };

/** The step as the kernel's header has it, with the sizes of its terms. */
function stepped(
  given: { w: Float32Array; g: Float32Array; lanes: number; intercept: boolean; steps: Step[] },
  [rate, share]: readonly [number, number],
) {
  const { w, g, lanes, intercept, steps } = given;
  const last = intercept ? g.length - lanes : g.length;
  const value = new Float64Array(g.length);
  const size = new Float64Array(g.length);
  for (let k = 0; k < lanes && intercept; k++) {
    const own = rate * steps.at(-1).length * g[last + k]!;
    [value[last + k], size[last + k]] = [-own, Math.abs(own)];
  }
  for (let at = 0; at < last; at++) {
    const { length, mean, decay } = steps[Math.floor(at / lanes)]!;
    const centre = intercept ? mean * g[last + (at % lanes)]! : 0;
    const kept = share * length * decay * w[at]!;
    value[at] = -rate * length * (g[at]! - centre) - kept;
    size[at] = rate * length * (Math.abs(g[at]!) + Math.abs(centre)) + Math.abs(kept);
    if (!intercept) continue;
    value[last + (at % lanes)]! -= mean * value[at]!;
    size[last + (at % lanes)]! += Math.abs(mean) * size[at]!;
  }
  return { value, size };
}

onEveryBuild('mlr_sgd_step updates standardized columns, with or without an index list', (lab) => {
  const [rate, share] = [Math.fround(0.3), Math.fround(0.05)];
  for (const lanes of [4, 8, 12, 16, 20, 68]) {
    for (const rows of [1, 2, 7]) {
      for (const [listed, intercept, centred] of [
        [false, false, false],
        [true, true, false],
        [false, true, true],
        [true, true, true],
      ] as const) {
        lab.reset();
        const prng = createTestPrng(lanes + rows);
        const all = Array.from({ length: 50 }, (_, j): Step => {
          const mean = centred && j % 3 > 0 ? Math.fround(4 * prng.uniform() - 2) : 0;
          return { length: 2 * prng.uniform(), mean, decay: prng.uniform() };
        });
        const list = permutation(50, prng).subarray(0, rows);
        const [w, g] = [floats(rows * lanes, prng), floats(rows * lanes, prng)];
        const steps = Array.from({ length: rows }, (_, j) => all[listed ? list[j]! : j]!);
        const want = stepped({ w, g, lanes, intercept, steps }, [rate, share]);
        const table = all.flatMap(({ length, mean, decay }) => [length, length * decay, mean, 0]);
        const [listAt, stepsAt] = [
          listed ? lab.input(list) : 0,
          lab.input(Float32Array.from(table)),
        ];
        const [delta, work, wAt] = [lab.output(g), lab.output(lanes * 4), lab.input(w)];
        lab.kernels.mlr_sgd_step(
          rows,
          lanes * 4,
          intercept ? 1 : 0,
          rate,
          share,
          listAt,
          stepsAt,
          wAt,
          delta,
          work,
        );
        const label = `${rows} × ${lanes} listed=${listed} centred=${centred}`;
        lab.check(label);
        const bound = want.size.map((size) => gamma(rows + 8) * size);
        allClose(lab.f32(delta, g.length), want.value, bound, label);
      }
    }
  }
});

/** Columns that a batch reads, in order of appearance. */
function declared(rows: SampleRows) {
  const places = new Map<number, number>();
  const positions = rows.pixels.map((_, i) =>
    listRowPairs(rows, i).map(([column]) => {
      if (!places.has(column)) places.set(column, places.size);
      return places.get(column)!;
    }),
  );
  return { list: [...places.keys()], positions };
}

function runBatchColumns(lab: Lab, rows: SampleRows) {
  lab.reset();
  const { directory } = placeRows(lab, rows, 'csr');
  const count = rows.pixels.length;
  const { list, positions } = declared(rows);
  const entries = positions.flat().length;
  const marks = lab.output(new Int32Array(rows.columns).fill(-1));
  const [listAt, positionsAt] = [lab.output(list.length * 4), lab.output(entries * 4)];
  const out = lab.output(count * 16);
  const distinct = lab.kernels.batch_columns(count, directory, marks, listAt, positionsAt, out);
  lab.check(`${count} rows of ${rows.columns}`);
  const cells = lab.u32(out, count * 4);
  const before = lab.u32(directory, count * 4);
  const row = (i: number) => [...lab.i32(cells[4 * i]!, cells[4 * i + 2]!)];
  return {
    distinct,
    list: [...lab.i32(listAt, list.length)],
    positions: rows.pixels.map((_, i) => row(i)),
    rest: [...cells].filter((_, at) => at % 4 !== 0),
    restBefore: [...before].filter((_, at) => at % 4 !== 0),
    marks: lab.i32(marks, rows.columns),
  };
}

onEveryBuild('batch_columns lists distinct columns, remaps indices and resets its marks', (lab) => {
  for (const columns of [1, 3, 16, 67, 400]) {
    for (const count of [0, 1, 2, 9]) {
      const rows = randomRows({ count, columns, classes: 3, seed: columns + count });
      const want = declared(rows);
      const got = runBatchColumns(lab, rows);
      const label = `${count} rows of ${columns}`;
      assert.is(got.distinct, want.list.length, label);
      assert.equal(got.list, want.list, label);
      assert.equal(got.positions, want.positions, label);
      assert.equal(got.rest, got.restBefore, `${label}: values, length and target are the row’s`);
      same(got.marks, new Int32Array(columns).fill(-1), `${label}: marks are as before`);
    }
  }
});

onEveryBuild(
  'batch_columns: the gradient over the listed columns matches the full gradient',
  (lab) => {
    const rows = randomRows({ count: 7, columns: 40, classes: 5, seed: 3 });
    const weights = floats(40 * 8, createTestPrng(8)).map((value, at) => (at % 8 < 5 ? value : 0));
    const { list } = declared(rows);
    const step = (narrow: boolean) => {
      lab.reset();
      const { code, directory, scale } = placeRows(lab, rows, 'csr');
      const out = lab.output(7 * 16);
      const marks = lab.output(new Int32Array(40).fill(-1));
      const [listAt, positions] = [lab.output(40 * 4), lab.output(7 * 40 * 4)];
      const narrowWeights = list.flatMap((j) => [...weights.subarray(8 * j, 8 * j + 8)]);
      lab.kernels.batch_columns(7, directory, marks, listAt, positions, out);
      const columns = narrow ? list.length : 40;
      const w = lab.input(narrow ? Float32Array.from(narrowWeights) : weights);
      const g = lab.output(new Float32Array(columns * 8));
      const work = lab.output(32);
      const place = narrow ? out : directory;
      lab.kernels.mlr_gradient(code, 7, place, columns, scale, 5, 32, 0, 0, w, g, work);
      return lab.f32(g, columns * 8);
    };
    const all = step(false);
    const wanted = list.flatMap((j) => [...all.subarray(8 * j, 8 * j + 8)]);
    same(step(true), wanted, 'rows of the list');
  },
);

test.run();
