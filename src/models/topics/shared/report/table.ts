// Prints topics in a terminal: a line for each with its number, its share of all tokens, its sparkline over time,
// and its top words.
//
//        share  1790 ────────────── 2020  words
//   33   3.1 %  ▄▄▅█▇▅▆▅▆▇▆▃▅▂▂▁▁▁▁▁▁▁▁▁  relations friendly convention intercourse
import type { TopicRow } from '../../../core/listings.ts';
import { printable } from '../../../../base/printable.ts';
import { yearText } from '../when.ts';

export type TableOptions = {
  /** Width of the terminal in characters. */
  readonly width: number;
  /** First year of the first and of the last period. */
  readonly years?: readonly [number, number];
  /** Heading of the column with words. */
  readonly things?: string;
};

const bars = '▁▂▃▄▅▆▇█';

/** One character for each value, its height relative to the largest; a blank for NaN. */
export function sparkline(values: readonly number[]): string {
  const most = values.reduce((high, value) => (value > high ? value : high), 0);
  return values
    .map((value) => {
      if (Number.isNaN(value)) return ' ';
      const level = most > 0 ? Math.round((value / most) * (bars.length - 1)) : 0;
      return bars[level];
    })
    .join('');
}

/** Joins as many words as fit into `room` characters, and at least one. */
function fitting(words: readonly string[], room: number): string {
  let text = '';
  for (const word of words) {
    const longer = text === '' ? word : `${text} ${word}`;
    if ([...longer].length > room && text !== '') break;
    text = longer;
  }
  return text;
}

/** A heading as wide as the sparklines: `1790 ── 2010`, shortened if necessary. */
function span([first, last]: readonly [number, number], width: number): string {
  const years = width > 1 ? (last - first) / (width - 1) : 1;
  const [from, to] = [first, last].map((year) => yearText(year, years));
  const line = width - `${from}  ${to}`.length;
  return line >= 1
    ? `${from} ${'─'.repeat(line)} ${to}`
    : String(from).slice(0, width).padEnd(width);
}

const coherenceHead = 'coherence';

/** The table, with a line for each topic in the given order, no line longer than `width`. */
export function topicTable(
  rows: readonly TopicRow[],
  { width, years, things = 'words' }: TableOptions,
): string {
  const digits = rows.reduce((most, { topic }) => Math.max(most, String(topic).length), 1);
  const periods = rows.reduce((most, { overTime }) => Math.max(most, overTime?.length ?? 0), 0);
  const isJudged = rows.some((row) => row.coherence !== undefined);
  const lines = rows.map(({ topic, share, words, overTime = [], coherence = NaN }) => {
    const number = String(topic).padStart(digits);
    const percent = `${(100 * share).toFixed(1)} %`.padStart(7);
    const time = periods > 0 ? `  ${sparkline(overTime).padEnd(periods)}` : '';
    const own = Number.isNaN(coherence) ? '-' : coherence.toFixed(2);
    const judged = isJudged ? `  ${own.padStart(coherenceHead.length)}` : '';
    const head = `  ${number} ${percent}${judged}${time}  `;
    return head + fitting(words.map(printable), width - [...head].length);
  });
  const indent = ' '.repeat(digits + 2);
  const time = periods > 0 && years !== undefined ? `  ${span(years, periods)}` : '';
  const judged = isJudged ? `  ${coherenceHead}` : '';
  const head = `${indent}   share${judged}${time}  ${things}`;
  return [head, ...lines].map((line) => line.trimEnd() + '\n').join('');
}
