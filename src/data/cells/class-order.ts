// The order of classes, which loaders, models and metrics share: by value if all labels are numbers, and else as text.
import { joinTags, parseBoolean } from './categories.ts';
import { PLAIN_NUMBER } from './numbers.ts';

const isRounded = (text: string) => /^-?\d{16,}$/.test(text) && String(Number(text)) !== text;

/**
 * True if all labels are numbers. Codes such as 01 are not, and neither are versions such as 1.1 beside 1.10, or
 * integers that float64 would round. `true` and `false` are numbers beside 1 and 0.
 */
export function areNumbers(labels: readonly string[]): boolean {
  const numbers = labels.filter((text) => Number.isNaN(parseBoolean(text)));
  if (numbers.length < labels.length)
    return numbers.length > 0 && numbers.every((text) => /^[01](\.0+)?$/.test(text));
  const values = new Map<number, string>();
  return labels.every((text) => {
    if (!PLAIN_NUMBER.test(text) || /^[+-]?0\d/.test(text) || isRounded(text)) return false;
    const value = Number(text);
    const other = values.get(value) ?? text;
    values.set(value, text);
    return Number.isInteger(value) || other.length === text.length;
  });
}

/** "+1", "1", "1.0" and "true" are one class when all labels are numbers. */
export function toClassKey(text: string, numeric: boolean): string {
  if (!numeric) return joinTags(text);
  const truth = parseBoolean(text);
  return String(Number.isNaN(truth) ? Number(text) : truth);
}

/** Sorts the names of classes, and keeps their spelling. */
export function sortClassNames(names: readonly string[]): string[] {
  const texts = names.map((name) => name.normalize('NFC').trim());
  const numeric = areNumbers(texts);
  const keyed = names.map((name, k) => {
    const key = toClassKey(texts[k]!, numeric);
    return { name, key: numeric ? Number(key) : key };
  });
  keyed.sort((a, b) => ((a.key === b.key ? a.name < b.name : a.key < b.key) ? -1 : 1));
  return keyed.map(({ name }) => name);
}

/** The classes of a warm start. Without new ones they stay as they are, since a few models cannot be reordered. */
export function addClassNames(
  known: readonly string[],
  added: readonly string[],
  appends = false,
): string[] {
  const names = [...known, ...added];
  return appends || added.length === 0 ? names : sortClassNames(names);
}
