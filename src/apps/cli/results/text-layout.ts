// Tables and paragraphs for terminals, measured in their columns instead of bytes.
import { maxBy } from '../../../base/lists.ts';
import {
  metricLabel,
  formatMetric,
  formatTable,
  padText,
  textWidth,
} from '../../../base/format.ts';
import type { Metrics } from '../../../models/core/options/options.ts';

/** Longest line: longer ones are hard to read. */
export const widthMax = 100;

/** Shortens a text to at most `max` columns. */
export function truncate(text: string, max: number): string {
  if (textWidth(text) <= max) return text;
  let kept = '';
  for (const letter of text) {
    if (textWidth(kept + letter) >= max) break;
    kept += letter;
  }
  return `${kept}…`;
}

/** Texts are never shortened below this length. */
const truncatedMin = 8;

/** Wraps a text at `width` letters; a longer word has a line of its own. */
export function wrapLine(text: string, width: number): readonly string[] {
  if (textWidth(text) <= width) return [text];
  const lines: string[] = [];
  let current = '';
  let filled = 0;
  for (const word of text.split(' ')) {
    const letters = textWidth(word);
    if (current !== '' && filled + 1 + letters > width) {
      lines.push(current);
      current = word;
      filled = letters;
    } else {
      current = current === '' ? word : `${current} ${word}`;
      filled += letters + (filled === 0 ? 0 : 1);
    }
  }
  return [...lines, current];
}

/** Aligned columns within `width` letters: the widest columns of texts are shortened until the table fits. */
export function formatFittedTable(
  rows: readonly (readonly string[])[],
  { width, leftAligned }: { readonly width: number; readonly leftAligned: ReadonlySet<number> },
): string {
  const widths = (rows[0] ?? []).map((_, i) => maxBy(rows, (row) => textWidth(row[i] ?? '')));
  const texts = [...leftAligned];
  for (;;) {
    const total = widths.reduce((sum, columnWidth) => sum + columnWidth + 2, 0);
    const widest = texts.reduce((best, i) => (widths[i]! > widths[best]! ? i : best), texts[0]!);
    if (total <= width || widths[widest]! <= truncatedMin) break;
    widths[widest]! -= 1;
  }
  const cells = rows.map((row) =>
    row.map((cell, i) => (leftAligned.has(i) ? truncate(cell, widths[i]!) : cell)),
  );
  return formatTable(cells, leftAligned);
}

/** Wraps the lines of a text at blanks; lines that begin with a blank are tables, and stay unchanged. */
export function wrapText(text: string, width: number): string {
  return text
    .split('\n')
    .map((line) => (line.startsWith(' ') ? line : wrapLine(line, width).join('\n')))
    .join('\n');
}

/** Wraps a text with a hanging indent: `first` begins the first line, and later lines are indented by its width. */
export function wrapHanging(first: string, text: string, width: number): string {
  const indent = textWidth(first);
  return first + wrapLine(text, width - indent).join(`\n${' '.repeat(indent)}`);
}

export type Definition = readonly [name: string, text: string];

/** Wider names have a line of their own. */
const nameMax = 24;

/** Column in which the texts of a list begin. */
export function computeListIndent(names: readonly string[]): number {
  const widths = names.map(textWidth).filter((each) => each <= nameMax);
  return 4 + Math.max(0, maxBy(widths));
}

/** Names with their meanings beside them, or below if the name is too wide. */
export function formatDefinitions(
  list: readonly Definition[],
  width: number,
  indent = computeListIndent(list.map(([name]) => name)),
): string {
  const line = ([name, text]: Definition) => {
    if (text === '') return `  ${name}\n`;
    const gap = indent - 2 - textWidth(name);
    const head = gap >= 2 ? `  ${name}${' '.repeat(gap)}` : ' '.repeat(indent);
    return `${gap >= 2 ? '' : `${wrapHanging('  ', name, width)}\n`}${wrapHanging(head, text, width)}\n`;
  };
  return list.map(line).join('');
}

/** Aligned `name value` lines, indented. */
export function formatPairs(rows: readonly (readonly [string, string])[]): string {
  const width = maxBy(rows, ([name]) => textWidth(name), 12) + 2;
  return rows.map(([name, value]) => `  ${padText(name, width)}${value}\n`).join('');
}

export function metricRows(metrics: Metrics): (readonly [string, string])[] {
  return Object.entries(metrics).map(
    ([name, value]) => [metricLabel(name), formatMetric(name, value)] as const,
  );
}

/** How results are printed. */
export type OutputStyle = {
  readonly width: number;
  readonly details: boolean;
  /** Prints the result alone, without advice and without the paths of written files. */
  readonly quiet?: boolean;
  /** Name of the executable in suggested commands, if not `perpetuum`: `npx perpetuum`. */
  readonly program?: string | undefined;
};
