// Contents of stored linear models: see src/models/store/stored.ts.
import type { StateRules } from '../store/stored-rules.ts';

/** Checks the metadata about columns that all models of samples have; returns the number of columns. */
function checkColumns(stored: StateRules): number {
  const columns = stored.count('features', 1);
  stored.count('base', 0);
  stored.choice('storage', ['u8', 'f32', 'csr']);
  stored.check(stored.number('scale') > 0, '"scale" must be above 0');
  const { length } = stored.texts('columnNames');
  stored.check(length === 0 || length === columns, `"columnNames" must be ${columns} or none`);
  return columns;
}

/** Checks that there are at least two classes, all distinct. Returns their count. */
function checkClasses(stored: StateRules): number {
  const classes = stored.texts('classes');
  const different = new Set(classes).size === classes.length;
  stored.check(different && classes.length > 1, '"classes" must have at least 2 distinct entries');
  return classes.length;
}

export function checkMlrState(stored: StateRules): void {
  const [columns, classes] = [checkColumns(stored), checkClasses(stored)];
  stored.floats('weights', [columns, classes]);
  if (stored.flag('intercept')) stored.floats('intercept', [classes]);
}

export function checkLogisticState(stored: StateRules): void {
  const [columns, classes] = [checkColumns(stored), checkClasses(stored)];
  stored.check(classes === 2, `"classes" must be 2, found ${classes}`);
  stored.floats('weights', [columns]);
  if (stored.flag('intercept')) stored.floats('intercept', [1]);
}

export function checkLassoState(stored: StateRules): void {
  stored.floats('weights', [checkColumns(stored)]);
  stored.number('intercept');
  stored.check(stored.texts('classes').length === 0, '"classes" must be none');
}

function checkLandmarks(stored: StateRules, count: number, columns: number): void {
  stored.number('gamma');
  if (stored.fact('entries') === undefined) {
    stored.floats('landmarks', [count, columns]);
    stored.floats('centres', [columns]);
  } else {
    const [entries, listed] = [stored.count('entries', 0), stored.starts('starts', columns)];
    stored.check(listed === entries, `"entries" must be ${listed}, as the tensor "starts" says`);
    stored.integers('owners', entries, [0, count]);
    stored.floats('landmarks', [entries]);
  }
  stored.floats('scales', [columns]);
}

export function checkSvmState(stored: StateRules): void {
  const [columns, classes] = [checkColumns(stored), checkClasses(stored)];
  // Two classes need only one weight column, except with Crammer–Singer (`together`).
  const width = classes === 2 && !stored.flag('together') ? 1 : classes;
  const isKernel = stored.fact('kernel') === 'rbf';
  const rows = isKernel ? stored.count('landmarks', 1) : columns;
  stored.floats('weights', width === 1 ? [rows] : [rows, width]);
  if (isKernel) checkLandmarks(stored, rows, columns);
  if (stored.flag('intercept')) stored.floats('intercept', [width]);
  if (stored.flag('calibrated')) stored.floats('calibration', [width + 1, width]);
}
