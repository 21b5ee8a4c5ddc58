// Strings that mark a missing value in any table. assembly/parse/cells.ts has the same list for files.
const MISSING = /^(-{0,2}|\?|\.|na|n\/a|nan|n\.a\.|null|#n\/a|#nv|\\n)$/i;

export const isMissing = (text: string): boolean => MISSING.test(text);

/** True if a label is missing. "-", "--" and "." count as classes here, since labels may be + and -. */
export const isMissingLabel = (text: string): boolean => isMissing(text) && !/^[-.]/.test(text);
