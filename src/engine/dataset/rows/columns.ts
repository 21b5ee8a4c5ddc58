// Finds, reads and removes single columns of samples. Only loaders remove columns: the blocks change in place.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Arena } from '../../memory/arena.ts';
import type { SampleBlock, Samples } from '../dataset.ts';
import type { Schema } from '../schema.ts';
import { mapStoredBlocks, transformBlocks } from './file-blocks.ts';
import { concatArrays } from '../../../base/concat.ts';
import { findColumnName } from '../../../base/column-names.ts';

/** Index of a feature, given by its name or, in data without names, by its own number. @throws ERR_CONFIG */
export function findColumn(
  { columnNames, columns, base }: Samples,
  name: string,
  option: string,
): number {
  const found = findColumnName(columnNames, name);
  if (found !== undefined) return columnNames.indexOf(found);
  const number = /^\d+$/.test(name) ? Number(name) - base : -1;
  if (columnNames.length === 0 && number >= 0 && number < columns) return number;
  const known = columnNames.slice(0, 12).join(', ');
  const rule = msg`--${option} must name a column of the data${known === '' ? '' : `: ${known}`}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}, got "${name}"`);
}

/** The values of a column in this host's rows, which are in memory. */
export function readColumn(
  { i32, f32, u8 }: Arena,
  { blocks, storage, stride, scale }: Samples,
  column: number,
): Float32Array {
  const values = new Float32Array(blocks.reduce((sum, { rows }) => sum + rows, 0));
  let row = 0;
  for (const block of blocks) {
    for (let i = 0; i < block.rows; i++, row++) {
      if (storage === 'u8') values[row] = u8[block.x + i * stride + column]! * scale;
      else if (storage === 'f32') values[row] = f32[block.x / 4 + i * stride + column]!;
      else {
        const start = i32[block.rowStart / 4 + i]!;
        let entry = i32[block.rowStart / 4 + i + 1]! - 1;
        while (entry >= start && i32[block.index / 4 + entry] !== column) entry -= 1;
        if (entry >= start) values[row] = f32[block.value / 4 + entry]!;
      }
    }
  }
  return values;
}

/** Like `readColumn`, for rows that may be spilled. */
export async function loadColumn(
  arena: Arena,
  data: Samples,
  column: number,
): Promise<Float32Array> {
  const read = (block: SampleBlock) => readColumn(arena, { ...data, blocks: [block] }, column);
  return concatArrays(await mapStoredBlocks(arena, data, 'read', read), Float32Array);
}

/** Removes the entries of a column from a sparse block, and lowers the later columns by `shift`. */
function removeEntries({ i32 }: Arena, block: SampleBlock, column: number, shift: number) {
  const [starts, index, value] = [block.rowStart / 4, block.index / 4, block.value / 4];
  let [from, to] = [i32[starts]!, i32[starts]!];
  for (let row = 1; row <= block.rows; row++) {
    for (const end = i32[starts + row]!; from < end; from++) {
      const j = i32[index + from]!;
      if (j === column) continue;
      i32[index + to] = j > column ? j - shift : j;
      i32[value + to++] = i32[value + from]!;
    }
    i32[starts + row] = to;
  }
  return { ...block, nonzeros: to - i32[starts]! };
}

/** Sets a column to 0. `nonzeros` of the data set is not updated, since it counts the entries of all hosts. */
export function clearColumn(arena: Arena, data: Samples, column: number) {
  const cells = data.storage === 'u8' ? arena.u8 : arena.f32;
  return (block: SampleBlock): SampleBlock => {
    if (data.storage === 'csr') return removeEntries(arena, block, column, 0);
    const first = block.x / cells.BYTES_PER_ELEMENT + column;
    for (let row = 0; row < block.rows; row++) cells[first + row * data.stride] = 0;
    return block;
  };
}

/** Clears the weight column in data for a trained model, if the model has kept a place for that column. */
export async function clearWeightColumn<Data extends Samples>(
  arena: Arena,
  data: Data,
  reference: Pick<Samples, 'weightColumn'> | undefined,
): Promise<Data> {
  const column = reference?.weightColumn;
  if (column === undefined || column >= data.columns) return data;
  return { ...data, blocks: await transformBlocks(arena, data, clearColumn(arena, data, column)) };
}

/** Moves the feature in `column` to the columns that are left out. */
function removeFeature(schema: Schema, column: number): Schema {
  const shift = <Feature extends { readonly to: number; readonly missing?: number }>(
    feature: Feature,
  ): Feature => {
    const { to, missing } = feature;
    if (to < column) return feature;
    return { ...feature, to: to - 1, ...(missing !== undefined && { missing: missing - 1 }) };
  };
  const { name, heading, at } = schema.features.find(({ to }) => to === column)!;
  const removed = { name, ...(heading !== undefined && { heading }), at, why: 'asked' } as const;
  return {
    ...schema,
    features: schema.features.filter(({ to }) => to !== column).map(shift),
    leftOut: [...schema.leftOut, removed].sort((a, b) => a.at - b.at),
    ...(schema.targets && { targets: schema.targets.map(shift) }),
  };
}

/** Removes a numeric column from the rows, which are then laid out as if the table had never had it. */
export async function removeColumn(arena: Arena, data: Samples, column: number): Promise<Samples> {
  const { storage, schema } = data;
  const columns = data.columns - 1;
  const cells = storage === 'u8' ? arena.u8 : arena.f32;
  const lanes = 16 / cells.BYTES_PER_ELEMENT;
  const width = columns + (schema?.targets?.length ?? 0);
  const stride = storage === 'csr' ? 0 : Math.ceil(width / lanes) * lanes;
  const blocks = await transformBlocks(arena, data, (block) => {
    if (storage === 'csr') return removeEntries(arena, block, column, 1);
    const x = block.x / cells.BYTES_PER_ELEMENT;
    for (let row = 0; row < block.rows; row++) {
      const [from, to] = [x + row * data.stride, x + row * stride];
      cells.copyWithin(to, from, from + column);
      cells.copyWithin(to + column, from + column + 1, from + data.columns);
      cells.fill(0, to + columns, to + stride);
    }
    return block;
  });
  return {
    ...data,
    columns,
    stride,
    blocks,
    columnNames: data.columnNames.filter((_, j) => j !== column),
    ...(data.remainderColumns && {
      remainderColumns: data.remainderColumns.map((j) =>
        j === column ? -1 : j - Number(j > column),
      ),
    }),
    ...(schema && { schema: removeFeature(schema, column) }),
  };
}
