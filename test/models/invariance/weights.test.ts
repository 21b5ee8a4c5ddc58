// A sample weight is equivalent to repeating the row, and has no other effect.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { drawRows, drawTestRows, drawTrainingRows, weightsOption, type Row } from './datasets.ts';
import { evaluate, fit, predict, readCard } from './jobs.ts';
import { registerProperties } from './table.ts';
import {
  assertAsGood,
  assertEquivalent,
  assertIdentical,
  assertSameMetrics,
} from './tolerances.ts';
import { hasOption, variants, type Variant } from './variants.ts';

const applies = (variant: Variant) => hasOption(variant, 'sample-weight');

/** Weights of 1 and 2 that tell the label, so that a model would gain from learning from them. */
function addWeights(rows: readonly Row[], factor = 1): readonly Row[] {
  const isHeavy = ({ y, a }: Row) => (typeof y === 'string' ? y === 'large' : Number(y ?? a) > 10);
  return rows.map((row, i) => ({ ...row, w: factor * (isHeavy(row) || i % 7 === 0 ? 2 : 1) }));
}

const repeatRows = (rows: readonly Row[]) =>
  rows.flatMap(({ w, ...row }) => (w === 2 ? [row, row] : [row]));

const fitWeighted = (variant: Variant, rows: readonly Row[]) =>
  fit(variant, { rows, options: weightsOption(variant) });

/** Puts a row of weight 0 after every third row. Its label is wrong, and a feature is off by `size`. */
function addWeightlessRows(variant: Variant, rows: readonly Row[], size: number): readonly Row[] {
  const others = drawRows(variant, { seed: size });
  return rows.flatMap((row, i) => {
    if (i % 3 !== 0) return [row];
    const { y, b } = others[i]!;
    const isNumber = typeof y === 'number' && variant.task === 'regression';
    const label = y !== undefined && { y: isNumber ? y + size : y };
    return [row, { ...row, ...label, b: Number(b) + size, w: 0 }];
  });
}

/** A network stops after its epochs, converged or not. With `growth` times the rows it must take the same steps. */
function matchStepCount({ model, options }: Variant, growth: number): string {
  if (model.name !== 'dnn') return '';
  return `--batch-size ${Math.ceil(growth * Number(/--batch-size (\d+)/.exec(options)![1]))}`;
}

registerProperties([
  {
    name: 'the weight column is not a feature',
    applies,
    async check(variant) {
      const model = await fitWeighted(variant, addWeights(drawTrainingRows(variant)));
      const without = drawTestRows(variant);
      // Equal weights, so that a weighted score is the same too.
      const withColumn = without.map((row) => ({ ...row, w: 100 }));
      assertIdentical(
        await predict(model, withColumn),
        await predict(model, without),
        'with the column',
      );
      assertSameMetrics(
        await evaluate(model, withColumn),
        await evaluate(model, without),
        'with the column',
      );
    },
  },
  {
    name: 'weight 0 equals no row',
    applies,
    async check(variant) {
      const [rows, testRows] = [addWeights(drawTrainingRows(variant)), drawTestRows(variant)];
      const predictWith = async (size: number) =>
        predict(await fitWeighted(variant, addWeightlessRows(variant, rows, size)), testRows);
      const predictions = await predictWith(100);
      assertIdentical(await predictWith(7), predictions, 'other rows of weight 0');
      await assertEquivalent(variant, predictions, {
        rows,
        options: weightsOption(variant),
        test: testRows,
      });
    },
  },
  {
    name: 'weight 2 equals the row twice',
    applies,
    async check(variant) {
      const [rows, testRows] = [addWeights(drawTrainingRows(variant)), drawTestRows(variant)];
      const repeated = repeatRows(rows);
      const weighted = await fitWeighted(variant, rows);
      const predictions = await predict(weighted, testRows);
      let options = matchStepCount(variant, repeated.length / rows.length);
      // With so many columns, folds choose λ, and weighted rows get other folds than copies. For one λ the models are equal.
      if (/^(lasso|elastic-net) regression mixed$/.test(variant.name)) {
        const { lambda, alpha } = readCard(weighted.directory).facts;
        options = `--standardize --alpha ${lambda}${hasOption(variant, 'l1-ratio') ? ` --l1-ratio ${alpha}` : ''}`;
      }
      await assertEquivalent(variant, predictions, { rows: repeated, options, test: testRows });
    },
  },
  ...[1e-3, 1e3].map((factor) => ({
    name: `weights × ${factor} give a model as good`,
    applies,
    async check(variant: Variant) {
      const rows = drawTrainingRows(variant);
      const reference = {
        rows: addWeights(rows),
        options: weightsOption(variant),
        test: drawTestRows(variant),
      };
      await assertAsGood(await fitWeighted(variant, addWeights(rows, factor)), reference);
    },
  })),
]);

test('a decision tree ranks categories in the same nodes for weights as for repeated rows', async () => {
  const variant = variants.find(({ name }) => name === 'decision-tree binary mixed')!;
  const [rows, testRows] = [addWeights(drawTrainingRows(variant)), drawTestRows(variant)];
  const predictions = await predict(await fitWeighted(variant, rows), testRows);
  await assertEquivalent(variant, predictions, { rows: repeatRows(rows), test: testRows });
});

test('nmf: the weighted error of sparse rows with a date is that of the repeated rows', async () => {
  const variant = variants.find(({ name }) => name === 'nmf unsupervised mixed')!;
  const rows = drawTrainingRows(variant);
  const model = await fitWeighted(variant, addWeights(rows, 1000));
  const repeated = await evaluate(model, repeatRows(addWeights(rows)));
  assert.ok(repeated['error']! > 0);
  assertSameMetrics(model.result.metrics, repeated, 'training');
});

test.run();
