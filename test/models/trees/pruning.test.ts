// Cost-complexity pruning, against Breiman's weakest-link procedure on the rows of the unpruned tree.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import * as P from '../../../src/index.ts';
import { allClose } from '../../helpers/lab.ts';
import { measureImpurity } from '../../oracle/cart.ts';

test.after(P.close);

const prng = createPrng(5);
const table = upTo(150).map(() => ({
  a: prng.uniform(),
  b: prng.below(9) === 0 ? null : prng.uniform(),
  shop: 'ABCDEFG'[prng.below(7)],
}));
const y = table.map(({ a, shop }) =>
  prng.below(5) === 0 ? prng.below(3) : (Math.floor(2 * a) + shop.charCodeAt(0)) % 3,
);
const sampleWeight = y.map(() => 1 + prng.uniform());
const rows = y.map((label, i) => ({ i, y: label, w: sampleWeight[i] }));
const sparse = {
  columns: 500,
  rowStart: Int32Array.from(upTo(table.length + 1)),
  index: Int32Array.from(table, ({ shop }) => shop.charCodeAt(0)),
  value: Float32Array.from(table, ({ a }) => a),
};
const weigh = (members, term = () => 1) => sumBy(members, (row) => row.w * term(row));

/** Collapses the branch with the least decrease per split while that is at most α. Returns the rows of each leaf. */
function cutWeakestLinks(tree, leafByRow, { criterion, ccpAlpha }) {
  const children = tree.childrenLeft.map((left) => (left < 0 ? [] : [left, left + 1]));
  const listNodes = (node) => [node, ...children[node].flatMap(listNodes)];
  const listLeaves = (node) => listNodes(node).filter((each) => children[each].length === 0);
  const members = upTo(tree.nodeCount)
    .map(listLeaves)
    .map((leaves) => rows.filter(({ i }) => leaves.includes(leafByRow[i])));
  const risks = members.map((each) => measureImpurity(each, criterion) / weigh(rows));
  const rate = (node, leaves = listLeaves(node)) =>
    (risks[node] - sumBy(leaves, (leaf) => risks[leaf])) / (leaves.length - 1);
  for (;;) {
    const splits = listNodes(0).filter((node) => children[node].length > 0);
    const [weakest] = splits.sort((a, b) => rate(a) - rate(b));
    if (weakest === undefined || rate(weakest) > ccpAlpha) break;
    children[weakest] = [];
  }
  return listLeaves(0).map((leaf) => members[leaf]);
}

for (const [kind, X] of Object.entries({ table, sparse })) {
  for (const options of [
    { criterion: 'gini' },
    { criterion: 'entropy', maxLeafNodes: 20 },
    { criterion: 'squared_error', splitter: 'random', maxDepth: 7 },
    { criterion: 'poisson' },
  ]) {
    test(`ccpAlpha cuts the weakest links (${kind}, ${JSON.stringify(options)})`, async () => {
      const isNumber = ['squared_error', 'poisson'].includes(options.criterion);
      const tree = new (isNumber ? P.DecisionTreeRegressor : P.DecisionTreeClassifier)(options);
      const full = await tree.fit(X, y, { sampleWeight });
      const [leafByRow, sizes] = [(await full.apply(X)).flat(), new Set()];
      for (const ccpAlpha of [1e-9, 0.006, 0.012, 0.03, 5]) {
        const leaves = cutWeakestLinks(full.tree, leafByRow, { ...options, ccpAlpha });
        const model = await tree.clone({ ccpAlpha }).fit(X, y, { sampleWeight });
        assert.is(model.tree.nodeCount, 2 * leaves.length - 1, `α = ${ccpAlpha}`);
        sizes.add(leaves.length);
        const predictions = await (isNumber ? model.predict(X) : model.predictProba(X));
        for (const members of leaves) {
          const terms = isNumber ? [(row) => row.y] : upTo(3).map((k) => (row) => +(row.y === k));
          const means = terms.map((term) => weigh(members, term) / weigh(members));
          for (const { i } of members) allClose([predictions[i]].flat(), means, 2e-5, `row ${i}`);
        }
      }
      assert.ok(sizes.size >= 3 && sizes.has(1));
    });
  }
}

test('ccpAlpha keeps a split without a gain above those that solve XOR', async () => {
  const X = upTo(40).map((i) => [i % 2, (i >> 1) % 2]);
  const labels = X.map(([a, b]) => a ^ b);
  const countLeaves = async (ccpAlpha) =>
    (await new P.DecisionTreeClassifier({ ccpAlpha }).fit(X, labels)).getNLeaves();
  // Three splits remove an impurity of 1/2.
  assert.equal([await countLeaves(0.16), await countLeaves(0.17)], [4, 1]);
});

test('ccpAlpha prunes every tree of a forest, and averages the impurity over targets', async () => {
  const [options, X] = [{ ccpAlpha: 0.02, maxFeatures: 'all' }, sparse];
  const tree = new P.DecisionTreeClassifier(options);
  const forest = new P.RandomForestClassifier({ ...options, bootstrap: false, nEstimators: 20 });
  const predict = async (estimator, labels) =>
    (await estimator.fit(X, labels, { sampleWeight })).predictProba(X);
  const expected = (await predict(tree, y)).flat();
  allClose((await predict(forest, y)).flat(), expected, 2e-5, 'forest');
  const twice = y.map((label) => [label, label]);
  allClose((await predict(tree, twice))[1].flat(), expected, 2e-5, 'second target');
});

test.run();
