// Accumulates the deltas for rows of other hosts from the logs of this host's workers, and takes them out for sending:
// either all, or the most important ones. The accumulator is a separate table next to the cache.
import { concatArrays } from '../../../base/concat.ts';
import { assert } from '../../../base/assert.ts';
import { shuffle, type Prng } from '../../../base/prng.ts';
import { rows_importance } from '../../memory/bindings/wire/rows.ts';
import { recordKind, type DeltaRecord } from '../delta-log.ts';
import { locateSparseRow } from '../sparse-rows.ts';
import type { TablePlan, FoldContext, RowRange } from '../types.ts';
import { addSection, stageSection } from './apply.ts';
import { encodings, parseSections, sectionKind, valueBytes, type Encoding } from './format.ts';
import { packList, packRowIds, type PackSource } from './pack-rows.ts';
import { listRows, createPayloadWriter, getStaging, type PayloadWriter } from './writer.ts';

/** Marks the rows that a record changes. `marks`: a u8 for each row of the table. */
export function markRecordRows(
  ctx: FoldContext,
  { rowBytes }: TablePlan,
  { kind, first, count, keys, values }: DeltaRecord,
  marks: number,
): void {
  if (kind === recordKind.range) ctx.kernels.marks_of_rows(count, rowBytes, values, marks + first);
  else if (kind === recordKind.rows) ctx.kernels.marks_set(count, 1, keys, marks);
  else ctx.arena.u8[marks + first] = 1;
}

/** Adds the deltas of a checked payload to the accumulators of their tables, and marks their rows. */
export function accumulatePayload(
  ctx: FoldContext,
  payload: Uint8Array,
  into: { readonly deltas: readonly TablePlan[]; readonly marks: readonly number[] },
  clock: number,
): void {
  for (const section of parseSections(payload)) {
    const { table, kind, first, count } = section;
    const [staged, marks] = [stageSection(ctx, payload, section, into.deltas), into.marks[table]!];
    addSection(ctx, staged, clock);
    if (kind === sectionKind.range) ctx.arena.u8.fill(1, marks + first, marks + first + count);
    else if (kind === sectionKind.part) ctx.arena.u8[marks + first] = 1;
    else ctx.kernels.marks_set(count, 1, staged.keys, marks);
  }
}

/**
 * Yields the rows of `range` whose mark equals `mark`; 0 matches any mark. The row numbers are written to the scratch
 * list `touched`, at most `listRows` at a time.
 */
export function* iterateMarkedRows(
  ctx: FoldContext,
  marks: number,
  range: RowRange,
  { mark, clear }: { readonly mark: number; readonly clear: 0 | 1 },
) {
  const { touched } = getStaging(ctx);
  let listed = 0;
  for (let from = range.first; from < range.last;) {
    const n = Math.min(listRows - listed, range.last - from);
    const out = touched + 4 * listed;
    listed += ctx.kernels.marks_list(n, from, mark, clear, marks + from, out);
    from += n;
    // Keep collecting until the list is half full, to avoid many small payload sections.
    if (listed < listRows / 2 && from < range.last) continue;
    if (listed > 0) yield { list: touched, count: listed };
    listed = 0;
  }
}

/** The rows of `range` whose marks are set, ascending; clears the marks. */
export function takeTouched(ctx: FoldContext, marks: number, range: RowRange): Int32Array {
  const { i32 } = ctx.arena;
  const lists: Int32Array[] = [];
  for (const { list, count } of iterateMarkedRows(ctx, marks, range, { mark: 0, clear: 1 })) {
    lists.push(i32.slice(list / 4, list / 4 + count));
  }
  return concatArrays(lists, Int32Array);
}

export type FlushOptions = {
  /**
   * f16 and bf16 round the values. The rounding error stays in the accumulator until the row has new deltas, or until
   * deltas are taken with `full`. So a run must take its last deltas with `full`. Integers are not rounded, and a
   * table's own encoding takes precedence.
   */
  readonly encoding: Encoding;
  /** Approximate limit on the bytes taken. At least one row is taken; the rest stay marked. */
  readonly bytesMax?: number | undefined;
  /** Which rows are preferred if not all fit. Default: `first`. */
  readonly order?: 'first' | 'random' | 'magnitude' | undefined;
  /** Random numbers for `random`. */
  readonly prng?: Prng | undefined;
  /** If true, a marked row is named even if its deltas add up to zero. */
  readonly keepsEmptyRows?: boolean;
};

/** Importance of a sparse row's delta: the delta's L1 norm divided by the row's L1 norm. */
function sparseImportance(
  { arena }: FoldContext,
  table: TablePlan,
  deltas: TablePlan,
  row: number,
) {
  const words = table.type === 'f32' ? arena.f32 : arena.i32;
  const l1Norm = (source: TablePlan) => {
    const { count, values } = locateSparseRow(arena, source, row);
    let sum = 0;
    for (let i = 0; i < count; i++) sum += Math.abs(words[values / 4 + i] ?? 0);
    return sum;
  };
  return l1Norm(deltas) / (l1Norm(table) + 1e-6);
}

/** The relative change that each row's delta makes. */
function computeImportance(
  ctx: FoldContext,
  table: TablePlan,
  deltas: TablePlan,
  rows: Int32Array,
) {
  if (table.layout === 'sparse') {
    return Float32Array.from(rows, (row) => sparseImportance(ctx, table, deltas, row));
  }
  const { touched, counts } = getStaging(ctx);
  const scores = new Float32Array(rows.length);
  const isFloat = table.type === 'f32' ? 1 : 0;
  const { columns, rowBytes } = table;
  for (let done = 0; done < rows.length; done += listRows) {
    const part = rows.subarray(done, done + listRows);
    ctx.arena.i32.set(part, touched / 4);
    rows_importance(ctx.kernels, {
      isFloat,
      count: part.length,
      columns,
      rowBytes,
      rows: touched,
      deltas: deltas.at,
      base: table.at,
      out: counts,
    });
    scores.set(ctx.arena.f32.subarray(counts / 4, counts / 4 + part.length), done);
  }
  return scores;
}

/** Bytes of each row in a payload. */
function computeRowSizes(
  ctx: FoldContext,
  deltas: TablePlan,
  rows: Int32Array,
  width: number,
): Int32Array {
  const { touched, counts } = getStaging(ctx);
  const { kernels, arena } = ctx;
  const { columns, rowBytes, at } = deltas;
  const sizes = new Int32Array(rows.length);
  const dense = deltas.layout === 'dense' ? columns * width + 4 : Infinity;
  for (let done = 0; done < rows.length; done += listRows) {
    const part = rows.subarray(done, done + listRows);
    arena.i32.set(part, touched / 4);
    if (deltas.layout === 'sparse') kernels.sparse_counts(part.length, touched, at, counts);
    else kernels.rows_nonzeros(part.length, columns, rowBytes, touched, at, counts);
    for (let i = 0; i < part.length; i++) {
      const entries = arena.i32[counts / 4 + i] ?? 0;
      sizes[done + i] = entries === 0 ? 0 : Math.min(dense, 8 + entries * (4 + width));
    }
  }
  return sizes;
}

type FlushRequest = {
  readonly table: TablePlan;
  readonly deltas: TablePlan;
  readonly options: FlushOptions;
};

/** As many of the marked rows as `bytesMax` allows, ascending. */
function chooseRows(
  ctx: FoldContext,
  rows: Int32Array,
  width: number,
  request: FlushRequest,
): Int32Array {
  const { table, deltas, options } = request;
  const sizes = computeRowSizes(ctx, deltas, rows, width);
  const order = Int32Array.from(rows, (_, i) => i);
  if (options.order === 'magnitude') {
    const scores = computeImportance(ctx, table, deltas, rows);
    order.sort((a, b) => (scores[b] ?? 0) - (scores[a] ?? 0));
  } else if (options.order === 'random') {
    assert(options.prng !== undefined, 'a random order has a source of randomness');
    shuffle(options.prng, order);
  }
  let bytes = 0;
  let taken = 0;
  for (; taken < order.length; taken++) {
    bytes += sizes[order[taken] ?? 0] ?? 0;
    if (bytes > (options.bytesMax ?? Infinity) && taken > 0) break;
  }
  return order
    .slice(0, taken)
    .map((i) => rows[i] ?? 0)
    .sort();
}

function takeWithinBudget(
  writer: PayloadWriter,
  source: PackSource,
  marks: number,
  range: RowRange,
  request: FlushRequest,
) {
  const { place: ctx } = writer;
  const { i32 } = ctx.arena;
  const { touched } = getStaging(ctx);
  const mark = source.encoding === encodings.full ? 0 : 1;
  const marked: number[] = [];
  for (const { list, count } of iterateMarkedRows(ctx, marks, range, { mark, clear: 0 })) {
    for (let i = 0; i < count; i++) marked.push(i32[list / 4 + i] ?? 0);
  }
  const width = valueBytes(source.encoding);
  const rows = chooseRows(ctx, Int32Array.from(marked), width, request);
  for (let done = 0; done < rows.length; done += listRows) {
    const part = rows.subarray(done, done + listRows);
    i32.set(part, touched / 4);
    ctx.kernels.marks_set(part.length, 0, touched, marks);
  }
  packRowIds(writer, source, rows);
}

/**
 * Takes the deltas of the marked rows of `range` out of the accumulator `deltas` of `table`, and clears their marks
 * (at `marks`). Returns payloads with them, in no particular order.
 */
export function takeDeltas(
  ctx: FoldContext,
  tables: { readonly table: TablePlan; readonly deltas: TablePlan; readonly marks: number },
  range: RowRange,
  options: FlushOptions,
): readonly Uint8Array[] {
  const { table, deltas, marks } = tables;
  const isFixed = table.type === 'i32' || table.encoding !== 'full';
  const encoding = encodings[isFixed ? table.encoding : options.encoding];
  const skipsEmptyRows = options.keepsEmptyRows !== true;
  const source = { table: deltas, encoding, clearsSource: true, skipsEmptyRows, marks };
  const writer = createPayloadWriter(ctx);
  if (options.bytesMax === undefined) {
    const mark = encoding === encodings.full ? 0 : 1;
    for (const { list, count } of iterateMarkedRows(ctx, marks, range, { mark, clear: 1 })) {
      packList(writer, source, list, count);
    }
  } else takeWithinBudget(writer, source, marks, range, { table, deltas, options });
  return writer.finish();
}
