// The parsers get text in NFC, without line breaks in cells, and without the types of JSON. For `--keep`, a conversion
// therefore also saves what its input said, in a temporary file whose lines correspond to those that are parsed.
//
//   kind      from                        a line of the file
//   text      delimited text              the input's line, decoded but not normalized
//   cells     a workbook, or a layout     the cells of the row as a JSON list; empty if the parsers get them unchanged
//   records   JSON                        a record
import { withBytes } from '../../base/files/bytes.ts';
import { limits } from '../../base/limits.ts';
import type { SavedText } from '../columns/source.ts';
import type { OpenTask } from '../tasks.ts';
import { withOutput } from './output.ts';
import { formatPlainCell, type Cell } from './tables/cells.ts';
import { stripLiteralMarks } from './tables/json-text.ts';

/** Takes whole lines. */
export type SaveLines = (text: string) => void;

/** The line ends of normalize-lines.ts. */
const LINE_END = /(?<!\r)\r+\n|\r|\n/g;
const BLOCK_CHARACTERS = 2 ** 18;

/** Runs `body`, which gets `save` if the task asks for its text. */
export async function withSavedText<R>(
  task: OpenTask,
  about: Pick<SavedText, 'kind' | 'names' | 'isMarked'>,
  body: (save?: SaveLines) => Promise<R>,
): Promise<readonly [result: R, savedText: SavedText | undefined]> {
  const { textFile: file } = task;
  if (file === undefined) return [await body(), undefined];
  const blocks: SavedText['blocks'][number][] = [];
  return withOutput({ ...task, to: file.path }, async ({ write }) => {
    let pending = '';
    const flush = () => {
      const [bytes, first] = [Buffer.from(pending), blocks.at(-1)?.last ?? 0];
      const lines = pending.match(LINE_END)?.length ?? 0;
      blocks.push({ lines, first, last: first + bytes.length });
      write(bytes);
      pending = '';
    };
    const result = await body((text) => (pending += text).length >= BLOCK_CHARACTERS && flush());
    if (pending !== '') flush();
    return [result, { ...about, file, blocks }] as const;
  });
}

/** The line of a row in a file of the kind `cells`. `written`: the row that the parsers get. Without it, no line is empty. */
export function formatSavedCells(cells: readonly Cell[], written: readonly Cell[] = []): string {
  const isChanged = (cell: Cell, i: number) =>
    typeof cell === 'string' && cell !== formatPlainCell(written[i], '.');
  const texts =
    cells.some(isChanged) && cells.map((cell) => (typeof cell === 'string' ? cell : ''));
  return texts ? `${JSON.stringify(texts)}\n` : '\n';
}

export const readBlock = (path: string, { first, last }: SavedText['blocks'][number]): string =>
  withBytes(path, (file) => Buffer.from(file.read(first, last - first)).toString());

/** Matches the content of a quoted field, in which a quote is doubled, or else has a backslash. */
const QUOTED = [/[^"]*(?:""[^"]*)*/y, /[^"\\]*(?:(?:\\[^]|"")[^"\\]*)*/y] as const;

/** The cells of the record at `start`, as `table_split` finds them. Undefined if a quote is open at the end of the text. */
function splitRecord(text: string, start: number, delimiter: string, quoted: RegExp) {
  const cells: string[] = [];
  const ends = delimiter === ' ' ? ' \t\r\n' : `${delimiter}\r\n`;
  const skipBlanks = (from: number, kept = ends) => {
    let at = from;
    while ((text[at] === ' ' || text[at] === '\t') && !kept.includes(text[at]!)) at++;
    return at;
  };
  for (let at = start; ; at++) {
    if (delimiter === ' ') at = skipBlanks(at, '');
    const [first, open] = [at, skipBlanks(at)];
    quoted.lastIndex = open + 1;
    const content = text[open] === '"' ? quoted.exec(text)![0] : undefined;
    if (content !== undefined && quoted.lastIndex >= text.length) return undefined;
    const end = content === undefined ? at : skipBlanks(quoted.lastIndex + 1);
    // In tab-separated text, a tab on a later line shows that the quote was literal.
    const isLiteral = content === undefined || (delimiter === '\t' && /[\r\n].*\t/.test(content));
    if (!isLiteral && ends.includes(text[end] ?? '\n')) {
      cells.push(content.replace(quoted === QUOTED[0] ? /""/g : /["\\]"/g, '"'));
      at = end;
    } else {
      while (!ends.includes(text[at] ?? '\n')) at++;
      cells.push(text.slice(first, at));
    }
    if ('\r\n'.includes(text[at] ?? '\n')) return cells;
  }
}

/**
 * Returns a function from a line number, which must ascend, to the cells that its record had in the input. That is none
 * if they were not changed, and two lists if the meaning of its backslashes is open. `pull` gives the next whole lines,
 * from `firstLine` on.
 */
export function createRecordFinder(
  pull: () => string | undefined,
  {
    kind,
    delimiter,
    firstLine,
  }: Pick<SavedText, 'kind'> & { readonly delimiter: string; readonly firstLine: number },
): (line: number) => readonly (readonly string[])[] {
  let [text, at, current] = ['', 0, firstLine];
  const extend = () => {
    const more = pull();
    if (more !== undefined) [text, at] = [text.slice(at) + more, 0];
    return more !== undefined;
  };
  const lineEnd = new RegExp(LINE_END);
  const findLineEnd = () => {
    while (at === text.length && extend());
    lineEnd.lastIndex = at;
    const { index = text.length, 0: end = '' } = lineEnd.exec(text) ?? {};
    return { index, next: index + end.length };
  };
  const split = (quoted: RegExp): readonly string[] =>
    splitRecord(text, at, delimiter, quoted) ??
    (text.length - at < limits.lineBytesMax && extend()
      ? split(quoted)
      : text.slice(at, findLineEnd().index).split(delimiter));
  return (line) => {
    for (; current < line; current++) at = findLineEnd().next;
    const { index } = findLineEnd();
    const first = text.slice(at, index);
    if (kind === 'cells') return first === '' ? [] : [JSON.parse(first) as string[]];
    if (!first.includes('"')) return first === first.normalize() ? [] : [split(QUOTED[0])];
    const cells = split(QUOTED[0]);
    return cells.some((cell) => cell.includes('\\')) ? [cells, split(QUOTED[1])] : [cells];
  };
}

/** `createRecordFinder` for the file at `path`, from the block with the line `from` on. */
export function openRecordFinder(
  { kind, blocks }: SavedText,
  path: string,
  { delimiter, from }: { readonly delimiter: string; readonly from: number },
) {
  let [next, firstLine] = [0, 1];
  while (firstLine + (blocks[next]?.lines ?? Infinity) <= from) firstLine += blocks[next++]!.lines;
  const pull = () => (next < blocks.length ? readBlock(path, blocks[next++]!) : undefined);
  return createRecordFinder(pull, { kind, delimiter, firstLine });
}

/** What the parsers get of a cell. */
export const normalizeCell = (cell: string): string =>
  stripLiteralMarks(cell).normalize().replace(LINE_END, ' ');
