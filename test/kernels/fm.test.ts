// The kernels of factorization machines against float64, for ranks around the vector widths.
import { test } from 'uvu';
import { limits } from '../../src/base/limits.ts';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { allClose, createTestPrng, floats, onEveryBuild, same, type Lab } from '../helpers/lab.ts';
import {
  createAdaGrad,
  discountOutlier,
  measureLoss,
  scoreByPairs,
  toBfloat16,
  type Entries,
} from '../oracle/fm.ts';

const features = 5;
const rows: readonly Entries[] = [[0, 2, 3], [], [1, 2, 3, 4], [4], [0, 4]].map((columns, i) =>
  columns.map((j) => [j, (1 + ((i + j) % 4)) / (j % 2 ? -4 : 4)]),
);
const weights = [1, 2, 0.5, 1, 3];
/** Some rows exceed it with a frequent feature, and one with a rare feature. */
const outlierSquare = 0.5;
const ranks = [1, 3, 4, 7, 16, 21, 36];
/** A result sums fewer than 4 (rank + 4) rounded terms, and its partial sums stay below 4. */
const bound = (rank: number) => 16 * (rank + 4) * 2 ** -24;

function createMachine(rank: number, classes: number) {
  const [prng, outputs] = [createTestPrng(rank), classes > 2 ? classes : 1];
  const width = outputs * (rank + 1);
  const table = Float64Array.from(floats(features * width, prng));
  return {
    rank,
    width,
    outputs,
    table,
    intercept: floats(outputs, prng),
  };
}

const storeRows = (lab: Lab, list = rows) =>
  [
    lab.input(Int32Array.from(upTo(list.length + 1), (i) => list.slice(0, i).flat().length)),
    lab.input(Int32Array.from(list.flat(), ([j]) => j)),
    lab.input(Float32Array.from(list.flat(), ([, x]) => x)),
  ] as const;

function storeDirectory(lab: Lab, list = rows): number {
  const directory = lab.output(16 * list.length);
  lab.kernels.directory_csr(
    list.length,
    ...storeRows(lab, list),
    lab.input(new Int32Array(list.length)),
    directory,
  );
  return directory;
}

const counts = Int32Array.of(9, 1, 30, 2, 4);
/** With this, features 1 and 3 are rare. */
const minCount = 3;

/** Lays a saved machine out for training, with `replicated` rows before the sharded ones, in one block of memory. */
function layOut(lab: Lab, machine: ReturnType<typeof createMachine>, replicated: number) {
  const { rank, outputs, width } = machine;
  const { kernels } = lab;
  const [saved, countsAt] = [lab.input(Float32Array.from(machine.table)), lab.input(counts)];
  const [map, next] = [lab.output(4 * features), lab.output(new Int32Array(513))];
  kernels.fm_classify(0, features, minCount, rank, outputs, 4 * width, countsAt, saved, map, next);
  let end = 0;
  const starts = [...lab.i32(next, 512)].map((n, b) => (end += n + Number(b === 256)) - n);
  const [listed, uses] = [lab.output(new Int32Array(6)), lab.output(new Int32Array(6))];
  const cursors = lab.output(Int32Array.of(...starts, replicated));
  kernels.fm_place(0, features, replicated, 3, countsAt, map, cursors, listed, uses);
  const pad = (floats: number) => 16 * Math.ceil(floats / 4);
  const [wide, narrow] = [pad(outputs * (pad(rank) / 4 + 3) + 1), pad(2 * outputs + 1)];
  const frequent = lab.output(new Float32Array((3 * wide) / 4));
  const first = [...machine.intercept, 0, ...machine.intercept.map(() => 1)];
  const rare = lab.output(Float32Array.from(upTo((3 * narrow) / 4), (i) => first[i] ?? 0));
  const source = [4 * width, 1, 0.1, 0.25, 0.5, 2, 1, 0, 1] as const;
  kernels.fm_initialize(
    3,
    1,
    rank,
    outputs,
    wide,
    ...source,
    listed,
    countsAt,
    0,
    0,
    saved,
    frequent,
  );
  const rest = [listed + 16, countsAt, 0, 0, saved, rare + narrow] as const;
  kernels.fm_initialize(2, 0, rank, outputs, narrow, ...source, ...rest);
  const expand = (list?: Int32Array) => {
    const count = list?.length ?? features;
    const out = lab.output(new Float32Array(count * width));
    const tables = [list ? lab.input(list) : 0, map, frequent, frequent, rare, out] as const;
    kernels.fm_expand(0, count, rank, outputs, replicated, wide, narrow, ...tables);
    return lab.f32(out, count * width);
  };
  return { map, listed, uses, frequent, rare, wide, narrow, expand };
}

function createPartialMachine(rank: number, classes: number) {
  const machine = createMachine(rank, classes);
  const isRareFactor = (at: number) =>
    counts[Math.floor(at / machine.width)]! < minCount && at % (rank + 1) < rank;
  return { ...machine, table: machine.table.map((value, at) => (isRareFactor(at) ? 0 : value)) };
}

onEveryBuild('fm_classify, fm_penalties: a feature may be in all rows of any data set', (lab) => {
  const list = Int32Array.of(limits.rowsMax, 2 ** 30, 2 ** 24, 40);
  const [map, histogram] = [lab.output(16), lab.output(new Int32Array(512))];
  lab.kernels.fm_classify(0, 4, 32, 4, 1, 0, lab.input(list), 0, map, histogram);
  // Eight buckets for each power of two, downwards from 254.
  same(lab.i32(map, 4), [6, 14, 62, 212], 'buckets');
  const weightPenalty = lab.kernels.fm_penalties(list[0]!, 0, 1, 1, 1) & ~0xffff;
  same(new Float32Array(Int32Array.of(weightPenalty).buffer), [2 ** -31], 'penalty');
  lab.check('fm_classify');
});

onEveryBuild('fm_place orders features by count, and sharded ones by number', (lab) => {
  const machine = createPartialMachine(3, 3);
  for (const [replicated, order] of [
    [3, [2, 0, 4]],
    [0, [0, 2, 4]],
  ] as const) {
    const { listed, uses, expand } = layOut(lab, machine, replicated);
    same(lab.i32(listed, 6), [...order, 0, 3, 1], 'features');
    same(lab.i32(uses, 6), [...order.map((j) => counts[j]!), 0, 2, 1], 'uses');
    same(expand(), machine.table, 'the saved rows');
    const readRow = (j: number) => machine.table.slice(j * machine.width, (j + 1) * machine.width);
    same(
      expand(Int32Array.of(1, 4)),
      [1, 4].flatMap((j) => [...readRow(j)]),
      'the listed rows',
    );
    lab.check('layout');
  }
});

onEveryBuild('fm_initialize continues saved features, and penalizes long tails', (lab) => {
  const saved = lab.input(Float32Array.of(1, 0, 0, 1, 0.5, ...new Array(10).fill(0)));
  const [counted, peaks] = [Int32Array.of(4, 4, 4), Float32Array.of(0, 0, 2)].map((list) =>
    lab.input(list),
  );
  const out = lab.output(new Float32Array(24));
  const [penalty, earlier] = [
    [1, 4, 2],
    [0.5 / 3, 8],
  ];
  const addresses = [
    lab.input(Int32Array.of(0, 1, 2)),
    counted,
    lab.input(Float32Array.of(12, 0, 0)),
    peaks,
    saved,
    out,
  ];
  lab.kernels.fm_initialize(3, 1, 4, 1, 32, 20, 1, 0.1, 0.25, ...penalty, ...earlier, ...addresses);
  const readRow = (j) => {
    const [penalties] = lab.i32(out + 32 * j + 20, 1);
    const halves = new Float32Array(Int32Array.of(penalties & ~0xffff, penalties << 16).buffer);
    return [...halves, ...lab.f32(out + 32 * j + 24, 2)];
  };
  // The penalties of the weight and the factors, then their accumulators.
  same(readRow(0), [2 / 16, (4 + 4) / 16, 1 + 2, 1 + 2 * 8 * 0.5], 'saved');
  same(readRow(1), [2 / 4, (2 + 4) / 4, 1, 1], 'new');
  same(readRow(2), [2 / 4, (4 + 4) / 4, 1, 16], 'long-tailed');
  same(
    [lab.kernels.fm_penalties(0, 0, 0, 0, 0)],
    [0x0da20da2],
    'no penalty is a normal float, too',
  );
  lab.check('fm_initialize');
});

for (const classes of [0, 2, 3]) {
  onEveryBuild(
    `fm_update takes weighted AdaGrad steps, and none on a held-out row (${classes} classes)`,
    (lab) => {
      for (const rank of ranks) {
        const machine = createPartialMachine(rank, classes);
        const { outputs } = machine;
        const { map, frequent, rare, wide, narrow, expand } = layOut(lab, machine, 3);
        const labels = rows.map((_, i) => (classes ? i % classes : i / 4));
        const target = classes
          ? Int32Array.from(labels)
          : Float32Array.from(labels, (y) => 5 + 2 * y);
        const list = () => lab.output(new Int32Array(rows.flat().length + 4));
        const lists = [list(), list(), list(), list(), lab.output(8 * rows.length)] as const;
        lab.kernels.fm_split(rows.length, ...storeRows(lab), map, ...lists, list());
        const [frequentBytes = 0, rareBytes = 0] = lab.i32(lists[4] + 8 * rows.length - 8, 2);
        lab.kernels.rows_locate(frequentBytes / 4, wide, 0, lists[0], frequent, 0, lists[0]);
        lab.kernels.rows_locate(rareBytes / 4, narrow, 0, lists[2], rare, 0, lists[2]);
        const totals = lab.output(new Float64Array(6));
        lab.kernels.fm_update(
          ...([rows.length, rank, classes, 5, 2, 0, 2 ** 32 + rows.length - 1] as const),
          ...([0.25, 0.5, outlierSquare] as const),
          ...lists,
          lab.input(target),
          lab.input(Float32Array.from(weights)),
          rare,
          totals,
          lab.output(4 * (outputs + (outputs + 1) * (rank + 3))),
        );

        const want = { ...machine, intercept: Float64Array.from(machine.intercept) };
        const optimizer = createAdaGrad(want, { rate: 0.25, interceptRate: 0.5 });
        const sums = [0, 0, 0, 0, 0, 0];
        rows.forEach((entries, i) => {
          const { loss, residuals } = measureLoss(classes, scoreByPairs(want, entries), labels[i]!);
          const total = i === rows.length - 1 ? 2 : 0;
          sums[total]! += weights[i]! * loss;
          sums[total + 1]! += weights[i]!;
          if (total > 0) return;
          const c = weights[i]! * discountOutlier(entries, outlierSquare);
          sums[4]! += c * Math.hypot(...residuals) ** 2;
          sums[5]! += c * outputs;
          const noise = Math.sqrt(sums[4]! / sums[5]!);
          const penalize = (j: number) => ({
            factors: noise * toBfloat16((0.5 * Math.sqrt(counts[j]!) + 2) / counts[j]!),
            weight: noise * toBfloat16(1 / counts[j]!),
          });
          const slopes = residuals.map((residual) => c * residual);
          optimizer.step(entries, slopes, penalize, { hasFactors: (j) => counts[j]! >= minCount });
        });
        // Each row adds its rounding errors to those of the rows before.
        const tolerance = rows.length * bound(rank);
        allClose(expand(), want.table, tolerance, `parameters, rank ${rank}`);
        allClose(lab.f32(rare, outputs), want.intercept, tolerance, 'intercept');
        allClose(lab.f64(totals, 6), sums, 4 * tolerance, 'totals');
        lab.check('fm_update');
      }
    },
  );
}

onEveryBuild('fm_scores centers implicit zeros, and clips only in the interactions', (lab) => {
  const [centres, scales] = [Float32Array.of(0, 0.5, 0, 0, 0), Float32Array.of(1, 0.5, 1, 0.25, 1)];
  const peaks = Float32Array.of(0, 0.3, 0.4, 0, 2);
  for (const rank of ranks) {
    const machine = createMachine(rank, 3);
    const scores = lab.output(16 * rows.length);
    const sizes = [2, rows.length, features, rank, 3, 1, 1, storeDirectory(lab)] as const;
    const scaling = [
      lab.input(centres),
      lab.input(scales),
      lab.input(Int32Array.of(1, features)),
      lab.input(peaks),
    ] as const;
    const model = [
      0,
      0,
      lab.input(Float32Array.from(machine.table)),
      lab.input(machine.intercept),
    ] as const;
    const work = [...upTo(3).map(() => lab.output(4 * features)), 0];
    lab.kernels.fm_scores(...sizes, ...scaling, ...model, scores, ...work);
    rows.forEach((entries, i) => {
      const scaled: Entries = upTo(features).map((j) => [
        j,
        ((new Map(entries).get(j) ?? 0) - centres[j]!) * scales[j]!,
      ]);
      const clipped = scaled.map(([j, x]) => [
        j,
        Math.sign(x) * Math.min(Math.abs(x), peaks[j] || 9),
      ]);
      const sumExcess = (k) =>
        sumBy(
          scaled,
          ([j, x]) =>
            (x - clipped[j][1]) * machine.table[j * machine.width + k * (rank + 1) + rank],
        );
      allClose(
        lab.f32(scores + 16 * i, 3),
        scoreByPairs(machine, clipped).map((score, k) => score + sumExcess(k)),
        bound(rank),
        `rank ${rank}`,
      );
    });
    lab.check('fm_scores');
  }
});

onEveryBuild('fm_count counts features, and finds those with values above 1', (lab) => {
  const [sums, squares] = [
    lab.output(Int32Array.of(2, 0, 0, 0, 0, 0)),
    lab.output(Float64Array.of(1)),
  ];
  const peaks = lab.output(new Float32Array(6));
  const count = (directory: number, n: number) =>
    lab.kernels.fm_count(2, n, 6, 1, directory, sums, peaks, squares, 0);
  same([count(storeDirectory(lab), rows.length)], [0], 'no peaks');
  same(lab.f64(squares, 1), [1 + sumBy(rows.flat(), ([, x]) => x * x)], 'squares');
  same(lab.i32(sums, 6), [4, 1, 2, 2, 3, 0], 'counts');
  const large: Entries[] = [[[1, -7]], [[1, 3]], [[5, 2]]];
  same([count(storeDirectory(lab, large), 3)], [1], 'has peaks');
  same(lab.f32(peaks, 6), [0, 7, 0, 0, 0, 2], 'peaks');
  const histogram = lab.output(new Int32Array(4));
  lab.kernels.fm_count_rare(6, 3, sums, histogram);
  same(lab.i32(histogram, 4), [0, 1, 2, 3], 'histogram');
  lab.check('counts');
});

test.run();
