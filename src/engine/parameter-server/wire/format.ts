// The payload format in which hosts send rows of tables to each other. It is a sequence of little-endian sections, each
// padded to 16 bytes:
//
//   header   { u16 table, u8 kind, u8 encoding, u32 first, u32 count, u32 bytes of the body }
//   range    values of the rows first … first + count − 1, `columns` each
//   rows     count row numbers (i32), then their values; first is 0
//   entries  count row numbers, count entry counts, then the columns (i32) of all entries,
//            ascending within a row, and their values; first is the number of entries
//   part     one column number (i32), then count values from there on, of row `first`
//
// A value takes 4 bytes (f32 or i32, like its table), or 2 bytes if the encoding is f16 or bf16.
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import type { TablePlan, RowRange } from '../types.ts';

export const HEADER_BYTES = 16;
/** Bytes of a section's header, padding, and other parts that are not values. */
export const SLACK_BYTES = 64;
export const sectionKind = { range: 0, rows: 1, entries: 2, part: 3 } as const;

/** Encodings of values. f16 and bf16 are for f32 tables; integers are always exact. */
export const encodings = { full: 0, f16: 1, bf16: 2 } as const;
export type Encoding = keyof typeof encodings;

export const padded = (bytes: number): number => Math.ceil(bytes / 16) * 16;

/** Bytes of one value. */
export const valueBytes = (encoding: number): number => (encoding === encodings.full ? 4 : 2);

export type Section = {
  readonly table: number;
  readonly kind: number;
  readonly encoding: number;
  readonly first: number;
  readonly count: number;
  /** Offset of the body in its payload. */
  readonly body: number;
  readonly bodyBytes: number;
};

function readSection(view: DataView, at: number): Section {
  return {
    table: view.getUint16(at, true),
    kind: view.getUint8(at + 2),
    encoding: view.getUint8(at + 3),
    first: view.getUint32(at + 4, true),
    count: view.getUint32(at + 8, true),
    body: at + HEADER_BYTES,
    bodyBytes: view.getUint32(at + 12, true),
  };
}

export const toDataView = (payload: Uint8Array): DataView =>
  new DataView(payload.buffer, payload.byteOffset, payload.byteLength);

export function parseSections(payload: Uint8Array): Section[] {
  const view = toDataView(payload);
  const sections: Section[] = [];
  for (let at = 0; at < payload.byteLength;) {
    const section = readSection(view, at);
    sections.push(section);
    at = section.body + padded(section.bodyBytes);
  }
  return sections;
}

/** Two sizes of a section's body: the bytes of its keys (row and column numbers), and the count of its values. */
function measureKeysAndValues({ kind, first, count }: Section, columns: number) {
  if (kind === sectionKind.entries) return { keyBytes: 8 * count + 4 * first, values: first };
  if (kind === sectionKind.part) return { keyBytes: 4, values: count };
  return { keyBytes: kind === sectionKind.rows ? 4 * count : 0, values: count * columns };
}

/** Sizes of a section's body: the bytes of its keys, the number of its values, and its total bytes. */
export function measureBody(section: Section, columns: number) {
  const { keyBytes, values } = measureKeysAndValues(section, columns);
  return { keyBytes, values, bytes: keyBytes + values * valueBytes(section.encoding) };
}

type SectionCheck = {
  readonly view: DataView;
  readonly section: Section;
  readonly table: TablePlan;
  readonly allowed: RowRange;
};

function findRowProblem({ view, section, allowed }: SectionCheck): string | undefined {
  for (let i = 0; i < section.count; i++) {
    const row = view.getInt32(section.body + 4 * i, true);
    if (row < allowed.first || row >= allowed.last) return `row ${row}`;
  }
  return undefined;
}

function findEntryProblem(check: SectionCheck): string | undefined {
  const { view, section, table } = check;
  const { body, count, first } = section;
  let at = body + 8 * count;
  const end = at + 4 * first;
  for (let i = 0; i < count; i++) {
    const entries = view.getUint32(body + 4 * (count + i), true);
    if (entries > (end - at) / 4) return `more entries than the ${first} of its header`;
    let previous = -1;
    for (const stop = at + 4 * entries; at < stop; at += 4) {
      const column = view.getInt32(at, true);
      if (column <= previous) return `column ${column} after ${previous}`;
      previous = column;
    }
    if (previous >= table.columns) return `column ${previous} of ${table.columns}`;
  }
  return at === end ? undefined : `fewer entries than the ${first} of its header`;
}

function findSectionProblem(check: SectionCheck): string | undefined {
  const { view, section, table, allowed } = check;
  const { kind, encoding, first, count, bodyBytes } = section;
  if (kind > sectionKind.part) return `kind ${kind}`;
  if (encoding > encodings.bf16) return `encoding ${encoding}`;
  if (encoding !== encodings.full && table.type === 'i32') return 'rounded integers';
  if (table.layout === 'sparse' && kind !== sectionKind.entries) return 'dense rows of it';
  if (count === 0) return 'no rows';
  const expectedBytes = measureBody(section, table.columns).bytes;
  if (bodyBytes !== expectedBytes) return `${bodyBytes} bytes where ${expectedBytes} belong`;
  const isPart = kind === sectionKind.part;
  if (kind === sectionKind.range || isPart) {
    const last = first + (isPart ? 1 : count);
    const fits = first >= allowed.first && last <= allowed.last;
    if (!fits) return `rows ${first} to ${last - 1}`;
  } else {
    const problem = findRowProblem(check);
    if (problem !== undefined) return problem;
  }
  if (kind === sectionKind.entries) return findEntryProblem(check);
  if (!isPart) return first === 0 || kind === sectionKind.range ? undefined : `first ${first}`;
  const column = view.getUint32(section.body, true);
  return column + count <= table.columns ? undefined : `column ${column + count - 1}`;
}

/**
 * Validates a payload from the network. Returns an error, or undefined if every section lies within the payload and
 * names only rows of `allowedRows` (default: all rows) and columns of its table.
 */
export function checkPayload(
  payload: Uint8Array,
  tables: readonly TablePlan[],
  allowedRows: (table: TablePlan) => RowRange = (table) => ({ first: 0, last: table.rows }),
): SystemError | undefined {
  const createError = (at: number, actual: string): SystemError => {
    const rule = 'a payload holds whole sections that name rows of the run’s tables';
    const remedy = 'run the same version, command and options on every host';
    return new SystemError('ERR_DATA', `${rule}, got ${actual} at byte ${at}; ${remedy}`);
  };
  const { byteLength } = payload;
  if (byteLength > limits.wireBytesMax || byteLength % 16 !== 0) {
    return createError(0, `${byteLength} bytes`);
  }
  const view = toDataView(payload);
  for (let at = 0; at < byteLength;) {
    const section = readSection(view, at);
    const end = section.body + padded(section.bodyBytes);
    if (end > byteLength) return createError(at, `a body of ${section.bodyBytes} bytes`);
    const table = tables[section.table];
    if (table === undefined) return createError(at, `table ${section.table} of ${tables.length}`);
    const problem = findSectionProblem({ view, section, table, allowed: allowedRows(table) });
    if (problem !== undefined) return createError(at, `table "${table.name}", ${problem}`);
    at = end;
  }
  return undefined;
}
