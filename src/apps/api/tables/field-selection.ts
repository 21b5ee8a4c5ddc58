// Decides from its name whether a field of a row is read, and how. Other fields may hold anything, and their getters
// never run.
import { hasThresholds } from '../../../data/cells/thresholds.ts';
import { optionTypes, requireType } from '../../../base/option-types.ts';
import {
  listRowColumnNames,
  isForPrediction,
  isForTraining,
  listScalarColumns,
  type SamplesOptions,
} from '../../../data/load/sample-options.ts';
import { listOptionalColumns, listRequiredColumns } from '../../../data/load-samples.ts';
import { hasItemColumn } from '../../../data/cells/integer-tags.ts';
import { foldName } from '../../../data/table/names.ts';
import { getCellFormat, sourceColumnName, type Schema } from '../../../engine/dataset/schema.ts';
import { listSurplusItems } from '../../../engine/dataset/vector-columns.ts';
import { takesLists } from '../../../models/anywhere/cells.ts';
import type { DateRule } from './column-builder.ts';
import { hasWrapperColumn } from '../../../data/cells/extended-json.ts';
import { findCellConverter, toFeatureCell } from '../../../data/cells/typed-values.ts';
import { toCell } from '../../../data/cells/values.ts';
import { listParentNames, toVectorName } from '../../../data/cells/lists.ts';
import type { Convention } from '../../../data/read/contents.ts';

export type FieldSelection = {
  /** `name` is dotted for a nested field. A nested object is read if any of its fields is. */
  readonly isRead: (name: string) => boolean;
  /** The columns that a call on a trained model needs. An ORM's instance is asked for these, as in `predictOne`. */
  readonly needed?: readonly string[];
  /** Columns that no row should have: see `listSurplusItems`. */
  readonly surplus?: readonly string[];
  /** The needed columns that count as empty if no row has them. */
  readonly optional?: readonly string[];
  /** The needed columns that each row object must have. */
  readonly required?: readonly string[];
  /** True if rows that have none of the `optional` columns are a mistake. */
  readonly needsSome?: boolean;
};

type SelectionOptions = Pick<
  SamplesOptions,
  | 'like'
  | 'template'
  | 'extend'
  | 'isIncremental'
  | 'compared'
  | 'isEvaluation'
  | 'table'
  | 'group'
  | 'rowColumns'
  | 'namesWrappers'
> & { readonly keepsLabels?: boolean };

export const allFields: FieldSelection = { isRead: () => true };

/** Matches as loosely as the readers match columns. An option may name a column by its position: then all are read. */
function selectNames(names: readonly string[], options: readonly string[]): FieldSelection {
  const listed = options.flatMap((text) => [text, ...text.split(',')]);
  if (listed.some((text) => /^\s*\d+\s*$/.test(text))) return allFields;
  const all = [...names, ...listed];
  const folded = new Set([...all, ...all.flatMap(listParentNames)].map(foldName));
  return { isRead: (name) => folded.has(foldName(name)) };
}

/** The fields that a load with these options uses. `targets`: the columns to predict that the call names. */
export function selectFields(
  options: SelectionOptions,
  targets: readonly string[],
): FieldSelection {
  const { like, compared = false, table = {}, group } = options;
  const roles = [
    ...targets,
    ...listRowColumnNames(options),
    ...(group === undefined ? [] : [group]),
  ];
  const schema = like?.schema;
  if (schema === undefined) {
    const { columns = [], drop = [], categorical = [], numeric = [], text = [], tags = [] } = table;
    for (const [name, list] of Object.entries({ columns, drop, categorical, numeric, text, tags }))
      requireType(`table.${name}`, list, optionTypes.columns);
    const named = [...drop, ...categorical, ...numeric, ...text, ...tags];
    const kept = selectNames(named.flatMap(listParentNames), [...columns, ...roles]);
    const dropped = new Set(drop.filter((name) => !roles.includes(name)));
    return {
      isRead: (name) =>
        !dropped.has(name) && (columns.length === 0 || kept.isRead(toVectorName(name))),
    };
  }
  // Such a model finds its columns by position, or under other spellings.
  if (!schema.named || schema.rewritten) return allFields;
  const hasLabels = compared || options.keepsLabels === true || isForTraining(options);
  const { features } = schema;
  const labels = hasLabels ? [schema.label ?? [], schema.targets ?? []].flat() : [];
  const needed = [
    ...new Set([...features.map(sourceColumnName), ...labels.map(({ name }) => name), ...roles]),
  ];
  const headings = [...features, ...labels].flatMap(({ heading }) => heading ?? []);
  const surplus = listSurplusItems(schema);
  const selection = {
    ...selectNames([...needed, ...headings, ...surplus], roles),
    needed,
    surplus,
    optional: listOptionalColumns(schema),
    required: isForPrediction(options) ? listRequiredColumns(schema) : [],
  };
  if (options.extend !== true) return selection;
  // A warm start may add any column that has not been excluded.
  const open = selectFields({ ...options, like: undefined }, targets);
  const excluded = new Set(
    schema.leftOut.flatMap(({ name, why }) => (why === 'asked' ? name : [])),
  );
  return {
    ...selection,
    isRead: (name) => selection.isRead(name) || (open.isRead(name) && !excluded.has(name)),
    ...(options.isIncremental && { optional: features.map(sourceColumnName), needsSome: true }),
  };
}

/** How the values of a field become cells. A trained model decides; in training, the values do. */
export type FieldRules = {
  readonly findConverter: (name: string) => typeof toCell;
  readonly findDateRule: (name: string) => DateRule;
  /** True if lists of integers may turn out to be tags. */
  readonly detectsTags?: boolean;
  /** True if any key of the rows may become a column. */
  readonly takesAllKeys?: boolean;
  /** Whether the field has a column for each number of a vector; undefined if its values decide. */
  readonly isVector: (name: string) => boolean | undefined;
  /** True if the model parses the field's texts by another convention. */
  readonly misreads?: (name: string, convention: Convention) => boolean;
  /** True if the last bits of a file's long numbers must be corrected, as the model's thresholds may tell them apart. */
  readonly isExact?: boolean;
  readonly refusesLists: (name: string) => boolean;
  /** True if Extended JSON and Spark's vectors are nested objects, because columns are named so: `size.$numberInt`. */
  readonly keepsWrappers: (name: string) => boolean;
};

function createModelRules(schema: Schema): FieldRules {
  const { features, label, targets = [], named } = schema;
  const labels = [label ?? [], targets].flat().map(({ name }) => name);
  const dates = [...features.filter(({ kind }) => kind === 'date'), label?.form?.date && label];
  const dateRules = new Map(
    dates.flatMap((column) => {
      if (!column || !('form' in column)) return [];
      return [[foldName(column.name), column.form?.calendar ? 'days' : 'instants'] as const];
    }),
  );
  const names = new Set(features.map((feature) => foldName(sourceColumnName(feature))));
  const vectors = new Set(features.flatMap(({ name }) => /^(.+)\.\d+$/.exec(name)?.[1] ?? []));
  const scalars = new Set(features.flatMap((feature) => (takesLists(feature) ? [] : feature.name)));
  const wrapped = [...features.map(sourceColumnName), ...labels].filter((name) =>
    hasWrapperColumn([name]),
  );
  const wrappers = new Set(wrapped.flatMap(listParentNames));
  const parsed = features.filter(
    ({ kind, part }) => !part && (kind === 'number' || kind === 'date'),
  );
  const forms = new Map(
    parsed.map((feature) => [
      named ? foldName(feature.name) : `${feature.at}`,
      getCellFormat(feature, schema),
    ]),
  );
  return {
    isExact: hasThresholds(schema),
    misreads(name, { decimal, dayFirst }) {
      const form = forms.get(foldName(name));
      return decimal
        ? (form?.decimal ?? decimal) !== decimal
        : (form?.dayFirst ?? dayFirst) !== dayFirst;
    },
    findConverter: (name) => (labels.includes(name) ? toCell : findCellConverter(schema)),
    keepsWrappers: (name) => wrappers.has(name),
    refusesLists: (name) => scalars.has(name),
    findDateRule: (name) => dateRules.get(foldName(name)) ?? (named ? 'categories' : 'instants'),
    isVector: (name) => vectors.has(name) || (names.has(foldName(name)) ? false : undefined),
  };
}

export function createFieldRules(
  { like, template, table = {}, namesWrappers, group, rowColumns }: SelectionOptions,
  targets: readonly string[],
): FieldRules {
  const schema = (like ?? template)?.schema;
  if (schema !== undefined) return createModelRules(schema);
  const scalars = listScalarColumns({ table }).map(foldName);
  const categorical = listScalarColumns({ table: { categorical: table.categorical ?? [] } }).map(
    foldName,
  );
  const keepsWrappers =
    namesWrappers === true ||
    hasWrapperColumn([...targets, ...Object.values(table).flat().map(String)]);
  return {
    findConverter: (name) => (targets.includes(name) ? toCell : toFeatureCell),
    keepsWrappers: () => keepsWrappers,
    findDateRule: (name) => (categorical.includes(foldName(name)) ? 'categories' : 'detect'),
    // A string that an option uses as one value is not expanded.
    isVector: (name) =>
      targets.includes(name) || scalars.includes(foldName(name)) ? false : undefined,
    refusesLists: () => false,
    takesAllKeys: !table.columns?.length,
    detectsTags: !hasItemColumn([JSON.stringify([targets, table, group, rowColumns])]),
  };
}
