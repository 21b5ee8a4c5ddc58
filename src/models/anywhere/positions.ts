// The rows of a model whose training file had no header. Its columns are named by their positions, as `readTable` names them.
import type { FeatureColumn, Schema } from '../../engine/dataset/schema.ts';
import type { Row } from './cells.ts';

function nameFeature(feature: FeatureColumn, first: FeatureColumn): FeatureColumn {
  const { part } = feature;
  const column = String(feature.at);
  if (part === undefined) return { ...feature, name: column };
  // Before format 9, days were counted from the first feature, and were 0 if that is no date.
  const since = part.of === 'days' && {
    since: part.since || (first.kind === 'date' ? String(first.at) : column),
  };
  return { ...feature, part: { ...part, column, ...since } };
}

/** The schema by which row objects are read. */
export function nameByPosition(schema: Schema): Schema {
  const { named, features, label, leftOut } = schema;
  if (named || features.every(({ name }) => name !== '')) return schema;
  return {
    ...schema,
    features: features.map((feature) => nameFeature(feature, features[0]!)),
    leftOut: leftOut.map((column) => ({ ...column, name: String(column.at) })),
    label: label && { ...label, name: String(label.at) },
  };
}

/** The row object for the cells of a line, with or without its label. Undefined for a list of another length. */
export function keyByPosition(
  cells: ArrayLike<unknown>,
  { fields, label }: Schema,
): Row | undefined {
  const lacksLabel = label !== null && cells.length === fields - 1;
  if (cells.length !== fields && !lacksLabel) return undefined;
  const toKey = (at: number) => (lacksLabel && at >= label.at ? at + 1 : at);
  return Object.fromEntries(Array.from(cells, (cell, at) => [toKey(at), cell])) as Row;
}
