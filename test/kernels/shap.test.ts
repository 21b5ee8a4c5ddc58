// assembly/trees/shap.ts against the definition of Shapley values.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { callKernel } from '../../src/models/core/solver/buffers.ts';
import { getQuadratureRule } from '../../src/models/trees/explain/quadrature.ts';
import type { WeightedTree } from '../../src/models/trees/explain/trees.ts';
import { onEveryBuild, type Lab } from '../helpers/lab.ts';
import { columns as d, computeShapleyValue, drawTree, expectTree } from '../oracle/shapley.ts';

const assertClose = (found: number, expected: number) =>
  assert.ok(Math.abs(found - expected) < 1e-11, `${found}, expected ${expected}`);

function storeTree(lab: Lab, tree: WeightedTree) {
  const [nodes, notes] = [new Int32Array(4 * tree.nodes), new Float32Array(2 * tree.nodes).fill(1)];
  for (const node of upTo(tree.nodes)) {
    const [column, child] = [tree.column(node), tree.child(node)];
    nodes.set([column, 0, child], 4 * node);
    new Float32Array(nodes.buffer)[4 * node + 1] =
      column < 0 ? tree.value(node) : tree.threshold(node)!;
    if (column < 0) continue;
    notes[2 * child + 1] = notes[2 * node + 1]! * tree.leftShare(node);
    notes[2 * child + 3] = notes[2 * node + 1]! * (1 - tree.leftShare(node));
  }
  return { tree: lab.input(nodes), notes: lab.input(notes), words: 0 };
}

onEveryBuild('shap: tree SHAP matches brute-force Shapley values', (lab) => {
  const prng = createPrng(77);
  for (const [depth, count] of [3, 1, 32, 5, 2, 7, 32, 4].entries()) {
    const tree = drawTree(depth + 1, depth);
    const rows = upTo(count).map(() => upTo(d).map(() => (prng.below(9) ? prng.uniform() : NaN)));
    const zeros = (length: number) => lab.output(new Float64Array(length));
    const args = {
      ...storeTree(lab, tree),
      count,
      d,
      inputs: d,
      width: d,
      storage: 1,
      scale: 1,
      classIndex: 0,
      directory: lab.input(
        Int32Array.from(rows.flatMap((row) => [lab.input(Float32Array.from(row)), 0, 0, 0])),
      ),
      columns: lab.input(Int32Array.from(upTo(d).flatMap((j) => [j, j, j]))),
      factors: lab.input(Float64Array.from(rows, (_, i) => i + 1)),
      rule: lab.input(getQuadratureRule(d)[0]!),
      numbers: lab.output(8 * tree.nodes),
      subtrees: lab.output(24 * tree.nodes),
      tile: lab.output(128 * d),
      work: lab.output(64 + (depth + 1) * 35 * 112),
      splits: zeros(2 * d),
      lastSplits: zeros(d / 2),
      scores: zeros(count),
      values: zeros(count * d),
    };
    callKernel(lab, 'shap_prepare', { ...args, count: tree.nodes });
    callKernel(lab, 'shap_gather', args);
    lab.kernels.shap_score(count, args.tree, 0, args.numbers, args.columns, args.tile, args.scores);
    callKernel(lab, 'shap_add', args);
    assertClose(lab.f64(args.subtrees, 1)[0]!, expectTree(tree, [], 0));
    rows.forEach((row, i) => {
      assertClose(lab.f64(args.scores, count)[i]!, expectTree(tree, row, 2 ** d - 1));
      lab
        .f64(args.values + 8 * d * i, d)
        .forEach((value, j) => assertClose(value, (i + 1) * computeShapleyValue(tree, row, j)));
    });
    lab.check(`depth ${depth}`);
  }
});

test('shap: the quadrature gives the Shapley weight of every subset size', () => {
  for (const features of [1, 8, 9, 64, 100, 900]) {
    let inverseWeight = features;
    for (const size of upTo(features)) {
      const integrand = (q: number) => q ** size * (1 - q) ** (features - 1 - size);
      const integral = sumBy(getQuadratureRule(features), (terms) =>
        sumBy(upTo(4), (i) => terms[4 + i]! * integrand(terms[i]!)),
      );
      assertClose(integral * inverseWeight, 1);
      inverseWeight *= (features - 1 - size) / (size + 1);
    }
  }
});

test.run();
