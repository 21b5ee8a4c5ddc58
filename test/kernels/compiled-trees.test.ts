// assembly/trees/compile.ts, walk-compiled.ts, quantized.ts, walk-sparse.ts: random trees with every kind of node,
// against the same trees evaluated for one row at a time in JavaScript.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng, type Prng } from '../../src/base/prng.ts';
import { callKernel } from '../../src/models/core/solver/buffers.ts';
import { listTrees, type TreeView } from '../../src/models/trees/nodes.ts';
import { nodeFlags } from '../../src/models/trees/stored.ts';
import { onEveryBuild, type Lab } from '../helpers/lab.ts';

const [n, d, K, treeCount] = [45, 7, 3, 36];
const numbers = [
  NaN,
  -Infinity,
  -2.5,
  -1,
  -0.5,
  -1e-36,
  -0,
  0,
  1e-36,
  0.5,
  1,
  33,
  64,
  255,
  Infinity,
];
/** Values of column 0, which sets of a fixed size read. Column 6 is never read. */
const codes = [NaN, 0, 1, 31, 32, 254];
const storages = { u8: 0, f32: 1, csr: 2 };

const pick = <T>(prng: Prng, list: readonly T[]): T => list[prng.below(list.length)]!;
const toBits = (x: number) => new Int32Array(Float32Array.of(x).buffer)[0]!;

/** A tree of one of four sorts: with or without sets, and with values or votes. Sort −1 has only sets of a fixed size. */
function createTree(prng: Prng, { depth, sort }: Readonly<Record<'depth' | 'sort', number>>) {
  const [nodes, words, levels]: [number[], number[], number[]] = [[], [], [0]];
  const append = (...list: number[]) => words.push(...list) - list.length;
  const drawSet = (length: number) => upTo(length).map(() => prng.below(2 ** 32) | 0);
  for (const level of levels) {
    if (level === depth || (level > 2 && prng.below(5) < 2)) {
      if (sort < 2) nodes.push(-1, toBits(prng.uniform()), 0, 0);
      else if (prng.below(2) === 0) nodes.push(-1, prng.below(K), 0, nodeFlags.class);
      else nodes.push(-1, append(2, 0, toBits(0.3), 2, toBits(0.7)), 0, nodeFlags.mixture);
      continue;
    }
    const [child, column, side] = [levels.length, 1 + prng.below(5), prng.below(2)];
    levels.push(level + 1, level + 1);
    const type = prng.below(sort < 0 ? 3 : sort % 2 === 1 ? 4 : 2);
    const size = 1 + prng.below(2);
    if (type < 2)
      nodes.push(column, toBits(pick(prng, numbers)), child, side + type * nodeFlags.zeroMissing);
    else if (type === 2) nodes.push(0, append(...drawSet(8)), child, side + nodeFlags.category);
    else
      nodes.push(
        column,
        append(size, ...drawSet(size)),
        child,
        side + nodeFlags.category + nodeFlags.sized,
      );
  }
  return { nodes, words };
}

function createForest(prng: Prng, isSmall = false) {
  const [nodes, words, starts]: [number[], number[], number[]] = [[], [], [0, 0]];
  for (let t = 0; t < treeCount; t++) {
    const depth = isSmall ? t % 8 : [0, 1, 2, 5, 8, 9, 11, 14, 14][t >> 2]!;
    const tree = createTree(prng, { depth, sort: isSmall ? -1 : t % 4 });
    starts.push(nodes.push(...tree.nodes) / 4, words.push(...tree.words));
  }
  return {
    nodes: Int32Array.from(nodes),
    words: Int32Array.from(words),
    starts: Int32Array.from(starts),
  };
}

function scoreRow(
  trees: readonly TreeView[],
  row: readonly number[],
  isScored = (_tree: number) => true,
): number[] {
  const scores = new Float32Array(K + 1);
  trees.forEach((tree, t) => {
    if (!isScored(t)) return;
    scores[K]! += 1;
    let node = 0;
    while (tree.column(node) >= 0) {
      node = tree.child(node) + Number(!tree.goesLeft(node, row[tree.column(node)]!));
    }
    for (const [k, value] of tree.votes(node) ?? [[t % K, tree.value(node)]]) scores[k]! += value;
  });
  return [...scores];
}

function placeRow(lab: Lab, storage: number, row: readonly number[]): number[] {
  if (storage !== storages.csr)
    return [
      lab.input(storage === storages.u8 ? Uint8Array.from(row) : Float32Array.from(row)),
      0,
      0,
      0,
    ];
  const columns = upTo(d).filter((j) => row[j] !== 0);
  const values = Float32Array.from(columns, (j) => row[j]!);
  return [lab.input(Int32Array.from(columns)), lab.input(values), columns.length, 0];
}

type Forest = ReturnType<typeof createForest>;

/** The arguments of trees_score_compiled that describe the trees. */
function compileForest(lab: Lab, forest: Forest) {
  const count = forest.starts.length / 2 - 1;
  const stored = {
    nodes: lab.input(forest.nodes),
    words: lab.input(forest.words),
    starts: lab.input(forest.starts),
  };
  const columns = lab.output(4 * d);
  const inputCount = lab.kernels.trees_inputs(forest.nodes.length / 4, stored.nodes, d, columns);
  const outputs = {
    inputs: lab.output(4 * inputCount),
    trees: lab.output(8 * count),
    compiled: lab.output(forest.nodes.byteLength),
    quantized: lab.output(1088 * inputCount + 2 * forest.nodes.byteLength),
  };
  const model = { ...stored, columns, inputCount, treeCount: count, ...outputs };
  callKernel(lab, 'trees_compile', { ...model, first: 5, last: count });
  callKernel(lab, 'trees_compile', { ...model, first: 0, last: 5 });
  return callKernel(lab, 'trees_quantize', model) === 0 ? { ...model, quantized: 0 } : model;
}

type Rows = Readonly<Record<'storage' | 'tileRows' | 'scale', number>> & {
  readonly rows: number[][];
};

/** Returns the compiled trees. */
function checkScores(lab: Lab, forest: Forest, { rows, ...sizes }: Rows) {
  const { storage, tileRows, scale } = sizes;
  const [model, count] = [compileForest(lab, forest), rows.length];
  const directory = lab.input(Int32Array.from(rows.flatMap((row) => placeRow(lab, storage, row))));
  const scores = lab.output(new Float32Array(count * (K + 1)));
  const planes = model.quantized === 0 ? 0 : 256 * model.inputCount;
  const work = lab.output(4 * tileRows * (model.inputCount + 3) + 32 + planes);
  callKernel(lab, 'trees_score_compiled', {
    ...model,
    ...sizes,
    count,
    K,
    directory,
    scores,
    work,
  });
  lab.check(`tiles of ${tileRows}`);
  const trees = listTrees(forest, model.treeCount);
  const scaled = rows.map((row) => row.map((x) => Math.fround(scale * Math.fround(x))));
  const expected = scaled.flatMap((row) => scoreRow(trees, row));
  assert.equal([...lab.f32(scores, count * (K + 1))], expected, `tiles of ${tileRows}`);
  return model;
}

for (const [name, storage] of Object.entries(storages)) {
  const isStored = (x: number) => name !== 'u8' || (Number.isInteger(x) && x >= 0);
  const drawRows = (prng: Prng, count: number) =>
    upTo(count).map(() =>
      upTo(d).map((j) => pick(prng, (j === 0 ? codes : numbers).filter(isStored))),
    );

  onEveryBuild(`compiled trees: ${name} rows get the scores of the stored trees`, (lab) => {
    const prng = createPrng(storage + 1);
    const forest = createForest(prng);
    for (const [tileRows, scale, count] of [
      [8, 1, n],
      [16, 0.5, n],
      [64, 1, n],
      [8, 1, 1],
    ] as const) {
      const model = checkScores(lab, forest, {
        rows: drawRows(prng, count),
        storage,
        tileRows,
        scale,
      });
      // Column 0 has one kind of split and five columns have three, each with missing values on either side.
      assert.equal([model.inputCount, model.quantized], [2 * (1 + 5 * 3), 0]);
    }
  });

  onEveryBuild(`quantized trees: ${name} rows get the scores of the stored trees`, (lab) => {
    const prng = createPrng(storage + 1);
    const rows = drawRows(prng, 2 * 128 + n);
    // This code sends the second tile to the compiled trees.
    rows[130]![0] = 255;
    assert.ok(
      checkScores(lab, createForest(prng, true), { rows, storage, tileRows: 128, scale: 1 })
        .quantized,
    );
  });
}

onEveryBuild('sparse rows are scored by their out-of-bag trees', (lab) => {
  const prng = createPrng(9);
  const [forest, count, first, bagBytes] = [createForest(prng), 150, 3, 20];
  // All entries of column 2 are equal.
  const rows = upTo(count).map(() =>
    upTo(d).map((j) => (prng.below(2) ? 0 : pick(prng, j === 0 ? codes : j === 2 ? [1] : numbers))),
  );
  const bits = Uint8Array.from({ length: treeCount * bagBytes + 8 }, () => prng.below(256));
  const args = {
    count,
    K,
    bagBytes,
    row: first,
    trees: treeCount,
    scale: 1,
    nodes: lab.input(forest.nodes),
    words: lab.input(forest.words),
    starts: lab.input(forest.starts),
    directory: lab.input(Int32Array.from(rows.flatMap((row) => placeRow(lab, storages.csr, row)))),
    columns: lab.output(new Uint8Array(16 * d)),
  };
  const trees = listTrees(forest, treeCount);
  for (const bags of [0, lab.input(bits)]) {
    const isOut = (i: number) => (t: number) =>
      bags === 0 || ((bits[t * bagBytes + (i >> 3)]! >> (i & 7)) & 1) === 0;
    const expected = rows.flatMap((row, i) =>
      scoreRow(trees, row.map(Math.fround), isOut(first + i)),
    );
    for (const capacity of [d, 40, 64 * d]) {
      const scores = lab.output(new Float32Array(expected.length));
      callKernel(lab, 'trees_score_sparse', {
        ...args,
        bags,
        capacity,
        scores,
        work: lab.output(3072 + 4 * capacity),
      });
      assert.equal([...lab.f32(scores, expected.length)], expected, `capacity ${capacity}`);
    }
  }
  lab.check('sparse rows');
});

onEveryBuild('quantized trees: an input has at most 255 thresholds', (lab) => {
  const rows = upTo(259).map((i) => upTo(d).map(() => i - 1));
  const leaves = [0, 1].flatMap((value) => [-1, toBits(value), 0, 0]);
  for (const count of [255, 256]) {
    const forest = {
      nodes: Int32Array.from(
        upTo(count).flatMap((t) => [1, toBits((37 * t) % 256), 1, 0, ...leaves]),
      ),
      words: new Int32Array(1),
      starts: Int32Array.from(upTo(count + 1).flatMap((t) => [3 * t, 0])),
    };
    const { quantized } = checkScores(lab, forest, {
      rows,
      storage: storages.f32,
      tileRows: 128,
      scale: 1,
    });
    assert.is(quantized !== 0, count === 255);
  }
});

test.run();
