// The options of predictions.
import type { OptionKeys } from './resolve-options.ts';
import type { RowOptions } from '../../../models/anywhere/row-model.ts';
import type { MarginOptions } from '../inputs/row-values.ts';
import { marginKeys } from '../inputs/roles.ts';
import type { RowChecks } from '../fitted/strict.ts';
import type { AbortOptions } from './abort-options.ts';

/** Options of a prediction for one row. */
export type PredictOneOptions = RowChecks & RowOptions;

/** Options of a prediction for many rows. */
export type PredictOptions = RowChecks &
  MarginOptions &
  AbortOptions & {
    /** With `false`, the input arrays are not copied, and must not change until the call has settled. Default: as in the estimator. */
    readonly copy?: boolean;
  };

export const predictOptionKeys: OptionKeys<PredictOptions> = {
  strict: 'boolean',
  ...marginKeys,
  copy: 'boolean',
  signal: true,
};
