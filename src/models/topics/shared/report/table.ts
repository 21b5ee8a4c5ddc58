// Prints topics in a terminal: a line for each with its number, its share of all tokens, its sparkline over time,
// and its top words.
//
//        share  1790 ────────────── 2020  words
//   33   3.1 %  ▄▄▅█▇▅▆▅▆▇▆▃▅▂▂▁▁▁▁▁▁▁▁▁  relations friendly convention intercourse
import type { TopicRow } from '../../../core/predict/listings.ts';
import { printable } from '../../../../base/printable.ts';
import { formatPeriodStart } from '../dates.ts';

export type TopicTableOptions = {
  /** Width of the terminal in characters. */
  readonly width: number;
  /** First year of the first and of the last period. */
  readonly years?: readonly [number, number];
  /** Heading of the column with words. */
  readonly wordsHeading?: string;
};

const bars = '▁▂▃▄▅▆▇█';

/** One character for each value, its height relative to the largest; a blank for NaN. */
export function sparkline(values: readonly number[]): string {
  const max = values.reduce((largest, value) => (value > largest ? value : largest), 0);
  return values
    .map((value) => {
      if (Number.isNaN(value)) return ' ';
      const level = max > 0 ? Math.round((value / max) * (bars.length - 1)) : 0;
      return bars[level];
    })
    .join('');
}

/** Joins as many words as fit into `width` characters, and at least one. */
function joinToWidth(words: readonly string[], width: number): string {
  let text = '';
  for (const word of words) {
    const longer = text === '' ? word : `${text} ${word}`;
    if ([...longer].length > width && text !== '') break;
    text = longer;
  }
  return text;
}

/** A heading as wide as the sparklines: `1790 ── 2010`, shortened if necessary. */
function formatTimeHeading([first, last]: readonly [number, number], width: number): string {
  const years = width > 1 ? (last - first) / (width - 1) : 1;
  const [from, to] = [first, last].map((year) => formatPeriodStart(year, years));
  const line = width - `${from}  ${to}`.length;
  return line >= 1
    ? `${from} ${'─'.repeat(line)} ${to}`
    : String(from).slice(0, width).padEnd(width);
}

const coherenceHead = 'coherence';

/** The table, with a line for each topic in the given order, no line longer than `width`. */
export function formatTopicTable(
  rows: readonly TopicRow[],
  { width, years, wordsHeading = 'words' }: TopicTableOptions,
): string {
  const digits = rows.reduce((max, { topic }) => Math.max(max, String(topic).length), 1);
  const periods = rows.reduce((max, { overTime }) => Math.max(max, overTime?.length ?? 0), 0);
  const hasCoherence = rows.some((row) => row.coherence !== undefined);
  const lines = rows.map(({ topic, share, words, overTime = [], coherence = NaN }) => {
    const number = String(topic).padStart(digits);
    const percent = `${(100 * share).toFixed(1)}%`.padStart(7);
    const time = periods > 0 ? `  ${sparkline(overTime).padEnd(periods)}` : '';
    const score = Number.isNaN(coherence) ? '-' : coherence.toFixed(2);
    const coherenceCell = hasCoherence ? `  ${score.padStart(coherenceHead.length)}` : '';
    const head = `  ${number} ${percent}${coherenceCell}${time}  `;
    return head + joinToWidth(words.map(printable), width - [...head].length);
  });
  const indent = ' '.repeat(digits + 2);
  const time = periods > 0 && years !== undefined ? `  ${formatTimeHeading(years, periods)}` : '';
  const coherenceCell = hasCoherence ? `  ${coherenceHead}` : '';
  const head = `${indent}   share${coherenceCell}${time}  ${wordsHeading}`;
  return [head, ...lines].map((line) => line.trimEnd() + '\n').join('');
}
