// The base margins of the rows that a fitted model or pipeline predicts: from the call, a column, or the rows of a fold.
import { configError, throwConfigError } from '../../../base/errors.ts';
import { runToCompletion } from '../../../base/steps.ts';
import type { BaseMargin } from '../../../models/core/model/facts.ts';
import { findRowValues, parseRowValues, type MarginOptions, type RowValues } from './row-values.ts';
import { hasColumn, readValues, type Data } from './selection.ts';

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
    const baseMargin = given ?? (hasColumn(X, saved.name) ? saved.name : undefined);
    const readColumn = (name: string, option: string) => readValues(X as Data, name, option);
    const { offsets = findRowValues(X).offsets } = runToCompletion(
      parseRowValues({ baseMargin }, readColumn),
    );
    return offsets ? { offsets } : {};
  }
  if ((given ?? saved?.name) === saved?.name) return {};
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
