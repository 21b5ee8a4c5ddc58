// What the rows of a table are to a topic model: a column of texts, or one column of counts per word. The cells and the
// header are those that the probe of every table finds (dialect.ts).
import type { CsvShape } from './shapes.ts';
import type { ProbeTask } from '../tasks.ts';
import { isText, isFilled, isNumber, selectColumn, transposeRows } from './cells.ts';
import { EVEN_SHARE, QUOTED } from './delimiter.ts';
import { readDialect } from './dialect.ts';
import { readHeadLines, readTableLines, type FileHead } from './head.ts';
import type { Dialect } from './table-lines.ts';
import { segmentText } from '../parse/segment-words.ts';
import { findIndices, sumBy } from '../../base/lists.ts';

/** Common names of the text column. If a table has several, the first is used. */
export const textColumnNames = [
  'text',
  'texts',
  'body',
  'content',
  'contents',
  'document',
  'documents',
  'abstract',
  'article',
  'comment',
  'review',
  'message',
  'tweet',
  'description',
  'summary',
  'sentence',
];
/** Names of a first column that holds document ids or names. */
const ID_COLUMN = /^(|index|id|(doc|document|file|text)[ _-]?(id|name|number)?|unnamed: 0)$/i;
/** Minimum mean number of words per cell in a text column. */
const TEXT_WORDS = 2;
/** Of a cell, for counting its words. */
const SAMPLE_CHARACTERS = 1000;

const isCount = (text: string) => text === '' || isNumber(text);

/** A URL, a hash or an address is one word, however long. */
const countWords = (cell: string) =>
  segmentText(cell.slice(0, SAMPLE_CHARACTERS))
    .split(/[\s,;|]+/)
    .filter((word) => /\p{L}/u.test(word)).length;

/** A first line with the name of a text column is a header, however few rows follow. `task.names`: further such names. */
export function addHeaderHints(head: FileHead, task: ProbeTask): ProbeTask {
  const known = [...textColumnNames, ...(task.names ?? [])].map((name) => name.toLowerCase());
  const cells =
    readHeadLines(head, 1)[0]?.text.split(/(?:(?<!\s)\s+)?"?[,;|\t]"?\s*|^\s*"|"?(?<!\s)\s*$/) ??
    [];
  return { ...task, names: cells.filter((cell) => known.includes(cell.toLowerCase())) };
}

/** The columns that may hold the texts, the one with the most words first. A cell that repeats counts once. */
function rankTextColumns(columns: readonly (readonly string[])[]) {
  const fields = findIndices(columns, (cells) => !cells.every(isCount));
  const ranked = fields.map((field) => {
    const cells = [...new Set(columns[field]!.filter(isFilled))];
    const words = sumBy(cells.filter(isText), countWords);
    return { field, words, meanWords: words / (cells.length || 1), size: cells.join('').length };
  });
  return ranked.sort((a, b) => b.words - a.words || b.size - a.size);
}

/** The text columns of a table, or else the name and label columns of a table of word counts. */
export function findDocumentFields(dialect: Dialect): Pick<CsvShape, 'prose' | 'counts'> {
  const { names, columns: width } = dialect;
  const rows = dialect.rows.filter((row) => row.length === width);
  const ranked = rankTextColumns(transposeRows(rows, width));
  const texts = ranked.map(({ field }) => field);
  const prose = ranked.filter(({ meanWords }) => meanWords >= TEXT_WORDS);
  const name = texts.includes(0) || ID_COLUMN.test(names[0] ?? '') ? 0 : -1;
  const [label = -1, more] = texts.filter((field) => field !== name);
  const words = width - Number(name >= 0) - Number(label >= 0);
  // Beside titles or labels of several words, counts show by their number and their zeros: stars and votes do not.
  const countZeros = (row: readonly string[]) => row.filter((cell) => Number(cell) === 0).length;
  const areCounts = prose.every(
    ({ meanWords }) => words > meanWords && 2 * sumBy(rows, countZeros) > words * rows.length,
  );
  const isNamed = texts.some((at) => textColumnNames.includes(names[at]?.toLowerCase() ?? ''));
  if (rows.length > 0 && words >= 2 && more === undefined && areCounts && !isNamed)
    return { counts: { name, label } };
  const fields = (prose.length > 0 ? prose : ranked).map(({ field }) => field);
  return { prose: { fields: width === 1 ? [0] : fields, hasSentences: prose.length > 0 } };
}

/** True if most lines have a space after each comma or semicolon, as sentences do. */
function isPunctuation({ delimiter, lines }: Dialect): boolean {
  if (delimiter !== ',' && delimiter !== ';') return false;
  const split = lines.filter(({ cells }) => cells.length > 1);
  const unspaced = new RegExp(`${delimiter}\\S`);
  return 2 * split.filter(({ line }) => !unspaced.test(line.text)).length > split.length;
}

/** The evidence that a file is a table. Lines of prose have separators too, and each of them is a document. */
export function detectDocumentTable(head: FileHead, task: ProbeTask): string | undefined {
  const [lines, hints] = [readTableLines(head), addHeaderHints(head, task)];
  const dialect = readDialect(lines, hints);
  const { names, rows, columns, doubts } = dialect;
  if (columns === 1) {
    const isColumn = names.length > 0 || lines.every(({ text }) => QUOTED.test(text));
    return isColumn ? 'each of its lines is one cell' : undefined;
  }
  if (dialect.delimiter === ' ' && task.delimiter === undefined) return undefined;
  const even = rows.filter((row) => row.length === columns);
  const isEven = even.length > 0 && even.length >= EVEN_SHARE * rows.length;
  const isSeparated = task.delimiter !== undefined || !isPunctuation(dialect);
  const hasPlainNames = names.length > 0 && names.every((name) => /^[\w.-]*$/.test(name));
  if (hints.names!.length > 0 && (isEven || isSeparated || hasPlainNames))
    return 'its first line names a column of texts';
  const { counts, prose } = findDocumentFields(dialect);
  if (counts && isEven) return 'its columns are words with their counts';
  if (prose?.hasSentences !== true && (names.length === 0 || doubts.length > 0)) return undefined;
  const hasValues = () =>
    [...even[0]!.keys()].some((at) => !selectColumn(even, at).some((cell) => isText(cell)));
  // The parser reports the uneven rows below such a header, as it does in any table.
  const isTable = isEven
    ? isSeparated || hasPlainNames || hasValues()
    : isSeparated && hasPlainNames && 2 * even.length >= rows.length;
  return isTable ? `its lines have ${columns} fields` : undefined;
}
