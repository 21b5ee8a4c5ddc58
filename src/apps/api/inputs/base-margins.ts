// The base margins of the rows that a fitted model or pipeline predicts: from the call, a column, or the rows of a fold.
import { configError, throwConfigError } from '../../../base/errors.ts';
import { runToCompletion } from '../../../base/steps.ts';
import type { BaseMargin } from '../../../models/core/model/facts.ts';
import { splitColumnNames } from '../../../data/load/sample-options.ts';
import {
  findMarginNames,
  findRowValues,
  parseRowValues,
  type MarginOptions,
  type RowValues,
} from './row-values.ts';
import { hasColumn, lacksColumn, readValues, type Data } from './selection.ts';

/** The columns that a value of the option `baseMargin` names in `X`, which may lack them. */
export function listMarginColumns(X: unknown, given: unknown): string[] {
  const text = findMarginNames(given);
  return text === undefined ? [] : splitColumnNames(text, (name) => hasColumn(X, name));
}

/** True if `X` has any of these columns. To read the others is then an error. */
export const hasMarginColumn = (X: unknown, given: unknown): boolean =>
  listMarginColumns(X, given).some((name) => hasColumn(X, name));

/** True if `X` is known to have none of them. */
export const lacksMarginColumns = (X: unknown, given: unknown): boolean =>
  listMarginColumns(X, given).every((name) => lacksColumn(X, name));

/** The option that makes a model remember the columns that a call names; none for a list of numbers. */
export function toMarginOption(given: unknown): { readonly baseMargin: string } | undefined {
  const baseMargin = findMarginNames(given);
  return baseMargin === undefined ? undefined : { baseMargin };
}

/**
 * The margins that must accompany `X`; none if the model has none, or reads them from its own column. `saved`: what the
 * model knows of them. @throws ERR_CONFIG if the call has margins that the model would not use
 */
export function findBaseMargins(
  X: unknown,
  saved: BaseMargin | undefined,
  given: MarginOptions['baseMargin'],
): RowValues {
  if (saved !== undefined && saved.column === undefined) {
    const baseMargin = given ?? (hasMarginColumn(X, saved.name) ? saved.name : undefined);
    const readColumn = (name: string, option: string) => readValues(X as Data, name, option);
    const { offsets = findRowValues(X).offsets } = runToCompletion(
      parseRowValues({ baseMargin, isColumn: (name) => hasColumn(X, name) }, readColumn),
    );
    return offsets ? { offsets } : {};
  }
  if ((findMarginNames(given) ?? given ?? saved?.name) === saved?.name) return {};
  throw configError(
    saved
      ? `the model reads its baseMargin from the column "${saved.name}"`
      : 'baseMargin needs a model that was fitted with one',
    given,
  );
}

/** @throws ERR_CONFIG always */
export const refuseBaseMargin = (model: string): never =>
  throwConfigError(
    `${model} takes no baseMargin: use gradient boosting or a generalized linear model`,
  );
