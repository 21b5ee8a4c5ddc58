// Matches category names to columns. LightGBM saves a list of names for each categorical column of a pandas table, in
// column order, but does not say which column a list belongs to. `feature_infos` narrows this down: unordered
// categories appear there as categorical, ordered categories as numeric, and unused columns may be either.
//
//   feature_infos        [20:70]   -1:0:1:2             none
//   pandas_categorical             [Bern, Oslo, Rome]   [only]

/** A column's entry in `feature_infos`: its largest category code, its numeric range, or unused. */
export type ColumnInfo =
  | { readonly kind: 'category'; readonly largest: number }
  | { readonly kind: 'number'; readonly least: number; readonly largest: number }
  | { readonly kind: 'unused' };

type Texts = readonly string[];

/** True if a list of `count` texts may belong to the column. */
function canHave(info: ColumnInfo, count: number): boolean {
  if (info.kind === 'unused') return true;
  if (info.kind === 'category') return info.largest < count;
  // Ordered categories: a list's last category occurs in the data, so the column's maximum must be its code.
  return info.least >= 0 && Number.isInteger(info.least) && info.largest === count - 1;
}

/**
 * Dynamic programming over (column, list): can the lists from `list` on be assigned, in order, to the columns from
 * `column` on? With `isStrict`, every categorical column must get a list. Otherwise its categories may be plain
 * numbers.
 */
function reachable(infos: readonly ColumnInfo[], lists: readonly Texts[], isStrict: boolean) {
  const width = lists.length + 1;
  const rest = new Uint8Array((infos.length + 1) * width);
  rest[infos.length * width + lists.length] = 1;
  const ends = (column: number, list: number) => rest[column * width + list] === 1;
  const takes = (column: number, list: number) =>
    list < lists.length &&
    canHave(infos[column]!, lists[list]!.length) &&
    ends(column + 1, list + 1);
  const skips = (column: number, list: number) =>
    !(isStrict && infos[column]!.kind === 'category') && ends(column + 1, list);
  for (let column = infos.length - 1; column >= 0; column--) {
    for (let list = 0; list < width; list++) {
      rest[column * width + list] = Number(takes(column, list) || skips(column, list));
    }
  }
  return { isPossible: ends(0, 0), takes, skips };
}

/** For each column, the indices of the lists that may belong to it. −1 stands for no list. */
function choices(infos: readonly ColumnInfo[], lists: readonly Texts[], isStrict: boolean) {
  const { isPossible, takes, skips } = reachable(infos, lists, isStrict);
  if (!isPossible) return undefined;
  let before = new Set([0]);
  return infos.map((_, column) => {
    const own = new Set<number>();
    const after = new Set<number>();
    for (const list of before) {
      if (takes(column, list)) {
        own.add(list);
        after.add(list + 1);
      }
      if (skips(column, list)) {
        own.add(-1);
        after.add(list);
      }
    }
    before = after;
    return [...own].sort((a, b) => a - b);
  });
}

/** Texts of the categories for the columns that a model uses. @throws Error if several lists may belong to a column */
export function textsOf(
  infos: readonly ColumnInfo[],
  lists: readonly (readonly unknown[])[],
  nameOf: (column: number) => string,
): ReadonlyMap<number, Texts> {
  const texts = lists.map((list) => list.map(String));
  const found = choices(infos, texts, true) ?? choices(infos, texts, false);
  if (found === undefined) {
    throw new Error(`its columns do not have the ${lists.length} lists of pandas_categorical`);
  }
  const known = new Map<number, Texts>();
  for (const [column, own] of found.entries()) {
    const { kind } = infos[column]!;
    if (kind === 'unused') continue;
    const different = new Set(own.map((list) => (list < 0 ? '' : JSON.stringify(texts[list]))));
    const [first = -1] = own;
    if (different.size === 1 && first >= 0) known.set(column, texts[first]!);
    else if (different.size > 1 && kind === 'category') {
      const some = [...different].map((list) => list || 'numbers').join(' or ');
      throw new Error(`the categories of column ${nameOf(column)} may be ${some}`);
    }
  }
  return known;
}
