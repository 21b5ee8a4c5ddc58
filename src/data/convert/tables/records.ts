// Reads JSON records as the rows of a table. The records are concatenated, as in JSON lines, or in an array. A record
// is an object keyed by column, or an array of cells. Uses no Node APIs, because web pages run it too.
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { quoteExcerpt, positionedError } from '../../parse/codes.ts';
import { createAbsenceTracker } from './absent-keys.ts';
import type { Cell } from './cells.ts';
import type { RecordVisitor } from './columns.ts';
import { decodeExtendedJson } from '../../cells/extended-json.ts';
import { checkSparsity } from '../../cells/sparse-keys.ts';
import { findNestedRows, isKnownRecord, type NestedRecords } from './json-object.ts';
import {
  formatMarkedJson,
  JSON_COMMENTS,
  reordersKeys,
  sanitizeJsonNumbers,
  markIntegerKeys,
  stripKeyMarks,
} from './json-text.ts';
import { flattenValue, mergeColumns, warnOfAmbiguousLabel, type FlatteningRules } from './rows.ts';
import { createRunCollector } from '../record-lines.ts';

/** A JSON source. Each call of `readChunks` starts from the beginning, because the text is read more than once. */
type JsonSource = FlatteningRules & {
  readonly path: string;
  readonly readChunks: () => AsyncIterable<string> | Iterable<string>;
  /** Applied to the strings that stand for long integers, and for the dates of Extended JSON. */
  readonly mark?: (text: string) => string;
};

/** The text of a record, and the line it starts on. */
type RecordText = { readonly text: string; readonly line: number };

function invalidRecordError(path: string, { text, line }: RecordText): SystemError {
  const rule = 'a record must be a JSON object, or a list of cells';
  return positionedError(path, line, 1, rule, quoteExcerpt(text.trim()));
}

/** The error for a value that is nested too deeply. `text`: the record up to that value. */
function nestingError(path: string, { text, line }: RecordText): SystemError {
  const [last = '', ...above] = text.split('\n').reverse();
  const rule = `a record can be nested at most ${limits.nestingMax} levels deep; flatten it`;
  const actual = `a value at level ${limits.nestingMax + 1}`;
  const column = new TextEncoder().encode(last).length + 1;
  return positionedError(path, line + above.length, column, rule, actual);
}

/** Index after the closing quote of the string whose content starts at `at`; −1 if it is unclosed. */
function findStringEnd(text: string, at: number): number {
  for (let end = text.indexOf('"', at); end >= 0; end = text.indexOf('"', end + 1)) {
    let slashes = 0;
    while (text[end - 1 - slashes] === '\\') slashes += 1;
    if (slashes % 2 === 0) return end + 1;
  }
  return -1;
}

const countLineFeeds = (text: string) => (text.includes('\n') ? text.split('\n').length - 1 : 0);

/** Splits chunked text into records. */
function createRecordSplitter(path: string) {
  let rest = '';
  /** The length of `rest` when it was last searched. */
  let searched = 0;
  let line = 1;
  /** `listed`: the records are in a top-level array. `open`: we are inside that array. */
  let listed: boolean | undefined;
  let open = false;
  const skipGap = (gap: string) => {
    // Backticks are allowed for the closing Markdown code fence.
    if (!/^[\s,`]*$/.test(gap)) throw invalidRecordError(path, { text: gap, line });
    line += countLineFeeds(gap);
  };
  return {
    *push(chunk: string, isLast = false): Generator<RecordText> {
      let text = (rest += chunk);
      // A search starts at the record's beginning. Waiting until the text has doubled keeps the time linear.
      if (!isLast && text.length < Math.min(2 * searched, limits.jsonRecordBytes)) return;
      if (listed === undefined) {
        const above = JSON_COMMENTS.exec(text)?.[0] ?? '';
        line += countLineFeeds(above);
        text = text.slice(above.length);
      }
      listed ??= /^\s*\[\s*[[{\]]/.test(text);
      const marks = /["{}[\]]/g;
      let depth = 0;
      let from = 0;
      // Unlike `exec`, `test` allocates nothing.
      while (marks.test(text)) {
        const at = marks.lastIndex - 1;
        const mark = text[at];
        if (mark === '"' && depth > 0) {
          const end = findStringEnd(text, at + 1);
          if (end < 0) break;
          marks.lastIndex = end;
          continue;
        }
        const opens = mark === '{' || mark === '[';
        if (depth === 0) {
          skipGap(text.slice(from, at));
          from = at;
          if (listed && mark === (open ? ']' : '[')) {
            open = !open;
            from = at + 1;
            continue;
          }
          if (!opens) throw invalidRecordError(path, { text: text.slice(at, at + 50), line });
        }
        depth += opens ? 1 : -1;
        if (depth > limits.nestingMax)
          throw nestingError(path, { text: text.slice(from, at), line });
        if (depth > 0) continue;
        const record = text.slice(from, at + 1);
        yield { text: record, line };
        line += countLineFeeds(record);
        from = at + 1;
      }
      rest = text.slice(from);
      searched = rest.length;
      if (searched > limits.jsonRecordBytes) throw longRecordError(path, line);
    },
    end(): void {
      skipGap(rest);
      const rule = 'a list of records must end with ]; the file may be truncated';
      if (open) throw positionedError(path, line, 1, rule, 'the end of the file');
    },
  };
}

function suggestRows(path: string): string {
  const python = `in Python pandas.read_json(${JSON.stringify(path)}).to_csv("data.csv", index=False)`;
  return `write its rows: ${python}, or jq -c ".NAME[]" FILE > data.jsonl`;
}

function longRecordError(path: string, line: number): SystemError {
  const rule = `a JSON object can have at most ${limits.jsonRecordBytes / 2 ** 20} MiB, and this one has more`;
  return new SystemError('ERR_LIMIT', `${path}:${line}: ${rule}; ${suggestRows(path)}`);
}

/** The error for a single object that has several lists of records. */
function notRowsError(path: string): SystemError {
  const rule = 'this is one JSON object, not a list of rows';
  return new SystemError('ERR_DATA', `${path}: ${rule}; ${suggestRows(path)}`);
}

function parse(
  { path, keepsWrappers = false, mark = String }: JsonSource,
  source: RecordText,
  text = source.text,
): object {
  try {
    const record = JSON.parse(sanitizeJsonNumbers(text, mark)) as object;
    return keepsWrappers || !text.includes('"$') ? record : decodeExtendedJson(record, mark);
  } catch {
    throw invalidRecordError(path, source);
  }
}

async function* readRecordTexts({ path, readChunks }: JsonSource): AsyncGenerator<RecordText> {
  const splitter = createRecordSplitter(path);
  for await (const chunk of readChunks()) yield* splitter.push(chunk);
  yield* splitter.push('', true);
  splitter.end();
}

function visitCells(record: object, rules: FlatteningRules): RecordVisitor {
  return (put) => {
    if (Array.isArray(record)) record.forEach((cell, i) => put(String(i), cell as Cell));
    else flattenValue('', record, put, rules);
  };
}

/** Like `visitCells`, but strips the markers that json-text.ts adds to integer keys. */
function visitUnmarkedCells(record: object, rules: FlatteningRules): RecordVisitor {
  const fill = visitCells(record, rules);
  return (put) =>
    fill((column, cell) => {
      put(stripKeyMarks(column), typeof cell === 'string' ? stripKeyMarks(cell) : cell);
    });
}

/** Finds the rows if the whole file is a single JSON object; undefined if it has one record per row. */
async function findNestedRecords(json: JsonSource): Promise<NestedRecords | undefined> {
  // In JSON Lines, a single line is a single row.
  if (/\.(jsonl|ndjson)(\.\w+)?$/i.test(json.path)) return undefined;
  let only: RecordText | undefined;
  for await (const source of readRecordTexts(json)) {
    if (only !== undefined) return undefined;
    only = source;
  }
  if (only === undefined || !only.text.startsWith('{')) return undefined;
  const text = reordersKeys(only.text) ? markIntegerKeys(only.text) : only.text;
  const object = parse(json, only, text) as Readonly<Record<string, unknown>>;
  if (isKnownRecord(object, (name) => json.isListCell?.(name, []) === true)) return undefined;
  const nested = findNestedRows(object);
  if (nested === 'several') throw notRowsError(json.path);
  return nested;
}

/** Adds the names of the empty lists and objects in a value. */
function addHollowNames(names: Set<string>, value: unknown, name = ''): void {
  if (typeof value !== 'object' || value === null || names.size >= limits.keysMax) return;
  const members = Object.entries(value);
  if (members.length === 0 && name !== '') names.add(stripKeyMarks(name));
  for (const [key, member] of Array.isArray(value) ? [] : members)
    addHollowNames(names, member, name === '' ? key : `${name}.${key}`);
}

/** Reads the records. `names` is undefined if they are arrays. @throws ERR_DATA if there are no records */
export async function readRecords(json: JsonSource) {
  const { path } = json;
  const nested = await findNestedRecords(json);
  /** Yields each record with its cells. `keepsKeyOrder`: preserve the order of integer keys, which is slower. */
  async function* records(
    rules: FlatteningRules,
    keepsKeyOrder: boolean,
  ): AsyncGenerator<readonly [object, RecordVisitor, line: number, text?: string]> {
    for (const record of nested?.records ?? [])
      yield [record, visitUnmarkedCells(record, rules), 1];
    for await (const source of nested ? [] : readRecordTexts(json)) {
      const isMarked = keepsKeyOrder && reordersKeys(source.text);
      const record = parse(json, source, isMarked ? markIntegerKeys(source.text) : source.text);
      yield [
        record,
        (isMarked ? visitUnmarkedCells : visitCells)(record, rules),
        source.line,
        source.text,
      ];
    }
  }
  // The file is read twice: a key may first appear in the last record.
  let [count, lists, starts] = [0, 0, createRunCollector()];
  const { columns, rules } = await mergeColumns(path, json, async (tried, add) => {
    [count, lists, starts] = [0, 0, createRunCollector()];
    for await (const [record, fill, line] of records(tried, true)) {
      add(fill);
      starts.add(line);
      count += 1;
      if (Array.isArray(record)) lists += 1;
    }
  });
  if (count === 0 && !nested)
    throw new SystemError('ERR_DATA', `${path}:1:1: the file has no records`);
  if (json.keys?.isExclusive !== true) checkSparsity(path, columns.size, columns.names);
  const named = nested ? lists < count : lists === 0;
  const absence = named ? createAbsenceTracker(columns.names, json.keys) : undefined;
  const from = stripKeyMarks(nested?.at ?? '');
  const sourceNotes =
    from === '' ? [] : [{ text: `${path}: read from the list "${from}"`, doubt: false }];
  return {
    names: named ? columns.names : undefined,
    // Records without any key are written as one unnamed column.
    emptyColumns: columns.names.length === 0 ? [''] : columns.emptyColumns,
    cellTypes: columns.cellTypes,
    recordLines: { first: named ? 2 : 1, runs: starts.listRuns() },
    notes: [...sourceNotes, ...(named ? warnOfAmbiguousLabel(path, columns) : [])],
    /** Complete once `rows` has ended. */
    describeAbsence: () => absence?.end(),
    /** `save` gets each record as a line of JSON, and `hollowNames` its keys that have no column. */
    async *rows(saving?: {
      readonly save: (text: string) => void;
      readonly hollowNames: Set<string>;
    }) {
      for (const name of columns.omitted) saving?.hollowNames.add(stripKeyMarks(name));
      for await (const [record, fill, , text] of records(rules, false)) {
        if (saving) {
          const line = text?.replace(/[\r\n]\s*/g, '') ?? formatMarkedJson(record);
          if (/\[\s*\]|\{\s*\}/.test(line)) addHollowNames(saving.hollowNames, record);
          saving.save(`${line}\n`);
        }
        const cells = columns.row(fill);
        absence?.add(record, fill, cells);
        yield cells;
      }
    },
  };
}
