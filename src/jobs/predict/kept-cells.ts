// The names and the cells of the input columns that `--keep` adds to an output.
import type { WatchEscapes } from '../../base/files/csv.ts';
import { escapes, type Escape } from '../../base/files/format-rows.ts';
import { formatExact, formatExactJson, type ExactType } from '../../data/cells/exact-values.ts';

export type CellStyle = { readonly escape: Escape; readonly watch?: WatchEscapes | undefined };

/** A name that the output also uses gets the suffix `_input`. */
export const renameKept = (name: string, taken: readonly string[]): string =>
  taken.some((other) => other.toLowerCase() === name.toLowerCase()) ? `${name}_input` : name;

/** In CSV, null is an empty cell, and an empty string is "". */
export function formatKeptCell(
  value: unknown,
  type: ExactType,
  { escape, watch }: CellStyle,
): string {
  if (escape === 'json') return formatExactJson(value, type);
  if (value === null) return '';
  const text = formatExact(value, type);
  const cell = escapes[escape](text);
  if (cell !== text) watch?.(text);
  return cell || '""';
}
