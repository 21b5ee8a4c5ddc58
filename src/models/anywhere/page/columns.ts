// The names of a model's columns on a page. Rows are objects, so a column that had no name needs one.
import {
  nameByPosition,
  sourceColumnName,
  uniqueBySourceColumn,
  type ColumnRef,
  type FeatureColumn,
  type Schema,
} from '../../../engine/dataset/schema.ts';
import { isInFamily } from '../../traits/families.ts';

/** A column without a name is called by its position, as in warnings. */
export const nameColumn = ({ name, at }: ColumnRef): string => name || `column ${at}`;

export const listRequiredColumns = ({ features }: Pick<Schema, 'features'>): readonly string[] =>
  uniqueBySourceColumn(features)
    .filter(({ aside }) => aside !== true)
    .map(sourceColumnName);

export const namePrediction = (model: string, { label }: Schema): string =>
  label?.name || (isInFamily({ model }, 'centers') ? 'cluster' : 'prediction');

export function nameAllColumns(saved: Schema): Schema {
  const { features, leftOut, label } = nameByPosition(saved);
  const rename = (name: string, at: number) => nameColumn({ name: saved.named ? name : '', at });
  const renameColumn = <C extends ColumnRef>(column: C): C => {
    return { ...column, name: rename(column.name, column.at) };
  };
  function renameFeature(feature: FeatureColumn): FeatureColumn {
    const { part, at } = feature;
    if (part === undefined) return renameColumn(feature);
    const start =
      part.of === 'days' &&
      features.find(({ kind, name }) => kind === 'date' && name === part.since);
    const since = start && { since: rename(start.name, start.at) };
    return { ...feature, part: { ...part, column: rename(part.column, at), ...since } };
  }
  return {
    ...saved,
    named: true,
    features: features.map(renameFeature),
    leftOut: leftOut.map(renameColumn),
    label: label && renameColumn(label),
  };
}
