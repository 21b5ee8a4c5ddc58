// ARFF, Weka's format: columns by name and type, then rows, complete or with nonzero values only.
//
//   % a comment
//   @relation weather
//   @attribute 'wind speed' numeric
//   @attribute play {yes, no}
//   @data
//   3.5, yes
//   {0 4}                        wind speed is 4, play its first value
import { limits } from '../../../base/limits.ts';
import { quoted, errorAt } from '../../parse/codes.ts';
import { withOutput } from '../output.ts';
import { refuse } from '../refused.ts';
import type { Opened, OpenTask } from '../task.ts';
import type { Cell } from './cells.ts';
import { writeRow } from './rows.ts';
import { textPieces } from './text-lines.ts';

type Attribute = {
  readonly name: string;
  /** Value that a sparse row leaves out. */
  readonly usual: Cell;
};

/** A text in quotes of either kind, or without any, up to a separator. */
const TOKEN = /\s*(?:'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"|([^,\t]*?)) *(?:[,\t]|$)/y;
const NAME = /^@attribute\s+(?:'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"|([^\s{]+))\s*(.*)$/i;

const plain = (text: string) => text.replace(/\\(.)/g, '$1');

/** The value where `TOKEN` stands: null for a missing one, undefined where a quote is not closed. */
function nextValue(line: string): string | null | undefined {
  const [, single, double, bare = ''] = TOKEN.exec(line) ?? [undefined, undefined, undefined, '"'];
  const text = single ?? double;
  if (text !== undefined) return plain(text);
  if (/^['"]/.test(bare)) return undefined;
  return bare === '?' ? null : bare;
}

function valuesIn(line: string): (string | null)[] | undefined {
  const values: (string | null)[] = [];
  TOKEN.lastIndex = 0;
  while (TOKEN.lastIndex < line.length) {
    const value = nextValue(line);
    if (value === undefined) return undefined;
    values.push(value);
  }
  return /[,\t]$/.test(line) ? [...values, ''] : values;
}

function attributeOf(line: string): Attribute | undefined {
  const [, single, double, bare, type = ''] = NAME.exec(line) ?? [];
  const name = single ?? double ?? bare;
  if (name === undefined || type === '' || /^relational/i.test(type)) return undefined;
  const values = /^\{(.*)\}/.exec(type)?.[1];
  const isText = /^(string|date)/i.test(type);
  return {
    name: plain(name),
    usual: isText ? null : values === undefined ? 0 : valuesIn(values)?.[0],
  };
}

/** All values of a sparse row, `{place value, …}`. */
function wholeRow(text: string, attributes: readonly Attribute[]): Cell[] | undefined {
  const row = attributes.map(({ usual }) => usual);
  const places = /\s*(\d+)\s/y;
  for (let at = 0; at < text.length; at = TOKEN.lastIndex) {
    places.lastIndex = at;
    const place = Number(places.exec(text)?.[1] ?? NaN);
    TOKEN.lastIndex = places.lastIndex;
    const value = place in row ? nextValue(text) : undefined;
    if (value === undefined) return undefined;
    row[place] = value;
  }
  return row;
}

/** The cells of a row; undefined if there are more or fewer than columns. */
function rowOf(line: string, attributes: readonly Attribute[]): Cell[] | undefined {
  // A weight may stand behind the values.
  const text = line.replace(/,\s*\{[\d.\s]+\}$/, '');
  const sparse = /^\{(.*)\}$/.exec(text)?.[1];
  const row = sparse === undefined ? valuesIn(text) : wholeRow(sparse.trim(), attributes);
  return row?.length === attributes.length ? row : undefined;
}

async function* linesOf(task: OpenTask): AsyncGenerator<string> {
  let rest = '';
  for await (const piece of textPieces(task)) {
    const lines = (rest + piece).split('\n');
    rest = lines.pop() ?? '';
    if (rest.length > limits.lineBytesMax)
      throw refuse(task.path, { what: 'ARFF with a line too long', next: 'write it as CSV' });
    for (const line of lines) yield line.trim();
  }
  if (rest !== '') yield rest.trim();
}

export async function openArff(task: OpenTask): Promise<Opened> {
  const attributes: Attribute[] = [];
  let number = 0;
  let isData = false;
  const refuseLine = (rule: string, line: string) =>
    errorAt(task.path, number, 1, rule, quoted(line));
  await withOutput(task, async (output) => {
    for await (const line of linesOf(task)) {
      number += 1;
      // Every row keeps the number of its line.
      if (line === '' || line.startsWith('%') || /^@(relation|end)\b/i.test(line))
        output.text('\n');
      else if (isData) {
        const row = rowOf(line, attributes);
        if (row === undefined) {
          throw refuseLine(
            `a row must have ${attributes.length} values, as there are attributes`,
            line,
          );
        }
        writeRow(output, row);
      } else if (/^@data\b/i.test(line)) {
        isData = true;
        writeRow(
          output,
          attributes.map(({ name }) => name),
        );
      } else {
        const attribute = attributeOf(line);
        if (attribute === undefined) {
          throw refuseLine(
            'a line above the rows must be @attribute NAME TYPE, of numbers or texts',
            line,
          );
        }
        attributes.push(attribute);
        output.text('\n');
      }
    }
    if (!isData) throw refuseLine('rows must follow a line @data', 'the end of the file');
  });
  return { content: 'table', names: true, was: 'ARFF', notes: [] };
}
