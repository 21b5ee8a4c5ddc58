// Flattens a Parquet schema to the columns that the same records have in a JSON file (rows.ts). Each member of a struct
// is a field of its own, which is decoded only if one of its columns is used.
//
//   field                       columns         named by
//   scalar                      a.b             the schema
//   list of numbers, vector     a.0, a.1, …     the longest list; one column if the numbers are tags
//   other list                  a               the schema
//   map, JSON, variant          a.key, …        the values
import type { Fields } from '../../cells/extended-json.ts';
import { TagDetector } from '../../cells/integer-tags.ts';
import { isSparkVector, requireSparkVector, TAG_SEPARATOR } from '../../cells/lists.ts';
import type { SimpleColumn } from '../../columns/transform.ts';
import { flattenRecords, nameRecordColumns, nameVectorColumns } from './nested-columns.ts';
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
import type { FlatteningRules } from './rows.ts';

export type Field = {
  readonly node: SchemaNode;
  /** Names its columns. `scan` makes a pass over the file. */
  listNames(scan: () => Iterable<LeafBatch>): readonly string[] | Promise<readonly string[]>;
  /** Reads the columns at the indices `used` among its `names`. */
  read(batch: LeafBatch, names: readonly string[], used: readonly number[]): SimpleColumn[];
};

/** `path`: the file's name in messages. `leaves`: their number in the file. */
type Context = { readonly path: string; readonly rules: FlatteningRules; readonly leaves: number };

/** Reads any node, a row at a time. `isListCell`: by default, that follows from the names. */
function createRecordField(ctx: Context, node: SchemaNode, isListCell?: () => boolean): Field {
  const [name, leaves] = [nameNode(node), listLeaves(node)];
  const isInstant = leaves.some(({ element }) => isInstantType(element));
  const field = { ...ctx, name, isLast: node.column + leaves.length === ctx.leaves };
  return {
    node,
    listNames: (scan) =>
      nameRecordColumns(field, function* () {
        for (const batch of scan()) yield* assembleValues(node, batch);
      }),
    read: (batch, names, used) =>
      flattenRecords(field, assembleValues(node, batch), { names, used, isInstant, isListCell }),
  };
}

/** `read` returns undefined if some rows are not vectors. */
type Vectors = ListLevels & { read(batch: LeafBatch): readonly LeafRows[] | undefined };

function createVectorField(ctx: Context, node: SchemaNode, vectors: Vectors): Field {
  const [name, records] = [nameNode(node), createRecordField(ctx, node)];
  return {
    node,
    listNames(scan) {
      if (ctx.rules.isListCell?.(name, [])) return [name];
      const detector = new TagDetector();
      let [width, mayBeTags] = [0, ctx.rules.isListCell === undefined];
      for (const batch of scan()) {
        const parts = vectors.read(batch);
        if (parts === undefined) return records.listNames(scan);
        for (const part of parts) {
          const lengths = countItems(part, vectors);
          width = lengths.reduce((a, b) => Math.max(a, b), width);
          mayBeTags &&= detectTags(detector, part, lengths);
        }
      }
      return nameVectorColumns({ ...ctx, name }, width, detector);
    },
    read(batch, names, used) {
      const tags = names.length === 1 && names[0] === name && vectors.read(batch);
      const texts = tags && joinItems(joinRows(tags), vectors, ['[', ', ', ']']);
      if (texts) return [texts];
      const parts = used.every((i) => names[i] === `${name}.${i}`) && vectors.read(batch);
      return parts ? splitVectors(parts, used, batch.allocate) : records.read(batch, names, used);
    },
  };
}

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

/** The field of a struct that may hold Spark's vectors; undefined for other structs. */
function findSparkField(ctx: Context, node: SchemaNode): Field | undefined {
  const members = Object.fromEntries(node.children.map((child) => [child.element.name, child]));
  const list = members['values'] && describeList(members['values']);
  const { type } = members;
  if (
    ctx.rules.keepsWrappers ||
    !list ||
    !type ||
    !isSparkVector({ ...members, type: 1, values: [] })
  )
    return undefined;
  const isUsual = list.kind === 'number' && type.element.type === 'INT32' && !isRepeated(type);
  if (!isUsual) return createRecordField(ctx, node);
  const read = (batch: LeafBatch) => {
    const types = joinValues(batch.readLeaf(type));
    if (types.type === 'numbers' && types.values.every((code) => code === 1))
      return batch.readLeaf(list.item);
    return expandSparkVectors(nameNode(node), assembleValues(node, batch) as Fields[], list.filled);
  };
  return createVectorField(ctx, node, { ...list, read });
}

function findListField(ctx: Context, node: SchemaNode): Field | undefined {
  const list = describeList(node);
  if (list === undefined) return undefined;
  const { item, kind } = list;
  if (kind === 'json' || isVariant(item)) return createRecordField(ctx, node);
  if (kind === 'number' || kind === 'bigint')
    return createVectorField(ctx, node, { ...list, read: (batch) => batch.readLeaf(item) });
  const records = createRecordField(ctx, node, () => false);
  const { between = TAG_SEPARATOR } = ctx.rules;
  return {
    node,
    listNames: () => [nameNode(node)],
    read(batch, names, used) {
      const texts =
        kind === 'text' && joinItems(joinRows(batch.readLeaf(item)), list, ['', between, '']);
      return texts ? [texts] : records.read(batch, names, used);
    },
  };
}

export function listFields(ctx: Context, node: SchemaNode): Field[] {
  const field = findListField(ctx, node) ?? findSparkField(ctx, node);
  if (field !== undefined) return [field];
  const name = nameNode(node);
  if (isLeaf(node) && classifyLeaf(node) !== 'json')
    return [{ node, listNames: () => [name], read: (batch) => [joinValues(batch.readLeaf(node))] }];
  // `flattenValue` may read the only member of "output" as a class.
  const mayBeClass = name === 'output' && node.children.length === 1;
  if (isLeaf(node) || isVariant(node) || unwrapMap(node) || mayBeClass)
    return [createRecordField(ctx, node)];
  return node.children.flatMap((child) => listFields(ctx, child));
}
