// Contents of stored linear models: see src/models/store/stored.ts.
import type { Stored } from '../store/stored-rules.ts';

/** Checks the facts about columns that all models of samples have; returns the number of columns. */
function columnsOf(stored: Stored): number {
  const columns = stored.count('features', 1);
  stored.count('base', 0);
  stored.choice('storage', ['u8', 'f32', 'csr']);
  stored.check(stored.number('scale') > 0, '"scale" must be above 0');
  const { length } = stored.texts('columnNames');
  stored.check(length === 0 || length === columns, `"columnNames" must be ${columns} or none`);
  return columns;
}

/** Checks that there are at least two classes, all distinct. Returns their count. */
function classesOf(stored: Stored): number {
  const classes = stored.texts('classes');
  const different = new Set(classes).size === classes.length;
  stored.check(different && classes.length > 1, '"classes" must be different ones, 2 at least');
  return classes.length;
}

export function mlrState(stored: Stored): void {
  const [columns, classes] = [columnsOf(stored), classesOf(stored)];
  stored.floats('weights', [columns, classes]);
  if (stored.flag('intercept')) stored.floats('intercept', [classes]);
}

export function logisticState(stored: Stored): void {
  const [columns, classes] = [columnsOf(stored), classesOf(stored)];
  stored.check(classes === 2, `"classes" must be 2, found ${classes}`);
  stored.floats('weights', [columns]);
  if (stored.flag('intercept')) stored.floats('intercept', [1]);
}

export function lassoState(stored: Stored): void {
  stored.floats('weights', [columnsOf(stored)]);
  stored.number('intercept');
  stored.check(stored.texts('classes').length === 0, '"classes" must be none');
}

export function svmState(stored: Stored): void {
  const [columns, classes] = [columnsOf(stored), classesOf(stored)];
  // Two classes need only one weight column, except with Crammer–Singer (`together`).
  const width = classes === 2 && !stored.flag('together') ? 1 : classes;
  const isKernel = stored.fact('kernel') === 'rbf';
  const rows = isKernel ? stored.count('landmarks', 1) : columns;
  stored.floats('weights', width === 1 ? [rows] : [rows, width]);
  if (isKernel) {
    stored.number('gamma');
    stored.floats('landmarks', [rows, columns]);
    stored.floats('centres', [columns]);
    stored.floats('scales', [columns]);
  }
  if (stored.flag('intercept')) stored.floats('intercept', [width]);
  if (stored.flag('calibrated')) stored.floats('calibration', [width + 1, width]);
}
