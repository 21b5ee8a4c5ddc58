// Thresholds of boosting and random forests. Those that only choose between ways to compute the same trees or scores
// (local and grouped growth, sparse bins, compiled prediction) are tested for identical results in test/models/trees.
import { MAX_CODES } from '../../../src/engine/dataset/schema.ts';
import {
  defaultMinLeaf,
  exactRoundsRows,
  largeRows,
  maxTrialCells,
  smallRows,
} from '../../../src/models/trees/boosting/options.ts';
import { maxTrialRows, tuningMinTrees } from '../../../src/models/trees/forest/resolve.ts';
import { maxBlocks } from '../../../src/models/trees/target-encoding/blocks.ts';
import { dimensionLimits } from '../../../src/models/trees/target-encoding/responses.ts';
import { drawDense, drawStores, type StoreTarget } from './problems.ts';
import { measureLoss, type Threshold } from './threshold.ts';

const storeTargets = {
  'an effect beside a stronger one': ({ effect, x, noise }) => 10 * x + effect + noise / 2,
  'a slope for each': ({ effect, x, noise }) => x * effect + noise / 2,
} satisfies Record<string, StoreTarget>;

/** The store decides the class, except in 16% of the rows. */
const classifyStores =
  (classes: number): StoreTarget =>
  ({ store, noise }) =>
    `k${(noise < 1 ? store : Math.floor(1e6 * noise)) % classes}`;

const [boosting, forest] = [
  'boosting --max-depth 5 --n-estimators 60 --learning-rate 0.3 --no-early-stopping',
  'random-forest --n-estimators 20',
];

const measureManyTrees = (rows: number) =>
  measureLoss(
    'boosting --n-estimators 300 --early-stopping=auto',
    'logLoss',
    drawDense({ rows, testRows: 4000 }),
  );

const withTrees = (model: string | undefined, trees: number) =>
  `${model} --n-estimators ${trees}${model === 'boosting' ? ' --early-stopping=auto' : ''}`;

const listCategoryThresholds = (
  command: string,
  model = command.split(' ')[0],
): readonly Threshold[] => [
  ...Object.entries(storeTargets).flatMap(([kind, target]) =>
    [1, 2].map((bytes) => ({
      name: `${model}, categories with ${kind}: target statistics ${bytes === 1 ? 'begin' : 'have all their bins'}`,
      limit: bytes * MAX_CODES,
      step: 2,
      tolerance: 0.08,
      seeds: 2,
      isLong: bytes > 1,
      measure: (stores: number, seed: number) =>
        measureLoss(command, 'rmse', drawStores({ stores, seed }, target)),
    })),
  ),
  {
    name: `${model}, categories that decide six classes: codes or clusters`,
    limit: MAX_CODES,
    measure: (stores) =>
      measureLoss(withTrees(model, 20), 'accuracy', drawStores({ stores }, classifyStores(6))),
  },
  {
    name: `${model}, classes of 600 categories: the fewest target statistics or more`,
    limit: dimensionLimits.min,
    measure: (classes) =>
      measureLoss(
        withTrees(model, 10),
        'accuracy',
        drawStores({ stores: 600, rowsEach: 15 }, classifyStores(classes)),
      ),
  },
];

const drawNumbers = (rows: number, columns = 8) =>
  drawDense({ rows, columns, classes: 0, testRows: 4000 });

export const treeThresholds: readonly Threshold[] = [
  ...listCategoryThresholds(boosting),
  ...listCategoryThresholds(forest),
  {
    name: 'boosting, categories: all in blocks, or the most frequent',
    limit: maxBlocks * MAX_CODES,
    isLong: true,
    measure: (stores) =>
      measureLoss(
        boosting,
        'rmse',
        drawStores({ stores, rowsEach: 8 }, storeTargets['an effect beside a stronger one']),
      ),
  },
  ...[smallRows, largeRows].map((limit) => ({
    name: `boosting, ${limit} rows: trials get cheaper, or end`,
    limit,
    tolerance: 0.015,
    isLong: limit > smallRows,
    measure: (rows: number) => measureLoss('boosting', 'rmse', drawNumbers(rows)),
  })),
  {
    name: 'boosting, rows of two classes: the trials of --n-estimators get cheaper',
    limit: smallRows,
    measure: measureManyTrees,
  },
  {
    name: 'boosting, rows of two classes: --n-estimators with --early-stopping=auto is a maximum, or exact',
    limit: exactRoundsRows,
    isLong: true,
    knownJump: 'too many rounds overfit, but released programs rely on getting all of them',
    measure: measureManyTrees,
  },
  {
    name: 'boosting, cells: trials of finer shapes, or none',
    limit: maxTrialCells / 250,
    isLong: true,
    measure: (rows) =>
      measureLoss('boosting', 'logLoss', drawDense({ rows, testRows: 4000, columns: 125 })),
  },
  {
    name: 'boosting, classes: the minimum leaf weight reaches its lowest',
    limit: defaultMinLeaf.classes,
    measure: (classes) =>
      measureLoss(
        'boosting --n-estimators 20 --early-stopping=auto --task classification',
        'logLoss',
        drawDense({ rows: 2000, testRows: 2000, classes: 8, rareClasses: classes - 8 }),
      ),
  },
  ...['boosting --n-estimators 20 --early-stopping=auto', forest].map((command) => ({
    name: `${command.split(' ')[0]}, columns of 300 rows: 255 bins or 63`,
    limit: 300,
    isLong: true,
    measure: (columns: number) => measureLoss(command, 'rmse', drawNumbers(300, columns)),
  })),
  {
    name: 'random-forest, trees: the default shape or trials',
    limit: tuningMinTrees,
    measure: (trees) =>
      measureLoss(`random-forest --n-estimators ${trees}`, 'rmse', drawNumbers(1000)),
  },
  {
    name: 'random-forest, trees with one dominant feature: the default shape or trials',
    limit: tuningMinTrees,
    knownJump:
      'the trials find that splits should try all features; a forest smaller than they are skips them',
    measure: (trees) =>
      measureLoss(
        `random-forest --n-estimators ${trees}`,
        'rmse',
        drawStores({ stores: 250, rowsEach: 6 }, ({ x, noise }) => 10 * x + noise),
      ),
  },
  {
    name: 'random-forest, rows: trials on all rows or on a sample',
    limit: maxTrialRows,
    isLong: true,
    measure: (rows) => measureLoss('random-forest --n-estimators 40', 'rmse', drawNumbers(rows)),
  },
];
