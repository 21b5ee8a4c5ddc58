// The unit and the offset of a label or a column do not change the model.
import { test } from 'uvu';
import { drawTestRows, drawTrainingRows, type Row } from './datasets.ts';
import { fit, predict } from './jobs.ts';
import { registerProperties, type Property } from './table.ts';
import { assertEquivalent } from './tolerances.ts';
import { isImplicit } from './variants.ts';

function createLabelProperty(name: string, factor: number, offset: number): Property {
  return {
    name,
    applies: ({ task }) => task === 'regression',
    async check(variant) {
      const [rows, testRows] = [drawTrainingRows(variant), drawTestRows(variant)];
      const converted = rows.map((row) => ({ ...row, y: Number(row['y']) * factor + offset }));
      const predictions = await predict(await fit(variant, { rows: converted }), testRows);
      // Implicit feedback predicts preferences, which have no unit.
      const restore = (value: number) => (isImplicit(variant) ? value : (value - offset) / factor);
      const restored = predictions.map((row) =>
        Object.fromEntries(Object.entries(row).map(([key, value]) => [key, restore(value)])),
      );
      await assertEquivalent(variant, restored, { rows, test: testRows });
    },
  };
}

registerProperties([
  createLabelProperty('labels × 1e-7', 1e-7, 0),
  createLabelProperty('labels × 1e7', 1e7, 0),
  createLabelProperty('labels + 1e9', 1, 1e9),
  {
    // A robust loss has the same slope for all large errors, so the size of an outlier does not matter.
    name: 'one wild label',
    applies: ({ task, options }) =>
      task === 'regression' && /--loss (huber|epsilon_insensitive)|--quantile/.test(options),
    async check(variant) {
      const testRows = drawTestRows(variant);
      const withLabel = (y: number) =>
        drawTrainingRows(variant).map((row, i) => (i === 17 ? { ...row, y } : row));
      // The quantile of a smaller leaf can be the outlier itself.
      const options = variant.options.includes('--quantile') ? '--min-child-weight 10' : '';
      const predictions = await predict(
        await fit(variant, { rows: withLabel(9999), options }),
        testRows,
      );
      await assertEquivalent(variant, predictions, {
        // Boosting's step weighs a row by δ / |residual|, which must be negligible.
        rows: withLabel(variant.name.startsWith('boosting') && options === '' ? 999 : 25),
        options,
        test: testRows,
      });
    },
  },
  {
    name: 'column + 1.7e9',
    applies: ({ layout }) => layout === 'table' || layout === 'mixed' || layout === 'sparse',
    async check(variant) {
      const [rows, testRows] = [drawTrainingRows(variant), drawTestRows(variant)];
      const shift = (row: Row) => ({ ...row, a: Number(row['a']) + 1.7e9 });
      const predictions = await predict(
        await fit(variant, { rows: rows.map(shift) }),
        testRows.map(shift),
      );
      await assertEquivalent(variant, predictions, { rows, test: testRows });
    },
  },
]);

test.run();
