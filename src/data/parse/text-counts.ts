// Adds up the distinct texts of consecutive chunks on a loader thread, so that the main thread sees a text once for each
// thread, and not once for each chunk.
import { incrementCount } from '../../base/lists.ts';
import type { TextCounts, TextCountsTask } from '../tasks.ts';

/** Calls `visit` with each text. A count of 0 marks a sample. */
export function forEachText(
  { texts, columnCounts }: TextCounts,
  visit: (text: string, column: number, count: number) => void,
): void {
  if (columnCounts.length === 0) return;
  texts
    .split('\n', columnCounts.length / 2)
    .forEach((text, i) => visit(text, columnCounts[2 * i]!, columnCounts[2 * i + 1]!));
}

/** Keeps the order in which each column's texts first appear. Samples are not merged. */
export function addTextCounts({ parts }: TextCountsTask): TextCounts {
  const byColumn: Map<string, number>[] = [];
  const [lines, pairs]: [string[], number[]] = [[], []];
  const list = (text: string, column: number, count: number) => {
    lines.push(text);
    pairs.push(column, count);
  };
  for (const part of parts) {
    forEachText(part, (text, column, count) => {
      if (count === 0) list(text, column, 0);
      else incrementCount((byColumn[column] ??= new Map()), text, count);
    });
  }
  byColumn.forEach((counts, column) => counts.forEach((count, text) => list(text, column, count)));
  return { texts: lines.join('\n'), columnCounts: new Int32Array(pairs) };
}
