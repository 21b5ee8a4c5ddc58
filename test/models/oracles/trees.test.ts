// Boosting grows the trees of an exhaustive search, and a forest estimates the weighted means of its cells.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { allClose, close } from '../../helpers/lab.ts';
import { huber, logistic, softmax, squared, tweedie, type Loss } from '../../oracle/losses.ts';
import { differentiate } from '../../oracle/nets.ts';
import { growTree, type TreeOptions } from '../../oracle/trees.ts';
import { defineFamily } from './families.ts';
import { average, fit, fitFile, toClasses, writeLines, writeTable, type Row } from './fit.ts';

const oracleTest = defineFamily('trees');

/** A full grid. The label rises with x0 and falls with x1, but not monotonically. Distinct weights prevent tied splits. */
function drawGrid(seed: number): readonly Row[] {
  const { uniform } = createPrng(seed);
  return upTo(7 * 5 * 3).map((i) => {
    const [a, b, c] = [i % 7, i % 5, i % 3];
    const y = 2 + a / 4 - b / 4 + (Math.sin(2 * a) + Math.cos(2 * b)) / 2 + 2 * uniform();
    return { x: [a, b, c], y: Math.fround(y), w: Math.fround(1 + 2 * uniform()) };
  });
}

const numbers = drawGrid(1);
const unweighted = numbers.map((row) => ({ ...row, w: 1 }));
const [two, three] = [toClasses(numbers, 2), toClasses(numbers, 3)];
const mean = average(numbers, ({ y }) => y);
const shares = (rows: readonly Row[], classes: number) =>
  upTo(classes).map((k) => average(rows, ({ y }) => Number(y === k)));
/** The log of a class's weight, smoothed by half a row. */
const logPrior = (rows: readonly Row[], k: number) =>
  Math.log(0.5 + sumBy(rows, ({ y, w }) => w * Number(y === k)));

type Boosting = Partial<TreeOptions> & {
  readonly rows?: readonly Row[];
  readonly loss?: Loss;
  readonly initial?: readonly number[];
  /** The hessian that is used, from the true one. */
  readonly hessian?: (h: number) => number;
  /** The weight of a row in the value of its leaf, from its residual. */
  readonly leafWeight?: (residual: number) => number;
  readonly link?: (scores: readonly number[]) => readonly number[];
};

const common = '--learning-rate 0.4 --max-depth 3 --reg-lambda 2';

/** The scores of all rows after each round. */
function boost(rounds: number, options: Boosting) {
  const { rows = numbers, loss = squared, initial = [mean], hessian = (h) => h } = options;
  let scores = rows.map(() => initial);
  return upTo(rounds).map(() => {
    const trees = initial.map((_, k) => {
      const derivatives = rows.map(({ x, y, w }, i) => {
        const z = scores[i]!;
        const slope = (at: number) => differentiate((moved) => loss(z.with(k, moved), y), at);
        const h = w * hessian(differentiate(slope, z[k]!, 1e-3));
        return { x, g: w * slope(z[k]!), h, leafWeight: options.leafWeight?.(y - z[k]!) };
      });
      return growTree(derivatives, { depth: 3, lambda: 2, minChildWeight: 1.5, ...options });
    });
    scores = scores.map((z, i) => z.map((score, k) => score + 0.4 * trees[k]!(rows[i]!.x)));
    return scores;
  });
}

const logLink = { initial: [Math.log(mean)], link: (z: readonly number[]) => z.map(Math.exp) };
const cases: Readonly<Record<string, Boosting>> = {
  '--loss squared_error': { minChildWeight: 25 },
  '--reg-alpha 3 --gamma 2': { alpha: 3, gamma: 2 },
  '--monotone-constraints x0:+': { signs: [1] },
  '--monotone-constraints x1:-': { signs: [0, -1] },
  '--monotone-constraints x1:+,x0:-': { signs: [-1, 1] },
  '--loss poisson': { loss: tweedie(1), ...logLink },
  '--loss gamma': { loss: tweedie(2), ...logLink },
  '--loss tweedie --power 1.3': { loss: tweedie(1.3), ...logLink },
  '--loss huber --delta 0.6': {
    rows: unweighted,
    loss: huber(0.6),
    initial: [numbers.map(({ y }) => y).sort((a, b) => a - b)[numbers.length >> 1]!],
    hessian: () => 1,
    leafWeight: (residual) => Math.min(1, 0.6 / Math.abs(residual)),
  },
  '--task classification --monotone-constraints x1:-': {
    rows: two,
    loss: logistic,
    signs: [0, -1],
    initial: [logPrior(two, 1) - logPrior(two, 0)],
    link: (z) => [0, 1].map((y) => Math.exp(-logistic(z, y))),
  },
  '--task classification': {
    rows: three,
    loss: softmax,
    initial: upTo(3).map((k) => logPrior(three, k)),
    hessian: (h) => 2 * h,
    link: (z) => z.map((_, y) => Math.exp(-softmax(z, y))),
  },
};

for (const [options, expected] of Object.entries(cases)) {
  oracleTest(`boosting ${options}: matches exact greedy trees`, async () => {
    const { rows = numbers, loss = squared, link = (z) => z, minChildWeight = 1.5 } = expected;
    const model = await fit(
      `boosting ${common} --n-estimators 4 --min-child-weight ${minChildWeight} ${options}`,
      rows,
    );
    const scores = boost(4, expected)[3]!;
    allClose(
      (await model.predict()).flat(),
      scores.flatMap((z) => link(z)),
      1e-4,
      'predictions',
    );
    close(
      model.objective,
      average(rows, ({ y }, i) => loss(scores[i]!, y)),
      1e-5,
      'objective',
    );
  });
}

oracleTest('boosting: early stopping keeps the round with the least validation loss', async () => {
  const validation = drawGrid(2);
  const rounds = boost(20, {});
  const losses = rounds.map((scores) => average(validation, ({ y }, i) => squared(scores[i]!, y)));
  const best = losses.indexOf(Math.min(...losses));
  assert.ok(best > 1 && best < 14, `the best round is ${best}`);
  const stopping = `--validation ${writeTable(validation)} --early-stopping-rounds 5`;
  const model = await fit(
    `boosting ${common} --n-estimators 20 --min-child-weight 1.5 ${stopping}`,
    numbers,
  );
  assert.is(model.nIter, best + 1);
  close(model.objective, losses[best]!, 1e-5, 'objective');
  allClose((await model.predict()).flat(), rounds[best]!.flat(), 1e-4, 'predictions');
});

/** Keeps only x1, so that each of its five values is a leaf. Weights grow with the label. */
const cells: readonly Row[] = numbers.map(({ x, y }) => ({ x: [x[1]!], y, w: y > 3 ? 3 : 1 }));
const selectCell = (rows: readonly Row[], { x }: Row) => rows.filter((row) => row.x[0] === x[0]);

oracleTest('boosting --quantile: minimizes the pinball loss of each leaf', async () => {
  const pinball = (z: number, y: number) => Math.max(0.77 * (y - z), 0.23 * (z - y));
  const minimum = average(cells, (row) => {
    const cell = selectCell(cells, row);
    return Math.min(...cell.map(({ y: z }) => average(cell, ({ y }) => pinball(z, y))));
  });
  const model = await fit(
    'boosting --quantile 0.77 --n-estimators 40 --learning-rate 0.5 --reg-lambda 0',
    cells,
  );
  const predictions = (await model.predict()).flat();
  close(
    model.objective,
    average(cells, ({ y }, i) => pinball(predictions[i]!, y)),
    1e-5,
    'objective',
  );
  close(model.objective, minimum, 0.01 * minimum, 'minimum');
});

oracleTest('boosting --task ranking: finds the best order, and reports 1 − NDCG', async () => {
  // Four queries prefer a larger x, and one a smaller.
  const lines = upTo(20).map((i) => `q${i >> 2},${i % 4},${i < 16 ? i % 4 : 3 - (i % 4)}`);
  const command =
    'boosting --task ranking --label y --top 3 --n-estimators 20 --min-child-weight 0.01';
  const model = await fitFile(command, writeLines(['qid,x,y', ...lines]));
  const dcg = (...grades: number[]) =>
    grades.reduce((total, y, at) => total + (2 ** y - 1) / Math.log2(at + 2), 0);
  close(model.objective, (1 - dcg(0, 1, 2) / dcg(3, 2, 1)) / 5, 1e-6, 'objective');
});

for (const command of [
  'boosting --n-estimators 1 --learning-rate 1 --max-depth 2',
  'random-forest --n-estimators 20 --max-depth 2',
]) {
  oracleTest(`${command}: target encoding is out of fold`, async () => {
    // Each category has two rows with labels of ±1, so a row's encoding can tell only the label of the other.
    const categories = 600;
    const train = async (label: (category: number, copy: number) => number) => {
      const labels = upTo(2 * categories).map((i) => 2 * label(i >> 1, i & 1) - 1);
      const path = writeLines(['item,y', ...labels.map((y, i) => `c${i >> 1},${y}`)]);
      const model = await fitFile(
        `${command} --task regression --label y --categorical item`,
        path,
      );
      assert.is(model.facts['targetEncoded'], true);
      return { model, labels, error: model.objective * (command.startsWith('boosting') ? 2 : 1) };
    };
    // With independent labels the error is their variance. A leak would halve it.
    const independent = await train((category, copy) => (category >> copy) & 1);
    close(independent.error, 1, 0.05, 'independent labels');
    // With equal labels, only the pairs that share one of the 8 folds are unpredictable. Their share p joins
    // one of two bins, which gives an error of 2p / (1 + p). The tolerance is four standard errors.
    const { model, labels, error } = await train((category) => category & 1);
    close(error, 2 / 9, 0.085, 'equal labels');
    assert.equal(
      (await model.predict()).flat().map(Math.sign),
      labels,
      'predictions use all folds',
    );
  });
}

/** Four standard errors of a mean over 400 trees, whose leaves each average 25 or more draws of a variance below 1. */
const bootstrapError = 4 / Math.sqrt(400 * 25);
const forest = 'random-forest --n-estimators 400 --max-features all --min-samples-leaf 1';

oracleTest(
  'random-forest: predicts weighted means, and its out-of-bag error is the leave-one-out error',
  async () => {
    for (const rows of [cells, cells.map((row): Row => ({ ...row, w: 1 }))]) {
      const model = await fit(forest, rows);
      const estimate = (known: readonly Row[], row: Row) =>
        average(selectCell(known, row), ({ y }) => y);
      allClose(
        (await model.predict()).flat(),
        rows.map((row) => estimate(rows, row)),
        bootstrapError,
        'means',
      );
      const error = average(rows, (row, i) => (row.y - estimate(rows.toSpliced(i, 1), row)) ** 2);
      // A row is left out with all its weight. The training error is 5 to 10% lower.
      close(model.objective, error, 0.03 * error, 'out-of-bag error');
    }
  },
);

oracleTest('random-forest: predicts weighted class shares', async () => {
  const rows = toClasses(cells, 3);
  const expected = rows.flatMap((row) => shares(selectCell(rows, row), 3));
  allClose((await (await fit(forest, rows)).predict()).flat(), expected, bootstrapError, 'shares');
});

oracleTest('random-forest: a depth limit keeps the best splits', async () => {
  const rows = numbers.map(({ x, w }) => ({
    x,
    w,
    y: sumBy(upTo(3), (j) => 4 ** j * Number(x[j]! > 1)) + 0.5,
  }));
  const tree = growTree(
    rows.map(({ x, y, w }) => ({ x, g: -w * y, h: w })),
    { depth: 2, lambda: 0 },
  );
  const model = await fit(`${forest} --max-depth 2 --task regression`, rows);
  allClose(
    (await model.predict()).flat(),
    rows.map(({ x }) => tree(x)),
    bootstrapError,
    'predictions',
  );
});

test.run();
