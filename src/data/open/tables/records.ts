// Reads JSON records as the rows of a table. The records are concatenated, as in JSON lines, or in an array. A record
// is an object keyed by column, or an array of cells. Uses no Node APIs, because web pages run it too.
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { quoted, errorAt } from '../../parse/codes.ts';
import { refuse } from '../refused.ts';
import type { Cell } from './cells.ts';
import { createColumns, type Fill } from './columns.ts';
import { rowsInside, type Inside } from './json-object.ts';
import { JSON_COMMENTS, movesKeys, readable, withMarks, withoutMarks } from './json-text.ts';
import { flatten, lastColumnNotes } from './rows.ts';

/** A JSON source. Each call of `pieces` starts from the beginning, because the text is read more than once. */
type JsonText = {
  readonly path: string;
  readonly pieces: () => AsyncIterable<string> | Iterable<string>;
  /** Separator for joining the items of a list into one cell; default: a space. */
  readonly between?: string | undefined;
};

/** The text of a record, and the line it starts on. */
type Found = { readonly text: string; readonly line: number };

function refuseRecord(path: string, { text, line }: Found): SystemError {
  const rule = 'a record must be a JSON object, or a list of cells';
  return errorAt(path, line, 1, rule, quoted(text.trim()));
}

/** The error for a value that is nested too deeply. `text`: the record up to that value. */
function refuseDepth(path: string, { text, line }: Found): SystemError {
  const [last = '', ...above] = text.split('\n').reverse();
  const rule = `values of a record may stand ${limits.nestingMax} levels deep; bring them to its top`;
  const found = `a value at level ${limits.nestingMax + 1}`;
  const column = new TextEncoder().encode(last).length + 1;
  return errorAt(path, line + above.length, column, rule, found);
}

/** Index after the closing quote of the string whose content starts at `at`; −1 if it is unclosed. */
function stringEnd(text: string, at: number): number {
  for (let end = text.indexOf('"', at); end >= 0; end = text.indexOf('"', end + 1)) {
    let slashes = 0;
    while (text[end - 1 - slashes] === '\\') slashes += 1;
    if (slashes % 2 === 0) return end + 1;
  }
  return -1;
}

const feeds = (text: string) => text.split('\n').length - 1;

/** Cuts text that comes in pieces into records. */
function createCutter(path: string) {
  let rest = '';
  let line = 1;
  /** `listed`: the records are in a top-level array. `open`: we are inside that array. */
  let listed: boolean | undefined;
  let open = false;
  const pass = (between: string) => {
    // Backticks are allowed for the closing Markdown code fence.
    if (!/^[\s,`]*$/.test(between)) throw refuseRecord(path, { text: between, line });
    line += feeds(between);
  };
  return {
    *push(piece: string): Generator<Found> {
      let text = rest + piece;
      if (listed === undefined) {
        const above = JSON_COMMENTS.exec(text)?.[0] ?? '';
        line += feeds(above);
        text = text.slice(above.length);
      }
      listed ??= /^\s*\[\s*[[{\]]/.test(text);
      const marks = /["{}[\]]/g;
      let depth = 0;
      let from = 0;
      for (let found = marks.exec(text); found !== null; found = marks.exec(text)) {
        const { 0: mark, index: at } = found;
        if (mark === '"' && depth > 0) {
          const end = stringEnd(text, at + 1);
          if (end < 0) break;
          marks.lastIndex = end;
          continue;
        }
        const opens = mark === '{' || mark === '[';
        if (depth === 0) {
          pass(text.slice(from, at));
          from = at;
          if (listed && mark === (open ? ']' : '[')) {
            open = !open;
            from = at + 1;
            continue;
          }
          if (!opens) throw refuseRecord(path, { text: text.slice(at, at + 50), line });
        }
        depth += opens ? 1 : -1;
        if (depth > limits.nestingMax)
          throw refuseDepth(path, { text: text.slice(from, at), line });
        if (depth > 0) continue;
        const record = text.slice(from, at + 1);
        yield { text: record, line };
        line += feeds(record);
        from = at + 1;
      }
      rest = text.slice(from);
      if (rest.length > limits.lineBytesMax) throw refuseList(path);
    },
    end(): void {
      pass(rest);
    },
  };
}

/** The error for a single object that is too long to search, or that has several lists of records. */
function refuseList(path: string): SystemError {
  const python = 'in Python pandas.read_json("FILE").to_csv("data.csv", index=False)';
  const next = `write its rows: ${python}, or jq -c ".NAME[]" FILE > data.jsonl`;
  return refuse(path, { what: 'one JSON object, not a list of rows', next });
}

function parse(path: string, found: Found, text = found.text): object {
  try {
    return JSON.parse(readable(text)) as object;
  } catch {
    throw refuseRecord(path, found);
  }
}

async function* textsOf({ path, pieces }: JsonText): AsyncGenerator<Found> {
  const cutter = createCutter(path);
  for await (const piece of pieces()) yield* cutter.push(piece);
  cutter.end();
}

function cellsOf(record: object, between?: string): Fill {
  return (put) => {
    if (Array.isArray(record)) record.forEach((cell, i) => put(String(i), cell as Cell));
    else flatten('', record, put, between);
  };
}

/** Like `cellsOf`, but strips the markers that json-text.ts adds to integer keys. */
function unmarkedCellsOf(record: object, between?: string): Fill {
  const fill = cellsOf(record, between);
  return (put) =>
    fill((column, cell) => {
      put(withoutMarks(column), typeof cell === 'string' ? withoutMarks(cell) : cell);
    });
}

/** Finds the rows if the whole file is a single JSON object; undefined if it has one record per row. */
async function insideOf(json: JsonText): Promise<Inside | undefined> {
  let only: Found | undefined;
  for await (const found of textsOf(json)) {
    if (only !== undefined) return undefined;
    only = found;
  }
  if (only === undefined || !only.text.startsWith('{')) return undefined;
  const text = movesKeys(only.text) ? withMarks(only.text) : only.text;
  const inside = rowsInside(parse(json.path, only, text) as Readonly<Record<string, unknown>>);
  if (inside === 'several') throw refuseList(json.path);
  return inside;
}

/** Reads the records. `names` is undefined if they are arrays. @throws ERR_DATA if there are no records */
export async function readRecords(json: JsonText) {
  const { path, between } = json;
  const inside = await insideOf(json);
  /** Yields each record with its cells. `keepsPlaces`: preserve the order of integer keys, which is slower. */
  async function* records(keepsPlaces: boolean): AsyncGenerator<readonly [object, Fill]> {
    for (const record of inside?.records ?? []) yield [record, unmarkedCellsOf(record, between)];
    for await (const found of inside ? [] : textsOf(json)) {
      const isMarked = keepsPlaces && movesKeys(found.text);
      const record = parse(path, found, isMarked ? withMarks(found.text) : found.text);
      yield [record, (isMarked ? unmarkedCellsOf : cellsOf)(record, between)];
    }
  }
  // The file is read twice: a key may first appear in the last record.
  const seen = createColumns(path);
  let [count, lists] = [0, 0];
  for await (const [record, fill] of records(true)) {
    seen.see(fill);
    count += 1;
    if (Array.isArray(record)) lists += 1;
  }
  if (count === 0 && !inside)
    throw new SystemError('ERR_DATA', `${path}:1:1: the file has no records`);
  const named = inside ? lists < count : lists === 0;
  const columns = seen.end();
  const from = withoutMarks(inside?.at ?? '');
  const place =
    from === '' ? [] : [{ text: `${path}: read from the list "${from}"`, doubt: false }];
  return {
    names: named ? columns.names : undefined,
    notes: [...place, ...(named ? lastColumnNotes(path, columns) : [])],
    async *rows() {
      for await (const [, fill] of records(false)) yield columns.row(fill);
    },
  };
}
