// Decodes single columns of an Arrow record batch with Flechette. The bytes of other columns are not read.
import { readExactly } from '../../../base/files/bytes.ts';
import { maxBy, minBy } from '../../../base/lists.ts';
import { hasItems, typeIds, type ArrowField, type ArrowType } from '../../cells/arrow-types.ts';
import { locateItems, type ArrowArray } from '../../cells/arrow-values.ts';
import type { ColumnFile } from '../../columns/source.ts';
import { decodeLz4Frame } from '../compression/lz4.ts';
import { assertUnpackedSize } from '../compression/size-limit.ts';
import type { ArrowSchema, Message } from './arrow-messages.ts';
import { createTable, setCompressionCodec } from './arrow-packages.ts';
import { PageDecoder } from './parquet-decoder.ts';

export type ArrowFile = Pick<ColumnFile, 'path' | 'file'> & { readonly schema: ArrowSchema };

/** `mode`: 1 for a dense union. `stride`: a fixed size. `id`, `indices`: of a dictionary. */
type StoredType = ArrowType &
  Partial<Record<'mode' | 'stride' | 'id', number>> & { readonly indices?: ArrowType };

/** An array of Flechette. */
type Batch = Pick<ArrowArray, 'length' | 'values' | 'offsets'> & {
  readonly nullCount: number;
  readonly validity?: Uint8Array;
  readonly sizes?: ArrowArray['offsets'];
  readonly children?: readonly Batch[];
  isValid(row: number): boolean;
  value(row: number): unknown;
};

/** Positions in the three lists of a header, which describe the arrays depth first. */
type Cursor = Record<'nodes' | 'regions' | 'variadic', number>;

const VERSION_5 = 4;

/** The types with 0, 1 and 3 buffers; the others have 2. */
const typesByBuffers: readonly (readonly number[])[] = [
  [typeIds.null, typeIds.runEndEncoded],
  [typeIds.struct, typeIds.fixedSizeList, typeIds.union],
  [],
  [
    typeIds.utf8,
    typeIds.largeUtf8,
    typeIds.binary,
    typeIds.largeBinary,
    typeIds.listView,
    typeIds.largeListView,
  ],
];

/** Where each field begins, and where the last one ends. */
function locateFields({ fields, version }: ArrowSchema, { data }: Message): Cursor[] {
  const cursor = { nodes: 0, regions: 0, variadic: 0 };
  const skip = ({ typeId, children, mode = 0 }: StoredType) => {
    const buffers = typesByBuffers.findIndex((ids) => ids.includes(typeId));
    cursor.nodes += 1;
    cursor.regions += buffers < 0 ? 2 : buffers;
    if (typeId === typeIds.union) cursor.regions += mode + Number(version < VERSION_5);
    if (typeId === typeIds.utf8View || typeId === typeIds.binaryView)
      cursor.regions += data.variadic[cursor.variadic++]!;
    for (const { type } of children ?? []) skip(type);
    return { ...cursor };
  };
  const starts = [{ ...cursor }, ...fields.map(({ type }) => skip(type))];
  if (cursor.nodes !== data.nodes.length || cursor.regions !== data.regions.length)
    throw new RangeError('a record batch does not match the schema');
  return starts;
}

function decodeZstd(packed: Uint8Array, out: Uint8Array): Uint8Array {
  const decoder = PageDecoder.borrow();
  try {
    return decoder.unpack('ZSTD', packed, out);
  } finally {
    decoder.release();
  }
}

/** Flechette gets plain indices for dictionaries, which it would decode for each batch, and no negative scale. */
function simplifyField(field: ArrowField): ArrowField {
  const { indices, children }: StoredType = field.type;
  return {
    ...field,
    type: indices ?? { ...field.type, scale: 0, children: children?.map(simplifyField) ?? null },
  };
}

function decodeBatch(
  { path, file, schema }: ArrowFile,
  message: Message,
  column: number,
  starts = locateFields(schema, message),
): Batch {
  const [{ data, bodyAt }, from, to] = [message, starts[column]!, starts[column + 1]!];
  const regions = data.regions.slice(from.regions, to.regions);
  const filled = regions.filter(({ length }) => length !== 0);
  const last = maxBy(filled, ({ offset, length }) => offset + length, 0);
  const first = Math.min(
    minBy(filled, ({ offset }) => offset),
    last,
  );
  if (first < 0 || bodyAt + last > message.last) throw new RangeError('a buffer is out of bounds');
  const record = {
    ...data,
    nodes: data.nodes.slice(from.nodes, to.nodes),
    variadic: data.variadic?.slice(from.variadic),
    regions: regions.map(({ offset, length }) => ({ offset: length && offset - first, length })),
    body: new Uint8Array(readExactly(file, bodyAt + first, last - first).buffer),
  };
  for (const [codec, unpack] of [decodeLz4Frame, decodeZstd].entries()) {
    const decode = (packed: Uint8Array, size: number) => {
      assertUnpackedSize(path, file.size, size);
      return unpack(packed, new Uint8Array(size));
    };
    setCompressionCodec(codec as 0 | 1, { decode } as never);
  }
  const fields = [simplifyField(schema.fields[column]!)];
  const table = createTable(
    { schema: { ...schema, fields }, dictionaries: [], records: [record] } as never,
    { useBigInt: true },
  );
  const [batch] = table.getChildAt(0).data as unknown as Batch[];
  if (batch?.length !== data.length)
    throw new RangeError('a column does not match its record batch');
  return batch!;
}

/** Checks what kernels and loops rely on. @throws RangeError */
function checkArray({ field, length, values, offsets, children, items }: ArrowArray): void {
  const { typeId, indices } = field.type as StoredType;
  const ranges =
    items ?? (offsets && children.length === 0 ? locateItems(offsets, undefined) : undefined);
  let isValid =
    length >= 0 && (typeId !== typeIds.struct || children.every((child) => child.length >= length));
  if (typeId === typeIds.int || typeId === typeIds.float || indices)
    isValid &&= values.length >= length;
  for (let row = 0; ranges && isValid && row < length; row++) {
    const first = ranges.first(row);
    const last = ranges.last(row);
    isValid = first >= 0 && first <= last && last <= (children[0] ?? values).length;
  }
  if (!isValid) throw new RangeError(`the buffers of "${field.name}" do not match its rows`);
}

/** The number of its run for each row, by which runs are read like a dictionary. */
function expandRuns({ length, children }: Batch): Int32Array {
  const [codes, { values: ends }] = [new Int32Array(length).fill(-1), children![0]!];
  for (let run = 0; run < ends.length; run++)
    codes.fill(run, Number(ends[run - 1] ?? 0), Number(ends[run]));
  return codes;
}

function toArray(
  batch: Batch,
  field: ArrowField,
  findDictionary: (field: ArrowField) => ArrowArray[],
): ArrowArray {
  const { length, values, offsets, sizes } = batch;
  const type: StoredType = field.type;
  const children = (type.children ?? []).map((child, i) =>
    toArray(batch.children![i]!, child, findDictionary),
  );
  const items = hasItems(type) ? locateItems(offsets, type.stride) : undefined;
  if (items && sizes) items.last = (row) => items.first(row) + Number(sizes[row]);
  const array = {
    field,
    length,
    values,
    offsets,
    children,
    items,
    isValid:
      batch.nullCount > 0 && batch.validity ? (row: number) => batch.isValid(row) : undefined,
    dictionary: type.dictionary && findDictionary(field),
    get: (row: number) => batch.value(row),
  };
  checkArray(array);
  if (type.typeId !== typeIds.runEndEncoded) return array;
  return { ...array, values: expandRuns(batch) as never, dictionary: children.slice(1) };
}

/** Returns a function that opens a record batch, whose columns are decoded on first use. `dictionaries`: those in force. */
export function createBatchDecoder(source: ArrowFile, dictionaries: readonly Message[]) {
  const decoded = new Map<ArrowField, ArrowArray[]>();
  const findDictionary = (field: ArrowField): ArrowArray[] => {
    const { id, dictionary }: StoredType = field.type;
    const values = { ...field, type: dictionary! };
    const own = { ...source, schema: { ...source.schema, fields: [values] } };
    const decode = (part: Message) => toArray(decodeBatch(own, part, 0), values, findDictionary);
    if (!decoded.has(field))
      decoded.set(
        field,
        dictionaries.filter((part) => part.id === id && part.data.length !== 0).map(decode),
      );
    return decoded.get(field)!;
  };
  return (message: Message) => {
    const [starts, arrays] = [locateFields(source.schema, message), [] as ArrowArray[]];
    return (column: number): ArrowArray =>
      (arrays[column] ??= toArray(
        decodeBatch(source, message, column, starts),
        source.schema.fields[column]!,
        findDictionary,
      ));
  };
}
