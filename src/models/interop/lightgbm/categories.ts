// Matches category names to columns. LightGBM saves a list of names for each categorical column of a pandas table, in
// column order, but does not say which column a list belongs to. `feature_infos` narrows this down: unordered
// categories appear there as categorical, ordered categories as numeric, and unused columns may be either.
//
//   feature_infos        [20:70]   -1:0:1:2             none
//   pandas_categorical             [Bern, Oslo, Rome]   [only]
import { SystemError } from '../../../base/errors.ts';

/** A column's entry in `feature_infos`: its largest category code, its numeric range, or unused. */
export type ColumnInfo =
  | { readonly kind: 'category'; readonly max: number }
  | { readonly kind: 'number'; readonly min: number; readonly max: number }
  | { readonly kind: 'unused' };

type Texts = readonly string[];

/** True if a list of `count` texts may belong to the column. */
function canMatch(info: ColumnInfo, count: number): boolean {
  if (info.kind === 'unused') return true;
  if (info.kind === 'category') return info.max < count;
  // Ordered categories are their codes. pandas also lists those that do not occur.
  return (
    info.min >= 0 && Number.isInteger(info.min) && Number.isInteger(info.max) && info.max < count
  );
}

/**
 * Dynamic programming over (column, list): can the lists from `list` on be assigned, in order, to the columns from
 * `column` on? With `isStrict`, every categorical column must get a list. Otherwise its categories may be plain
 * numbers.
 */
function solveAssignment(infos: readonly ColumnInfo[], lists: readonly Texts[], isStrict: boolean) {
  const width = lists.length + 1;
  const rest = new Uint8Array((infos.length + 1) * width);
  rest[infos.length * width + lists.length] = 1;
  const isFeasible = (column: number, list: number) => rest[column * width + list] === 1;
  const canTake = (column: number, list: number) =>
    list < lists.length &&
    canMatch(infos[column]!, lists[list]!.length) &&
    isFeasible(column + 1, list + 1);
  const canSkip = (column: number, list: number) =>
    !(isStrict && infos[column]!.kind === 'category') && isFeasible(column + 1, list);
  for (let column = infos.length - 1; column >= 0; column--) {
    for (let list = 0; list < width; list++) {
      rest[column * width + list] = Number(canTake(column, list) || canSkip(column, list));
    }
  }
  return { isPossible: isFeasible(0, 0), takes: canTake, skips: canSkip };
}

/** For each column, the indices of the lists that may belong to it. −1 stands for no list. */
function listCandidates(infos: readonly ColumnInfo[], lists: readonly Texts[], isStrict: boolean) {
  const { isPossible, takes: canTake, skips: canSkip } = solveAssignment(infos, lists, isStrict);
  if (!isPossible) return undefined;
  let before = new Set([0]);
  return infos.map((_, column) => {
    const candidates = new Set<number>();
    const after = new Set<number>();
    for (const list of before) {
      if (canTake(column, list)) {
        candidates.add(list);
        after.add(list + 1);
      }
      if (canSkip(column, list)) {
        candidates.add(-1);
        after.add(list);
      }
    }
    before = after;
    return [...candidates].sort((a, b) => a - b);
  });
}

/** Texts of the categories for the columns that a model uses. @throws ERR_DATA if several lists may belong to a column */
export function matchCategories(
  path: string,
  infos: readonly ColumnInfo[],
  lists: readonly (readonly unknown[])[],
  columnName: (column: number) => string,
): ReadonlyMap<number, Texts> {
  const texts = lists.map((list) => list.map(String));
  const options = listCandidates(infos, texts, true) ?? listCandidates(infos, texts, false);
  if (options === undefined) {
    throw new Error(`its columns do not have the ${lists.length} lists of pandas_categorical`);
  }
  const [matched, unclear] = [new Map<number, Texts>(), [] as string[]];
  for (const [column, candidates] of options.entries()) {
    if (infos[column]!.kind === 'unused') continue;
    // The categories 0, 1, 2 and so on are their own codes.
    const isPlain = (list: number) =>
      list < 0 || texts[list]!.every((text, code) => text === `${code}`);
    const different = new Set(
      candidates.map((list) => (isPlain(list) ? '' : JSON.stringify(texts[list]))),
    );
    const [first = -1] = candidates;
    if (different.size === 1 && first >= 0) matched.set(column, texts[first]!);
    else if (different.size > 1) {
      const alternatives = [...different].map((list) => list || 'numbers').join(' or ');
      unclear.push(`the categories of column ${columnName(column)} may be ${alternatives}`);
    }
  }
  if (unclear.length > 0) {
    const remedy =
      'LightGBM does not save which: train it with unordered categories, or with their codes';
    throw new SystemError('ERR_DATA', `${path}: ${unclear.slice(0, 5).join('; ')}\n${remedy}`);
  }
  return matched;
}
