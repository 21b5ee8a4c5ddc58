// Finds the totals and the footer of a text file. Its first and last lines decide whether all rows are added up, so an
// ordinary table costs no further pass.
import { pushAll } from '../../base/lists.ts';
import { limits } from '../../base/limits.ts';
import { msg, withCode, type Message } from '../../base/message.ts';
import { isText, splitCells, type CellRows } from '../probe/cells.ts';
import { FIRST_LINES, readFirstAndLastLines, readLineRange, type FileHead } from '../probe/head.ts';
import type { Dialect } from '../probe/table-lines.ts';
import { isCommentLine } from './comments.ts';
import { formatTidyNote, quoteLine } from './findings.ts';
import { findFooter, isBlank, type Row } from './footer.ts';
import { parseAddend, UNLABELED_ADDENDS } from './sums.ts';
import { findTotalLabel, hasTotalWord, isStatisticName } from './total-names.ts';
import { findTotals } from './totals.ts';

/**
 * Splits a line lazily: few rows are examined, and rows of wide tables are long. An object with a getter of its own would
 * take far more memory, and a head may have very many lines.
 */
class LazyRow implements Row {
  readonly line: Row['line'];
  readonly #delimiter: string;
  #cells: readonly string[] | undefined;

  constructor(line: Row['line'], delimiter: string) {
    this.line = line;
    this.#delimiter = delimiter;
  }

  get cells(): readonly string[] {
    return (this.#cells ??= splitCells(this.line.text, this.#delimiter));
  }
}

/** True if half of the last row's numbers are more than twice those of every other row, as sums are. */
function isLastRowLarge(rows: readonly Row[], delimiter: string): boolean {
  if (rows.length <= UNLABELED_ADDENDS) return false;
  const parse = (cell = '') => parseAddend(cell, delimiter === ';' ? ',' : '.');
  const above = rows.slice(0, -1).reverse();
  const numbers = [...rows.at(-1)!.cells.map(parse).entries()].filter(([, value]) => value > 0);
  const large = numbers.filter(
    ([at, value]) => !above.some((row) => 2 * parse(row.cells[at]) >= value),
  );
  return large.length > 0 && 2 * large.length >= numbers.length;
}

/** The last rows that are named like a total or a statistic, and unlike any other row. */
function listClosingRows(rows: readonly Row[]): readonly Row[] {
  const isClosing = (row: Row) => {
    const column = findTotalLabel(row.cells)?.column ?? row.cells.findIndex(isStatisticName);
    return (
      column >= 0 &&
      !rows.some((other) => other !== row && other.cells[column] === row.cells[column])
    );
  };
  return rows.slice(rows.findLastIndex((row) => !isClosing(row)) + 1);
}

/** True if the first row is named as the total of the second row's group, and no other row has that name. */
function opensWithSubtotal([first = [], ...others]: CellRows): boolean {
  const { column = 0, group, text } = findTotalLabel(first) ?? {};
  return !!group && others[0]?.[column] === group && others.every((row) => row[column] !== text);
}

type Body = {
  readonly head: FileHead;
  readonly dialect: Dialect;
  /** The first and the last rows, and those of them from `listClosingRows`. */
  readonly rows: readonly Row[];
  readonly closing: readonly Row[];
};

function* readAllRows({ head, dialect, rows, closing }: Body) {
  const closingAt = closing[0]?.line.at ?? Infinity;
  for (const line of readLineRange(head, rows[0]!.line.at, rows.at(-1)!.line.next)) {
    if (isBlank({ line }) || isCommentLine(line.text, dialect.tidying)) continue;
    yield {
      line,
      cells: splitCells(line.text, dialect.delimiter),
      isStatistic: line.at >= closingAt,
    };
  }
}

/** The totals of a file, in order. */
function findFileTotals(body: Body): readonly Row[] {
  const { head, dialect, rows, closing } = body;
  const { delimiter } = dialect;
  if (head.bytes > limits.totalsBytesMax) return [];
  const isLarge = isLastRowLarge(rows, delimiter);
  if (!isLarge && !rows.some(({ line }) => hasTotalWord(line.text))) return [];
  const sample = rows.map(({ cells }) => cells);
  const isLikely =
    head.whole ||
    isLarge ||
    closing.some(({ cells }) => findTotalLabel(cells) !== undefined) ||
    opensWithSubtotal(sample) ||
    findTotals(rows.slice(0, FIRST_LINES), sample.slice(0, FIRST_LINES), delimiter).size > 0;
  const totals = isLikely ? findTotals(readAllRows(body), sample, delimiter) : [];
  return [...totals].sort((a, b) => a.line.at - b.line.at);
}

/** Warns of a last row that is named like a total, but is kept. */
function warnOfUnprovenTotal({ head, closing }: Body, dropped: readonly Row[]): Message[] {
  const row = closing.find(({ cells, line }) => {
    const label = findTotalLabel(cells);
    return (
      label !== undefined &&
      !label.group &&
      !label.isMean &&
      !cells.some((cell, at) => at !== label.column && isText(cell)) &&
      !dropped.some((other) => other.line.at === line.at)
    );
  });
  if (row === undefined) return [];
  const reason =
    head.bytes > limits.totalsBytesMax
      ? `totals are checked only in files of up to ${limits.totalsBytesMax} bytes`
      : 'it is not evidently the sum of the rows above';
  return [
    msg`${quoteLine(row.line.text)} is read as a row, because ${reason}; delete it if it is a total, or silence this with --no-tidy`,
  ];
}

function describeFooter([first, ...others]: readonly Row[], everyLine: boolean): Message[] {
  if (first === undefined) return [];
  const isOne = others.length === 0;
  const what = isOne ? '1 line is' : `${others.length + 1} lines are`;
  const becomes = everyLine ? `${isOne ? 'counts as a row' : 'count as rows'}, too` : 'dropped';
  const text = msg`${what} below the table and ${becomes} (${quoteLine(first.line.text)})`;
  return [
    everyLine
      ? msg`${text}; silence this with --no-tidy`
      : withCode('SKIPPED_ROWS', formatTidyNote(text)),
  ];
}

function describeSubtotals([first, ...others]: readonly Row[]): Message[] {
  if (first === undefined) return [];
  const which =
    others.length === 0
      ? '1 row is a total and is'
      : `${others.length + 1} rows are totals and are`;
  const text = msg`${which} dropped, such as ${quoteLine(first.line.text)}`;
  return [withCode('SKIPPED_ROWS', formatTidyNote(text))];
}

function countFilledLines(head: FileHead, from: number): number {
  let count = 0;
  for (const line of readLineRange(head, from, head.bytes)) if (!isBlank({ line })) count++;
  return count;
}

/** `everyLine`: each line needs a prediction, so nothing is dropped. `endsAt`: the offset of the first line after the table. */
export function findSummaryLines(
  head: FileHead,
  dialect: Dialect,
  { dataAt, everyLine }: { readonly dataAt: number; readonly everyLine: boolean },
) {
  const all = readFirstAndLastLines(head, dialect.lines[0]?.line.at ?? dataAt);
  // No parser sees the comments between the header and the first row.
  const comment = all.filter(
    ({ at, text }) => at < dataAt && isCommentLine(text, dialect.tidying),
  ).length;
  const lines = all
    .filter(({ at, text }) => at >= dataAt && !isCommentLine(text, dialect.tidying))
    .map((line) => new LazyRow(line, dialect.delimiter));
  const { rowsEnd, footerStart, second } = findFooter(lines, dialect);
  const rows = lines.slice(0, rowsEnd).filter((row) => !isBlank(row));
  const body = { head, dialect, rows, closing: listClosingRows(rows) };
  const totals = findFileTotals(body);
  // Statistics and remarks below a closing total belong to the footer.
  const closingAt = (body.closing[0] ?? rows.at(-1))?.line.at ?? 0;
  const isClosing = ({ line, cells }: Row) => line.at >= closingAt && !findTotalLabel(cells)?.group;
  const endsAt = (totals.find(isClosing) ?? lines[footerStart])?.line.at;
  const isBelow = ({ line }: Row) => endsAt !== undefined && line.at >= endsAt;
  const footer = lines.slice(0, second).filter((row) => isBelow(row) && !isBlank(row));
  const notes = describeFooter(footer, everyLine);
  if (everyLine) {
    const cells = [...totals, ...lines.filter(isBelow)].flatMap((row) => row.cells);
    const texts = cells.map((cell) => cell.trim()).filter(isText);
    return { notes, skipped: { comment }, summaryCells: [...new Set(texts)] };
  }
  const inner = head.purpose === 'corpus' ? [] : totals.filter((row) => !isBelow(row));
  pushAll(notes, [
    ...describeSubtotals(inner),
    ...warnOfUnprovenTotal(body, [...totals, ...footer]),
  ]);
  if (second < lines.length) {
    const message = msg`ignoring a second table below the first (${quoteLine(lines[second]!.line.text)})`;
    notes.push(formatTidyNote(msg`${message}; save it as a separate file`));
  }
  const closed = totals.filter(isBelow).length;
  const below = endsAt === undefined ? 0 : countFilledLines(head, endsAt);
  const skipped = { comment, total: inner.length + closed, footer: below - closed };
  return { notes, endsAt, totalsAt: inner.map(({ line }) => line.at), skipped };
}
