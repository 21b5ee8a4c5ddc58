// Typed columns as kernels read them. `table_split` (split.ts) fills them from lines of text, and
// src/data/parse/stage.ts from Parquet, NumPy or a program's batches. profile.ts and encode.ts read nothing else.
//
//   cells     an f64 per row: a number or a date (days since 1970), or a NaN whose low 32 bits are the index of an entry
//   entries   the dictionary: u32 start and u32 end of each trimmed text, in order of first use. A missing cell is the
//             empty text, or a marker such as NA. Texts may repeat, and only entry 0 may be unused.
//   spellings a byte per row, for numbers from text: the bits of `classifySpelling`
import { trimCellEnd, trimCellStart, trimmedEnd } from './cells';
import { digitAfterZero } from './number';
import { sumLanes } from './pairs';

@binding export const COLUMN_BYTES: usize = 32;
/** Types of values. A column whose type is 0 has only texts. INSTANTS are dates in UTC. */
@binding export const NUMBER_VALUES: i32 = 1, DATE_VALUES: i32 = 2, INSTANT_VALUES: i32 = 3;
export const TEXT_CELL: u64 = 0x7ff8000000000000;

@binding
@unmanaged
export class StagedColumn {
  cells: u32;
  entries: u32;
  entryCount: i32;
  valueType: i32;
  /** 0: none. */
  spellings: u32;
  /** For `table_split`: the bits of the values that the column may still take. */
  allowed: i32;
}

@inline
export function columnAt(at: usize): StagedColumn {
  return changetype<StagedColumn>(at);
}

@inline
export function loadCells(column: usize): usize {
  return columnAt(column).cells;
}

@inline
export function countEntries(column: usize): i32 {
  return columnAt(column).entryCount;
}

@inline
export function loadValueType(column: usize): i32 {
  return columnAt(column).valueType;
}

/** Address of entry number `code`. */
@inline
export function locateEntry(column: usize, code: u32): usize {
  return <usize>columnAt(column).entries + (<usize>code << 3);
}

/** Address of the entry in a row that has a text. */
@inline
export function locateRowEntry(column: usize, row: i32): usize {
  return locateEntry(column, load<u32>(loadCells(column) + (<usize>row << 3)));
}

/** The line of a row. `lines`: an i32 per row, or 0 if each row is a line. */
@inline
export function findLine(lines: usize, row: i32): i32 {
  return lines == 0 ? row : load<i32>(lines + (<usize>row << 2));
}

/** 01234 suggests a code. In 1.234 the point may separate thousands. 5e-4 has no point, although it is a fraction. */
export const LEADING_ZERO: i32 = 1, GROUPED_DIGITS: i32 = 2, NO_POINT: i32 = 4;

function hasPoint(at: usize, end: usize): bool {
  while (at < end && load<u8>(at) != 46) at++;
  return at < end;
}

/** How the plain number [at, end) is written. `isShort`: it is known to have no exponent. */
@inline
export function classifySpelling(at: usize, end: usize, isShort: bool): i32 {
  const first = at + usize(load<u8>(at) < 48);
  // Not 1.23, 0.125 or 1234.567.
  const isGrouped = i32(end - first - 5 <= 2) & i32(load<u8>(end - 4) == 46) & i32(load<u8>(first) != 48);
  const hasZero = i32(digitAfterZero(at) <= 9) & i32(at + 1 < end);
  return hasZero | (isGrouped << 1) | (isShort || hasPoint(at, end) ? 0 : NO_POINT);
}

/** Turns two values into cells: see column_from_values. */
@inline
function toCells(values: v128, areDates: i32, isValid: v128): v128 {
  let cells = f64x2.add(values, f64x2.splat(0));
  if (areDates != 0) {
    // The same operations as for the text of a date (dates.ts), so that both are bit-identical.
    const dayMs = f64x2.splat(86400000), days = f64x2.floor(f64x2.div(values, dayMs));
    cells = f64x2.add(days, f64x2.div(f64x2.sub(values, f64x2.mul(days, dayMs)), dayMs));
  }
  return v128.bitselect(cells, i64x2.splat(TEXT_CELL), isValid);
}

/**
 * Turns n f64 values into cells, in place: values that are not finite become entry 0, and −0 becomes 0. With
 * areDates = 1, milliseconds become days. Returns the number of missing values.
 */
export function column_from_values(n: i32, areDates: i32, x: usize): i32 {
  // The limit of dates is that of JavaScript. Databases write "infinity" as a date beyond it.
  const limit = f64x2.splat(areDates != 0 ? 8.64e15 : f64.MAX_VALUE);
  // A valid value adds −1.
  let missing = i64x2(n, 0);
  for (const end = x + (<usize>(n & ~1) << 3); x < end; x += 16) {
    const values = v128.load(x), isValid = f64x2.le(f64x2.abs(values), limit);
    v128.store(x, toCells(values, areDates, isValid));
    missing = i64x2.add(missing, isValid);
  }
  const count = sumLanes(missing);
  if ((n & 1) == 0) return count;
  const last = v128.load64_zero(x), isValid = f64x2.le(f64x2.abs(last), limit);
  v128.store64_lane(x, toCells(last, areDates, isValid), 0);
  return count + i32x4.extract_lane(isValid, 0);
}

/**
 * Turns n rows of a row-major matrix x into columns of numbers. `size`: bytes of a value, 4 or 8. Fields whose byte in
 * `selected` is 0 are skipped.
 *
 *   lines   the rows of x to take: see findLine
 *   empty   an entry with the empty text, which is the dictionary of all these columns
 *   cells   8 n bytes for each selected field, rounded up to 16
 */
export function columns_from_matrix(
  n: i32, fields: i32, size: i32, x: usize, lines: usize, selected: usize, empty: usize, columns: usize, cells: usize,
): void {
  const rowBytes = <usize>(fields * size);
  for (const end = selected + <usize>fields; selected < end; selected++, x += <usize>size, columns += COLUMN_BYTES) {
    if (load<u8>(selected) == 0) continue;
    for (let row = 0; row < n; row++) {
      const at = x + <usize>findLine(lines, row) * rowBytes;
      store<f64>(cells + (<usize>row << 3), size == 4 ? <f64>load<f32>(at) : load<f64>(at));
    }
    const entries = i32(column_from_values(n, 0, cells) > 0);
    v128.store(columns, i32x4(<i32>cells, <i32>empty, entries, NUMBER_VALUES));
    store<u32>(columns, 0, 16);
    cells += <usize>(n + 1 & -2) << 3;
  }
}

/**
 * Turns n dictionary codes (i32) into cells, with entries from 1 on in order of first use. Returns the number of these
 * entries, whose codes replace the first codes. The code −1 gives entry 0, or with hasValues = 1 keeps its cell.
 *
 *   slots   a hash table of {code + 2, entry}: 8 · slotCount bytes, a power of two above the distinct codes
 */
export function column_from_codes(n: i32, hasValues: i32, codes: usize, slotCount: i32, slots: usize, cells: usize): i32 {
  const mask = <u32>slotCount - 1, kept = <u32>hasValues;
  let used = 0;
  memory.fill(slots, 0, <usize>slotCount << 3);
  store<u32>(slots, 1, 8);
  for (let at = codes, end = codes + (<usize>n << 2); at < end; at += 4, cells += 8) {
    const key = load<u32>(at) + 2;
    let slot = slots + (<usize>(key & mask) << 3);
    for (let probe = key; load<u32>(slot) != key; slot = slots + (<usize>(probe & mask) << 3)) {
      if (load<u32>(slot) != 0) {
        probe += key * 0x9e3779b1 >> 12 | 1;
        continue;
      }
      store<u32>(codes + (<usize>(used++) << 2), key - 2);
      store<u32>(slot, key);
      store<i32>(slot, used, 4);
    }
    if (key != kept) store<u64>(cells, TEXT_CELL | <u64>load<u32>(slot, 4));
  }
  return used;
}

/** Trims the blanks around the texts of n entries. */
export function column_trim(n: i32, entries: usize): void {
  for (let entry = entries, last = entries + (<usize>n << 3); entry < last; entry += 8) {
    let at: usize = load<u32>(entry), end = trimmedEnd(at, load<u32>(entry, 4));
    while (at < end && load<u8>(at) <= 32) at++;
    if (at < end) {
      end = trimCellEnd(at, end);
      at = trimCellStart(at, end);
    }
    store<u32>(entry, <u32>at);
    store<u32>(entry, <u32>end, 4);
  }
}
