// The base margins and exposures of the rows that a fitted model predicts: from the call, or a column.
import { configError, throwConfigError } from '../../../base/errors.ts';
import { runToCompletion } from '../../../base/steps.ts';
import type { Fitted } from '../fitted/fitted.ts';
import { listOffsetColumns } from '../fitted/library-model.ts';
import { isOffset, pickMetadata, readOffsets } from './row-metadata.ts';
import { parseRowValues, type MarginOptions, type RowValues } from './row-values.ts';
import { findListedOffset } from '../../../models/core/model/facts.ts';

/**
 * The offsets that must accompany `X`; none if the model has none, or reads them from its own column.
 * @throws ERR_CONFIG if the call has offsets that the model would not use
 */
export function findOffsets(
  X: unknown,
  fitted: Fitted,
  call: MarginOptions | undefined,
): RowValues {
  const listed = findListedOffset(fitted.facts);
  if (!listed && (call?.baseMargin ?? call?.exposure) === undefined) return {};
  const columns: Readonly<Record<string, unknown>> = listOffsetColumns(fitted);
  for (const [role, given] of Object.entries(pickMetadata(call, isOffset))) {
    if (role === listed || given === columns[role]) continue;
    const rule = columns[role]
      ? `the model reads its ${role} from the column "${columns[role] as string}"`
      : `${role} needs a model that was fitted with one`;
    throw configError(rule, given);
  }
  if (!listed) return {};
  return runToCompletion(parseRowValues(runToCompletion(readOffsets(X, columns, call))));
}

/** @throws ERR_CONFIG if the options have a base margin or an exposure that `takes` refuses */
export function refuseOffsets(
  model: string,
  options: MarginOptions | undefined,
  takes: (role: string) => boolean = () => false,
): void {
  const role = Object.keys(pickMetadata(options, isOffset)).find((one) => !takes(one));
  if (role === undefined) return;
  throwConfigError(
    `${model} takes no ${role}: use gradient boosting or a generalized linear model`,
  );
}
