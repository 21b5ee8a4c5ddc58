// "Did you mean": the known word nearest to a mistyped one.

/** Edit distance from `a` to `b`: insertions, deletions, replacements, and swaps of adjacent letters. */
function editDistance(a: string, b: string): number {
  const rows: number[][] = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  const at = (i: number, j: number) => rows[i]?.[j] ?? Infinity;
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    rows.push(row);
    for (let j = 1; j <= b.length; j++) {
      const replace = at(i - 1, j - 1) + (a[i - 1] === b[j - 1] ? 0 : 1);
      const swapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const swap = swapped ? at(i - 2, j - 2) + 1 : Infinity;
      row.push(Math.min(at(i - 1, j) + 1, at(i, j - 1) + 1, replace, swap));
    }
  }
  return at(a.length, b.length);
}

/** The nearest of `words`, or undefined if none is similar enough. */
export function findNearestWord(typed: string, words: readonly string[]): string | undefined {
  const lower = typed.toLowerCase();
  const prefixMatch = words.find((word) => lower.length >= 3 && word.startsWith(lower));
  if (prefixMatch !== undefined) return prefixMatch;
  // A single letter must match exactly, since one edit would turn it into any other.
  const maxEdits = typed.length < 2 ? 0 : Math.max(1, Math.floor(typed.length / 3));
  let best: string | undefined;
  let minEdits = maxEdits + 1;
  for (const word of words) {
    const edits = editDistance(lower, word.toLowerCase());
    if (edits < minEdits) [best, minEdits] = [word, edits];
  }
  return best;
}

/** `: did you mean X?`, or an empty text. */
export function didYouMean(typed: string, words: readonly string[], prefix = ''): string {
  const word = findNearestWord(typed, words);
  return word === undefined ? '' : `: did you mean ${prefix}${word}?`;
}
