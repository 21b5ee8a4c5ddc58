// assembly/trees/grow-local.ts: a tree that is grown in one call, against one that tries all splits of each node.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { createPrng } from '../../src/base/prng.ts';
import { close, onEveryBuild } from '../helpers/lab.ts';

const [n, d, width, bins, size] = [300, 5, 8, 9, 16];
/** Gradients and curvatures are multiples of this. */
const unit = 1 / 1024;
const [lambda, minLeaf, rate, prior] = [0.5, 3, 0.3, 0.25];

type Row = { readonly codes: readonly number[]; readonly g: number; readonly h: number };

const prng = createPrng(4);
const rows: readonly Row[] = Array.from({ length: n }, () => {
  const codes = Array.from({ length: d }, () => prng.below(bins));
  const signal = (codes[0]! > 3 ? 2 : -1) * (codes[1]! > 5 ? 1 : -2) + codes[2]! / 4;
  return {
    codes,
    g: Math.round((signal + prng.uniform()) / unit) * unit,
    h: (100 + prng.below(900)) * unit,
  };
});

const sumField = (some: readonly Row[], name: 'g' | 'h') =>
  some.reduce((sum, row) => sum + row[name], 0);
const leafValue = (some: readonly Row[]) => -sumField(some, 'g') / (sumField(some, 'h') + lambda);
const leafScore = (some: readonly Row[]) => -leafValue(some) * sumField(some, 'g');

/** The split of some rows that gains most, if one does. */
function bestSplit(some: readonly Row[]) {
  let best = { gain: 0, sides: [] as readonly (readonly Row[])[] };
  for (let column = 0; column < d; column++) {
    for (let last = 0; last < bins; last++) {
      const sides = [true, false].map((left) =>
        some.filter(({ codes }) => codes[column]! <= last === left),
      );
      if (sides.some((side) => sumField(side, 'h') < minLeaf)) continue;
      const gain = leafScore(sides[0]!) + leafScore(sides[1]!) - leafScore(some);
      if (gain > best.gain + 1e-9) best = { gain, sides };
    }
  }
  return best;
}

/** Rows of the leaves, split best first. */
function growLeaves(depth: number, leaves: number) {
  const open = [{ rows, level: 0, ...bestSplit(rows) }];
  while (open.length < leaves) {
    open.sort((a, b) => b.gain - a.gain);
    const { gain, sides, level } = open[0]!;
    if (gain === 0) break;
    const children = sides.map((side) => {
      const none = { gain: 0, sides: [] };
      return { rows: side, level: level + 1, ...(level + 1 < depth ? bestSplit(side) : none) };
    });
    open.splice(0, 1, ...children);
  }
  return open.map((leaf) => leaf.rows);
}

for (const [depth, leaves] of [
  [1, 0],
  [4, 0],
  [6, 7],
] as const) {
  onEveryBuild(
    `boosting: a whole tree has the best splits (depth ${depth}, leaves ${leaves})`,
    (lab) => {
      const codes = rows.flatMap((row) => [...row.codes, ...Array<number>(width - d).fill(77)]);
      const cells = BigInt64Array.from(
        rows,
        ({ g, h }) => (BigInt(g / unit) << 32n) + BigInt(h / unit),
      );
      const most = 2 * (leaves || 2 ** depth);
      const kept = leaves || depth;
      const [scores, nodes, notes] = [
        lab.output(new Float32Array(n).fill(1)),
        lab.output(16 * most),
        lab.output(8 * most),
      ];
      const cuts = Float32Array.from({ length: d * 256 }, (_, i) => i % 256);
      const fields = [
        n,
        d,
        width,
        size,
        depth,
        leaves,
        1,
        0,
        lab.input(Uint8Array.from(codes)),
        lab.input(new Int32Array(d).fill(bins)),
        lab.input(cuts),
        0,
        0,
        0,
        0,
        lab.input(Int32Array.from({ length: d }, (_, i) => i)),
        d,
        0,
        lab.input(new Uint8Array(cells.buffer)),
        scores,
        lab.output(4 * n),
        lab.output(36 * 1024),
        lab.output(128 * most),
        lab.output(4 * most),
        lab.output(kept * d * (bins + 1) * 8),
        lab.output(4 * kept),
        nodes,
        notes,
        0,
      ];
      const job = new Float64Array(43);
      job.set([1e-10, 10], 41);
      job.set([unit, unit, lambda, minLeaf, -Infinity, Infinity]);
      job.set([rate, prior], 18);
      new Int32Array(job.buffer).set(fields, 40);
      const offsets = Int32Array.from({ length: d + 1 }, (_, j) => j * (bins + 1) * 8);
      new Int32Array(job.buffer).set(
        [lab.input(offsets), lab.output(new Float64Array(d * size))],
        77,
      );
      const at = lab.output(job);
      lab.kernels.boost_begin(at, kept);
      let calls = 1;
      // The least budget: a node a call.
      while (lab.kernels.boost_grow(at, 1) === 1) calls += 1;
      lab.check('tree');
      const wanted = growLeaves(depth, leaves || Infinity);
      const count = lab.i32(at + 276, 1)[0]!;
      assert.is(count, 2 * wanted.length - 1, 'nodes');
      assert.ok(calls > (depth > 1 ? 2 : 0), 'it came back before its end');
      const found = lab.f32(scores, n);
      const values = new Map(wanted.flatMap((leaf) => leaf.map((row) => [row, leafValue(leaf)])));
      rows.forEach((row, i) => close(found[i]!, 1 + rate * values.get(row)!, 1e-6, `score ${i}`));
      // The tree says the same: x ≤ cut goes to the first child.
      const [own, numbers, sums] = [
        lab.i32(nodes, 4 * count),
        lab.f32(nodes, 4 * count),
        lab.f32(notes, 2 * count),
      ];
      rows.forEach((row, i) => {
        let node = 0;
        for (let column = own[0]!; column >= 0; column = own[4 * node]!) {
          node = own[4 * node + 2]! + Number(row.codes[column]! > numbers[4 * node + 1]!);
        }
        close(numbers[4 * node + 1]! - prior, found[i]! - 1, 1e-6, `leaf of row ${i}`);
      });
      close(sums[1]!, sumField(rows, 'h'), 1e-3, 'weight of the root');
    },
  );
}

test.run();
