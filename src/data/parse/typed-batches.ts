// Reads a chunk of a typed table as batches for stage.ts. A matrix of floats is read straight into the scratch, where a
// kernel transposes it: in a wide table, an object for each column of each batch would cost more than its cells.
import { findIndices } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import type { NumberColumn } from '../columns/batch.ts';
import { readFields, type FieldRows } from '../columns/read.ts';
import { countBatchRows, type ColumnReader, type FloatMatrix } from '../columns/source.ts';
import { sliceColumn, type SimpleColumn } from '../columns/transform.ts';
import { fieldNeed } from './needs.ts';
import type { ColumnRules } from './rules.ts';
import type { LoaderThread } from './thread.ts';

/** Rows of a matrix in the end of the scratch. `selected`: 1 for each of the `count` fields that are staged from it. */
type MatrixRows = {
  readonly values: Float32Array | Float64Array;
  readonly selected: Uint8Array;
  readonly count: number;
};

export type BatchSlice = FieldRows & { readonly matrix?: MatrixRows };

export type TypedBatch = {
  readonly rows: number;
  /** Scratch that a slice takes for each row, until it is staged. */
  readonly rowBytes: number;
  slice(first: number, last: number): BatchSlice;
  /** One cell, as a column. */
  readCell(row: number, field: number): SimpleColumn;
};

type Context = { readonly thread: LoaderThread; readonly rules: ColumnRules };

export const mayBeCode = (need: number, codes: readonly string[]): boolean =>
  (need & fieldNeed.spelled) !== 0 && codes.length > 0;

/** True if the pass must be given the texts of infinite values: see `ColumnRules.finite`. */
export const hasInfinity = (rules: ColumnRules, values: NumberColumn['values'], field?: number) =>
  rules.finite !== undefined &&
  (field === undefined || rules.finite[field] === 1) &&
  (values.includes(Infinity) || values.includes(-Infinity));

const decidesSkips = ({ skipRules = [] }: ColumnRules, field: number) =>
  skipRules.some((rule) => 'field' in rule && rule.field === field);

const isUsed = (rules: ColumnRules, field: number) =>
  rules.needs[field] !== 0 || decidesSkips(rules, field);

function gatherColumn(matrix: MatrixRows['values'], width: number, field: number): SimpleColumn {
  const values = new Float64Array(matrix.length / width);
  for (let row = 0; row < values.length; row++) values[row] = matrix[row * width + field]!;
  return { type: 'numbers', values };
}

function* readMatrixBatches(
  { thread, rules }: Context,
  matrix: FloatMatrix,
  chunk: Range,
): Generator<TypedBatch, void> {
  const { fields: width, needs, codes } = rules;
  const selected = needs.map((need, field) =>
    Number(
      (need & fieldNeed.numbers) !== 0 && !mayBeCode(need, codes) && !decidesSkips(rules, field),
    ),
  );
  const count = selected.reduce((sum, flag) => sum + flag, 0);
  const others = findIndices([...selected], (flag, field) => flag === 0 && isUsed(rules, field));
  const cells = thread.arena[matrix.type];
  const end = thread.end / cells.BYTES_PER_ELEMENT;
  const read = (first: number, rows: number) => {
    const values = cells.subarray(end - rows * width, end);
    matrix.copyRows(first, thread.arena.u8.subarray(values.byteOffset, thread.end));
    return values;
  };
  const step = countBatchRows(width);
  for (let start = chunk.first; start < chunk.last; start += step) {
    yield {
      rows: Math.min(step, chunk.last - start),
      rowBytes: width * cells.BYTES_PER_ELEMENT,
      slice(first, last) {
        const values = read(start + first, last - first);
        const fields = new Array<SimpleColumn | undefined>(width);
        const matrix = !hasInfinity(rules, values) && { matrix: { values, selected, count } };
        for (const field of matrix ? others : fields.keys())
          fields[field] = gatherColumn(values, width, field);
        return { rows: last - first, fields, ...matrix };
      },
      readCell: (row, field) => gatherColumn(read(start + row, 1), width, field),
    };
  }
}

export async function* readBatches(
  ctx: Context,
  reader: ColumnReader,
  source: Parameters<typeof readFields>[1],
): AsyncGenerator<TypedBatch, void> {
  if (reader.matrix !== undefined && source.sources === undefined)
    return yield* readMatrixBatches(ctx, reader.matrix, source.chunk);
  for await (const { rows, fields } of readFields(reader, source, (i) => isUsed(ctx.rules, i))) {
    yield {
      rows,
      rowBytes: 0,
      slice: (first, last) => ({
        rows: last - first,
        fields: fields.map((field) => field && sliceColumn(field, first, last)),
      }),
      readCell: (row, field) => sliceColumn(fields[field]!, row, row + 1),
    };
  }
}
