// A model is updated with a later batch that has other categories, words, users, items or classes.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy } from '../../../src/base/lists.ts';
import { close, load } from '../../../src/index.ts';
import { drawRows, drawTestRows, drawTrainingRows, sortRows, type Row } from './datasets.ts';
import {
  evaluate,
  fit,
  formatWarmStart,
  predict,
  readCard,
  takesWarmStart,
  type Fit,
  type Prediction,
} from './jobs.ts';
import { registerProperties, type Property } from './table.ts';
import {
  assertAsGood,
  assertIdentical,
  assertSameMetrics,
  estimateError,
  measureLoss,
} from './tolerances.ts';
import { hasOption, isImplicit, predictsCodes, variants, type Variant } from './variants.ts';

test.after(close);

type Batch = {
  readonly name: string;
  applies(variant: Variant): boolean;
  draw(variant: Variant, seed: number): readonly Row[];
};

const hasGroups = ({ layout }: Variant) => layout !== 'images';
const hasClasses = ({ task }: Variant) => task === 'multiclass';
const reverseColumns = (row: Row): Row => Object.fromEntries(Object.entries(row).reverse());

const batches: readonly Batch[] = [
  {
    name: 'fewer categories',
    applies: hasGroups,
    draw: (variant, seed) => drawRows(variant, { seed, groups: [2, 3] }),
  },
  {
    name: 'more categories',
    applies: hasGroups,
    draw: (variant, seed) => drawRows(variant, { seed, groups: [0, 1, 2, 3] }),
  },
  {
    name: 'another order',
    applies: () => true,
    draw: (variant, seed) => drawRows(variant, { seed, groups: [3, 1, 2] }).map(reverseColumns),
  },
  {
    name: 'fewer classes',
    applies: hasClasses,
    draw: (variant, seed) => drawRows(variant, { seed }).filter(({ y }) => y !== 'large'),
  },
  {
    name: 'more classes',
    applies: hasClasses,
    draw: (variant, seed) => drawRows(variant, { seed, newClass: true }),
  },
];

async function update(variant: Variant, rows: readonly Row[], options = '') {
  const first = await fit(variant, { rows: drawTrainingRows(variant) });
  const updated = await fit(variant, {
    rows,
    options: `${formatWarmStart(first)} ${options}`,
  });
  return { first, updated };
}

const findClass = (shares: Prediction) =>
  Object.keys(shares).reduce((a, b) => (shares[b]! > shares[a]! ? b : a));

/** An update keeps the absent class, and so the first model's false positives of it. A new model of the batch has none. */
async function omitRowsOfAbsentClass(first: Fit, rows: readonly Row[]): Promise<readonly Row[]> {
  const classes = (await predict(first, rows)).map(findClass);
  return rows.filter((_, i) => classes[i] !== 'large');
}

/**
 * An update lies between the first model and a new model of the batch. On the batch's kind of rows it must be as good
 * as one of them. If the batch has something that the first model lacks, it must be nearer to the new model.
 */
const createUpdateProperty = ({ name, applies, draw }: Batch): Property => ({
  name: `warm start with ${name}`,
  applies: (variant) => takesWarmStart(variant) && applies(variant),
  async check(variant) {
    const [rows, drawn] = [draw(variant, 3), draw(variant, 4)];
    const { first, updated } = await update(variant, rows);
    const testRows = name === 'fewer classes' ? await omitRowsOfAbsentClass(first, drawn) : drawn;
    const [before, after] = [
      await measureLoss(first, testRows),
      await measureLoss(updated, testRows),
    ];
    const anew = async () => measureLoss(await fit(variant, { rows }), testRows);
    const bound = name.startsWith('more') ? (before + (await anew())) / 2 : before;
    if (after <= bound + estimateError(variant, bound, testRows.length)) return;
    await assertAsGood(updated, { rows, test: testRows });
  },
});

/** The smallest step that a model accepts changes no prediction for the first model's kind of rows. */
const createZeroStepProperty = ({ name, applies, draw }: Batch): Property => ({
  name: `a step of size zero with ${name}`,
  applies: (variant) => takesWarmStart(variant) && applies(variant) && hasStepSize(variant),
  async check(variant) {
    const { first, updated } = await update(variant, draw(variant, 3), '--learning-rate 1e-12');
    const testRows = drawTestRows(variant);
    assertIdentical(
      await predict(updated, testRows),
      await predict(first, testRows),
      'after the step',
    );
  },
});

/** A model with several solvers has a learning rate only for SGD. */
function hasStepSize(variant: Variant): boolean {
  const usual = variant.model.options.find(({ name }) => name === 'solver')?.default ?? 'sgd';
  const solver = /--solver (\S+)/.exec(variant.options)?.[1] ?? usual;
  return hasOption(variant, 'learning-rate') && solver === 'sgd' && !isImplicit(variant);
}

/**
 * Added trees, hidden layers and interactions apply to all categories, and no row of the
 * batch holds them back on an absent one.
 */
const warnsOfAbsentCategory = ({ model, layout }: Variant) =>
  ['boosting', 'dnn', 'fm'].includes(model.name) && layout !== 'sparse';

/** These variants forget more than half of what they knew, so the warning is all that they promise. */
const forgetful =
  /^(boosting multiclass table --class-weight balanced|dnn multiclass table --(no-standardize|optimizer adarevision))$/;

const drawBatchWithoutNorth = (variant: Variant) => drawRows(variant, { seed: 3, groups: [2, 3] });

/** A new model of the batch knows nothing of the absent group. The updated one must be nearer to the first model. */
async function assertRemembers(first: Fit, updated: Fit): Promise<void> {
  const { variant } = first;
  const absent = sortRows(drawRows(variant, { seed: 4, groups: [1] }));
  const [before, after] = [await measureLoss(first, absent), await measureLoss(updated, absent)];
  const anew = await measureLoss(
    await fit(variant, { rows: drawBatchWithoutNorth(variant) }),
    absent,
  );
  const bound = Math.max(before, (before + anew) / 2);
  const text = `the loss on absent categories was ${before}, and is ${after}; a new model has ${anew}`;
  assert.ok(after <= bound + estimateError(variant, bound, absent.length), text);
}

/** The rows of a model's only tensor. */
function readComponents({ directory }: Fit): number[][] {
  const file = readFileSync(join(directory, 'weights.safetensors'));
  const values = [
    ...new Float32Array(new Uint8Array(file.subarray(8 + file.readUInt32LE())).buffer),
  ];
  const { features } = readCard(directory).facts;
  return Array.from({ length: values.length / features }, () => values.splice(0, features));
}

registerProperties([
  ...batches.map(createUpdateProperty),
  // A new class takes probability from the others.
  ...batches.filter(({ name }) => name !== 'more classes').map(createZeroStepProperty),
  {
    name: 'warm start keeps what the batch lacks',
    applies: (variant) =>
      takesWarmStart(variant) &&
      hasGroups(variant) &&
      (variant.layout === 'corpus' || !predictsCodes(variant)),
    async check(variant) {
      const { first, updated } = await update(variant, drawBatchWithoutNorth(variant));
      if (warnsOfAbsentCategory(variant)) {
        assert.match(
          String(updated.warnings),
          /no row with region=north, but .* add some earlier rows/,
        );
        if (forgetful.test(variant.name)) return;
      }
      await assertRemembers(first, updated);
    },
  },
]);

for (const variant of variants.filter(({ name }) => /^svm \w+ mixed$/.test(name))) {
  test(`${variant.name}: with the saved settings, a warm start keeps what the batch lacks`, async () => {
    const first = await fit(variant, { rows: drawTrainingRows(variant) });
    const options = `--settings ${first.directory}`;
    const { updated } = await update(variant, drawBatchWithoutNorth(variant), options);
    await assertRemembers(first, updated);
  });
}

for (const variant of variants.filter(({ name }) =>
  /^(nmf|sparse-coding) unsupervised table( --(init random|solver multiplicative))?$/.test(name),
)) {
  test(`${variant.name}: a warm start without a category reports the error of the model that it saves`, async () => {
    const rows = drawBatchWithoutNorth(variant);
    const { updated } = await update(variant, rows);
    assertSameMetrics(updated.result.metrics, await evaluate(updated, rows), 'the saved model');
  });

  test(`${variant.name}: a warm start keeps the components of a category that the batch lacks`, async () => {
    const { first, updated } = await update(variant, drawBatchWithoutNorth(variant));
    const [before, after] = [readComponents(first), readComponents(updated)];
    const north = 3;
    assert.ok(before.some((row) => row[north] !== 0));
    before.forEach((row, t) => {
      assert.is(after[t]![north], row[north]);
      const growth = Math.hypot(...after[t]!) / Math.hypot(...row);
      assert.ok(row[north] === 0 || growth < 1 + 1e-5, `component ${t} has grown by ${growth}`);
    });
  });
}

test('a warm-started forest with no trees to add warns that it ignores the batch', async () => {
  const forest = variants.find(({ model }) => model.name === 'random-forest')!;
  const rows = drawRows(forest, { seed: 3 });
  const countWarnings = async (options: string) => {
    const { warnings = [] } = (await update(forest, rows, options)).updated;
    return warnings.filter((text) => text.includes('--n-estimators 40')).length;
  };
  assert.equal(
    [await countWarnings('--n-estimators 20'), await countWarnings('--n-estimators 21')],
    [1, 0],
  );
});

for (const model of ['svm', 'mlr']) {
  test(`${model}: an absent class keeps its boundary with the class next to it, also beside a date`, async () => {
    const variant = variants.find(({ name }) => name === `${model} multiclass mixed`)!;
    for (const seed of [5, 29, 33]) {
      const first = await fit(variant, { rows: drawRows(variant, { seed }) });
      const rows = drawRows(variant, { seed: seed + 2 }).filter(({ y }) => y !== 'large');
      const updated = await fit(variant, { rows, options: formatWarmStart(first) });
      const [before, after] = await Promise.all(
        [first, updated].map(async ({ directory }) => {
          const { classes, coef } = await load(directory);
          const [large, medium] = ['large', 'medium'].map((name) => coef[classes.indexOf(name)][0]);
          return large - medium;
        }),
      );
      // Both weights are rounded to f32.
      assert.ok(Math.abs(after - before) < 1e-6, `seed ${seed}: ${before} became ${after}`);
    }
  });
}

/** The mean prediction of a class that the batch lacks, on the batch's rows, and the batch's share. */
async function measureAbsentRates(model: string) {
  const variant = variants.find(({ name }) => name === `${model} multiclass mixed`)!;
  const earlier = drawRows(variant, { seed: 5 });
  const first = await fit(variant, { rows: earlier });
  const rows = drawRows(variant, { seed: 7 }).filter(({ y }) => y !== 'large');
  const updated = await fit(variant, { rows, options: formatWarmStart(first) });
  const measure = async (own: Fit) =>
    sumBy(await predict(own, rows), ({ large = 0 }) => large) / rows.length;
  const share = rows.length / (earlier.length + rows.length);
  return { before: await measure(first), after: await measure(updated), share };
}

test("mlr: an absent class gets rarer by the batch's share", async () => {
  const { before, after, share } = await measureAbsentRates('mlr');
  const wanted = (1 - share) * before;
  assert.ok(Math.abs(after / wanted - 1) < 0.01, `${before} became ${after}, not ${wanted}`);
});

test('svm: an absent class gets rarer, but is still predicted', async () => {
  const { before, after } = await measureAbsentRates('svm');
  assert.ok(after > 0 && after < before, `${before} became ${after}`);
});

test('a network warns of a batch that lacks a class', async () => {
  const net = variants.find(({ name }) => name === 'dnn multiclass table')!;
  const rows = drawRows(net, { seed: 3 });
  const countWarnings = async (batch: readonly Row[]) => {
    const { warnings = [] } = (await update(net, batch)).updated;
    return warnings.filter((text) => text.includes('"large"')).length;
  };
  const fewer = rows.filter(({ y }) => y !== 'large');
  assert.equal([await countWarnings(fewer), await countWarnings(rows)], [1, 0]);
});

test('a network still predicts a class that the batch lacks', async () => {
  const net = variants.find(({ name }) => name === 'cnn multiclass images')!;
  const fewer = drawRows(net, { seed: 3 }).filter(({ y }) => y !== 'large');
  const { first, updated } = await update(net, fewer);
  const rows = drawTestRows(net);
  const [before, after] = [await measureLoss(first, rows), await measureLoss(updated, rows)];
  assert.ok(after <= before + estimateError(net, before, rows.length), `${before} became ${after}`);
});

test('a batch with every category gets no warning of absent ones', async () => {
  for (const variant of variants.filter(({ name }) =>
    /^(boosting|dnn|svm) binary (table|mixed)$/.test(name),
  )) {
    const { updated } = await update(variant, drawRows(variant, { seed: 3 }));
    assert.not.match(String(updated.warnings), 'no row with', variant.name);
  }
});

test.run();
