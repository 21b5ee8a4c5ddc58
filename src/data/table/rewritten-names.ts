// Matches column names that another library has rewritten. LightGBM writes city_name for "city name". XGBoost rejects
// [, ] and <, so people turn "price [CHF]" into price__CHF_ or priceCHF. Used for files (match.ts) and single rows.

const isLetter = (sign: string) => /[\p{L}\p{M}\p{N}]/u.test(sign);

/** True if `written` is `name` with signs other than letters and digits removed or replaced by underscores. */
export function isRewritten(written: string, name: string): boolean {
  const signs = [...written];
  let at = 0;
  for (const sign of name) {
    const current = signs[at];
    if (current === sign || (current === '_' && !isLetter(sign))) at += 1;
    else if (isLetter(sign)) return false;
  }
  return at === signs.length;
}

export type NameMatches = {
  /** For each column of the model, its index in `names`, or −1. */
  readonly positions: readonly number[];
  /** Set if the match is ambiguous: two names match one column, or two columns match one name. */
  readonly warning?: string;
};

/**
 * Matches the model's remaining columns to the unused `names`, allowing for rewriting. `positions`: the matches found so
 * far, with −1 for an unmatched column.
 */
export function findRewritten(
  columns: readonly string[],
  names: readonly string[],
  positions: readonly number[],
): NameMatches {
  const indices = [...positions];
  for (const [column, modelName] of columns.entries()) {
    if (positions[column] !== -1) continue;
    const matches = names.flatMap((name, i) =>
      !positions.includes(i) && isRewritten(modelName, name) ? [i] : [],
    );
    const [index = -1] = matches;
    const other = index < 0 ? -1 : indices.indexOf(index);
    const quoted = (all: readonly (string | undefined)[]) =>
      all.map((name) => JSON.stringify(name)).join(' or ');
    if (matches.length > 1 || other >= 0) {
      const fitting = matches.map((i) => names[i]);
      const needed = quoted(other < 0 ? [modelName] : [columns[other], modelName]);
      return { positions, warning: `the model needs ${needed}, which may be ${quoted(fitting)}` };
    }
    indices[column] = index;
  }
  return { positions: indices };
}
