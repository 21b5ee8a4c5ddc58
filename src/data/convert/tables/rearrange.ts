// Rewrites a file of ratings with the columns that match-parts.ts gives it. The delimiter stays, since it is evidence of how
// numbers are written.
import { positionedError } from '../../parse/codes.ts';
import { splitCells } from '../../probe/cells.ts';
import type { RatingsShape } from '../../probe/shapes.ts';
import type { ConversionResult, OpenTask } from '../../tasks.ts';
import { withOutput } from '../output.ts';
import { forEachLine } from '../rewrite.ts';
import { isHeaderCopy } from '../../tidy/header-copies.ts';
import { isCommentLine } from '../../tidy/comments.ts';
import { repeatedHeadersNote } from '../../tidy/findings.ts';
import { dedupeMessages, msg } from '../../../base/message.ts';

function formatLine(cells: readonly string[], delimiter: string): string {
  const needsQuotes = (cell: string) =>
    cell === '' ? delimiter === ' ' : cell.includes(delimiter) || /^[#%/+]|["\t]/.test(cell);
  const quote = (cell: string) => (needsQuotes(cell) ? `"${cell.replaceAll('"', '""')}"` : cell);
  return `${cells.map(quote).join(delimiter)}\n`;
}

/** @throws ERR_DATA for a line with another number of cells than the header */
export async function rearrangeColumns(task: OpenTask): Promise<ConversionResult> {
  const { probe, sources } = task.part!;
  const shape = probe.shape as RatingsShape;
  const { fields } = shape;
  const delimiter = String.fromCharCode(shape.delimiter);
  const { tidying } = probe;
  const tidied = new Set(tidying?.notes);
  const notes = await withOutput(task, (output) => {
    const header = sources.map(({ name }) => name);
    output.text(formatLine(header, delimiter));
    const writeRow = (line: string, number: number) => {
      if (number < probe.dataLine || line.trim() === '' || isCommentLine(line, tidying)) return;
      if (isHeaderCopy({ path: task.path, tidying }, line, number))
        return void tidied.add(repeatedHeadersNote);
      const cells = splitCells(line, delimiter);
      if (cells.length < fields || cells.slice(fields).some((cell) => cell !== '')) {
        const rule = `a row must have ${fields} fields`;
        throw positionedError(task.path, number, 1, rule, `${cells.length} fields`);
      }
      const row = sources.map(({ from }) => (typeof from === 'string' ? from : cells[from]!));
      output.text(formatLine(row, delimiter));
    };
    return forEachLine(task, delimiter, writeRow);
  });
  const warnings = dedupeMessages([...tidied]).map((text) => ({
    text: msg`${task.path}: ${text}`,
    doubt: true,
  }));
  return { content: 'text', was: 'a part of a table', notes: [...notes, ...warnings] };
}
