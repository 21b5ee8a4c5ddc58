// Converts ARFF, Weka's format, to a table. It declares the columns by name and type, then has dense or sparse rows.
//
//   % a comment
//   @relation weather
//   @attribute 'wind speed' numeric
//   @attribute play {yes, no}
//   @data
//   3.5, yes
//   {0 4}                        wind speed is 4, play its first value
import { quoteExcerpt, positionedError } from '../../parse/codes.ts';
import { withOutput } from '../output.ts';
import { padFraction, type Cell } from './cells.ts';
import { forEachLine } from '../rewrite.ts';
import type { ConversionResult, OpenTask } from '../../tasks.ts';

type Attribute = {
  readonly name: string;
  /** The value of a cell that a sparse row omits. */
  readonly usual: Cell;
};

/** One value up to the next separator: single-quoted, double-quoted or bare. */
const TOKEN =
  /\s*(?!\s)(?:'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"|([^,\t]*[^,\t ]|)) *(?:[,\t]|$)/y;
const NAME = /^@attribute\s+(?:'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"|([^\s{]+))\s*(.*)/i;

const unescape = (text: string) => text.replace(/\\(.)/g, '$1');

/** Reads the value at `TOKEN.lastIndex`: null if it is missing, undefined for an unclosed quote. */
function nextValue(line: string): string | null | undefined {
  const [, single, double, bare = ''] = TOKEN.exec(line) ?? [undefined, undefined, undefined, '"'];
  const text = single ?? double;
  if (text !== undefined) return unescape(text);
  if (/^['"]/.test(bare)) return undefined;
  return bare === '?' ? null : bare;
}

function parseValues(line: string): (string | null)[] | undefined {
  const values: (string | null)[] = [];
  TOKEN.lastIndex = 0;
  while (TOKEN.lastIndex < line.length) {
    const value = nextValue(line);
    if (value === undefined) return undefined;
    values.push(value);
  }
  return /[,\t]$/.test(line) ? [...values, ''] : values;
}

function parseAttribute(line: string): Attribute | undefined {
  const [, single, double, bare, type = ''] = NAME.exec(line) ?? [];
  const name = single ?? double ?? bare;
  if (name === undefined || type === '' || /^relational/i.test(type)) return undefined;
  const values = /^\{(.*)\}/.exec(type)?.[1];
  const isText = /^(string|date)/i.test(type);
  return {
    name: unescape(name),
    usual: isText ? null : values === undefined ? 0 : parseValues(values)?.[0],
  };
}

/** Expands a sparse row, `{index value, …}`, to all columns. */
function expandSparseRow(text: string, attributes: readonly Attribute[]): Cell[] | undefined {
  const row = attributes.map(({ usual }) => usual);
  const indexPattern = /\s*(\d+)\s/y;
  for (let at = 0; at < text.length; at = TOKEN.lastIndex) {
    indexPattern.lastIndex = at;
    const column = Number(indexPattern.exec(text)?.[1] ?? NaN);
    TOKEN.lastIndex = indexPattern.lastIndex;
    const value = column in row ? nextValue(text) : undefined;
    if (value === undefined) return undefined;
    row[column] = value;
  }
  return row;
}

/** The cells of a row; undefined if there are more or fewer than columns. */
function parseRow(line: string, attributes: readonly Attribute[]): Cell[] | undefined {
  // Drop the optional instance weight after the values.
  const text = line.replace(/,\s*\{[\d.\s]+\}$/, '');
  const sparse = /^\{(.*)\}$/.exec(text)?.[1];
  const row = sparse === undefined ? parseValues(text) : expandSparseRow(sparse.trim(), attributes);
  return row?.length === attributes.length ? row : undefined;
}

export async function convertArff(task: OpenTask): Promise<ConversionResult> {
  const attributes: Attribute[] = [];
  let last = 0;
  let isData = false;
  const lineError = (rule: string, line: string) =>
    positionedError(task.path, last, 1, rule, quoteExcerpt(line));
  const padNumber = (cell: Cell, i: number) =>
    attributes[i]!.usual === 0 && typeof cell === 'string' ? padFraction(cell) : cell;
  /** Parses a line. Returns a data row, the column names for `@data`, or undefined for any other line. */
  const parseLine = (line: string): readonly Cell[] | undefined => {
    if (line === '' || line.startsWith('%') || /^@(relation|end)\b/i.test(line)) return undefined;
    if (isData) {
      const row = parseRow(line, attributes);
      if (row !== undefined) return task.hasDecimalCommas ? row.map(padNumber) : row;
      throw lineError(`a row must have ${attributes.length} values, one per attribute`, line);
    }
    isData = /^@data\b/i.test(line);
    if (isData) return attributes.map(({ name }) => name);
    const attribute = parseAttribute(line);
    if (attribute !== undefined) return void attributes.push(attribute);
    throw lineError(
      'a header line must be @attribute NAME TYPE, with a numeric or string type',
      line,
    );
  };
  const notes = await withOutput(task, (output) =>
    forEachLine(task, undefined, (line, number) => {
      last = number;
      const row = parseLine(line.trim());
      // Write an empty line for a non-row, so that line numbers stay the same.
      if (row === undefined) output.text('\n');
      else output.row(row);
    }),
  );
  if (!isData) throw lineError('rows must follow a line @data', 'the end of the file');
  return { content: 'table', names: true, was: 'ARFF', notes };
}
