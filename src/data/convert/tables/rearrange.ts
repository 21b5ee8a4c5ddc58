// Rewrites a file of ratings with the columns that match-parts.ts gives it. The delimiter stays, since it is evidence of how
// numbers are written.
import { withBytes } from '../../../base/files/bytes.ts';
import { positionedError } from '../../parse/codes.ts';
import { splitCells } from '../../probe/cells.ts';
import type { Probe, RatingsShape } from '../../probe/shapes.ts';
import type { ConversionResult, OpenTask } from '../../tasks.ts';
import { withOutput } from '../output.ts';
import { forEachLine } from '../rewrite.ts';

/** Number of nonblank lines below the table, such as totals. */
function countFooterLines(place: string, { bytes, endsAt = bytes }: Probe): number {
  const footer = withBytes(place, ({ read }) => read(endsAt, bytes - endsAt).toString());
  return footer.split('\n').filter((line) => line.trim() !== '').length;
}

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
  const { fields, names, comment } = shape;
  const delimiter = String.fromCharCode(shape.delimiter);
  const footerLines = countFooterLines(task.place, probe);
  const notes = await withOutput(task, (output) => {
    const header = sources.map(({ name }) => name);
    output.text(formatLine(header, delimiter));
    const writeRow = (line: string, number: number) => {
      if (comment !== 0 && line.trimStart().charCodeAt(0) === comment) return;
      const cells = splitCells(line, delimiter);
      // Concatenated files repeat the header.
      if (names.every((name, at) => cells[at] === name)) return;
      if (cells.length < fields || cells.slice(fields).some((cell) => cell !== '')) {
        const rule = `a row must have ${fields} fields`;
        throw positionedError(task.path, number, 1, rule, `${cells.length} fields`);
      }
      const row = sources.map(({ from }) => (typeof from === 'string' ? from : cells[from]!));
      output.text(formatLine(row, delimiter));
    };
    const pending: (readonly [line: string, number: number])[] = [];
    return forEachLine(task, delimiter, (line, number) => {
      if (number < probe.dataLine || line.trim() === '') return;
      if (pending.push([line, number]) > footerLines) writeRow(...pending.shift()!);
    });
  });
  return { content: 'text', was: 'a part of a table', notes };
}
