// assembly/trees: bins against their definition, and the root split against an exhaustive search.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { createPrng, type Prng } from '../../src/base/prng.ts';
import { ForestJob } from '../../src/engine/memory/bindings/trees/job.ts';
import { storageCode } from '../../src/models/core/parallel/rows.ts';
import { close, onEveryBuild, type Lab } from '../helpers/lab.ts';

const missing = 255;

onEveryBuild(
  'trees: binning gives few distinct values a bin each, and otherwise uses quantiles',
  (lab) => {
    const prng = createPrng(5);
    const few = Array.from({ length: 400 }, () => prng.below(9) - 4);
    const many = Array.from({ length: 3000 }, () => Math.fround(prng.uniform() ** 3 * 100 - 1));
    const heavy = Array.from({ length: 3000 }, (_, i) => (i % 3 === 0 ? 7 : Math.fround(i / 7)));
    for (const [name, column] of Object.entries({
      few,
      many,
      heavy,
      short: few.slice(0, 30),
      one: [3, 3, 3],
      gap: [1, NaN, 1],
      gapOrZero: [0, NaN],
      empty: [NaN, NaN],
    })) {
      for (const most of [missing, 63]) {
        const values = Float32Array.from(column.filter((x) => x !== 0));
        const zeros = column.length - values.length;
        const cuts = lab.output(1024);
        const work = lab.output(12 * (values.length + 1) + 8192);
        const bins = lab.kernels.trees_cuts(
          values.length,
          lab.output(values),
          zeros,
          most,
          cuts,
          work,
        );
        lab.check(name);
        const found = lab.f32(cuts, 256);
        const known = column.filter((x) => !Number.isNaN(x)).sort((a, b) => a - b);
        const distinct = new Set(known);
        // If a column has one value and gaps, the gaps get a bin of their own.
        const least = column.length > known.length && known.length > 0 ? 2 : 1;
        assert.is(bins, Math.min(Math.max(distinct.size, least), most), name);
        assert.ok(
          found.subarray(bins - 1).every((cut) => cut === Infinity),
          name,
        );
        const findBin = (x: number) => found.findIndex((cut) => x <= cut);
        if (distinct.size <= most) {
          assert.equal(
            [...distinct].map(findBin),
            [...distinct].map((_, i) => i),
            name,
          );
          continue;
        }
        const counts = new Array<number>(bins).fill(0);
        for (const x of known) counts[findBin(x)]! += 1;
        const shares = counts.filter((_, bin) => bin !== findBin(7) || name !== 'heavy');
        assert.ok(Math.max(...shares) <= (3 * column.length) / bins, `${name}: ${counts.join()}`);
        assert.ok(Math.min(...counts) > 0, `${name}: every bin has rows`);
      }
    }
  },
);

onEveryBuild(
  'many rows: outliers have bins of their own, and evenly spaced values do not',
  (lab) => {
    const rows = 20_000;
    const measureBins = (toValue: (share: number) => number) => {
      const column = Float32Array.from({ length: rows }, (_, i) =>
        toValue((((i * 7919) % rows) + 0.5) / rows),
      );
      const [cuts, work] = [lab.output(1024), lab.output(12 * (rows + 1) + 8192)];
      const bins = lab.kernels.trees_cuts(rows, lab.output(column), 0, 255, cuts, work);
      assert.ok(bins > 250, `${bins} bins`);
      const ends = Array.from(lab.f32(cuts, bins), (cut) => column.filter((x) => x <= cut).length);
      return ends.map((end, i) => end - (ends[i - 1] ?? 0));
    };
    const sizes = measureBins((p) => Math.log(p / (1 - p)));
    for (const own of [sizes, sizes.toReversed()])
      assert.ok(own[0]! <= 2 && own[5]! <= 10, `bins at an end: ${own.slice(0, 20).join()}`);
    assert.ok(Math.max(...sizes) < (1.25 * rows) / 255, 'other bins are hardly larger for it');
    assert.is(Math.min(...measureBins((p) => p)), Math.floor(rows / 255));
  },
);

type Case = {
  readonly n: number;
  readonly K: number;
  readonly bins: number;
  readonly seed: number;
  /** Rows without a value are like those with a small one. */
  readonly low?: true;
};
type Row = { readonly codes: readonly number[]; readonly y: number; readonly weight: number };

/** Bins of two columns of numbers and one of categories; the label depends on all of them. */
function drawRows({ n, K, bins, seed, low }: Case): { codes: number[]; y: number }[] {
  const prng = createPrng(seed);
  return Array.from({ length: n }, () => {
    const codes = [
      prng.below(bins),
      prng.below(5) === 0 ? missing : prng.below(bins),
      prng.below(5),
    ];
    const isSmall = codes[1] === missing || codes[1]! < bins / 3;
    const usual =
      Number(codes[1] === missing) + Number([1, 4].includes(codes[2]!)) + codes[0]! / bins;
    const signal = low ? (isSmall ? 0 : 3) : usual;
    const y = signal + 2 * prng.uniform();
    return { codes, y: K > 0 ? Math.floor((y * K) / 5) : Math.fround(y) };
  });
}

/** Score of a split: the sum over both sides of Σ_k W_k² / W, or (Σ w y)² / W. */
function scoreSplit(rows: readonly Row[], K: number, goesLeft: (row: Row) => boolean): number {
  let score = 0;
  for (const side of [true, false]) {
    const own = rows.filter((row) => goesLeft(row) === side);
    const weight = own.reduce((sum, row) => sum + row.weight, 0);
    if (weight === 0) return -Infinity;
    const sums = new Array<number>(Math.max(K, 1)).fill(0);
    for (const row of own) sums[K > 0 ? row.y : 0]! += row.weight * (K > 0 ? 1 : row.y);
    score += sums.reduce((sum, x) => sum + x * x, 0) / weight;
  }
  return score;
}

/** Every way to part rows by a column: runs of numbers, or any set of categories; missing ones on either side. */
function* splits(bins: number): Generator<(row: Row) => boolean> {
  for (const way of [true, false]) {
    const side = (code: number, left: boolean) => (code === missing ? way : left);
    for (let last = 0; last < bins; last++) {
      yield ({ codes }) => side(codes[0]!, codes[0]! <= last);
      yield ({ codes }) => side(codes[1]!, codes[1]! <= last);
    }
  }
  for (let set = 1; set < 31; set++) yield ({ codes }) => ((set >> codes[2]!) & 1) === 1;
}

function placeJob(
  lab: Lab,
  { n, K, bins }: Case,
  rows: ReturnType<typeof drawRows>,
  prng: Prng,
  /** Changes fields of the job. */
  change?: (job: Int32Array) => void,
) {
  const columns = 3;
  const labels = new Int32Array(n);
  rows.forEach(({ y }, i) => {
    labels[i] = K > 0 ? y : new Int32Array(Float32Array.of(y).buffer)[0]!;
  });
  const codes = Uint8Array.from(
    { length: columns * n },
    (_, i) => rows[i % n]!.codes[Math.floor(i / n)]!,
  );
  const cuts = Float32Array.from({ length: columns * 256 }, (_, i) => (i % 256) + 0.5);
  const list = () => lab.output(4 * n);
  const own = { rows: list(), targets: list(), weights: list() };
  const tree = {
    nodes: lab.output(16 * 2 * n),
    notes: lab.output(8 * 2 * n),
    words: lab.output(4 * 20 * n),
  };
  const job = new Int32Array(ForestJob.bytes / 4);
  job.set([
    n,
    columns,
    K,
    columns,
    1,
    lab.input(codes),
    lab.input(Int32Array.of(bins, bins, -5)),
    lab.input(cuts),
    lab.input(labels),
    lab.input(new Float32Array(n).fill(1)),
    own.rows,
    own.targets,
    own.weights,
    lab.output(12 * n),
    lab.output(1024),
    0,
    lab.output(Int32Array.of(0, 1, 2)),
    lab.output(Math.max(12_288, 1024 * K)),
    lab.output(n + 16),
    list(),
    lab.output(8 * K + 16),
    lab.output(8 * K + 16),
    tree.nodes,
    tree.notes,
    tree.words,
    0,
    0,
  ]);
  new Float32Array(job.buffer)[27] = 1;
  job.set([prng.uint32(), prng.uint32()], 28);
  job[41] = lab.output(256 * columns);
  change?.(job);
  const [at, counts, bag] = [lab.output(job), list(), lab.output(new Uint8Array((n + 7) >> 3))];
  const begin = (ends = 0, draws = n) => {
    lab.kernels.forest_draw(n, draws, at + 4 * 28, ends, job[9]!, counts, bag);
    lab.kernels.forest_begin(at, counts, 0);
  };
  return { at, own, tree, counts, begin };
}

const cases: readonly Case[] = [
  { n: 20, K: 2, bins: 7, seed: 1 },
  { n: 90, K: 2, bins: 200, seed: 2 },
  { n: 400, K: 2, bins: 12, seed: 3 },
  { n: 25, K: 0, bins: 9, seed: 4 },
  { n: 300, K: 0, bins: 30, seed: 5 },
  { n: 30, K: 2, bins: 9, seed: 6, low: true },
  { n: 300, K: 2, bins: 9, seed: 7, low: true },
  { n: 300, K: 0, bins: 30, seed: 8, low: true },
];

onEveryBuild('trees: the bootstrap treats a row of weight 3 as three rows', (lab) => {
  const weights = [2, 0, 1, 3, 0, 1, 2];
  const copies = weights.flatMap((weight, row) => new Array<number>(weight).fill(row));
  const countDraws = (n: number, ends: number) => {
    const one = { n, K: 2, bins: 7, seed: 5 };
    const { counts, begin } = placeJob(lab, one, drawRows(one), createPrng(9, 1));
    begin(ends, copies.length);
    lab.check(`${n} rows`);
    return lab.i32(counts, n);
  };
  let sum = 0;
  const ends = lab.input(Float64Array.from(weights, (weight) => (sum += weight)));
  const wanted = new Array<number>(weights.length).fill(0);
  countDraws(copies.length, 0).forEach((times, copy) => (wanted[copies[copy]!]! += times));
  assert.equal([...countDraws(weights.length, ends)], wanted);
});

onEveryBuild(
  'trees: the root split matches exhaustive search for classification and regression',
  (lab) => {
    for (const one of cases) {
      const { n, K, bins } = one;
      const label = `${n} rows, ${K} classes`;
      lab.reset();
      const data = drawRows(one);
      const { at, own, tree, counts, begin } = placeJob(lab, one, data, createPrng(one.seed, 1));
      begin();
      const times = lab.i32(counts, n);
      assert.is(
        times.reduce((sum, x) => sum + x, 0),
        n,
        'as many rows are drawn as there are',
      );
      const rows = data
        .map((row, i) => ({ ...row, weight: times[i]! }))
        .filter(({ weight }) => weight > 0);
      assert.equal(
        [...lab.i32(own.rows, rows.length)],
        [...times.keys()].filter((i) => times[i]! > 0),
      );
      assert.is(lab.kernels.forest_grow(at, 1 << 30), 0);
      lab.check(label);
      const [column = -1, value = 0, child, flags = 0] = lab.i32(tree.nodes, 4);
      const threshold = lab.f32(tree.nodes, 2)[1]!;
      const set = lab.i32(tree.words, 8);
      const goesLeft = ({ codes }: Row) => {
        const code = codes[column]!;
        if (code === missing) return (flags & 1) === 1;
        return column === 2 ? ((set[value]! >> code) & 1) === 1 : code <= threshold;
      };
      assert.is(child, 1, label);
      let best = -Infinity;
      for (const split of splits(bins)) best = Math.max(best, scoreSplit(rows, K, split));
      close(scoreSplit(rows, K, goesLeft), best, 1e-9 * best, `${label}: the score of the split`);
      close(
        lab.f32(tree.notes, 1)[0]!,
        best - parentScore(rows, K),
        1e-5 * best,
        `${label}: its gain`,
      );
    }
  },
);

/**
 * Trees of scikit-learn 1.2.1, max_depth=3, on the rows that the test draws, with how often as sample_weight: the predictions of the
 * leaves, and the leaf of each row.
 */
const known = {
  numbers: {
    leaves: [
      [3.047515, 2.235618],
      [1.947138, 1.448711],
      [0.642634, 0.754644],
      [0.703781, 0.371857],
      [4.036382, 5.240571],
      [4.287208, 2.131098],
      [2.321131, 0.534573],
      [2.664989, 3.410131],
    ],
    rows: '012310041124056700335570011600140012',
  },
  classes: {
    leaves: [
      [0, 1, 0, 0.272727, 0.727273],
      [0, 0.944444, 0.055556, 1, 0],
      [1, 0, 0, 1, 0],
      [0, 0, 1, 1, 0],
      [0, 0, 1, 0, 1],
      [0, 0.333333, 0.666667, 0, 1],
    ],
    rows: '012211341225131011224400020111141502',
  },
} as const;

onEveryBuild('trees: multi-output classification and regression match scikit-learn', (lab) => {
  for (const kind of ['numbers', 'classes'] as const) {
    lab.reset();
    const n = 60;
    const prng = createPrng(21);
    const data = Array.from({ length: n }, () => {
      const codes = [prng.below(40), prng.below(30), 0];
      const [a, b] = [codes[0]! / 10 + prng.uniform(), (codes[1]! * codes[0]!) / 200];
      const numbers = [Math.fround(a), Math.fround(b + prng.uniform())] as const;
      const classes = [Math.min(2, Math.floor(a / 1.7)), 3 + Number(b > 2)] as const;
      return { codes, y: 0, own: kind === 'numbers' ? numbers : classes };
    });
    const K = kind === 'numbers' ? 0 : 5;
    const cells = data.flatMap(({ own }) => own);
    const table = lab.input(K > 0 ? Int32Array.from(cells) : Float32Array.from(cells));
    const job = placeJob(lab, { n, K, bins: 40, seed: 1 }, data, createPrng(3, 1), (fields) => {
      // Two columns, both tried at each split, and three levels.
      fields.set([2, K, 2, 3], 1);
      fields.set([table, 2], 42);
    });
    job.begin();
    const times = [...lab.i32(job.counts, n)];
    assert.is(lab.kernels.forest_grow(job.at, 1 << 30), 0);
    lab.check(kind);
    const [nodes, values] = [lab.i32(job.tree.nodes, 400), lab.f32(job.tree.nodes, 400)];
    const [words, shares] = [lab.i32(job.tree.words, 800), lab.f32(job.tree.words, 800)];
    const found = data.flatMap(({ codes }, row) => {
      if (times[row] === 0) return [];
      let node = 0;
      while (nodes[4 * node]! >= 0) {
        const isRight = codes[nodes[4 * node]!]! > values[4 * node + 1]!;
        node = nodes[4 * node + 2]! + Number(isRight);
      }
      const list = nodes[4 * node + 1]!;
      const said = new Array<number>(K || 2).fill(0);
      for (let i = 0; i < words[list]!; i++) {
        said[words[list + 1 + 2 * i]!] = shares[list + 2 + 2 * i]!;
      }
      return [said];
    });
    const { leaves, rows } = known[kind];
    assert.is(found.length, rows.length);
    found.forEach((said, row) => {
      const wanted: readonly number[] = leaves[Number(rows[row])]!;
      said.forEach((x, i) => close(x, wanted[i]!, 2e-6, `${kind}: row ${row}, output ${i}`));
    });
  }
});

function parentScore(rows: readonly Row[], K: number): number {
  const weight = rows.reduce((sum, row) => sum + row.weight, 0);
  const sums = new Array<number>(Math.max(K, 1)).fill(0);
  for (const row of rows) sums[K > 0 ? row.y : 0]! += row.weight * (K > 0 ? 1 : row.y);
  return sums.reduce((sum, x) => sum + x * x, 0) / weight;
}

onEveryBuild('trees: copied values have keys in their order, in every storage', (lab) => {
  const column = [3, 0, 200, 1, 0, 90];
  const layouts = {
    u8: (x) => [lab.output(Uint8Array.of(7, x, 9, 0)), 0, 0, 0],
    f32: (x) => [lab.output(Float32Array.of(7, x, 9)), 0, 0, 0],
    csr: (x) => {
      const [indices, values] =
        x === 0
          ? [
              [0, 2],
              [7, 9],
            ]
          : [
              [0, 1, 2],
              [7, x, 9],
            ];
      return [
        lab.output(Int32Array.from(indices)),
        lab.output(Float32Array.from(values)),
        indices.length,
        0,
      ];
    },
  };
  const rank = (values: readonly number[]) => values.map((x) => values.filter((y) => y < x).length);
  for (const [storage, locate] of Object.entries(layouts)) {
    const directory = lab.output(Int32Array.from(column.flatMap(locate)));
    const keys = lab.output(4 * column.length);
    // Halved, 90 and 200 both exceed the ceiling.
    lab.kernels.forest_copy_values(
      storageCode[storage],
      column.length,
      directory,
      0.5,
      1,
      40,
      keys,
    );
    lab.check(storage);
    const found = Array.from(lab.i32(keys, column.length), (key) => key >>> 0);
    assert.equal(rank(found), [3, 0, 4, 2, 0, 4], storage);
  }
});

test.run();
