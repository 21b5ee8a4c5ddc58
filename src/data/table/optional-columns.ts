// Records can lack a key. A column that some training row lacked is optional: a later row may lack it too, which means what
// null means. Every row to predict must have the other columns.
import { foldName } from '../../base/column-names.ts';
import {
  mayBeAbsent,
  sourceColumnName,
  uniqueBySourceColumn,
  type FeatureColumn,
  type Schema,
} from '../../engine/dataset/schema.ts';

const listColumns = (schema: Schema | undefined, test: (feature: FeatureColumn) => boolean) =>
  schema?.named && !schema.rewritten
    ? uniqueBySourceColumn(schema.features).filter(test).map(sourceColumnName)
    : [];

/** The columns that count as empty in a table without them. */
export const listOptionalColumns = (schema: Schema | undefined): string[] =>
  listColumns(schema, (feature) => mayBeAbsent(feature) && !feature.aside);

/** The columns that each record must have. None for a model that does not know which its training rows had. */
export const listRequiredColumns = (schema: Schema | undefined): string[] =>
  listColumns(schema, (feature) => schema!.recordsOptional === true && !mayBeAbsent(feature));

/** Marks the columns that some rows have lacked. `saved`: the schema before a warm start, whose rows lacked the new columns. */
export function markOptionalColumns(
  schema: Schema,
  absent: readonly string[],
  saved: Schema | undefined,
): Schema {
  const lacked = new Set(absent.map(foldName));
  const earlier = new Map(
    [...(saved?.features ?? []), ...(saved?.leftOut ?? [])].map((column) => [column.at, column]),
  );
  const mark = <Column extends Schema['features' | 'leftOut'][number]>(column: Column): Column => {
    const wasOptional = saved && (earlier.get(column.at) ?? { optional: true }).optional;
    const isOptional = wasOptional ?? lacked.has(foldName(sourceColumnName(column)));
    return isOptional ? { ...column, optional: true } : column;
  };
  return {
    ...schema,
    ...(saved === undefined && { recordsOptional: true }),
    features: schema.features.map(mark),
    leftOut: schema.leftOut.map(mark),
  };
}
