// assembly/trees/isolation.ts: the drawn rows, the trees on them, and the scores.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { rowWorkBytes, STORAGE_F32 } from '../../src/engine/memory/bindings/data.ts';
import { isolationWorkBytes } from '../../src/engine/memory/bindings/trees/isolation.ts';
import { callKernel } from '../../src/models/core/solver/buffers.ts';
import { allClose, close, onEveryBuild, same, type Lab } from '../helpers/lab.ts';
import { averagePathLength, listLeaves } from '../oracle/isolation.ts';

function drawRows(lab: Lab, tree: number, rows: number, samples: number) {
  const marks = lab.output(new Uint8Array(Math.ceil(rows / 8)));
  const drawn = lab.output(4 * samples);
  lab.kernels.isolation_mark(5, tree, rows, samples, 0, 0, rows, marks);
  const drawnCount = lab.kernels.isolation_list(0, rows, marks, drawn);
  return { drawn, drawnCount, list: [...lab.i32(drawn, drawnCount)] };
}

onEveryBuild('isolation_mark draws distinct rows, and each pair equally often', (lab) => {
  for (const rows of [1, 2, 16, 17, 65, 1000])
    same(drawRows(lab, 0, rows, rows).list, upTo(rows), `all ${rows} rows`);
  lab.check('mark');
  const [trees, counts] = [4200, new Map<string, number>()];
  for (const tree of upTo(trees)) {
    lab.reset();
    const pair = drawRows(lab, tree, 7, 2).list.join();
    counts.set(pair, (counts.get(pair) ?? 0) + 1);
  }
  assert.is(counts.size, 21);
  // The 99.9% quantile of χ² with 20 degrees of freedom.
  const statistic = sumBy([...counts.values()], (count) => (count - 200) ** 2 / 200);
  assert.ok(statistic < 45.3, `χ² is ${statistic}`);
});

onEveryBuild('isolation_mark and isolation_list find the drawn rows of a range', (lab) => {
  const { list } = drawRows(lab, 3, 100, 40);
  for (const [first, count] of [
    [0, 0],
    [13, 9],
    [37, 63],
  ] as const) {
    const [marks, drawn] = [lab.output(new Uint8Array(Math.ceil(count / 8))), lab.output(160)];
    lab.kernels.isolation_mark(5, 3, 100, 40, 0, first, count, marks);
    const listed = lab.i32(drawn, lab.kernels.isolation_list(first, count, marks, drawn));
    assert.equal(
      [...listed],
      list.filter((row) => row >= first && row < first + count),
    );
  }
  lab.check('range');
});

/** Numbers, a constant, categories, missing cells, adjacent floats, and huge numbers. Some rows are equal, and some mostly 0. */
const table = upTo(90).map((i) => {
  const { uniform, below } = createPrng(i % 80);
  const category = below(8) === 0 ? NaN : 50 * below(6);
  const gaps = [below(3) === 0 ? NaN : below(3), below(4) === 0 ? NaN : 2];
  const extremes = [1 + below(2) * 2 ** -23, 3e38 * (below(3) - 1)];
  const row = [uniform(), 7, category, ...gaps, ...extremes];
  return row.map((value, j) => (i % 5 === 0 && j > 2 ? 0 : Math.fround(value)));
});
const d = table[0]!.length;

function growTree(lab: Lab, tree: number, samples: number) {
  const rows = table.length;
  const { list, ...drawn } = drawRows(lab, tree, rows, samples);
  const x = lab.input(Float32Array.from(table.flat()));
  const directory = lab.input(Int32Array.from(upTo(4 * rows), (i) => x + (i >> 2) * 4 * d));
  const work = lab.output(Math.max(rowWorkBytes(d), isolationWorkBytes(samples, d)));
  // The first host has no trees.
  const lists = { hosts: 2, ends: lab.input(Int32Array.of(0, 0, samples)), requests: drawn.drawn };
  const gather = (row: number, count: number, at: number, writes: boolean) => {
    const chunk = { storage: STORAGE_F32, scale: 1, directory: directory + 16 * row, row, count };
    const cursors = lab.output(Float64Array.of(0, at));
    callKernel(lab, 'isolation_gather', { ...lists, ...chunk, d, work, writes, cursors });
    assert.is(lab.f64(cursors, 2)[0], 0);
    return lab.f64(cursors, 2)[1]!;
  };
  const bytes = gather(0, rows, 0, false);
  const countNonzeros = (row: number) => table[row]!.filter((value) => value !== 0).length;
  assert.is(
    bytes,
    sumBy(list, (row) => 8 + Math.min(4 * d, 8 * countNonzeros(row))),
  );
  const at = lab.output(bytes);
  assert.is(gather(31, rows - 31, gather(0, 31, at, true), true), at + bytes);
  const index = { drawn: lab.output(4 * samples), records: lab.output(4 * samples) };
  const drawnCount = lab.kernels.isolation_index(d, bytes, at, index.drawn, index.records);
  same([...lab.i32(index.drawn, drawnCount)], list, 'the index');

  const isCategory = lab.input(Uint8Array.from(upTo(d), (j) => Number(j === 2)));
  const sizes = lab.output(8);
  const plan = { seed: 5, tree, rows, samples, bootstrap: 0, features: d, isCategory };
  const args = { ...index, ...plan, drawnCount, d, work, sizes };
  callKernel(lab, 'isolation_grow', { ...args, nodes: 0, notes: 0, words: 0 });
  const [nodeCount = 0, wordCount = 0] = lab.i32(sizes, 2);
  const [nodes, notes] = [lab.output(16 * nodeCount), lab.output(8 * nodeCount)];
  const words = lab.output(4 * wordCount);
  callKernel(lab, 'isolation_grow', { ...args, nodes, notes, words });
  lab.check('grow');
  return {
    rows: list.map((row) => table[row]!),
    nodes: lab.i32(nodes, 4 * nodeCount),
    notes: lab.f32(notes, 2 * nodeCount),
    words: lab.i32(words, wordCount),
  };
}

onEveryBuild('isolation_grow splits until rows are alone, equal or too deep', (lab) => {
  for (const [t, samples] of [1, 2, 3, 8, 9, 33, 64, 90, 90, 90].entries()) {
    lab.reset();
    const { rows, notes, ...tree } = growTree(lab, t, samples);
    const leaves = listLeaves(tree, rows, ({ node, values, goesLeft }) => {
      assert.is(notes[2 * node + 1], values.length);
      const left = values.filter(goesLeft).length;
      assert.ok(left > 0 && left < values.length, 'both children have rows');
      const [isLeftSmaller, isSet] = [2 * left <= values.length, tree.nodes[4 * node] === 2];
      if (isSet) assert.is(goesLeft(7), isLeftSmaller, 'an unseen category');
      if (!values.includes(NaN)) assert.is(goesLeft(NaN), isSet === isLeftSmaller, 'missing');
    });
    assert.is(2 * leaves.length - 1, tree.nodes.length / 4);
    const maxDepth = Math.ceil(Math.log2(samples));
    for (const { value, depth, members } of leaves) {
      const areEqual = new Set(members.map((i) => String(rows[i]))).size === 1;
      assert.ok(depth === maxDepth || (depth < maxDepth && areEqual), `a leaf at depth ${depth}`);
      const length = depth + averagePathLength(members.length);
      const expected = samples === 1 ? 1 : length / averagePathLength(samples);
      close(value, expected, expected * 2 ** -23, 'leaf');
    }
  }
});

onEveryBuild('isolation_scores and isolation_label match the float64 reference', (lab) => {
  const lengths = Float64Array.of(0, 0.3, 0.999, 1, 1.7, 4);
  const outputs = lab.output(8 * lengths.length);
  const sum = lab.kernels.isolation_scores(lengths.length, lab.input(lengths), outputs);
  assert.is(lab.kernels.isolation_label(lengths.length, 0.5, outputs), 3);
  lab.check('scores');
  const expected = [...lengths].flatMap((length) => [length < 1 ? -1 : 1, 2 ** -length]);
  allClose(lab.f32(outputs, expected.length), expected, 2 ** -24, 'outputs');
  close(
    sum,
    sumBy([...lengths], (length) => 2 ** -length),
    6 * 2 ** -24,
    'sum',
  );
});

test.run();
