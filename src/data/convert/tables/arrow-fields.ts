// Describes and decodes the fields of an Arrow schema for schema-fields.ts.
import {
  describeArrowField,
  hasItems,
  listLeafTypes,
  typeIds,
  type ArrowField,
} from '../../cells/arrow-types.ts';
import { createArrowReader, findArrowSlicer, type ArrowArray } from '../../cells/arrow-values.ts';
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
import type { FieldNode, Vectors } from './schema-fields.ts';

/** The columns of a record batch, by index. */
type RecordBatch = (column: number) => ArrowArray;

type Node = FieldNode<Range & { readonly batch: RecordBatch }, ArrowField>;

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

const countItems = ({ isValid, items }: ArrowArray, row: number) =>
  isValid?.(row) === false ? 0 : items!.last(row) - items!.first(row);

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

const toVectors = (array: ArrowArray, { first, last }: Range): Vectors => ({
  measure() {
    let width = 0;
    for (let row = first; row < last; row++) width = Math.max(width, countItems(array, row));
    return width;
  },
  detectTags(detector) {
    const read = createArrowReader(array);
    for (let row = first; row < last; row++)
      if (!detector.add((read(row) ?? []) as unknown[])) return false;
    return true;
  },
  split: (positions) => splitVectors(array, { first, last }, positions),
});

/** The members of a null struct are null, whatever their own buffers hold. */
function selectMember({ children, isValid, length }: ArrowArray, index: number): ArrowArray {
  const member = { ...children[index]!, length };
  return isValid
    ? { ...member, isValid: (row) => isValid(row) && member.isValid?.(row) !== false }
    : member;
}

function classifyField(field: ArrowField): Node['kind'] {
  const { type } = field;
  if (!(type.dictionary ?? type).children)
    return describeArrowField(field).kind === 'json' ? 'dynamic' : 'scalar';
  if (type.typeId === typeIds.struct) return 'struct';
  if (!hasItems(type) || type.typeId === typeIds.map) return 'dynamic';
  const { kind } = describeArrowField(type.children![0]!);
  if (/^(integer|float|decimal)$/.test(kind)) return 'numbers';
  return kind === 'json' ? 'dynamic' : 'list';
}

/** For a top-level field or a member of a struct. `select` finds its array. */
export function describeNode(
  field: ArrowField,
  { name, isLast }: Pick<Node, 'name' | 'isLast'>,
  select: (batch: RecordBatch) => ArrowArray,
): Node {
  const [kind, members] = [classifyField(field), field.type.children ?? []];
  return {
    source: field,
    kind,
    name,
    isLast,
    isNull: (kind === 'list' ? members[0]! : field).type.typeId === typeIds.null,
    isInstant: hasInstants(field),
    listMembers: () =>
      members.map((member, i) =>
        describeNode(
          member,
          { name: `${name}.${member.name}`, isLast: isLast && i === members.length - 1 },
          (batch) => selectMember(select(batch), i),
        ),
      ),
    readScalars: (rows) => readScalars(select(rows.batch), rows),
    readValues: (rows) => readValues(select(rows.batch), rows),
    openVectors: (rows) => (kind === 'numbers' ? toVectors(select(rows.batch), rows) : undefined),
  };
}
