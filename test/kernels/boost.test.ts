// assembly/trees/gradients.ts, histograms.ts, find.ts: histograms in any order and parts, the best split against all that there are, and gradients
// against differences of the loss.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { close, onEveryBuild, type Lab } from '../helpers/lab.ts';

const [n, d, width, missing] = [1200, 11, 16, 255];
const bins = 9;
/** Cells of a column in a padded histogram. */
const sizes = [16, 256];
const categories = 6;
/** Gradients and curvatures are multiples of this. */
const unit = 1 / 1024;

type Row = { readonly codes: readonly number[]; readonly g: number; readonly h: number };

/** Column 2 has missing values, column 10 categories. */
const rows: readonly Row[] = (() => {
  const prng = createPrng(12);
  return Array.from({ length: n }, () => {
    const codes = Array.from({ length: d }, () => prng.below(bins));
    // Eight columns in bin 0 are added up as one.
    if (prng.below(6) === 0) codes.fill(0, 0, 8);
    if (prng.below(4) === 0) codes[2] = missing;
    codes[10] = prng.below(categories);
    const signal = (codes[2] === missing ? 3 : codes[2]! > 5 ? 2.5 : 0) - (codes[10] % 2) * 2;
    return {
      codes,
      g: Math.round((signal + prng.uniform()) / unit) * unit,
      h: (1 + prng.below(900)) * unit,
    };
  });
})();

const cellCounts = Array.from({ length: d }, (_, j) => (j === 10 ? categories : bins) + 1);
const histogramCells = sumBy(cellCounts, (count) => count);

function open(lab: Lab, size: number) {
  const codes = Uint8Array.from(
    { length: n * width },
    (_, i) => rows[Math.floor(i / width)]!.codes[i % width] ?? 77,
  );
  const cells = BigInt64Array.from(
    rows,
    ({ g, h }) => (BigInt(g / unit) << 32n) + BigInt(h / unit),
  );
  const kinds = lab.input(
    Int32Array.from({ length: d }, (_, j) => (j === 10 ? -categories : bins)),
  );
  const all = lab.input(Int32Array.from({ length: n }, (_, i) => i));
  const own = {
    bins: lab.input(codes),
    gradients: lab.input(new Uint8Array(cells.buffer)),
    kinds,
    all,
  };
  const offsets = lab.input(
    Int32Array.from(upTo(d + 1), (j) => 8 * sumBy(cellCounts.slice(0, j), (count) => count)),
  );
  const [work, padded] = [lab.output(36 * 1024), lab.output(new Float64Array(d * size))];
  const histogram = () => lab.output(histogramCells * 8);
  const fill = (first: number, last: number, to: number) => {
    const part = [last - first, all + first * 4, own.gradients, d, n] as const;
    lab.kernels.boost_fill(...part, width, own.bins, size, padded, work, 8);
    lab.kernels.boost_pack(d, offsets, size, padded, to, 8);
  };
  return { ...own, offsets, histogram, fill };
}

const sumGradients = (some: readonly Row[]) =>
  some.reduce((sum, { g, h }) => ({ g: sum.g + g, h: sum.h + h }), { g: 0, h: 0 });

const readCells = (lab: Lab, at: number, count: number) => [
  ...new BigInt64Array(lab.u8(at, count * 8).buffer),
];

onEveryBuild('boosting: partial histograms add up, and subtraction gives the sibling', (lab) => {
  for (const size of sizes) {
    lab.reset();
    const { histogram, fill } = open(lab, size);
    const parts = lab.output(2 * histogramCells * 8);
    const [sum, parent] = [histogram(), histogram()];
    fill(0, n, parent);
    fill(20, 70, parts);
    fill(150, n, parts + histogramCells * 8);
    lab.kernels.boost_merge(histogramCells, 2, parts, histogramCells * 8, sum, parent);
    lab.check('histograms');
    const taken = (i: number) => (i >= 20 && i < 70) || i >= 150;
    for (const [at, side] of [[sum, true] as const, [parent, false] as const]) {
      const expected = cellCounts.flatMap((count, j) =>
        [...upTo(count - 1), missing].map((bin) =>
          sumGradients(rows.filter(({ codes }, i) => codes[j] === bin && taken(i) === side)),
        ),
      );
      const found = readCells(lab, at, histogramCells).map((cell) => ({
        g: Number(cell >> 32n) * unit,
        h: Number(cell & 0xffffffffn) * unit,
      }));
      assert.equal(found, expected);
    }
  }
});

onEveryBuild(
  'boosting: histograms of scattered rows are correct for any column group width',
  (lab) => {
    const prng = createPrng(3);
    const [count, columns] = [700, 71];
    const codes = upTo(count).map(() =>
      upTo(columns).map(() => (prng.below(9) === 0 ? missing : prng.below(15))),
    );
    const listed = upTo(count).filter(() => prng.below(8) > 0);
    for (const [groupWidth, size] of [
      [3, 16],
      [17, 256],
      [36, 16],
      [47, 256],
      [64, 256],
    ] as const) {
      lab.reset();
      const groups = upTo(Math.ceil(columns / groupWidth));
      const bytes = groups.flatMap((group) =>
        codes.flatMap((row) => upTo(groupWidth).map((j) => row[group * groupWidth + j] ?? 77)),
      );
      const gradients = lab.input(Int32Array.from(upTo(count).flatMap((row) => [row, 0])));
      const padded = lab.output(new Float64Array(columns * size));
      const args = [
        listed.length,
        lab.input(Int32Array.from(listed)),
        gradients,
        columns,
        count,
        groupWidth,
      ] as const;
      lab.kernels.boost_fill(
        ...args,
        lab.input(Uint8Array.from(bytes)),
        size,
        padded,
        lab.output(36 * 1024),
        8,
      );
      lab.check(`width ${groupWidth}`);
      const expected = new Int32Array(2 * columns * size);
      for (const row of listed)
        codes[row]!.forEach((bin, j) => (expected[2 * (j * size + (bin % size))]! += row));
      assert.ok(
        lab.i32(padded, expected.length).every((sum, i) => sum === expected[i]),
        `width ${groupWidth}`,
      );
    }
  },
);

const lambda = 0.5;
const leafScore = ({ g, h }: { g: number; h: number }, more = 0) => (g * g) / (h + lambda + more);

onEveryBuild('boosting: the chosen split has the highest gain', (lab) => {
  const size = 16;
  const { histogram, fill, kinds, offsets } = open(lab, size);
  const whole = histogram();
  fill(0, n, whole);
  const all = sumGradients(rows);
  const computeGain = (goesLeft: (row: Row) => boolean, more = 0) => {
    const [left, right] = [rows.filter(goesLeft), rows.filter((row) => !goesLeft(row))].map(
      sumGradients,
    );
    return leafScore(left!, more) + leafScore(right!, more) - leafScore(all);
  };
  for (const columns of [[0, 1, 3, 4], [2, 5], [10], [...Array(d).keys()]]) {
    const given = Float64Array.of(unit, unit, lambda, 1, -Infinity, Infinity);
    const at = lab.output(new Float64Array(32).map((_, i) => given[i] ?? 0));
    const list = lab.input(Int32Array.from(columns));
    lab.kernels.boost_find(
      columns.length,
      list,
      kinds,
      0,
      offsets,
      whole,
      0,
      10,
      at,
      lab.output(4096),
      8,
    );
    lab.check(columns.join());
    let best = 0;
    for (const j of columns) {
      if (j === 10) {
        for (let set = 1; set < 2 ** categories - 1; set++) {
          best = Math.max(
            best,
            computeGain(({ codes }) => ((set >> codes[j]!) & 1) === 1, 10),
          );
        }
        continue;
      }
      for (const way of [true, false]) {
        for (let last = 0; last < bins; last++) {
          const goesLeft = ({ codes }: Row) => (codes[j] === missing ? way : codes[j]! <= last);
          best = Math.max(best, computeGain(goesLeft));
        }
      }
    }
    const found = lab.f64(at + 48, 5);
    // Categories are in the order of cautious means, which is not always the best.
    const slack = columns.includes(10) ? 0.02 * best : 1e-9 * best;
    close(found[0]!, best, slack, `gain by columns ${columns.join()}`);
    close(found[1]!, all.g, 1e-9, 'G');
    close(found[2]!, all.h, 1e-9, 'H');
  }
});

onEveryBuild(
  'boosting: a categorical split is penalized by its expected gain from noise',
  (lab) => {
    const { histogram, fill, kinds, offsets } = open(lab, 16);
    const whole = histogram();
    fill(0, n, whole);
    const gainWith = (noise: number) => {
      const job = Float64Array.of(
        unit,
        unit,
        lambda,
        1,
        -Infinity,
        Infinity,
        ...new Array<number>(15).fill(0),
      );
      job[17] = noise;
      const at = lab.output(job);
      const list = lab.input(Int32Array.of(10));
      lab.kernels.boost_find(1, list, kinds, 0, offsets, whole, 0, 10, at, lab.output(4096), 8);
      return lab.f64(at + 48, 1)[0]!;
    };
    const noise = 0.1;
    // Five categories gain by chance what numbers do.
    const chance = (2 / Math.PI) * noise * (categories - 5);
    close(gainWith(noise), gainWith(0) - chance, 1e-9, 'gain');
  },
);

onEveryBuild('boosting: gradients match finite differences of the loss', (lab) => {
  const [many, K] = [40, 3];
  const prng = createPrng(2);
  const scores = Float32Array.from({ length: many * K }, () => 4 * prng.uniform() - 2);
  for (const [link, outputs, shape] of [
    [1, K, 0] as const,
    [2, 1, 0] as const,
    [3, 1, 0] as const,
    [4, 1, 0.3] as const,
    [5, 1, 0.7] as const,
    [6, 1, 1] as const,
    [6, 1, 1.4] as const,
    [6, 1, 2] as const,
  ]) {
    const least = shape === 2 ? 1 : 0;
    const labels = Array.from({ length: many }, () => {
      return least + prng.below(outputs === 1 ? 2 : K);
    });
    const computeLoss = (own: Float32Array) => {
      const sums = lab.output(new Float64Array(8));
      const gradients = lab.output(many * outputs * 8);
      const places = [
        lab.input(link >= 3 ? Float32Array.from(labels) : Int32Array.from(labels)),
        lab.input(new Float32Array(many).fill(1)),
        lab.input(own),
      ] as const;
      const draws = [7, 0, 0, 2 ** 32, 2 ** 20, 2 ** 20, 0, shape] as const;
      lab.kernels.boost_gradients(
        0,
        many,
        many,
        outputs,
        link,
        ...places,
        ...draws,
        gradients,
        sums,
        lab.output(3072),
      );
      return {
        loss: lab.f64(sums, 1)[0]!,
        cells: new BigInt64Array(lab.u8(gradients, many * outputs * 8).buffer),
      };
    };
    const { cells } = computeLoss(scores);
    for (const at of [0, 1, 7 * outputs, many * outputs - 1]) {
      const [row, k] = [Math.floor(at / outputs), at % outputs];
      const step = 2 ** -6;
      const shifted = (by: number) =>
        computeLoss(scores.map((s, i) => (i === at ? s + by : s))).loss;
      const slope = (shifted(step) - shifted(-step)) / 2 / step;
      close(
        Number(cells[k * many + row]! >> 32n) / 2 ** 20,
        slope,
        1e-4,
        `link ${link}, shape ${shape}, score ${at}`,
      );
    }
    lab.check(`link ${link}`);
    lab.reset();
  }
});

test.run();
