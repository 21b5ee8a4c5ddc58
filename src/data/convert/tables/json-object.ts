// Finds the rows inside a single JSON object, as written by web APIs and pandas:
//
//   {"count": 2, "results": [{…}, {…}]}                 a list of records, under any key
//   {"age": {"0": 34, "1": 51}, "city": {…}}            one column per key: the default of pandas
//   {"age": [34, 51], "city": ["Paris", "Oslo"]}        the same as lists
//   {"0": {"age": 34, "city": "Paris"}, "1": {…}}       one record per key
//   {"columns": ["age"], "data": [[34], [51]]}          names and rows apart
import { markIntegerKey, stripKeyMarks } from './json-text.ts';

type Fields = Readonly<Record<string, unknown>>;

export type NestedRecords = {
  readonly records: readonly object[];
  /** Key of the records, unless the whole object is the table. */
  readonly at?: string;
};

/** Maximum nesting depth searched for a list. */
const DEPTH = 4;

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const isRecords = (value: unknown): value is readonly object[] =>
  Array.isArray(value) &&
  value.length > 0 &&
  value.every((item) => typeof item === 'object' && item !== null);

/** Finds the lists of records in an object, at the shallowest level that has any. */
function findRecordLists(object: Fields): NestedRecords[] {
  let level: (readonly [string, Fields])[] = [['', object]];
  for (let depth = 0; depth < DEPTH && level.length > 0; depth++) {
    const entries = level.flatMap(([above, fields]) =>
      Object.entries(fields).map(([name, value]) => [above + name, value] as const),
    );
    const lists = entries.flatMap(([at, value]) =>
      isRecords(value) ? [{ records: value, at }] : [],
    );
    if (lists.length > 0) return lists;
    level = entries.flatMap(([at, value]) => (isFields(value) ? [[`${at}.`, value] as const] : []));
  }
  return [];
}

/** True if the values of an object are of one kind, like the cells of a column. */
function isColumn(values: Fields): boolean {
  const kinds = Object.values(values).flatMap((value) => (value === null ? [] : [typeof value]));
  return new Set(kinds).size < 2;
}

const areNumbers = (names: readonly string[]) =>
  names.every((name) => /^\d+$/.test(stripKeyMarks(name)));

/** True if the objects are columns keyed by row, rather than rows keyed by column. */
function areColumnObjects(fields: readonly (readonly [string, Fields])[]): boolean {
  const rows = new Set(fields.flatMap(([, cells]) => Object.keys(cells)));
  if (areNumbers([...rows])) return true;
  if (areNumbers(fields.map(([name]) => name))) return false;
  return rows.size >= fields.length && fields.every(([, cells]) => isColumn(cells));
}

/** Transposes named columns into records. */
function fromColumns(columns: readonly (readonly [string, Fields])[]): object[] {
  const rows = new Map<string, Record<string, unknown>>();
  for (const [name, cells] of columns) {
    for (const [row, cell] of Object.entries(cells)) {
      const record = rows.get(row) ?? {};
      record[name] = cell;
      rows.set(row, record);
    }
  }
  return [...rows.values()];
}

/** True for the only row of a part: a scalar and its lists of objects are columns of the table. */
export function isKnownRecord(object: Fields, isKnown: (name: string) => boolean): boolean {
  const scalars = Object.keys(object).filter((name) => typeof object[name] !== 'object');
  return scalars.some(isKnown) && findRecordLists(object).every(({ at }) => isKnown(at!));
}

/** Finds the rows in an object. Returns 'several' if the list is ambiguous, undefined if the object is one record. */
export function findNestedRows(object: Fields): NestedRecords | 'several' | undefined {
  const { columns, data } = object;
  if (Array.isArray(columns) && isRecords(data) && data.every(Array.isArray)) {
    const records = data.map((row) =>
      Object.fromEntries(
        columns.map((name, i) => [markIntegerKey(String(name)), (row as unknown[])[i]]),
      ),
    );
    return { records };
  }
  const lists = findRecordLists(object);
  if (lists.length > 0) return lists.length === 1 ? lists[0] : 'several';
  const entries = Object.entries(object);
  const isNested = entries.every(([, value]) => typeof value === 'object' && value !== null);
  if (entries.length === 0 || !isNested) return undefined;
  const fields = entries.map(([name, value]) => [name, { ...(value as object) }] as const);
  const areLists = entries.every(([, value]) => Array.isArray(value));
  const areColumns = areLists || areColumnObjects(fields);
  return { records: areColumns ? fromColumns(fields) : fields.map(([, record]) => record) };
}
