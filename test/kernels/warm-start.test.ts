// Kernels that place the contents of a trained model: assembly/models/mf-warm-start.ts, assembly/lda/warm-start.ts,
// assembly/linear/update.ts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  floats,
  same,
  onEveryBuild,
  permutation,
  createTestPrng,
  type Lab,
} from '../helpers/lab.ts';
import { createSupervised } from '../helpers/medlda.ts';

onEveryBuild(
  'mf_begin copies rescaled factors for known IDs and leaves other rows unchanged',
  (lab) => {
    const prng = createTestPrng(5);
    const [n, rank, skip, known] = [7, 5, 2, [3, -1, 0, 4, -1, 1, 2]];
    const [factors, biases] = [floats(5 * rank, prng), floats(5, prng)];
    const lanes = 8;
    const ids = permutation(n, prng);
    const before = floats(n * lanes, prng);
    lab.reset();
    const rows = lab.output(before);
    lab.kernels.mf_begin(
      n - 1,
      lanes,
      skip,
      rank,
      1,
      0.5,
      3,
      lab.input(Int32Array.from(ids)),
      lab.input(Int32Array.from(known)),
      lab.input(factors),
      lab.input(biases),
      rows,
    );
    const want = before.slice();
    for (let row = 0; row < n - 1; row++) {
      const from = known[ids[row]!]!;
      if (from < 0) continue;
      for (let i = 0; i < rank; i++) {
        want[row * lanes + skip + i] = 0.5 * factors[from * rank + i]!;
      }
      want[row * lanes + 1] = 0.25 * (biases[from]! + 3);
    }
    assert.equal(lab.f32(rows, n * lanes), want);
    lab.check('mf_begin');
  },
);

type Row = readonly (readonly [topic: number, count: number])[];

/** Entries of rows with the given capacities. */
function placeRows(lab: Lab, rows: readonly Row[], capacities: readonly number[]) {
  const starts = capacities.map((_, w) =>
    capacities.slice(0, w).reduce((sum, size) => sum + size, 0),
  );
  const entries = new Int32Array(2 * capacities.reduce((sum, size) => sum + size, 0));
  rows.forEach((row, w) => entries.set(row.flat(), 2 * starts[w]!));
  return {
    rows: lab.input(Int32Array.from(starts)),
    lengths: lab.output(Int32Array.from(rows, ({ length }) => length)),
    entries: lab.output(entries),
  };
}

const sorted = (row: Row) => [...row].sort(([a], [b]) => a - b);

function readRows(lab: Lab, at: { rows: number; lengths: number; entries: number }, words: number) {
  const [starts, lengths] = [lab.i32(at.rows, words), lab.i32(at.lengths, words)];
  return Array.from(starts, (start, w) => {
    const cells = lab.i32(at.entries + start * 8, 2 * lengths[w]!);
    return sorted(
      Array.from({ length: lengths[w]! }, (_, j) => [cells[2 * j]!, cells[2 * j + 1]!]),
    );
  });
}

onEveryBuild(
  'lda_lend adds the counts of a warm-start model, and lda_take_back removes them',
  (lab) => {
    const own: Row[] = [
      [[2, 3]],
      [],
      [
        [0, 1],
        [4, 2],
      ],
      [[1, 1]],
    ];
    const model: Row[] = [
      [
        [1, 5],
        [2, 1],
      ],
      [[3, 7]],
      [],
      [[1, 2]],
    ];
    const sum: Row[] = [
      [
        [1, 5],
        [2, 4],
      ],
      [[3, 7]],
      [
        [0, 1],
        [4, 2],
      ],
      [[1, 3]],
    ];
    const words = own.length;
    const at = placeRows(lab, own, [2, 1, 3, 2]);
    const starts = [0, ...model.map((_, w) => model.slice(0, w + 1).flat().length)];
    const given = [
      lab.input(Int32Array.from(starts)),
      lab.input(Int32Array.from(model.flat(), ([topic]) => topic)),
      lab.input(Int32Array.from(model.flat(), ([, count]) => count)),
    ] as const;
    const lent = {
      rows: lab.output(new Int32Array(words)),
      lengths: lab.output(new Int32Array(words)),
      entries: lab.output(new Int32Array(2 * 12)),
    };
    const marks = lab.output(new Int32Array(5));
    const table = [at.rows, at.lengths, at.entries, lent.rows, lent.lengths, lent.entries] as const;
    lab.kernels.lda_lend(0, words, ...given, ...table, marks);
    assert.equal(readRows(lab, lent, words), sum);
    // A token of word 0 moves from topic 2 to topic 1.
    const [first = 0] = lab.i32(lent.rows, 1);
    const cells = lab.i32(lent.entries + first * 8, 4);
    cells.forEach((topic, i) => {
      if (i % 2 > 0) return;
      lab.write(lent.entries + first * 8 + i * 4 + 4, cells[i + 1]! + (topic === 1 ? 1 : -1));
    });
    lab.kernels.lda_take_back(0, words, ...given, ...table, marks);
    assert.equal(readRows(lab, at, words), [
      [
        [1, 1],
        [2, 2],
      ],
      ...own.slice(1),
    ]);
    assert.equal([...lab.i32(marks, 5)], [0, 0, 0, 0, 0], 'marks are 0 again');
    lab.check('lda_lend, lda_take_back');
  },
);

onEveryBuild('medlda_begin draws initial topics from the warm-start model', (lab) => {
  const documents = Array.from({ length: 40 }, () => [0, 0, 1, 1, 2]);
  const opened = createSupervised(lab, documents, {
    words: 3,
    alpha: [0.1, 0.1, 0.1],
    beta: 0.1,
    cost: 1,
    margin: 1,
    targets: documents.map(() => 0),
    eta: [[0, 0, 0]],
    lambda: documents.map(() => [1]),
  });
  // Word 0 is of topic 2, word 1 of topics 0 and 1, and the model lacks word 2.
  const given = [
    [0, 1, 3, 3],
    [2, 0, 1],
    [9, 4, 12],
    [4, 12, 9],
  ].map((values) => lab.input(Int32Array.from(values))) as [number, number, number, number];
  const { plan, size, totals } = opened;
  assert.is(lab.kernels.medlda_begin(0, 40, 0, 1, 1, 2, plan, ...given), 80);
  assert.is(lab.kernels.medlda_begin(0, 40, 1, 3, 3, 4, plan, ...given), size - 80);
  const z = opened.topicsNow();
  assert.ok(z.every(([a, b]) => a === 2 && b === 2));
  const second = z.flatMap((own) => own.slice(2, 4));
  assert.ok(second.includes(0) && second.includes(1) && !second.includes(2), second.join());
  assert.is(new Set(z.map((own) => own[4])).size, 3, 'a new word is of any topic');
  const counts = [0, 1, 2].map((k) => z.flat().filter((topic) => topic === k).length);
  assert.equal([...lab.i32(totals, 3)], counts);
  lab.check('medlda_begin');
});

// Small integers and powers of two, so that every result is exact.
onEveryBuild(
  'update_scales, update_apply and update_gradient: a step in centred, scaled columns',
  (lab) => {
    const [list, centres, penalties] = [
      [0, 2, 3],
      [3, -5, 0],
      [2, 8, 0],
    ];
    for (const width of [1, 2, 4]) {
      lab.reset();
      const fill = (rows: number, value: (i: number, k: number) => number) =>
        Float64Array.from({ length: rows * width }, (_, at) =>
          value(Math.floor(at / width), at % width),
        );
      const getScale = (i: number, k: number) => (k === 3 ? 0 : 2 ** -(i + k + 1));
      const squares = fill(3, (i, k) => (getScale(i, k) ** -2 - penalties[i]!) / 2);
      const scales = lab.output(3 * width * 8);
      lab.kernels.update_scales(
        3,
        width,
        2,
        lab.input(squares),
        lab.input(Float64Array.from(penalties)),
        scales,
      );
      same(lab.f64(scales, 3 * width), fill(3, getScale), 'scales');

      const columns = [
        lab.input(Int32Array.from(list)),
        lab.input(Float64Array.from(centres)),
        scales,
      ] as const;
      const getStep = (i: number, k: number) => 7 - 3 * i + k;
      const getChange = (i: number, k: number) => getScale(i, k) * getStep(i, k);
      const weights = lab.output(fill(4, () => 99));
      const saved = lab.input(fill(3, (i, k) => i - k));
      lab.kernels.update_apply(3, width, ...columns, saved, lab.input(fill(3, getStep)), weights);
      const moved = fill(4, (j, k) => {
        const [i, shift] = [list.indexOf(j), 3 * getChange(0, k) - 5 * getChange(1, k)];
        return i < 0 ? 99 : i - k + getChange(i, k) - (j === 3 ? shift : 0);
      });
      same(lab.f64(weights, 4 * width), moved, 'weights');

      const getSlope = (j: number, k: number) => 1 + j * j + k;
      const out = lab.output(3 * width * 8);
      lab.kernels.update_gradient(3, width, ...columns, lab.input(fill(4, getSlope)), out);
      const chained = fill(
        3,
        (i, k) => getScale(i, k) * (getSlope(list[i]!, k) - centres[i]! * getSlope(3, k)),
      );
      same(lab.f64(out, 3 * width), chained, 'gradient');
      lab.check(`width=${width}`);
    }
  },
);

test.run();
