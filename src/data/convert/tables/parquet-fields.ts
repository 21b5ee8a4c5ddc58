// Describes and decodes the nodes of a Parquet schema for schema-fields.ts.
import { maxBy } from '../../../base/lists.ts';
import type { Fields } from '../../cells/extended-json.ts';
import { isSparkVector, requireSparkVector } from '../../cells/lists.ts';
import type { SimpleColumn } from '../../columns/transform.ts';
import { joinRows, joinValues, type LeafBatch, type LeafRows } from './parquet-cursor.ts';
import { classifyLeaf } from './parquet-leaves.ts';
import {
  countItems,
  detectTags,
  joinItems,
  splitVectors,
  type ListLevels,
} from './parquet-lists.ts';
import { assembleValues } from './parquet-records.ts';
import {
  isLeaf,
  isRepeated,
  isVariant,
  listLeaves,
  nameNode,
  unwrapList,
  unwrapMap,
  type SchemaNode,
} from './parquet-schema.ts';
import { isInstantType } from './parquet-values.ts';
import type { FieldNode, SchemaField, Vectors } from './schema-fields.ts';

export type Field = SchemaField<LeafBatch, SchemaNode>;
type Node = FieldNode<LeafBatch, SchemaNode>;

/** The item of a list and its levels. `kind`: of the item, if it is a scalar. */
function describeList(node: SchemaNode) {
  const list = isRepeated(node) ? { repeated: node, item: node } : unwrapList(node);
  if (list === undefined) return undefined;
  const { repeated, item } = list;
  const kind = isLeaf(item) && item.repetition === 1 ? classifyLeaf(item) : undefined;
  return { item, kind, filled: repeated.definition };
}

/** Expands structs of Spark's VectorUDT to lists, all of whose entries are items. */
function expandSparkVectors(name: string, structs: readonly (Fields | null)[], level: number) {
  if (!structs.every((struct) => struct === null || isSparkVector(struct))) return undefined;
  const lists = structs.map((struct) => (struct ? requireSparkVector(`"${name}"`, struct) : []));
  let last = 0;
  const starts = Int32Array.from(lists, ({ length }) => (last += length) - length);
  const join = (): SimpleColumn => {
    const values = new Float64Array(last);
    let at = 0;
    for (const list of lists)
      for (let i = 0; i < list.length; i++) values[at++] = (list[i] ?? NaN) as number;
    return { type: 'numbers', values };
  };
  const levels = () => new Int32Array(last).fill(level);
  return [
    { first: 0, last, starts, entries: { values: join, definitions: levels, repetitions: levels } },
  ];
}

type Lists = ListLevels & { readonly parts: readonly LeafRows[] };

/** Undefined if some rows of the struct are not vectors of Spark, or its types are unusual. */
function readSparkVectors(node: SchemaNode, batch: LeafBatch): Lists | undefined {
  const findMember = (name: string) => node.children.find(({ element }) => element.name === name)!;
  const [type, list] = [findMember('type'), describeList(findMember('values'))];
  if (list?.kind !== 'number' || type.element.type !== 'INT32' || isRepeated(type))
    return undefined;
  const types = joinValues(batch.readLeaf(type));
  const parts =
    types.type === 'numbers' && types.values.every((code) => code === 1)
      ? batch.readLeaf(list.item)
      : expandSparkVectors(nameNode(node), assembleValues(node, batch) as Fields[], list.filled);
  return parts && { ...list, parts };
}

const toVectors = ({ parts, ...levels }: Lists, { allocate }: LeafBatch): Vectors => ({
  measure: () =>
    maxBy(parts, (part) => countItems(part, levels).reduce((a, b) => Math.max(a, b), 0), 0),
  detectTags: (detector) =>
    parts.every((part) => detectTags(detector, part, countItems(part, levels))),
  split: (positions) => splitVectors(parts, positions, allocate),
});

function classifyNode(node: SchemaNode, list: ReturnType<typeof describeList>): Node['kind'] {
  if (list?.kind === 'number' || list?.kind === 'bigint') return 'numbers';
  if (list) return list.kind === 'json' || isVariant(list.item) ? 'dynamic' : 'list';
  if (isLeaf(node)) return classifyLeaf(node) === 'json' ? 'dynamic' : 'scalar';
  return isVariant(node) || unwrapMap(node) ? 'dynamic' : 'struct';
}

/** `leafCount`: of the whole file. */
export function describeNode(node: SchemaNode, leafCount: number): Node {
  const [leaves, list] = [listLeaves(node), describeList(node)];
  const kind = classifyNode(node, list);
  const readLists = (batch: LeafBatch) =>
    list ? { ...list, parts: batch.readLeaf(list.item) } : readSparkVectors(node, batch);
  return {
    source: node,
    kind,
    name: nameNode(node),
    isLast: node.column + leaves.length === leafCount,
    isNull: (list?.item ?? node).element.logical_type?.type === 'NULL',
    isInstant: leaves.some(({ element }) => isInstantType(element)),
    listMembers: () => node.children.map((child) => describeNode(child, leafCount)),
    readScalars: (batch) => joinValues(batch.readLeaf(node)),
    readValues: (batch) => assembleValues(node, batch),
    openVectors(batch) {
      const lists = readLists(batch);
      return lists && toVectors(lists, batch);
    },
    joinItems(batch, punctuation) {
      const lists = kind === 'list' && list?.kind !== 'text' ? undefined : readLists(batch);
      return lists && joinItems(joinRows(lists.parts), lists, punctuation);
    },
  };
}
