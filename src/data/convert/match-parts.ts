// Matches the columns of the files of one table by name, and places the partition columns among them.
import { foldName } from '../../base/column-names.ts';

export type PartColumns = {
  readonly headings: readonly string[];
  /** The partition columns to add, with their values. The file has no columns of these names. */
  readonly partitions: ReadonlyMap<string, string>;
  /** The nested columns that some of its empty columns stand for. */
  readonly nested: ReadonlyMap<string, readonly string[]>;
  /** The file has records that omit missing values, so it may lack a column altogether. */
  readonly omitsMissing: boolean;
};

/** A column of the table, and where a file has it: the index of its field, or one value for all rows. */
export type ColumnSource = { readonly name: string; readonly from: number | string };

/** Inserts columns before the last one, which is the default label. */
const insertBeforeLast = <T>(columns: readonly T[], added: readonly T[]) => [
  ...columns.slice(0, -1),
  ...added,
  ...columns.slice(-1),
];

/** The columns of a file in its own order, with its partition columns. `hasLabel`: keep the last column last. */
export function listSources(
  { headings, partitions, nested }: PartColumns,
  hasLabel: boolean,
): readonly ColumnSource[] {
  const fields = headings.flatMap((heading, from): ColumnSource[] =>
    (nested.get(heading) ?? [heading]).map((name, i) => ({ name, from: i === 0 ? from : '' })),
  );
  const added = [...partitions].map(([name, from]) => ({ name, from }));
  return hasLabel ? insertBeforeLast(fields, added) : [...fields, ...added];
}

/**
 * The columns of each file, in the order of the first file that has the most. Files that cannot be matched keep their
 * own order: they have other columns, or several of one name. `mayGrow`: the table may have gained columns over time.
 */
export function matchParts(
  parts: readonly PartColumns[],
  mayGrow: boolean,
): readonly (readonly ColumnSource[])[] {
  const lists = parts.map((part) => listSources(part, true));
  const indexes = lists.map((list) => new Map(list.map((one) => [foldName(one.name), one])));
  if (indexes.some(({ size }, i) => size < lists[i]!.length)) return lists;
  const widest = indexes.reduce((a, b) => (b.size > a.size ? b : a));
  const others = new Map(
    indexes.flatMap((index) => [...index].filter(([key]) => !widest.has(key))),
  );
  const all = insertBeforeLast([...widest], [...others]);
  const areMatched = indexes.every(({ size }, i) =>
    parts[i]!.omitsMissing ? 2 * size > all.length : size === all.length,
  );
  const narrowest = indexes.reduce((a, b) => (b.size < a.size ? b : a));
  // A single column is more likely a file of labels.
  const hasGrown = mayGrow && others.size === 0 && narrowest.size > 1;
  // Sparse records may have few of the table's keys in a part, but unrelated files have none in common.
  const areSparse =
    mayGrow &&
    indexes.every(
      (index, i) => parts[i]!.omitsMissing && [...index.keys()].some((key) => widest.has(key)),
    );
  if (!areMatched && !hasGrown && !areSparse) return lists;
  // A column that was appended later must not become the default label.
  const gained = all.filter(([key]) => !narrowest.has(key));
  const columns =
    areMatched || !hasGrown || gained.at(-1) !== all.at(-1)
      ? all
      : insertBeforeLast([...narrowest], gained);
  return indexes.map((index) =>
    columns.map(([key, { name }]) => index.get(key) ?? { name, from: '' }),
  );
}
