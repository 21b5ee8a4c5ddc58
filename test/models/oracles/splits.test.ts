// Decision trees grow the tree of an exhaustive search, and extra trees draw their thresholds.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import {
  close as closeHosts,
  DecisionTreeClassifier,
  DecisionTreeRegressor,
  ExtraTreesClassifier,
  RandomForestRegressor,
} from '../../../src/index.ts';
import { allClose, close } from '../../helpers/lab.ts';
import { growCart, type CartOptions } from '../../oracle/cart.ts';
import { defineFamily } from './families.ts';
import { average, drawRows, fit, fitFile, toClasses, writeLines } from './fit.ts';

const oracleTest = defineFamily('splits');
test.after(closeHosts);

/** Distinct weights prevent tied splits. */
const numbers = drawRows(70, 3).map((row, i) => ({ ...row, w: Math.fround(1 + Math.sin(i) ** 2) }));
const classes = toClasses(numbers, 3);
/** Skewed, and often 0. */
const counts = numbers.map((row) => ({ ...row, y: Math.floor(Math.exp(row.y - 2.3)) }));

const cases: readonly (readonly [string, CartOptions])[] = [
  ['--max-depth 2', { criterion: 'gini', maxDepth: 2 }],
  ['--max-depth 2 --criterion entropy', { criterion: 'entropy', maxDepth: 2 }],
  ['--max-leaf-nodes 5', { criterion: 'gini', maxLeaves: 5 }],
  ['--max-leaf-nodes 6 --criterion log_loss', { criterion: 'entropy', maxLeaves: 6 }],
  ['--min-impurity-decrease 0.03', { criterion: 'gini', minDecrease: 0.03 }],
  ['--min-impurity-decrease 0.08 --criterion entropy', { criterion: 'entropy', minDecrease: 0.08 }],
  ['--max-depth 3', { criterion: 'squared_error', maxDepth: 3 }],
  ['--max-leaf-nodes 9 --max-depth 4', { criterion: 'squared_error', maxLeaves: 9, maxDepth: 4 }],
  ['--min-impurity-decrease 0.02', { criterion: 'squared_error', minDecrease: 0.02 }],
  ['--min-weight-fraction-leaf 0.15', { criterion: 'gini', minWeightFraction: 0.15 }],
  ['--min-weight-fraction-leaf 0.1', { criterion: 'squared_error', minWeightFraction: 0.1 }],
  ['--min-samples-split 30%', { criterion: 'squared_error', minSplitRows: 21 }],
  ['--max-depth 3 --criterion poisson', { criterion: 'poisson', maxDepth: 3 }],
  ['--max-leaf-nodes 7 --criterion poisson', { criterion: 'poisson', maxLeaves: 7 }],
  ['--min-impurity-decrease 0.02 --criterion poisson', { criterion: 'poisson', minDecrease: 0.02 }],
];

for (const [flags, options] of cases) {
  oracleTest(
    `decision-tree ${flags}: has the leaves of an exhaustive search (${options.criterion})`,
    async () => {
      const rows = { gini: classes, entropy: classes, squared_error: numbers, poisson: counts }[
        options.criterion
      ];
      const isNumber = rows !== classes;
      const task = isNumber ? 'regression' : 'classification';
      const model = await fit(`decision-tree --task ${task} ${flags}`, rows);
      const [leaves, predictions] = [growCart(rows, options), await model.predict()];
      assert.is(model.tensor('nodes').length / 4, 2 * leaves.length - 1);
      for (const members of leaves) {
        const expected = isNumber
          ? [average(members, ({ y }) => y)]
          : upTo(3).map((k) => average(members, ({ y }) => Number(y === k)));
        for (const row of members)
          allClose(predictions[rows.indexOf(row)]!, expected, 2e-5, 'leaf');
      }
    },
  );
}

oracleTest(
  'decision-tree: a forest without its random choices has the same predictions',
  async () => {
    const common = '--task regression --max-depth 3';
    const forest = `random-forest ${common} --n-estimators 2 --no-bootstrap --max-features all --min-samples-leaf 1`;
    const [tree, trees] = [
      await fit(`decision-tree ${common}`, numbers),
      await fit(forest, numbers),
    ];
    allClose((await trees.predict()).flat(), (await tree.predict()).flat(), 2e-5, 'predictions');
  },
);

for (const format of ['csv', 'svm']) {
  oracleTest(
    `extra-trees: stumps average over all thresholds, and full trees fit every row (${format})`,
    async () => {
      const ys = [0, 1, 5, 2, 9, 4, 4, 8];
      const lines = ys.map((y, x) =>
        format === 'csv' ? `${x},${y}` : `${y}${x ? ` 1:${x}` : ''}`,
      );
      const path = writeLines(format === 'csv' ? ['x,y', ...lines] : lines, format);
      const common = `extra-trees --task regression ${format === 'csv' ? '--label y --numeric x' : ''}`;
      const stumps = await (
        await fitFile(`${common} --max-depth 1 --n-estimators 4000`, path)
      ).predict();
      const mean = (values: readonly number[]) => values.reduce((a, b) => a + b) / values.length;
      ys.forEach((_, x) => {
        const expected = mean(
          upTo(7).map((cut) => mean(x <= cut ? ys.slice(0, cut + 1) : ys.slice(cut + 1))),
        );
        // A stump's deviation is below 2, so this is four standard errors.
        close(stumps[x]![0]!, expected, (4 * 2) / Math.sqrt(4000), `row ${x}`);
      });
      allClose(
        (await (await fitFile(`${common} --n-estimators 3`, path)).predict()).flat(),
        ys,
        1e-5,
        'full',
      );
    },
  );
}

/** Columns of 0, 1 and missing values. */
const binary = upTo(203).map((i) =>
  upTo(6).map((j) => [0, 1, NaN][Math.floor(3000 * Math.sin(7 * i + j) ** 2) % 3]!),
);
const sampleWeight = binary.map((_, i) => 1 + Math.sin(i) ** 2);

for (const [criterion, count] of [
  ['gini', 2],
  ['entropy', 2],
  ['gini', 40],
  ['entropy', 3],
  ['squared_error', 9],
  ['poisson', 9],
] as const) {
  oracleTest(
    `decision-tree: where a column has one cut, a random split is the best (${criterion}, ${count} labels)`,
    async () => {
      const y = binary.map((_, i) => i % count);
      const predict = async (splitter: 'best' | 'random') => {
        const options = { splitter, criterion, maxDepth: 4, minSamplesLeaf: 6 };
        if (criterion === 'squared_error' || criterion === 'poisson')
          return (
            await new DecisionTreeRegressor(options).fit(binary, y, { sampleWeight })
          ).predict(binary);
        const model = await new DecisionTreeClassifier(options).fit(
          binary,
          y.map((k) => `c${k}`),
          { sampleWeight },
        );
        return (await model.predictProba(binary)).flatMap((row) => [...row]);
      };
      allClose(await predict('random'), await predict('best'), 2e-5, 'predictions');
    },
  );
}

oracleTest(
  'decision-tree: the Poisson criterion has the same leaves on sparse rows, and none predicts 0',
  async () => {
    const X = counts.map(({ x }) => x.map((value) => (value > 1 ? value : 0)));
    const [y, tree] = [
      counts.map(({ y }) => y),
      new DecisionTreeRegressor({ criterion: 'poisson', minSamplesLeaf: 4 }),
    ];
    const lines = X.map((x, i) =>
      [y[i], ...x.flatMap((value, j) => (value ? `${997 * j + 1}:${value}` : []))].join(' '),
    );
    const sparse = await fitFile(
      'decision-tree --task regression --criterion poisson --min-samples-leaf 4',
      writeLines(lines, 'svm'),
    );
    const predictions = await (await tree.fit(X, y)).predict(X);
    allClose((await sparse.predict()).flat(), predictions, 2e-5, 'predictions');
    assert.ok(y.filter((count) => count === 0).length > 8 && Math.min(...predictions) > 0);
  },
);

oracleTest(
  'extra-trees: the objective is the training error, with pure leaves or not',
  async () => {
    const [X, y] = [
      upTo(60).map((i) => [Math.sin(i), Math.cos(5 * i)]),
      upTo(60).map((i) => i % 2),
    ];
    for (const options of [{}, { maxDepth: 2 }, { classWeight: { 0: 1e-9, 1: 1e9 } }]) {
      const model = await new ExtraTreesClassifier({ nEstimators: 3, ...options }).fit(X, y);
      close(
        model.summary.objective,
        (await model.predict(X)).filter((label, i) => label !== y[i]).length / 60,
        1e-12,
        JSON.stringify(options),
      );
    }
  },
);

/** 3,000 distinct values in a scrambled order, so a bin holds about 12. */
const scrambled = upTo(3000).map((i) => ((i * 1237) % 3000) - 999.5);

oracleTest('decision-tree: a threshold lies between the nearest values, inside a bin', async () => {
  const X = scrambled.map((x, i) => [Math.sin(i), i % 50 === 7 ? NaN : x]);
  for (const cut of [-994, 333, 1995]) {
    const y = X.map(([, x]) => Number(x! > cut));
    const { tree } = await new DecisionTreeClassifier().fit(X, y);
    assert.equal([tree.nLeaves, tree.feature[0], tree.threshold[0]], [2, 1, cut]);
  }
  // Four of five rows have no entry, and the others' column is among empty ones.
  const lines = scrambled.flatMap((x) => [
    `${Number(x > 333)} 2:1 70:${x} 900:1`,
    '0',
    '0',
    '0',
    '0',
  ]);
  const sparse = await fitFile('decision-tree --task regression', writeLines(lines, 'svm'));
  assert.is(sparse.tensor('nodes').length / 4, 3);
});

oracleTest('decision-tree: a full tree separates the rows of one bin', async () => {
  const [X, y] = [scrambled.map((x) => [x]), scrambled.map((_, i) => i % 7)];
  allClose(await (await new DecisionTreeRegressor().fit(X, y)).predict(X), y, 1e-5, 'labels');
});

oracleTest('decision-tree: each node takes its own best subset of categories', async () => {
  const rows = upTo(600).map((i) => {
    const [shop, day] = [i % 12, Math.floor(i / 12) % 2];
    return { shop: `shop ${shop}x`, day, y: day ? 10 + (shop % 2) : Number(shop % 4 < 2) };
  });
  const forest = new RandomForestRegressor({ maxDepth: 2, maxFeatures: 'all', nEstimators: 3 });
  for (const estimator of [new DecisionTreeRegressor({ maxDepth: 2 }), forest])
    close((await (await estimator.fit(rows, 'y')).score(rows)).rmse, 0, 1e-5, 'RMSE');
});

oracleTest('decision-tree: the leaf size counts rows, in any unit of the weights', async () => {
  const [X, y] = [upTo(40).map((i) => [i]), upTo(40).map((i) => Number(i > 36))];
  const weigh = (unit: number) => ({ sampleWeight: y.map((_, i) => unit * (i % 2 ? 0.9 : 1.1)) });
  const grow = async (options: object, weights?: ReturnType<typeof weigh>) =>
    (await new DecisionTreeClassifier({ minSamplesLeaf: 6, ...options }).fit(X, y, weights)).tree;
  for (const unit of [1 / 40, 0.3, 7, 1e6]) {
    assert.is((await grow({}, weigh(unit))).threshold[0], 33.5, `sample weights × ${unit}`);
    const classWeight = { 0: unit, 1: unit };
    assert.is((await grow({ classWeight })).threshold[0], 33.5, `class weights × ${unit}`);
  }
});

test.run();
