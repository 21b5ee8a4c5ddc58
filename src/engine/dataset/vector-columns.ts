// The lists of numbers among a schema's features. A list `x` has a column for each item: `x.0`, `x.1`, …
import type { FeatureColumn, Schema } from './schema.ts';

/** Lists of more than two lengths are vectors only if this share of them is regular. Others are series. */
export const REGULAR_SHARE = 0.9;

/** The items of each list, by position, up to the first that is absent. */
export function groupItems<Column extends { readonly name: string }>(columns: readonly Column[]) {
  const byName = new Map(columns.map((column) => [column.name, column]));
  return columns.flatMap(({ name: first }) => {
    const [name, items] = [first.slice(0, -2), [] as Column[]];
    // A wavelength such as 400.0 is no item.
    if (!first.endsWith('.0') || !/[^\d.]/.test(name)) return [];
    for (let item; (item = byName.get(`${name}.${items.length}`));) items.push(item);
    return [{ name, items }];
  });
}

/** A list that had one length in training. `gaps`: see `FeatureColumn.vector`. */
export type FixedList = {
  readonly name: string;
  readonly length: number;
  readonly gaps: FeatureColumn['vector'];
};

export const listFixedLists = ({ features, leftOut }: Schema): FixedList[] =>
  groupItems<Pick<FeatureColumn, 'name' | 'ragged' | 'vector'>>([...features, ...leftOut])
    .filter(({ items }) => items.length > 1 && !items.some(({ ragged }) => ragged))
    .filter(({ items }) => items.some((item) => 'to' in item))
    .map(({ name, items }) => ({ name, length: items.length, gaps: items[0]!.vector }));

export const describeList = ({ length, gaps }: FixedList): string =>
  `must have ${length} numbers${gaps === 'whole' ? ', or be null' : ''}`;

/** For each list, the column that a longer one would have. A reader must not skip it. */
export const listSurplusItems = (schema: Schema): string[] =>
  listFixedLists(schema).map(({ name, length }) => `${name}.${length}`);
