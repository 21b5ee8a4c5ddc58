// The one rule by which every option finds the column that it names, on the command line and in the library:
//
//   1. the heading as written     2. the unique name     3. the name in any case, if only one column has it
//   4. the column's number in its table, from 0
import { SystemError, throwConfigError } from './errors.ts';
import { formatTruncatedList } from './lists.ts';
import { joinMessages, msg } from './message.ts';
import { didYouMean } from './suggest.ts';

/** `heading`: the name as written, which several columns may share. Without `at`, no number finds the column. */
type Column = { readonly name: string; readonly heading?: string; readonly at?: number };

/** Normal form of names for comparisons: spreadsheets and people change blanks and capitals. */
export const foldName = (name: string): string =>
  name.normalize().trim().replace(/\s+/g, ' ').toLowerCase();

/** The columns that `text` names. There are several only if they share a heading. */
export function matchColumns<C extends Column>(columns: readonly C[], text: string): readonly C[] {
  const headed = columns.filter(({ heading }) => heading === text);
  if (headed.length > 0) return headed;
  const named = columns.filter(({ name }) => name === text);
  if (named.length > 0) return named;
  const folded = foldName(text);
  const similar = columns.filter(({ name }) => foldName(name) === folded);
  if (similar.length === 1) return similar;
  return /^\d+$/.test(folded) ? columns.filter(({ at }) => at === Number(folded)) : [];
}

/** The position of the column that `text` names or numbers; −1 for none. */
export function findColumnIndex(names: readonly string[], text: string): number {
  if (names.includes(text)) return names.indexOf(text);
  const columns = names.map((name, at) => ({ name, at }));
  return matchColumns(columns, text)[0]?.at ?? -1;
}

/** The one of `names` that `text` means. For fields and features, which have no number in a table. */
export function findColumnName(names: readonly string[], text: string): string | undefined {
  if (names.includes(text)) return text;
  const columns = names.map((name) => ({ name }));
  return matchColumns(columns, text)[0]?.name;
}

export function unknownColumnError(
  columns: readonly Column[],
  text: string,
  option: string,
): SystemError {
  const names = columns.map(({ name, at }) => (name === '' ? String(at) : name));
  const known = formatTruncatedList(names, 12);
  const several = text.split(',').map((name) => name.trim());
  if (option === 'label' && several.length > 1 && several.every((name) => names.includes(name))) {
    const single = msg`--label must name a single column for this model`;
    return new SystemError('ERR_CONFIG', msg`${single}, got "${text}": train one model per target`);
  }
  const rule = msg`--${option} must name columns of the data, or their numbers from 0`;
  const suggestion = didYouMean(text, names);
  return new SystemError('ERR_CONFIG', msg`${rule}, got "${text}"${suggestion}\nit has ${known}`);
}

/** The number of exactly one column. @throws ERR_CONFIG if the name matches no column, or several */
export function findColumn(
  columns: readonly (Column & { readonly at: number })[],
  text: string,
  option: string,
): number {
  const named = matchColumns(columns, text.trim());
  const [first] = named;
  if (first === undefined) throw unknownColumnError(columns, text, option);
  if (named.length === 1) return first.at;
  const numbers = named.map(({ at }) => msg`--${option} ${at}`);
  const rule = msg`--${option}: ${named.length} columns are named ${JSON.stringify(text)}`;
  throwConfigError(msg`${rule}\nuse a column number instead: ${joinMessages(numbers, ', ')}`);
}

/** A column as the value of an option, in a form that every shell passes on unchanged: its whole name, or else its number. */
export function formatColumnArgument({ name, at }: Column & { readonly at: number }): string {
  // `last` is a word of --label.
  if (/^$|^-|^last$|["$`!\\\p{Cc}]|%.*%/u.test(name)) return String(at);
  return /^[\w.-]+$/.test(name) ? name : `"${name}"`;
}

/**
 * Makes column names unique by numbering the repeats, as pandas and R do: score, group, score.1. Empty names stay
 * empty.
 */
export function deduplicateNames(headings: readonly string[]): readonly string[] {
  const taken = new Set(headings);
  if (taken.size === headings.length) return headings;
  const seen = new Map<string, number>();
  return headings.map((heading) => {
    const before = seen.get(heading);
    seen.set(heading, before ?? 0);
    if (heading === '' || before === undefined) return heading;
    let number = before + 1;
    while (taken.has(`${heading}.${number}`)) number++;
    seen.set(heading, number);
    const name = `${heading}.${number}`;
    taken.add(name);
    return name;
  });
}
