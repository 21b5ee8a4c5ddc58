// The validation set of a fit: rows that are passed to `fit`, like XGBoost's `eval_set`, or a file.
import { editMessage, configError, throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { type Labelling, type Samples, listedExposure } from '../../../engine/dataset/dataset.ts';
import type { Model, Session } from '../../../models/core/model.ts';
import type { ModelOptions, OptionTable } from '../../../models/core/options/options.ts';
import type { FitOptions } from './estimator.ts';
import { loadInput, type InputData } from '../inputs/input-data.ts';
import type { LabelList } from '../inputs/labels.ts';
import { resolveOptions, throwConflict } from '../options/resolve-options.ts';
import { runToCompletion } from '../../../base/steps.ts';
import {
  parseRowValues,
  type MarginOptions,
  type WeightOptions,
  type MetadataOptions,
} from '../inputs/row-values.ts';
import { metadataKeys } from '../inputs/roles.ts';
import { isMatrix } from '../inputs/rows.ts';
import { readRoleColumns } from '../inputs/selection.ts';
import { isDataTable } from '../tables/data-table.ts';
import { isList } from '../../../data/cells/values.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { pickMetadata } from '../inputs/row-metadata.ts';

/** Rows with their labels, or with the name of their label column. */
export type LabelledData = {
  /** The rows, in the same form as the training rows. */
  readonly X: object;
  /** A label for each row, or the name of the label column. Default: the column that was named to `fit`. */
  readonly y?: string | LabelList | undefined;
  /** A weight for each row, for the validation loss and `evalMetric`. */
  readonly sampleWeight?: Exclude<WeightOptions['sampleWeight'], string>;
  /** A base margin for each row, if `fit` has a list of them. */
  readonly baseMargin?: Exclude<MarginOptions['baseMargin'], string>;
  /** An exposure for each row, if `fit` has a list of them. */
  readonly exposure?: Exclude<MarginOptions['exposure'], string>;
  /** For a ranker: the query of each row, if `fit` has a list of them. */
  readonly groups?: Exclude<MetadataOptions['groups'], string>;
};

/** Options of one call of `fit`. Groups and times apply to the model's inner splits, as for early stopping. */
export type FitCallOptions = MetadataOptions & {
  /**
   * A validation set for early stopping of boosting and neural networks: rows with the label column, `{ X, y }`, or
   * `[[X, y]]` as in XGBoost, where the last pair counts.
   * Training stops when the loss no longer improves, and keeps the best round. The model's `history` has
   * both loss curves.
   */
  readonly evalSet?: LabelledData | object | undefined;
  /** Accepted and ignored: nothing is printed. Use the constructor's `onProgress`. */
  readonly verbose?: boolean | number;
  /** The same as `evalSet`, without the list of pairs. */
  readonly validation?: LabelledData | object | undefined;
};

export const fitCallKeys = {
  evalSet: true,
  signal: true,
  verbose: true,
  validation: true,
  ...metadataKeys,
} as const;

/** True for `[X, y]`, unlike two rows or two such pairs. */
function isPair(value: unknown): value is readonly [object, LabelledData['y']] {
  if (!Array.isArray(value) || value.length !== 2) return false;
  const [X, y] = value as [ArrayLike<unknown>?, ArrayLike<unknown>?];
  return typeof X === 'object' && !['object', 'undefined'].includes(typeof y?.[0]);
}

function readEvalSet(evalSet: object): object {
  const last: unknown = Array.isArray(evalSet) ? evalSet.at(-1) : undefined;
  const pair = [evalSet, last].find(isPair);
  if (pair) return { X: pair[0], y: pair[1] };
  const isTable =
    isDataTable(last) || (isList(last) && typeof (last as ArrayLike<unknown>)[0] === 'object');
  return isTable ? (last as object) : evalSet;
}

/** For a list of pairs: their number, and the index of the one that is the training set, or −1. */
export function describeEvalSets(evalSet: unknown, { X, y }: InputData) {
  if (!Array.isArray(evalSet) || !evalSet.every(isPair)) return undefined;
  return {
    count: evalSet.length,
    training: evalSet.findIndex((pair) => pair[0] === X && pair[1] === y),
  };
}

export function resolveFitOptions(options: FitCallOptions | undefined): FitCallOptions {
  const { evalSet, verbose: _, ...others } = { ...resolveOptions('fit', options, fitCallKeys) };
  if (evalSet === undefined || evalSet === null) return others;
  if ((others.validation ?? evalSet) !== evalSet) throwConflict('fit', 'evalSet', 'validation');
  return { ...others, validation: readEvalSet(evalSet) };
}

/** The validation rows of a call with their lists of metadata, if it has any. `trainY`: the second argument of `fit`. */
export function findValidationRows(options: FitCallOptions, trainY: unknown) {
  const { validation } = options;
  if (validation === undefined || validation === null) return undefined;
  if (typeof validation !== 'object')
    throw configError('a validation set must be rows, or { X, y }', validation);
  // An object of arrays may have a column named X.
  const isLabelled =
    'X' in validation &&
    Object.keys(validation).every(
      (key) => ['X', 'y'].includes(key) || (key in metadataKeys && key !== 'time'),
    );
  const labelled: LabelledData = isLabelled ? validation : { X: validation };
  const { X, y = typeof trainY === 'string' ? trainY : undefined } = labelled;
  const [named] = Object.entries(pickMetadata(labelled, (_, names) => names !== undefined));
  if (named)
    throw configError(
      `the ${named[0]} of a validation set must be a list${named[0] === 'baseMargin' ? ' of numbers' : ''}; a column is that of the training rows`,
      named[1],
    );
  if (y !== undefined) return { X, y, ...pickMetadata(labelled) };
  return throwConfigError(
    'a validation set needs labels: pass { X, y }, with no other key than sampleWeight, baseMargin, exposure and groups',
  );
}

export function readValidationRows(...call: [FitCallOptions, unknown]): InputData | undefined {
  const rows = findValidationRows(...call);
  return rows && { X: rows.X, y: rows.y, values: runToCompletion(parseRowValues(rows)) };
}

/** @throws ERR_CONFIG for a model without early stopping, or if `validation` names a file, too */
export function checkTakesValidation(
  { name, table }: { readonly name: string; readonly table: OptionTable },
  params: FitOptions & { readonly validation?: unknown; readonly nIterNoChange?: unknown },
): void {
  if (!('validation' in table))
    throwConfigError(
      `${name} takes no validation set, which is for early stopping: evaluate the fitted model with score`,
    );
  if (params.nIterNoChange === 0)
    throw configError('validation needs early stopping: nIterNoChange must be above 0', 0);
  if (params.validation === undefined) return;
  throw configError('validation must be either a file in the constructor or rows in fit', 'both');
}

type ValidationSource = {
  readonly fit: FitOptions;
  readonly labels: Labelling;
  readonly options: ModelOptions;
  readonly data: Samples;
  readonly validation: InputData | undefined;
};

/** Loads the validation set with the columns and classes of `data`; undefined if there is none. */
export async function loadValidationSet(
  session: Session,
  { coded, groupBy }: Pick<Model<Samples>, 'coded' | 'groupBy'>,
  { fit: { table }, labels, options, data, validation }: ValidationSource,
): Promise<Samples | undefined> {
  const group = groupBy?.(options);
  const weights = options['sample-weight'] as string | undefined;
  const isTable = validation === undefined || !isMatrix(validation.X);
  const loadOptions = {
    labels,
    group,
    coded,
    ...(weights !== undefined && isTable && { rowColumns: { weights } }),
  };
  if (validation !== undefined) {
    try {
      const named = typeof validation.y === 'string' && { label: validation.y };
      const inputOptions = { ...loadOptions, ...named, like: data, compared: true };
      const reading = readRoleColumns(validation.X, isTable ? {} : { sampleWeight: weights });
      const columns = await runCooperatively(reading, session.signal);
      const values = { ...runToCompletion(parseRowValues(columns)), ...validation.values };
      if (values.exposures && data.exposureColumn !== listedExposure)
        throw configError('a list of exposure needs one for the training rows too', 'none');
      if (
        values.offsets &&
        (data.offsets === undefined || (data.marginColumns ?? data.exposureColumn) !== undefined)
      )
        throw configError('a list of baseMargin needs one for the training rows too', 'none');
      if (values.weights && data.weights === undefined)
        throw configError('sampleWeight needs weights for the training rows too', 'none');
      const loaded = await loadInput(session, { ...validation, values }, inputOptions);
      if (loaded.data.unlabelled !== true) return loaded.data;
      throw configError('the rows must have the label column', 'none');
    } catch (error) {
      throw editMessage(error, (text) => msg`validation: ${text}`);
    }
  }
  if (options['validation'] === undefined) return undefined;
  const { readValidationOnHost } = await import('#node-lazy/jobs/read/validation');
  const fileOptions = { ...loadOptions, ...(table && { table }) };
  return readValidationOnHost(session, fileOptions, { options, data });
}
