// The options of predictions.
import type { OptionKeys } from './resolve-options.ts';
import type { RowOptions } from '../../../models/anywhere/row-model.ts';
import type { MarginOptions } from '../inputs/row-values.ts';
import { marginKeys } from '../inputs/roles.ts';
import type { RowChecks } from '../fitted/strict.ts';
import { handleInvalidKeys } from './handle-invalid.ts';
import type { AbortOptions } from './abort-options.ts';

/** Options of a prediction for one row. */
export type PredictOneOptions = RowChecks & RowOptions;

/** Options of a prediction for many rows. */
export type PredictOptions = RowChecks &
  MarginOptions &
  AbortOptions & {
    /** With `false`, the input arrays are not copied, and must not change until the call has settled. Default: as in the estimator. */
    readonly copy?: boolean;
    /** What a row that the model cannot read gives: `'error'` fails the call; see `WithNulls` for `'null'`. Default: `'error'`. */
    readonly handleInvalid?: 'error';
  };

/** Options of a prediction whose result is `null` for each row that the model cannot read, such as one with an unreadable cell. */
export type WithNulls<Options = PredictOptions> = Omit<Options, 'handleInvalid'> & {
  /** The other rows are predicted, and a warning lists the errors. */
  readonly handleInvalid: 'null';
};

/** For the implementations of overloaded methods. */
export type AnyPredictOptions = PredictOptions | WithNulls;

/** Options of `predict`, whose result has `null` for unreadable rows if `Invalid` is `'null'`. */
export type PredictOptionsWith<Invalid, Options = PredictOptions> = Omit<
  Options,
  'handleInvalid'
> & {
  /** What a row that the model cannot read gives: `'error'` fails the call, and with `'null'` a warning lists the errors. Default: `'error'`. */
  readonly handleInvalid?: Invalid;
};

/** The predictions for the rows, by the option `handleInvalid`. */
export type Predicted<Value, Invalid> = (Value | (Invalid extends 'null' ? null : never))[];

export const predictOptionKeys: OptionKeys<PredictOptions> = {
  ...handleInvalidKeys,
  strict: 'boolean',
  ...marginKeys,
  copy: 'boolean',
  signal: true,
};
