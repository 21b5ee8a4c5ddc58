// Strings that mark a missing value in any table. assembly/parse/cells.ts has the same list for files.
const MISSING = /^(-{0,2}|\?|\.|na|n\/a|nan|n\.a\.|null|#n\/a|#nv|\\n)$/i;

export const isMissing = (text: string): boolean => MISSING.test(text);

/** True if a label is missing. "-", "--" and "." count as classes here, since labels may be + and -. */
export const isMissingLabel = (text: string): boolean => isMissing(text) && !/^[-.]/.test(text);

/** The one marker that is also a name, as of a region or an element. */
export const isNa = (text: string): boolean => /^na$/i.test(text);

/** Texts that mark a missing number in most tables. */
const MISSING_MARK =
  /^([.:*–—-]{1,4}|none|nil|nat|<na>|<null>|\(null\)|missing|unknown|unbekannt|inconnu|k\. ?a\.?|ka|n\.? ?d\.?|n\.? ?k\.?|not (available|applicable|known|reported|measured)|no data|#[¡¿]?[a-z0/]+[!?]?)$/i;
/** Markers that contain digits: MySQL's zero date, and a spreadsheet's division error. */
const WITH_DIGITS = /^(0000-00-00( 00:00:00)?|#¡?[a-z]+\/0!)$/i;

/** True for a word that means "missing" among numbers or dates, but may be a category: None, unknown, #DIV/0!. */
export const isMissingMark = (text: string): boolean =>
  MISSING_MARK.test(text) || WITH_DIGITS.test(text);
