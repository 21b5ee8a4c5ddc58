// Flattens the fields of an Arrow file to the columns that they have in a Parquet file: see parquet-fields.ts.
import {
  describeArrowField,
  hasItems,
  listLeafTypes,
  typeIds,
  type ArrowField,
} from '../../cells/arrow-types.ts';
import { createArrowReader, findArrowSlicer, type ArrowArray } from '../../cells/arrow-values.ts';
import { TagDetector } from '../../cells/integer-tags.ts';
import { isSparkVector } from '../../cells/lists.ts';
import { isInstant } from '../../cells/logical-types.ts';
import type { Range } from '../../../base/ranges.ts';
import {
  buildColumn,
  concatColumns,
  countRows,
  simplifyColumn,
  takeRows,
  type SimpleColumn,
} from '../../columns/transform.ts';
import type { Cell } from './cells.ts';
import {
  flattenRecords,
  nameRecordColumns,
  nameVectorColumns,
  type NestedField,
} from './nested-columns.ts';

/** The columns of a record batch, by index. */
export type RecordBatch = (column: number) => ArrowArray;

/** A top-level field or a member of a struct. */
type Node = NestedField & {
  readonly field: ArrowField;
  readonly select: (batch: RecordBatch) => ArrowArray;
};

export type Field = {
  /** Names its columns. `scan` makes a pass over the file. */
  listNames(scan: () => Iterable<RecordBatch>): readonly string[] | Promise<readonly string[]>;
  /** Reads the columns at the indices `used` among its `names`. */
  read(
    rows: Range & { readonly batch: RecordBatch },
    names: readonly string[],
    used: readonly number[],
  ): SimpleColumn[];
};

const hasInstants = (field: ArrowField) => listLeafTypes(field).some(isInstant);

function readValues(array: ArrowArray, { first, last }: Range): unknown[] {
  const read = createArrowReader(array);
  return Array.from({ length: last - first }, (_, i) => read(first + i));
}

/** The values of dictionaries, which many batches share. */
const decodedDictionaries = new WeakMap<readonly ArrowArray[], SimpleColumn>();

function readScalars(array: ArrowArray, range: Range): SimpleColumn {
  const [{ dictionary, values, isValid }, { first, last }] = [array, range];
  const slice = findArrowSlicer(array);
  if (slice !== undefined) return simplifyColumn(slice(first, last));
  if (!dictionary?.length)
    return buildColumn(readValues(array, range) as Cell[], hasInstants(array.field));
  const entries =
    decodedDictionaries.get(dictionary) ??
    concatColumns(dictionary.map((part) => readScalars(part, { first: 0, last: part.length })));
  decodedDictionaries.set(dictionary, entries);
  const count = countRows(entries);
  const codes = new Int32Array(last - first).map((_, i) => {
    if (isValid?.(first + i) === false) return -1;
    const code = Number(values[first + i]);
    if (code < 0 || code >= count) throw new RangeError('a code is out of range');
    return code;
  });
  return takeRows(entries, codes);
}

/** Reads any field, a row at a time. */
function createRecordField(node: Node, isListCell?: () => boolean): Field {
  const { field, select } = node;
  return {
    listNames: (scan) =>
      nameRecordColumns(node, function* () {
        for (const batch of scan()) {
          const array = select(batch);
          const read = createArrowReader(array);
          for (let row = 0; row < array.length; row++) yield read(row);
        }
      }),
    read: (rows, names, used) =>
      flattenRecords(node, readValues(select(rows.batch), rows), {
        names,
        used,
        isListCell,
        isInstant: hasInstants(field),
      }),
  };
}

const countItems = ({ isValid, items }: ArrowArray, row: number) =>
  isValid?.(row) === false ? 0 : items!.last(row) - items!.first(row);

/** A column for each of the `positions`. Its cell is missing where a list is shorter. */
function splitVectors(
  array: ArrowArray,
  { first, last }: Range,
  positions: readonly number[],
): SimpleColumn[] {
  const itemIndices = new Int32Array(last - first);
  const lengths = itemIndices.map((_, i) => countItems(array, first + i));
  const starts = itemIndices.map((_, i) => array.items!.first(first + i));
  const from = starts.reduce((a, b) => Math.min(a, b));
  const to = starts.reduce((end, start, i) => Math.max(end, start + lengths[i]!), from);
  let items = readScalars(array.children[0]!, { first: from, last: to });
  // `takeRows` would widen them for each position.
  if (items.type === 'numbers') items = { ...items, values: new Float64Array(items.values) };
  return positions.map((position) => {
    for (let i = 0; i < itemIndices.length; i++)
      itemIndices[i] = position < lengths[i]! ? starts[i]! - from + position : -1;
    return takeRows(items, itemIndices);
  });
}

function createVectorField(node: Node): Field {
  const [{ name, rules, select }, records] = [node, createRecordField(node)];
  return {
    listNames(scan) {
      if (rules.isListCell?.(name, [])) return [name];
      const detector = new TagDetector();
      let [width, mayBeTags] = [0, rules.isListCell === undefined];
      for (const batch of scan()) {
        const array = select(batch);
        const read = createArrowReader(array);
        for (let row = 0; row < array.length; row++) {
          width = Math.max(width, countItems(array, row));
          mayBeTags &&= detector.add((read(row) ?? []) as unknown[]);
        }
      }
      return nameVectorColumns(node, width, detector);
    },
    read: (rows, names, used) =>
      names[0] === name
        ? records.read(rows, names, used)
        : splitVectors(select(rows.batch), rows, used),
  };
}

/** The members of a null struct are null, whatever their own buffers hold. */
function selectMember({ children, isValid, length }: ArrowArray, index: number): ArrowArray {
  const member = { ...children[index]!, length };
  return isValid
    ? { ...member, isValid: (row) => isValid(row) && member.isValid?.(row) !== false }
    : member;
}

const isScalar = (field: ArrowField) =>
  !(field.type.dictionary ?? field.type).children && describeArrowField(field).kind !== 'json';

export function listFields(node: Node): Field[] {
  const { name, field, select } = node;
  const [records, members] = [createRecordField(node), field.type.children ?? []];
  if (isScalar(field))
    return [
      {
        ...records,
        listNames: () => [name],
        read: (rows) => [readScalars(select(rows.batch), rows)],
      },
    ];
  if (hasItems(field.type) && field.type.typeId !== typeIds.map) {
    const { kind } = describeArrowField(members[0]!);
    if (/^(integer|float|decimal)$/.test(kind)) return [createVectorField(node)];
    return [
      kind === 'json'
        ? records
        : { ...createRecordField(node, () => false), listNames: () => [name] },
    ];
  }
  const keys = Object.fromEntries(members.map((member) => [member.name, true]));
  const mayBeVector =
    keys['type'] && keys['values'] && isSparkVector({ ...keys, type: 1, values: [] });
  // `flattenValue` may read the only member of "output" as a class.
  const mayBeClass = name === 'output' && members.length === 1;
  if (field.type.typeId !== typeIds.struct || mayBeVector || mayBeClass) return [records];
  return members.flatMap((member, i) =>
    listFields({
      ...node,
      name: `${name}.${member.name}`,
      field: member,
      isLast: node.isLast && i === members.length - 1,
      select: (batch) => selectMember(select(batch), i),
    }),
  );
}
