// Explains models, like `perpetuum explain`.
import type { MarginOptions, WeightOptions } from '../inputs/row-values.ts';
import { configError } from '../../../base/errors.ts';
import { optionTypes, requireType } from '../../../base/option-types.ts';
import type { explainModel } from '../../../models/explain/explain.ts';
import type { Fitted } from './fitted.ts';
import type { NestedKeys, OptionKeys } from '../options/resolve-options.ts';
import type { ColumnFacts } from '../../../models/core/model/facts.ts';
import type { AbortOptions } from '../options/abort-options.ts';

/** Options of `explain`. */
export type ExplainOptions = AbortOptions & {
  /** The 1-based index of a row to explain. The result has the contribution of each feature (SHAP values). */
  readonly row?: number;
  /** The class whose score is explained; by default the positive class, else the predicted class of the row. */
  readonly label?: string | number | boolean;
  /** Maximum number of columns to show, most important first; default 20. */
  readonly show?: number;
  /** Writes the explanation to `file` as an HTML page, with `title` as its heading. */
  readonly page?: { readonly file: string; readonly title?: string };
  /** For trees and linear models: path of a CSV file for the SHAP values of every row. */
  readonly rows?: string;
  /** The column with each row's weight, or a list of these weights. Importances and curves count a row of weight 2 as two rows. */
  readonly sampleWeight?: WeightOptions['sampleWeight'];
};

/** Options of a classifier's `shapValues`. */
export type ShapOptions = AbortOptions &
  MarginOptions & {
    /** The class whose score is explained; by default the positive class, else the last class. */
    readonly label?: string | number | boolean;
  };

export const explainOptionKeys: OptionKeys<ExplainOptions> = {
  signal: true,
  row: true,
  label: true,
  show: true,
  rows: true,
  sampleWeight: true,
  page: { file: true, title: true } satisfies NestedKeys<ExplainOptions, 'page'>,
};

export function checkCount(name: string, value: number): void {
  if (Number.isInteger(value) && value >= 1) return;
  throw configError(`${name} must be a positive integer`, value);
}

/** @throws ERR_CONFIG if a file of the explanation would replace a model, or the other file */
export async function guardExplainFiles({ rows, page }: ExplainOptions): Promise<void> {
  if ((rows ?? page) === undefined) return;
  const { guardOutputs } = await import('#node-lazy/jobs/guard/output-guard');
  await guardOutputs({
    inputs: [],
    outputs: [
      { option: 'rows', path: rows },
      { option: 'page', path: page?.file, kind: 'page' },
    ],
  });
}

/** The request for an explanation. `hasRows`: true if rows are given. @throws ERR_CONFIG */
export function createExplainRequest(
  { facts }: Fitted<ColumnFacts>,
  { row, label, show, page, rows, sampleWeight }: ExplainOptions,
  hasRows: boolean,
): Omit<Parameters<typeof explainModel>[2], 'data'> {
  if (show !== undefined) checkCount('show', show);
  if (row !== undefined) checkCount('row', row);
  requireType('rows', rows, optionTypes.string);
  if (page !== undefined && typeof page?.file !== 'string')
    throw configError("page must name its file, as in { file: 'model.html' }", page);
  const { classes } = facts;
  if (label !== undefined && !classes.includes(String(label))) {
    throw configError(`label must be one of ${classes.slice(0, 20).join(', ')}`, label);
  }
  if (row !== undefined && !hasRows) {
    throw configError('row must be one of the rows passed to explain', 'none');
  }
  if (rows !== undefined && !hasRows) {
    throw configError('the rows option needs data to explain', 'none');
  }
  const weights = typeof sampleWeight === 'string' ? sampleWeight : sampleWeight ? '' : undefined;
  return { weights, row, label: label === undefined ? undefined : String(label), show, page, rows };
}
