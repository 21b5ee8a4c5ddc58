// The columns of a model's training table, which those of later tables are matched with.
import { deduplicateNames } from '../../base/column-names.ts';
import { uniqueBySourceColumn, type ColumnRef, type Schema } from '../../engine/dataset/schema.ts';

export type SavedColumn = {
  readonly name: string;
  readonly heading: string;
  readonly at: number;
  readonly role: 'needed' | 'aside' | 'label' | 'out';
};

/** All columns of the training data, in order. Duplicate names, which a schema may have, are made unique. */
export function listSavedColumns({
  features,
  leftOut,
  label,
  targets = [],
}: Schema): readonly SavedColumn[] {
  const withRole = (role: SavedColumn['role'], { name, heading = name, at }: ColumnRef) => {
    return { name, heading, at, role };
  };
  const all = [
    ...uniqueBySourceColumn(features).map(({ part, aside, ...feature }) => {
      const column = part === undefined ? feature : { ...feature, name: part.column };
      return withRole(aside === true ? 'aside' : 'needed', column);
    }),
    ...leftOut.map((column) => withRole('out', column)),
    ...targets.map((column) => withRole('aside', column)),
    ...(label === null ? [] : [withRole('label', label)]),
  ].sort((a, b) => a.at - b.at);
  const names = deduplicateNames(all.map(({ name }) => name));
  return all.map((column, i) => ({ ...column, name: names[i] ?? column.name }));
}
