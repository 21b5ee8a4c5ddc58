// Matches column names that another library has rewritten. LightGBM writes city_name for "city name". XGBoost rejects
// [, ] and <, so people turn "price [CHF]" into price__CHF_ or priceCHF. Used for files (match.ts) and single rows.

/** Normal form of names for comparisons: spreadsheets and people change blanks and capitals. */
export const folded = (name: string): string => name.trim().replace(/\s+/g, ' ').toLowerCase();

const isLetter = (sign: string) => /[\p{L}\p{M}\p{N}]/u.test(sign);

/** True if `written` is `name` with signs other than letters and digits removed or replaced by underscores. */
export function isRewritten(written: string, name: string): boolean {
  const signs = [...written];
  let at = 0;
  for (const sign of name) {
    const own = signs[at];
    if (own === sign || (own === '_' && !isLetter(sign))) at += 1;
    else if (isLetter(sign)) return false;
  }
  return at === signs.length;
}

export type Found = {
  /** For each column of the model, its index in `names`, or −1. */
  readonly places: readonly number[];
  /** Set if the match is ambiguous: two names match one column, or two columns match one name. */
  readonly doubt?: string;
};

/**
 * Matches the model's remaining columns to the unused `names`, allowing for rewriting. `places`: the matches found so
 * far, with −1 for an unmatched column.
 */
export function findRewritten(
  columns: readonly string[],
  names: readonly string[],
  places: readonly number[],
): Found {
  const found = [...places];
  for (const [column, own] of columns.entries()) {
    if (places[column] !== -1) continue;
    const like = names.flatMap((name, i) =>
      !places.includes(i) && isRewritten(own, name) ? [i] : [],
    );
    const [place = -1] = like;
    const other = place < 0 ? -1 : found.indexOf(place);
    const quoted = (all: readonly (string | undefined)[]) =>
      all.map((name) => JSON.stringify(name)).join(' or ');
    if (like.length > 1 || other >= 0) {
      const fitting = like.map((i) => names[i]);
      const wanted = quoted(other < 0 ? [own] : [columns[other], own]);
      return { places, doubt: `the model needs ${wanted}, which may be ${quoted(fitting)}` };
    }
    found[column] = place;
  }
  return { places: found };
}
