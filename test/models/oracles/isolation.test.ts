// Isolation forests against an independent one, and their scores against the paths in their own trees.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { close } from '../../helpers/lab.ts';
import { averagePathLength, listLeaves, measurePathLengths } from '../../oracle/isolation.ts';
import { defineFamily } from './families.ts';
import { fitFile, writeLines } from './fit.ts';

const oracleTest = defineFamily('isolation');

/** A skewed column, a uniform one, one that is mostly 0, and two outliers. */
const { uniform } = createPrng(3);
const rows = [
  ...upTo(38).map((i) => [1 + uniform() ** 3, 5 * uniform(), i % 6 === 0 ? 1 + uniform() : 0]),
  [9, 2, 0],
  [1.1, -20, 0],
].map((row) => row.map(Math.fround));
const files = {
  dense: writeLines(['a,b,c', ...rows.map(String)]),
  sparse: writeLines(
    rows.map((row) => ['0', ...row.flatMap((x, j) => (x ? `${j + 1}:${x}` : []))].join(' ')),
    'svm',
  ),
};

const trees = 2000;
for (const [file, flags, options] of [
  ['dense', '', {}],
  ['sparse', '--max-samples 12', { samples: 12 }],
  ['dense', '--max-samples 50% --bootstrap', { samples: 20, bootstrap: true }],
  ['sparse', '--max-features 2', { features: 2 }],
] as const) {
  oracleTest(`isolation-forest ${flags}: has the oracle's path lengths (${file})`, async () => {
    const forest = { trees, samples: 40, features: 3, bootstrap: false, ...options };
    const model = await fitFile(`isolation-forest --n-estimators ${trees} ${flags}`, files[file]);
    const predictions = await model.predict();
    measurePathLengths(rows, forest, createPrng(1)).forEach(({ mean, deviation }, i) => {
      const length = -Math.log2(predictions[i]![1]!) * averagePathLength(forest.samples);
      // Two independent means. One of 160 normal numbers exceeds 4.5 deviations with probability 0.001.
      close(length, mean, 4.5 * deviation * Math.sqrt(2 / trees), `row ${i}`);
    });
  });
}

oracleTest('isolation-forest: scores, threshold and labels follow from the trees', async () => {
  const model = await fitFile('isolation-forest --n-estimators 7 --contamination 0.1', files.dense);
  const [nodes, starts] = [Int32Array.from(model.tensor('nodes')), model.tensor('starts')];
  const lengths = rows.map(() => 0);
  for (const t of upTo(7)) {
    const tree = { nodes: nodes.subarray(4 * starts[2 * t]!), words: new Int32Array() };
    for (const { depth, members } of listLeaves(tree, rows))
      for (const i of members) lengths[i]! += depth + averagePathLength(members.length);
  }
  const scores = lengths.map((sum) => 2 ** (-sum / 7 / averagePathLength(40)));
  // The 10% quantile of 40 numbers is at position 3.9.
  const sorted = scores.toSorted((a, b) => b - a);
  const threshold = 0.1 * sorted[3]! + 0.9 * sorted[4]!;
  // Six printed digits, and a float32 sum of seven leaves.
  const bound = 5e-7 + 16 * 2 ** -24;
  close(model.facts['scoreThreshold'] as number, threshold, bound, 'threshold');
  close(model.objective, sumBy(scores, Number) / 40, bound, 'objective');
  (await model.predict()).forEach(([label, score], i) => {
    close(score!, scores[i]!, bound, `row ${i}`);
    assert.is(label, scores[i]! > threshold ? -1 : 1);
  });
});

test.run();
