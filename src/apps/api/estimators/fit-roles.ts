// Decides where a fit gets its weights, base margins, groups and times from: columns that the loader reads, or lists beside the rows.
import { configError, throwConfigError } from '../../../base/errors.ts';
import type { Model } from '../../../models/core/model.ts';
import type { ModelOptions } from '../../../models/core/options/options.ts';
import { selectRowColumns } from '../../../models/core/prepare/row-columns.ts';
import { resolveOptions, warnOnce } from '../options/resolve-options.ts';
import {
  findRowValues,
  parseRowValues,
  type DependenceOptions,
  type MarginOptions,
  type WeightOptions,
} from '../inputs/row-values.ts';
import { lacksMarginColumns, refuseBaseMargin, toMarginOption } from '../inputs/base-margins.ts';
import { isMatrix } from '../inputs/rows.ts';
import { lacksColumn, readValues, type Data } from '../inputs/selection.ts';
import { isDataTable } from '../tables/data-table.ts';

/** The columns that a call names, as options of the model. */
export const toColumnOptions = ({
  sampleWeight,
  baseMargin,
  groups,
}: WeightOptions & MarginOptions & DependenceOptions = {}) => ({
  ...toMarginOption(baseMargin),
  ...(typeof sampleWeight === 'string' && { sampleWeight }),
  ...(typeof groups === 'string' && { group: groups }),
});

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
  const { weights, ...dependence } = {
    ...findRowValues(X),
    ...(yield* parseRowValues(call, readColumn)),
  };
  const takesMargins = model.options.some(({ name }) => name === 'base-margin');
  if (!takesMargins && (dependence.offsets ?? call.baseMargin)) refuseBaseMargin(model.name);
  const takesWeights = model.weightRules !== undefined;
  if (!takesWeights && (call.sampleWeight ?? undefined) !== undefined)
    throwConfigError(`${model.name} does not support sample weights: remove sampleWeight`);
  // The weights of a pipeline or a cross-validation also serve its other steps, or its scores.
  if (!takesWeights && weights !== undefined)
    warnOnce(
      `${model.name} is fitted without the sample weights, which it does not support`,
      'UNUSED_OPTION',
    );
  /** In a pipeline, the values of a column arrive without the column. */
  const pickColumn = (given: unknown, own: unknown, list: unknown) =>
    typeof given === 'string'
      ? given
      : list && lacksColumn(X, own)
        ? undefined
        : (own as string | undefined);
  const query = model.groupBy?.(options);
  const group = pickColumn(call.groups, query ?? options['group'], dependence.groups ?? !query);
  if (typeof options['group'] === 'string' && (group ?? dependence.groups) === undefined) {
    throw configError(`group of ${model.name} must name a column of the rows`, options['group']);
  }
  return {
    values: { ...dependence, ...(takesWeights && { weights }) },
    time: typeof call.time === 'string' && !dependence.times ? call.time : undefined,
    columns: {
      ...selectRowColumns(model, {
        ...options,
        'sample-weight': pickColumn(call.sampleWeight, options['sample-weight'], weights),
        'base-margin':
          dependence.offsets && lacksMarginColumns(X, options['base-margin'])
            ? undefined
            : options['base-margin'],
      }),
      group,
      ...(query === undefined && { groupRole: 'split' as const }),
    },
  };
}

/** The options of a fit that takes only sample weights. */
export const resolveWeightOptions = (
  caller: string,
  options: WeightOptions | undefined,
): WeightOptions => ({
  sampleWeight: resolveOptions(caller, options, { sampleWeight: true, signal: true })?.sampleWeight,
});
