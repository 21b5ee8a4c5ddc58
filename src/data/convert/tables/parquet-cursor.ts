// Reads ranges of rows from the pages of a Parquet leaf. parquet-schema.ts explains entries and their levels.
import { concatArrays } from '../../../base/concat.ts';
import { sumBy } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import type { AllocateArray } from '../../columns/buffers.ts';
import { concatColumns, sliceColumn, type SimpleColumn } from '../../columns/transform.ts';
import {
  readPages,
  UNMATCHED_PAGES,
  type ColumnChunk,
  type Entries,
  type Page,
} from './parquet-pages.ts';
import type { SchemaNode } from './parquet-schema.ts';

/** The entries [first, last), which are whole rows. In a list, `starts` has the first entry of each row. */
export type LeafRows = Range & { readonly entries: Entries; readonly starts: Int32Array };

/** Reads ascending ranges of rows. It returns a part for each page, which avoids a copy. */
export type LeafCursor = (rows: Range) => readonly LeafRows[];

/** Some rows of a row group. */
export type LeafBatch = {
  readonly rows: number;
  readonly allocate: AllocateArray;
  readLeaf(leaf: SchemaNode): readonly LeafRows[];
};

export const joinValues = (parts: readonly LeafRows[]): SimpleColumn =>
  concatColumns(
    parts.map(({ entries, first, last }) => sliceColumn(entries.values(), first, last)),
  );

export function joinRows(parts: readonly LeafRows[]): LeafRows {
  if (parts.length === 1) return parts[0]!;
  const starts = new Int32Array(sumBy(parts, (part) => part.starts.length));
  let [row, count] = [0, 0];
  for (const part of parts) {
    for (const start of part.starts) starts[row++] = count + start - part.first;
    count += part.last - part.first;
  }
  const joinLevels = (kind: 'definitions' | 'repetitions') => () =>
    concatArrays(
      parts.map(({ entries, first, last }) => entries[kind]().subarray(first, last)),
      Int32Array,
    );
  const entries = {
    values: () => joinValues(parts),
    definitions: joinLevels('definitions'),
    repetitions: joinLevels('repetitions'),
  };
  return { first: 0, last: count, starts, entries };
}

const NO_STARTS = new Int32Array(0);

function selectRows(page: Page, rows: Range): LeafRows {
  const first = Math.max(rows.first - page.first, 0);
  const last = Math.min(rows.last, page.last) - page.first;
  const { entries, starts, count } = page;
  if (starts === undefined) return { entries, first, last, starts: NO_STARTS };
  return {
    entries,
    first: rows.first < page.first ? 0 : starts[first]!,
    last: starts[last] ?? count,
    starts: starts.subarray(first, last),
  };
}

/** The cursor for a column chunk's rows before `rowsMax`. It throws a RangeError for a damaged page. */
export function createLeafCursor(chunk: ColumnChunk, rowsMax: number): LeafCursor {
  const pages = readPages(chunk, rowsMax);
  let page: Page | void;
  return (rows) => {
    const parts: LeafRows[] = [];
    let [end, hasSplitRow] = [0, false];
    for (page ??= pages.next().value; page !== undefined; page = pages.next().value) {
      end = page.last;
      if (end <= rows.first) continue;
      const part = selectRows(page, rows);
      if (part.first < part.last) {
        parts.push(part);
        hasSplitRow ||= page.starts !== undefined && part.starts[0] !== part.first;
      }
      // The last list of a page may continue on the next one.
      if (end > rows.last || (end === rows.last && page.starts === undefined)) break;
    }
    if (end < rows.last) throw new RangeError(UNMATCHED_PAGES);
    return hasSplitRow ? [joinRows(parts)] : parts;
  };
}
