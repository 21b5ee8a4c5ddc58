// assembly/trees/compile.ts, walk-compiled.ts: random trees with every kind of node, against the same trees evaluated for
// one row at a time in JavaScript.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng, type Prng } from '../../src/base/prng.ts';
import { call } from '../../src/models/core/parallel/call.ts';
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

/** A tree of one of four sorts: with or without sets, and with values or votes. */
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
    const type = prng.below(sort % 2 === 1 ? 4 : 2);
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

function createForest(prng: Prng) {
  const [nodes, words, starts]: [number[], number[], number[]] = [[], [], [0, 0]];
  for (let t = 0; t < treeCount; t++) {
    const tree = createTree(prng, { depth: [0, 1, 2, 5, 8, 9, 11, 14, 14][t >> 2]!, sort: t % 4 });
    starts.push(nodes.push(...tree.nodes) / 4, words.push(...tree.words));
  }
  return {
    nodes: Int32Array.from(nodes),
    words: Int32Array.from(words),
    starts: Int32Array.from(starts),
  };
}

function scoreRow(trees: readonly TreeView[], row: readonly number[]): number[] {
  const scores = new Float32Array(K);
  trees.forEach((tree, t) => {
    let node = 0;
    while (tree.column(node) >= 0) {
      node = tree.child(node) + Number(!tree.goesLeft(node, row[tree.column(node)]!));
    }
    for (const [k, value] of tree.votes(node) ?? [[t % K, tree.value(node)]]) scores[k]! += value;
  });
  return [...scores, trees.length];
}

function placeRow(lab: Lab, storage: string, row: readonly number[]): number[] {
  if (storage !== 'csr')
    return [lab.input(storage === 'u8' ? Uint8Array.from(row) : Float32Array.from(row)), 0, 0, 0];
  const columns = upTo(d).filter((j) => row[j] !== 0);
  const values = Float32Array.from(columns, (j) => row[j]!);
  return [lab.input(Int32Array.from(columns)), lab.input(values), columns.length, 0];
}

for (const [name, storage] of Object.entries(storages)) {
  onEveryBuild(`compiled trees: ${name} rows get the scores of the stored trees`, (lab) => {
    const prng = createPrng(storage + 1);
    const forest = createForest(prng);
    const isStored = (x: number) => name !== 'u8' || (Number.isInteger(x) && x >= 0);
    const rows = upTo(n).map(() =>
      upTo(d).map((j) => pick(prng, (j === 0 ? codes : numbers).filter(isStored))),
    );
    const directory = lab.input(Int32Array.from(rows.flatMap((row) => placeRow(lab, name, row))));
    const stored = {
      nodes: lab.input(forest.nodes),
      words: lab.input(forest.words),
      starts: lab.input(forest.starts),
    };
    const columns = lab.output(4 * d);
    const inputCount = lab.kernels.trees_inputs(forest.nodes.length / 4, stored.nodes, d, columns);
    // Column 0 has one kind of split and five columns have three, each with missing values on either side.
    assert.is(inputCount, 2 * (1 + 5 * 3));
    const outputs = {
      inputs: lab.output(4 * inputCount),
      trees: lab.output(8 * treeCount),
      compiled: lab.output(forest.nodes.byteLength),
    };
    const model = { ...stored, columns, ...outputs };
    call(lab, 'trees_compile', { ...model, first: 5, last: treeCount });
    call(lab, 'trees_compile', { ...model, first: 0, last: 5 });
    const trees = listTrees(forest, treeCount);
    for (const [tileRows, scale, count] of [
      [8, 1, n],
      [16, 0.5, n],
      [64, 1, n],
      [8, 1, 1],
    ] as const) {
      const scores = lab.output(new Float32Array(count * (K + 1)));
      const work = lab.output(4 * tileRows * (inputCount + 3) + 32);
      const sizes = { storage, count, scale, K, treeCount, inputCount, tileRows };
      call(lab, 'trees_score_compiled', { ...model, ...sizes, directory, scores, work });
      lab.check(`tiles of ${tileRows}`);
      const expected = rows.slice(0, count).flatMap((row) =>
        scoreRow(
          trees,
          row.map((x) => Math.fround(scale * Math.fround(x))),
        ),
      );
      assert.equal([...lab.f32(scores, count * (K + 1))], expected, `tiles of ${tileRows}`);
    }
  });
}

test.run();
