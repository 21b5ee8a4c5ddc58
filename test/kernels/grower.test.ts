// assembly/trees/grower against an exhaustive split search, for every way of dividing the work.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { createPrng } from '../../src/base/prng.ts';
import { upTo } from '../../src/base/lists.ts';
import { Grower } from '../../src/engine/memory/bindings/trees/grower/state.ts';
import { viewStruct } from '../../src/engine/memory/struct.ts';
import type { GroupContext } from '../../src/models/trees/boosting/buffers.ts';
import { planCapacity } from '../../src/models/trees/boosting/grower-plan.ts';
import { initGrower, type GrowerPlan } from '../../src/models/trees/boosting/grower-state.ts';
import { close, onEveryBuild, type Lab } from '../helpers/lab.ts';

const [n, d, width, bins, size] = [300, 5, 8, 9, 16];
/** Gradients and curvatures are multiples of this. */
const unit = 1 / 1024;
const [lambda, minHessian, learningRate, prior] = [0.5, 3, 0.3, 0.25];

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
      if (sides.some((side) => sumField(side, 'h') < minHessian)) continue;
      const gain = leafScore(sides[0]!) + leafScore(sides[1]!) - leafScore(some);
      if (gain > best.gain + 1e-9) best = { gain, sides };
    }
  }
  return best;
}

/** Rows of the leaves, split best first. */
function growLeaves(maxDepth: number, leaves: number) {
  const open = [{ rows, level: 0, ...bestSplit(rows) }];
  while (open.length < leaves) {
    open.sort((a, b) => b.gain - a.gain);
    const { gain, sides, level } = open[0]!;
    if (gain === 0) break;
    const children = sides.map((side) => {
      const none = { gain: 0, sides: [] };
      return { rows: side, level: level + 1, ...(level + 1 < maxDepth ? bestSplit(side) : none) };
    });
    open.splice(0, 1, ...children);
  }
  return open.map((leaf) => leaf.rows);
}

type Shape = Readonly<Record<'maxDepth' | 'leaves', number>> & { readonly isWide?: boolean };
const [done, paused] = [0, 1];

/** Begins two trees; the second has the negated gradients. Every allocation lies between guard words. */
function beginTrees(lab: Lab, shape: Shape, plan: Partial<GrowerPlan>) {
  const arena = {
    i32: new Int32Array(lab.buffer),
    u32: new Uint32Array(lab.buffer),
    f64: new Float64Array(lab.buffer),
    allocate: (bytes: number) => lab.output(bytes),
    clear: (at: number, bytes: number) => new Uint8Array(lab.buffer, at, bytes).fill(0),
  };
  const codes = rows.flatMap((row) => [...row.codes, ...Array<number>(width - d).fill(77)]);
  // The sums of wide cells exceed 32 bits.
  const [cellBytes, step] = shape.isWide ? [16, 2 ** -28] : [8, unit];
  const cells = [1, -1].flatMap((sign) =>
    rows.flatMap(({ g, h }) => [h / step, (sign * g) / step]),
  );
  const offsets = upTo(d + 1).map((j) => j * (bins + 1) * cellBytes);
  const buffers = {
    gradients: lab.input(Int32Array.from(cells)),
    scores: lab.output(new Float32Array(2 * n).fill(1)),
    order: lab.output(8 * n),
    grown: lab.output(2 * (8 + 80 * shape.leaves)),
  };
  const ctx = {
    arena,
    data: { rows: n, columns: d, blocks: [{ rows: n }] },
    hosts: [{ first: 0, last: 1 }],
    buffers: Object.fromEntries(
      Object.entries(buffers).map(([name, byteOffset]) => [name, { byteOffset }]),
    ),
    options: {
      ...shape,
      learningRate,
      width,
      offsets,
      outputs: 2,
      loss: { kind: 'logistic' },
      signs: [],
      columns: upTo(d),
      paddedCells: size,
      cellBytes,
      bins: lab.input(Uint8Array.from(codes)),
      kinds: lab.input(new Int32Array(d).fill(bins)),
      cuts: lab.input(Float32Array.from({ length: d * 256 }, (_, i) => i % 256)),
      offsetsAt: lab.input(Int32Array.from(offsets)),
    },
  } as unknown as GroupContext;
  const state = lab.output(Grower.bytes);
  const whole = { host: 0, workers: 1, copies: 1, shards: 1, sliceColumns: [0, d] };
  initGrower(ctx, state, { ...planCapacity(ctx.options, false), ...whole, ...plan });
  const grower = viewStruct(ctx.arena, Grower, state);
  arena.i32.set([...upTo(d), ...upTo(d)], grower.get('choices') / 4);
  const priors = lab.input(Float32Array.of(prior, 0));
  grower.set({
    lambda,
    minHessian,
    minGain: 1e-10,
    gradientUnit: step,
    hessianUnit: step,
    refinements: 0,
    sureHessian: 0,
    choiceCount: d,
    priors,
  });
  lab.kernels.grower_begin(0, 2, state);
  /** With the smallest budget, a call does one task. */
  return { ...buffers, step: (worker: number) => lab.kernels.grower_run(worker, 1, state) };
}

/** Interleaves the workers' calls at random. Returns the number of phases. */
function runWorkers(step: (worker: number) => number, workers: number): number {
  for (let phases = 1; phases < 1000; phases++) {
    let request = paused;
    for (const running = upTo(workers); running.length > 0;) {
      const next = prng.below(running.length);
      request = step(running[next]!);
      if (request !== paused) running.splice(next, 1);
    }
    if (request === done) return phases;
  }
  throw new Error('the trees never end');
}

function checkTrees(
  lab: Lab,
  { maxDepth, leaves }: Shape,
  { scores, grown }: ReturnType<typeof beginTrees>,
) {
  lab.check('trees');
  const expected = growLeaves(maxDepth, leaves);
  const count = lab.i32(grown, 1)[0]!;
  assert.is(count, 2 * expected.length - 1, 'nodes');
  const found = lab.f32(scores, 2 * n);
  const values = new Map(
    expected.flatMap((leaf) => leaf.map((row) => [row, learningRate * leafValue(leaf)])),
  );
  const [words, numbers] = [lab.i32(grown + 8, 4 * count), lab.f32(grown + 8, 4 * count)];
  rows.forEach((row, i) => {
    close(found[2 * i]!, 1 + values.get(row)!, 1e-6, `score ${i}`);
    close(found[2 * i + 1]!, 1 - values.get(row)!, 1e-6, `second score ${i}`);
    // The tree says the same: x ≤ cut goes to the first child.
    let node = 0;
    for (let column = words[0]!; column >= 0; column = words[4 * node]!) {
      node = words[4 * node + 2]! + Number(row.codes[column]! > numbers[4 * node + 1]!);
    }
    close(numbers[4 * node + 1]! - prior, found[2 * i]! - 1, 1e-6, `leaf of row ${i}`);
  });
  close(lab.f32(grown + 8 + 32 * leaves, 2)[1]!, sumField(rows, 'h'), 1e-3, 'weight of the root');
}

const plans: Record<string, Partial<GrowerPlan>> = {
  'one worker': { maxSpeculative: 0 },
  'one worker, in shards': { maxSpeculative: 0, shards: 3 },
  'by rows': { workers: 3, copies: 3, shards: 6 },
  'by columns': { workers: 4, shards: 4, sliceColumns: [0, 1, 3, d] },
  'by both': { workers: 9, copies: 2, shards: 4, sliceColumns: [0, 2, d] },
  'too few histograms': { workers: 2, copies: 2, shards: 2, poolSize: 6, maxFills: 3 },
};

for (const shape of [
  { maxDepth: 1, leaves: 2 },
  { maxDepth: 4, leaves: 16 },
  { maxDepth: 6, leaves: 7 },
  { maxDepth: 12, leaves: 20 },
  { maxDepth: 5, leaves: 12, isWide: true },
]) {
  for (const [name, plan] of Object.entries(plans)) {
    onEveryBuild(
      `grower: trees have the best splits (depth ${shape.maxDepth}, ${shape.leaves} leaves, ${name})`,
      (lab) => {
        const trees = beginTrees(lab, shape, plan);
        runWorkers(trees.step, plan.workers ?? 1);
        checkTrees(lab, shape, trees);
      },
    );
  }
}

onEveryBuild('grower: a level of all trees takes two barriers', (lab) => {
  const { step } = beginTrees(lab, { maxDepth: 4, leaves: 16 }, plans['by rows']!);
  assert.is(runWorkers(step, 3), 2 * 4 + 1);
});

onEveryBuild('grower: a fast worker steals pending tasks from a slow one', (lab) => {
  const shape = { maxDepth: 2, leaves: 4 };
  const trees = beginTrees(lab, shape, { workers: 2, copies: 4, shards: 4 });
  assert.is(trees.step(1), paused);
  let tasks = 0;
  while (trees.step(0) === paused) tasks++;
  assert.is(tasks, 2 * 4 - 1);
  assert.is.not(trees.step(1), paused);
  runWorkers(trees.step, 2);
  checkTrees(lab, shape, trees);
});

test.run();
