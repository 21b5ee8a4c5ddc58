// Detects documents in a table: either one column holds the texts, or there is one column of counts per word.
import type { CsvShape } from './shapes.ts';
import type { ProbeTask } from '../tasks.ts';
import { isNumber, selectColumn } from './cells.ts';
import { QUOTED } from './delimiter.ts';
import { probeCsv } from './csv.ts';
import { readDialect } from './dialect.ts';
import { readTableLines, type FileHead } from './head.ts';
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
/** Column names that identify the header of a table of documents. */
const documentColumnNames = [
  ...textColumnNames,
  'id',
  'name',
  'title',
  'author',
  'date',
  'year',
  'label',
  'class',
  'category',
  'kind',
  'topic',
  'source',
  'language',
  'rating',
  'stars',
];
/** Names of a first column that holds document ids or names. */
const ID_COLUMN = /^(|index|id|(doc|document|file|text)[ _-]?(id|name|number)?|unnamed: 0)$/i;
/** Minimum share of lines with as many fields as the first. The parser reports any other line as an error. */
const EVEN_SHARE = 0.8;
/** Minimum mean number of words per cell in a text column. Shorter cells are names, labels or keywords. */
const TEXT_WORDS = 3;

const isDate = (text: string) => /^\d{4}-\d\d(-\d\d.*)?$/.test(text);
const isCount = (text: string) => text === '' || isNumber(text);

/** Parses the first lines as a table; undefined if only spaces separate the cells. */
function parseHeadTable(head: FileHead, task: ProbeTask) {
  const dialect = readDialect(readTableLines(head), { ...task, names: documentColumnNames });
  const { delimiter } = dialect;
  const isNamed = dialect.names.length > 0;
  const [names = [], ...others] = isNamed ? [dialect.names, ...dialect.rows] : dialect.rows;
  if (names.length > 1 && delimiter === ' ' && task.delimiter === undefined) return undefined;
  const rows = others.filter((row) => row.length === names.length);
  const isEven = rows.length > 0 && rows.length >= EVEN_SHARE * others.length;
  return { delimiter, isNamed, names, rows, isEven };
}

type Table = NonNullable<ReturnType<typeof parseHeadTable>>;

function meanWords(cells: readonly string[]): number {
  return sumBy(cells, (cell) => cell.split(/\s+/).length) / Math.max(1, cells.length);
}

function findLongestColumn(table: Table): number {
  const lengths = table.names.map((_, field) => selectColumn(table.rows, field).join('').length);
  return lengths.indexOf(Math.max(...lengths));
}

/** Detects a table of word counts. Returns its optional name and label columns, the only non-count columns allowed. */
function detectCountTable(table: Table) {
  const { names } = table;
  const texts = findIndices(names, (_, field) => !selectColumn(table.rows, field).every(isCount));
  if (texts.length > 2 || names.length - texts.length < 2) return undefined;
  const name = texts.includes(0) || ID_COLUMN.test(names[0] ?? '') ? 0 : -1;
  const [label = -1, more] = texts.filter((field) => field !== name);
  return more === undefined ? { name, label } : undefined;
}

const hasName = (names: readonly string[], known: readonly string[]) =>
  names.some((name) => known.includes(name.toLowerCase()));

export function detectDocumentTable(head: FileHead, task: ProbeTask): string | undefined {
  const table = parseHeadTable(head, task);
  if (table === undefined || table.names.length === 0) return undefined;
  const { delimiter, isNamed, names, rows, isEven } = table;
  if (names.length === 1) {
    const isColumn = isNamed || readTableLines(head).every(({ text }) => QUOTED.test(text));
    return isColumn ? 'each of its lines is one cell' : undefined;
  }
  if (hasName(names, ['text'])) return 'its first line names a column `text`';
  if (!isEven) return undefined;
  if (hasName(names, textColumnNames)) return 'its first line names a column of texts';
  if (detectCountTable(table) !== undefined) return 'its columns are words with their counts';
  const isText = meanWords(selectColumn(table.rows, findLongestColumn(table))) >= TEXT_WORDS;
  const isTable =
    task.delimiter !== undefined ||
    delimiter === '\t' ||
    rows.every((row) => row.some((cell) => isNumber(cell) || isDate(cell)));
  return isText && isTable ? `all its lines have ${names.length} fields` : undefined;
}

/** The CSV shape, plus which columns hold texts or word counts. Null if the head is too short to hold a line. */
export function probeDocuments(head: FileHead, task: ProbeTask) {
  const table = parseHeadTable(head, task);
  const { names = [], isEven = false } = table ?? {};
  const hasTexts = hasName(names, textColumnNames);
  const counts = !hasTexts && isEven ? detectCountTable(table!) : undefined;
  // Above columns of counts, the header lists the words.
  const words = names.some(
    (cell, field) => field !== counts?.name && field !== counts?.label && !isCount(cell),
  );
  const header = task.header ?? (hasTexts || (counts && words) ? true : undefined);
  const delimiter = table?.delimiter ?? task.delimiter;
  const probed = probeCsv(head, { ...task, delimiter, header });
  if (probed === null) return null;
  const longest = probed.shape.fields === 1 ? 0 : isEven ? findLongestColumn(table!) : -1;
  const shape: CsvShape = { ...probed.shape, longest, ...(counts !== undefined && { counts }) };
  return { ...probed, shape };
}
