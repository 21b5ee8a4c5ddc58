// Tables and paragraphs for terminals, measured in visible letters instead of bytes.
import { metricLabel, metricText, tableText, widthOf } from '../../../base/format.ts';
import type { Metrics } from '../../../models/core/options.ts';

/** Longest line: longer ones are hard to read. */
export const widthMax = 100;

/** Shortens a text to at most `most` letters. */
export const cut = (text: string, most: number) =>
  widthOf(text) > most ? `${[...text].slice(0, most - 1).join('')}…` : text;

/** Texts are never shortened below this length. */
const cutLeast = 8;

/** Wraps a text at `width` letters; a longer word has a line of its own. */
export function linesOf(text: string, width: number): readonly string[] {
  if (widthOf(text) <= width) return [text];
  const lines: string[] = [];
  let own = '';
  let filled = 0;
  for (const word of text.split(' ')) {
    const letters = widthOf(word);
    if (own !== '' && filled + 1 + letters > width) {
      lines.push(own);
      own = word;
      filled = letters;
    } else {
      own = own === '' ? word : `${own} ${word}`;
      filled += letters + (filled === 0 ? 0 : 1);
    }
  }
  return [...lines, own];
}

/** Aligned columns within `width` letters: the widest columns of texts are shortened until the table fits. */
export function fittedText(
  rows: readonly (readonly string[])[],
  { width, left }: { readonly width: number; readonly left: ReadonlySet<number> },
): string {
  const widths = (rows[0] ?? []).map((_, i) =>
    Math.max(...rows.map((row) => widthOf(row[i] ?? ''))),
  );
  const texts = [...left];
  for (;;) {
    const all = widths.reduce((sum, own) => sum + own + 2, 0);
    const widest = texts.reduce((best, i) => (widths[i]! > widths[best]! ? i : best), texts[0]!);
    if (all <= width || widths[widest]! <= cutLeast) break;
    widths[widest]! -= 1;
  }
  const cells = rows.map((row) =>
    row.map((cell, i) => (left.has(i) ? cut(cell, widths[i]!) : cell)),
  );
  return tableText(cells, left);
}

/** Wraps the lines of a text at blanks; lines that begin with a blank are tables, and stay unchanged. */
export function wrapped(text: string, width: number): string {
  return text
    .split('\n')
    .map((line) => (line.startsWith(' ') ? line : linesOf(line, width).join('\n')))
    .join('\n');
}

/** Wraps a text with a hanging indent: `first` begins the first line, and later lines are indented by its width. */
export function hanging(first: string, text: string, width: number): string {
  const indent = widthOf(first);
  return first + linesOf(text, width - indent).join(`\n${' '.repeat(indent)}`);
}

export type Meaning = readonly [name: string, text: string];

/** Wider names have a line of their own. */
const nameMax = 24;

/** Column in which the texts of a list begin. */
export function textsBegin(names: readonly string[]): number {
  const widths = names.map(widthOf).filter((each) => each <= nameMax);
  return 4 + Math.max(0, ...widths);
}

/** Names with their meanings beside them, or below if the name is too wide. */
export function listText(
  list: readonly Meaning[],
  width: number,
  at = textsBegin(list.map(([name]) => name)),
): string {
  const line = ([name, text]: Meaning) => {
    if (text === '') return `  ${name}\n`;
    const gap = at - 2 - widthOf(name);
    const head = gap >= 2 ? `  ${name}${' '.repeat(gap)}` : ' '.repeat(at);
    return `${gap >= 2 ? '' : `${hanging('  ', name, width)}\n`}${hanging(head, text, width)}\n`;
  };
  return list.map(line).join('');
}

/** Aligned `name value` lines, indented. */
export function block(rows: readonly (readonly [string, string])[]): string {
  const width = Math.max(...rows.map(([name]) => name.length), 12) + 2;
  return rows.map(([name, value]) => `  ${name.padEnd(width)}${value}\n`).join('');
}

export function metricRows(metrics: Metrics): (readonly [string, string])[] {
  return Object.entries(metrics).map(
    ([name, value]) => [metricLabel(name), metricText(name, value)] as const,
  );
}

/** How results are printed. */
export type Look = {
  readonly width: number;
  readonly details: boolean;
  /** Prints the result alone, without advice and without the paths of written files. */
  readonly quiet?: boolean;
  /** Name of the executable in suggested commands, if not `perpetuum`: `npx perpetuum`. */
  readonly program?: string | undefined;
};
