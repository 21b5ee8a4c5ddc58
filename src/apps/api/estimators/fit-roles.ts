// Decides where a fit gets the metadata of its rows from: columns that the loader reads, or lists beside the rows.
import { configError, throwConfigError } from '../../../base/errors.ts';
import type { Model } from '../../../models/core/model.ts';
import type { ModelOptions } from '../../../models/core/options/options.ts';
import { selectRowColumns } from '../../../models/core/prepare/row-columns.ts';
import { resolveOptions } from '../options/resolve-options.ts';
import { parseRowValues, type MetadataOptions } from '../inputs/row-values.ts';
import { metadataKeys, type Role } from '../inputs/roles.ts';
import { isMatrix } from '../inputs/rows.ts';
import { lacksColumn, readValues, type Data } from '../inputs/selection.ts';
import { isDataTable } from '../tables/data-table.ts';
import { listMetadataColumns, pickMetadata } from '../inputs/row-metadata.ts';
import { checkExposure, checkInterval } from '../../../models/core/options/regression-loss.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';

/** The columns that a call names, as options of the model. */
export function toColumnOptions(call: MetadataOptions | undefined) {
  const { groups, time: _, ...others } = pickMetadata(call, (__, names) => names !== undefined);
  return { ...others, ...(groups !== undefined && { group: groups }) };
}

/** The column that the estimator's options name, unless the call has a list in its place, as in a pipeline. @throws ERR_CONFIG for both */
function pickOffsetColumn(X: unknown, role: Role, [own, list]: readonly unknown[]) {
  if (list === undefined || own === undefined) return own;
  if (listMetadataColumns(X, { [role]: own }).every((name) => lacksColumn(X, name))) return;
  throw configError(`${role} must be a column or a list`, 'both');
}

/** `call`: the options of `fit`. In the result, `time` is a feature that has the times. @throws ERR_CONFIG */
export function* resolveRoles(
  model: Pick<Model<never>, 'name' | 'options' | 'groupBy' | 'weightRules'>,
  options: ModelOptions,
  { X, ...call }: Parameters<typeof parseRowValues>[0] & { readonly X: unknown },
) {
  const readColumn = (name: string, option: string) => {
    const isRead =
      option === 'time'
        ? Array.isArray(X) || isDataTable(X) || isMatrix(X)
        : option === 'groups' && isMatrix(X);
    return isRead ? readValues(X as Data, name, option) : undefined;
  };
  const values = yield* parseRowValues(call, readColumn);
  const { weights, groups, times, offsets, exposures } = values;
  if (model.weightRules === undefined && (call.sampleWeight ?? undefined) !== undefined)
    throwConfigError(`${model.name} does not support sample weights: remove sampleWeight`);
  if (exposures) {
    // The model checks these only for a column.
    const given = { loss: 'squared_error', ...omitUndefined(options), exposure: 'a list' };
    checkExposure(given as never);
    checkInterval({ ...given, task: 'regression' } as never);
  }
  /** In a pipeline, the values of a column arrive without the column. */
  const pickColumn = (given: unknown, own: unknown, list: unknown) =>
    typeof given === 'string'
      ? given
      : list && lacksColumn(X, own)
        ? undefined
        : (own as string | undefined);
  const query = model.groupBy?.(options);
  const group = pickColumn(call.groups, query ?? options['group'], groups ?? !query);
  if (typeof options['group'] === 'string' && (group ?? groups) === undefined) {
    throw configError(`group of ${model.name} must name a column of the rows`, options['group']);
  }
  return {
    values,
    time: typeof call.time === 'string' && !times ? call.time : undefined,
    columns: {
      ...selectRowColumns(model, {
        ...options,
        'sample-weight': pickColumn(call.sampleWeight, options['sample-weight'], weights),
        'base-margin': pickOffsetColumn(X, 'baseMargin', [options['base-margin'], offsets]),
        exposure: pickOffsetColumn(X, 'exposure', [options['exposure'], exposures]),
      }),
      group,
      ...(query === undefined && { groupRole: 'split' as const }),
    },
  };
}

/** The options of a fit that takes only metadata. @throws ERR_CONFIG */
export const resolveMetadata = (options: unknown): MetadataOptions =>
  pickMetadata(
    resolveOptions('fit', options as MetadataOptions, { ...metadataKeys, signal: true }),
  );
