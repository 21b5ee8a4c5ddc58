// The kernels of factorization machines against float64, for ranks around the vector widths.
import { test } from 'uvu';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { allClose, createTestPrng, floats, onEveryBuild, same, type Lab } from '../helpers/lab.ts';
import {
  differentiateScores,
  measureLoss,
  scoreByPairs,
  type Entries,
  type Machine,
} from '../oracle/fm.ts';

const features = 5;
const rows: readonly Entries[] = [[0, 2, 3], [], [1, 2, 3, 4], [4], [0, 4]].map((columns, i) =>
  columns.map((j) => [j, (1 + ((i + j) % 4)) / (j % 2 ? -4 : 4)]),
);
const weights = [1, 2, 0.5, 1, 3];
const ranks = [1, 3, 4, 7, 16, 21, 36];
/** A result sums fewer than 4 (rank + 4) rounded terms, and its partial sums stay below 4. */
const bound = (rank: number) => 16 * (rank + 4) * 2 ** -24;

function createMachine(rank: number, classes: number, padding: number) {
  const [prng, outputs] = [createTestPrng(rank), classes > 2 ? classes : 1];
  const width = outputs * (rank + 1) + padding;
  const table = Float64Array.from(floats(features * width, prng));
  return {
    rank,
    width,
    outputs,
    table,
    intercept: floats(outputs, prng),
    shared: floats(outputs * rank, prng),
  };
}

const storeRows = (lab: Lab) =>
  [
    lab.input(Int32Array.from(upTo(rows.length + 1), (i) => rows.slice(0, i).flat().length)),
    lab.input(Int32Array.from(rows.flat(), ([j]) => j)),
    lab.input(Float32Array.from(rows.flat(), ([, x]) => x)),
  ] as const;

function storeDirectory(lab: Lab): number {
  const directory = lab.output(16 * rows.length);
  lab.kernels.directory_csr(
    rows.length,
    ...storeRows(lab),
    lab.input(new Int32Array(rows.length)),
    directory,
  );
  return directory;
}

const penalties = Float32Array.from(upTo(2 * features), (i) => i / 16);

/** s of one output. */
const sumFactors = ({ rank, width, table }: Machine, entries: Entries, k: number) =>
  upTo(rank).map((f) => sumBy(entries, ([j, x]) => x * table[j * width + k * (rank + 1) + f]!));

/** The machine with one more feature, which has the given factors and no weight. */
function appendFeature(machine: Machine, factors: ArrayLike<number>): Machine {
  const { rank, width, table } = machine;
  const row = new Float64Array(width);
  Array.from(factors).forEach((u, i) => (row[i + Math.floor(i / rank)] = u));
  return { ...machine, table: Float64Array.of(...table, ...row) };
}

/** The last row is held out. */
function computeGradient(
  machine: ReturnType<typeof createMachine>,
  classes: number,
  labels: number[],
  sharedRate: number,
) {
  const { rank, width, outputs, table } = machine;
  const [gradient, totals] = [table.map(() => 0), [0, 0, 0, 0]];
  const [shifts, curvatures] = [upTo(outputs).map(() => 0), upTo(outputs).map(() => 8)];
  const shared = Array.from(machine.shared, (u) => (sharedRate > 0 ? u : 0));
  const [read, moved] = [appendFeature(machine, shared), [...shared]];
  let [squares, norms] = [0, 0];
  rows.forEach((entries, i) => {
    const extended: Entries = [...entries, [features, 1]];
    const scores = scoreByPairs(appendFeature(machine, moved), extended).map(
      (score, k) => score + shifts[k]!,
    );
    const { loss, residuals } = measureLoss(classes, scores, labels[i]!);
    const [c, total] = [weights[i]!, i === rows.length - 1 ? 2 : 0];
    totals[total]! += c * loss;
    totals[total + 1]! += c;
    if (total > 0) return;
    squares += c * Math.hypot(...residuals) ** 2;
    const meanNorm = norms / totals[1]! / outputs;
    residuals.forEach((residual, k) => {
      curvatures[k]! += classes ? c * (Math.abs(residual) - residual ** 2) : c;
      shifts[k]! -= (c * residual) / curvatures[k]!;
      const sums = sumFactors(machine, entries, k);
      const norm = sharedRate > 0 ? Math.hypot(...sums) ** 2 : 0;
      const step =
        (c * residual) / (curvatures[k]! / sharedRate + c) / (1 + Math.max(norm, meanNorm));
      sums.forEach((s, f) => (moved[k * rank + f]! -= step * s));
      norms += c * norm;
      for (const [j] of entries) {
        for (let f = 0, at = j * width + k * (rank + 1); f <= rank; f++, at++) {
          const penalty =
            Math.sqrt(squares / totals[1]! / outputs) * penalties[2 * j + Number(f === rank)]!;
          gradient[at]! +=
            c * residual * differentiateScores(read, extended, at)[k]! + penalty * table[at]!;
        }
      }
    });
  });
  const highest = Math.max(classes && squares / outputs, ...curvatures.map((sum) => sum - 8));
  totals.push(highest, 1 / (1 / highest + 1 / 8), norms / totals[1]! / outputs);
  const intercept = [
    ...shifts.map((shift, k) => -shift * curvatures[k]!),
    ...shared.map(
      (u, i) => ((u - moved[i]!) * curvatures[Math.floor(i / rank)]!) / (sharedRate || 1),
    ),
  ];
  return { gradient, totals, intercept };
}

for (const [classes, sharedRate] of [0, 2, 3].flatMap(
  (n) =>
    [
      [n, 0],
      [n, 5],
    ] as const,
)) {
  onEveryBuild(
    `fm_gradient computes weighted loss and gradient with a held-out row (${classes} classes, shared rate ${sharedRate})`,
    (lab) => {
      for (const rank of ranks) {
        const machine = createMachine(rank, classes, 3);
        const { width, outputs, table, intercept } = machine;
        const labels = rows.map((_, i) => (classes ? i % classes : i / 4));
        const target = classes
          ? Int32Array.from(labels)
          : Float32Array.from(labels, (y) => 5 + 2 * y);
        const [gradient, slope] = [
          lab.output(new Float32Array(table.length)),
          lab.output(new Float32Array(outputs * (rank + 1))),
        ];
        const [totals, work] = [
          lab.output(new Float64Array(7)),
          lab.output(4 * outputs * (2 * rank + 3)),
        ];
        const sizes = [
          rows.length,
          rank,
          classes,
          4 * width,
          5,
          2,
          0,
          2 ** 32 + rows.length - 1,
          sharedRate,
        ] as const;
        const batch = [
          ...storeRows(lab),
          lab.input(target),
          lab.input(Float32Array.from(weights)),
        ] as const;
        const model = [
          lab.input(penalties),
          lab.input(Float32Array.from(table)),
          lab.input(Float32Array.of(...intercept, ...machine.shared)),
        ] as const;
        lab.kernels.fm_gradient(...sizes, ...batch, ...model, gradient, slope, totals, work);
        const want = computeGradient(machine, classes, labels, sharedRate);
        allClose(
          lab.f32(gradient, table.length),
          want.gradient,
          bound(rank),
          `gradient, rank ${rank}`,
        );
        allClose(lab.f32(slope, want.intercept.length), want.intercept, bound(rank), 'intercept');
        allClose(lab.f64(totals, 7), want.totals, bound(rank), 'totals');
        lab.check('fm_gradient');
      }
    },
  );
}

onEveryBuild('fm_fold_shared leaves the scores unchanged', (lab) => {
  for (const rank of ranks) {
    const machine = createMachine(rank, 3, 1);
    const at = lab.output(Float32Array.from(machine.table));
    lab.kernels.fm_fold_shared(features, rank, 3, 4 * machine.width, lab.input(machine.shared), at);
    const folded = { ...machine, table: Float64Array.from(lab.f32(at, machine.table.length)) };
    for (const entries of rows) {
      const want = scoreByPairs(appendFeature(machine, machine.shared), [
        ...entries,
        [features, 1],
      ]);
      allClose(scoreByPairs(folded, entries), want, bound(rank), `rank ${rank}`);
    }
    lab.check('fm_fold_shared');
  }
});

onEveryBuild('fm_damp shrinks only the gradients of frequent features', (lab) => {
  const gradient = lab.output(new Float32Array(12).fill(8));
  const [listed, counts] = [
    lab.input(Int32Array.of(0, 2, 3)),
    lab.input(Int32Array.of(1, 99, 4, 16)),
  ];
  lab.kernels.fm_damp(3, 1, 2, 16, 0.5, 0.125, listed, counts, gradient);
  same(lab.f32(gradient, 12), [8, 8, 8, 8, 8, 4, 8, 4, 4, 1, 4, 1], 'gradient');
  lab.check('fm_damp');
});

onEveryBuild('fm_scores applies centering to implicit zeros', (lab) => {
  const [centres, scales] = [Float32Array.of(0, 0.5, 0, 0, 0), Float32Array.of(1, 0.5, 1, 0.25, 1)];
  for (const rank of ranks) {
    const machine = createMachine(rank, 3, 0);
    const scores = lab.output(16 * rows.length);
    const sizes = [2, rows.length, features, rank, 3, 1, 1, storeDirectory(lab)] as const;
    const scaling = [
      lab.input(centres),
      lab.input(scales),
      lab.input(Int32Array.of(1, features)),
    ] as const;
    const model = [
      0,
      0,
      lab.input(Float32Array.from(machine.table)),
      lab.input(machine.intercept),
    ] as const;
    const work = [
      lab.output(4 * features),
      lab.output(4 * features),
      lab.output(4 * rank),
      0,
    ] as const;
    lab.kernels.fm_scores(...sizes, ...scaling, ...model, scores, ...work);
    rows.forEach((entries, i) => {
      const scaled: Entries = upTo(features).map((j) => [
        j,
        ((new Map(entries).get(j) ?? 0) - centres[j]!) * scales[j]!,
      ]);
      allClose(
        lab.f32(scores + 16 * i, 3),
        scoreByPairs(machine, scaled),
        bound(rank),
        `rank ${rank}`,
      );
    });
    lab.check('fm_scores');
  }
});

onEveryBuild('fm_count counts features for fm_penalties and fm_clear_unseen', (lab) => {
  const counts = lab.output(Int32Array.of(2, 0, 0, 0, 0, 0));
  const squares = lab.kernels.fm_count(2, rows.length, 6, 1, storeDirectory(lab), counts, 0);
  same([squares], [rows.flat().reduce((sum, [, x]) => sum + x * x, 0)], 'squares');
  same(lab.i32(counts, 6), [4, 1, 2, 2, 3, 0], 'counts');
  const [out, table] = [lab.output(16), lab.output(new Float32Array(8).fill(1))];
  lab.kernels.fm_penalties(2, 2, 8, 1, lab.input(Int32Array.of(0, 5)), counts, out);
  same(lab.f32(out, 4), [3, 0.25, 10, 1], 'penalties');
  lab.kernels.fm_clear_unseen(2, 16, counts + 16, table);
  same(lab.f32(table, 8), [1, 1, 1, 1, 0, 0, 0, 0], 'table');
  lab.check('counts');
});

test.run();
