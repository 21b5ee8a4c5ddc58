// The facts and tensors of a saved factorization machine.
import type { StateRules } from '../../store/stored-rules.ts';
import type { ColumnFacts } from '../../core/model/facts.ts';

export type FmFacts = ColumnFacts & {
  readonly nComponents: number;
  /** A regression model predicts mean + deviation · score. Classifiers have 0 and 1. */
  readonly mean: number;
  readonly deviation: number;
};

/** Regression and two classes need one score. */
export const countOutputs = ({ classes }: Pick<FmFacts, 'classes'>): number =>
  classes.length > 2 ? classes.length : 1;

export function checkFmState(stored: StateRules): void {
  const features = stored.count('features', 1);
  const outputs = countOutputs({ classes: stored.texts('classes') });
  stored.number('mean');
  stored.number('deviation');
  stored.floats('embeddings', [features, outputs, stored.count('nComponents', 1) + 1]);
  stored.floats('intercept', [outputs]);
  if (stored.length('peaks') > 0) stored.floats('peaks', [features]);
  if (stored.length('featureRows') > 0) stored.floats('featureRows', [features]);
  if (stored.length('scales') === 0) return;
  stored.floats('centres', [features]);
  stored.floats('scales', [features]);
}

/** The columns that count even where a sparse row has no entry. */
export function listCentredColumns(centres: Float32Array): readonly number[] {
  const columns: number[] = [];
  centres.forEach((centre, column) => centre !== 0 && columns.push(column));
  return columns;
}
