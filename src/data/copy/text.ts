// Reads columns of delimited text as strings, spelled as in the file. An empty cell is null, unless it is quoted.
import { withBytes } from '../../base/files/bytes.ts';
import { limits } from '../../base/limits.ts';
import { readChunk, REST_BYTES } from '../parse/read-chunk.ts';
import { selectQuotedCellPattern } from '../probe/cells.ts';
import { COMMENT } from '../probe/dialect.ts';
import type { CsvShape, RatingsShape } from '../probe/shapes.ts';
import type { ParseTask } from '../tasks.ts';
import type { ExactRows } from './exact-table.ts';

/** Returns a function that gives the first `count` cells of a line, or fewer. */
function createSplitter(delimiter: string, count: number) {
  const quotedCell = selectQuotedCellPattern(delimiter);
  return (text: string) => {
    const line = delimiter === ' ' ? text.trim().replaceAll('\t', ' ') : text;
    const hasQuotes = line.includes('"');
    const cells: (string | null)[] = [];
    for (let at = 0; at < line.length && cells.length < count;) {
      quotedCell.lastIndex = at;
      const quoted = hasQuotes ? quotedCell.exec(line) : null;
      let end = quotedCell.lastIndex;
      if (quoted !== null && (end === line.length || line.startsWith(delimiter, end))) {
        cells.push(quoted[1]!.replaceAll('""', '"'));
      } else {
        end = line.indexOf(delimiter, at);
        if (end < 0) end = line.length;
        if (end > at || delimiter !== ' ') cells.push(line.slice(at, end) || null);
      }
      at = end + delimiter.length;
    }
    return cells;
  };
}

/** Holds a chunk, and the rest of its last line. */
let buffer: Buffer | undefined;

/** The rows of a parse task. Like the parsers, it skips blank lines and comments. */
export function readTextRows(
  { source, chunk }: ParseTask,
  shape: CsvShape | RatingsShape,
  fields: readonly number[],
): ExactRows {
  const bytes = (buffer ??= Buffer.alloc(limits.chunkBytes + limits.lineBytesMax + 2 * REST_BYTES));
  const { begin = 0, end = 0 } =
    withBytes(source.path, (file) =>
      readChunk({ bytes, scratch: 0, text: 0 }, file, source, chunk),
    ) ?? {};
  const sign = String.fromCharCode(shape.delimiter);
  const split = createSplitter(
    shape.kind === 'ratings' && sign === ':' ? '::' : sign,
    Math.max(...fields) + 1,
  );
  const blank = sign === '\t' ? /^ *$/ : /^[ \t]*$/;
  const columns = fields.map((): (string | null)[] => []);
  let rows = 0;
  for (let at = begin; at < end;) {
    const feed = bytes.indexOf(10, at);
    // Decoded by the line, because a cell keeps the string that it was cut from in memory.
    const line = bytes.toString('utf8', at, bytes[feed - 1] === 13 ? feed - 1 : feed);
    at = feed + 1;
    if (
      blank.test(line) ||
      (shape.comment !== 0 && COMMENT.exec(line)?.[1]?.charCodeAt(0) === shape.comment)
    )
      continue;
    const cells = split(line);
    for (let i = 0; i < fields.length; i++) columns[i]!.push(cells[fields[i]!] ?? null);
    rows += 1;
  }
  return { rows, columns };
}
