// Assembles JavaScript values from the leaves of a Parquet node. That is needed where the values name the columns
// (maps, JSON, variants), and for lists whose cell is the JSON text of their items.
import type { SimpleColumn } from '../../columns/transform.ts';
import { joinRows, type LeafBatch, type LeafRows } from './parquet-cursor.ts';
import { classifyLeaf, createEntryReader } from './parquet-leaves.ts';
import { decodeVariantColumn } from './parquet-packages.ts';
import { UNMATCHED_PAGES } from './parquet-pages.ts';
import {
  isLeaf,
  isRepeated,
  isVariant,
  listLeaves,
  unwrapList,
  unwrapMap,
  type SchemaNode,
} from './parquet-schema.ts';

/** Reads the next value of a node. */
type ValueReader = () => unknown;

const createCellReader = (column: SimpleColumn, leaf: SchemaNode) =>
  createEntryReader(column, classifyLeaf(leaf));

const openLeaf = (
  leaf: SchemaNode,
  { entries, first, last }: LeafRows,
  createReader: typeof createCellReader,
) => ({
  at: first,
  last,
  definitions: entries.definitions(),
  repetitions: entries.repetitions(),
  read: createReader(entries.values(), leaf),
});

type FindLeaf = (node: SchemaNode) => ReturnType<typeof openLeaf>;

/** Reads a node that is present; of a repeated node, one item. */
function createContentReader(node: SchemaNode, findLeaf: FindLeaf): ValueReader {
  const create = (child: SchemaNode) => createNodeReader(child, findLeaf);
  const [leaf, list, map] = [findLeaf(node), unwrapList(node), unwrapMap(node)];
  if (isLeaf(node)) return () => leaf.read(leaf.at++);
  if (list !== undefined) {
    const { repeated, item } = list;
    return item === repeated ? create(item) : createNodeReader(repeated, findLeaf, create(item));
  }
  const members = (map ?? node).children.map(create);
  if (map !== undefined) {
    const readPairs = createNodeReader(map, findLeaf, () => members.map((read) => read()));
    return () => Object.fromEntries(readPairs() as [string, unknown][]);
  }
  const readStruct = () =>
    Object.fromEntries(node.children.map(({ element }, i) => [element.name, members[i]!()]));
  return isVariant(node) ? (): unknown => decodeVariantColumn(readStruct()) : readStruct;
}

function createNodeReader(
  node: SchemaNode,
  findLeaf: FindLeaf,
  readContent = createContentReader(node, findLeaf),
): ValueReader {
  const [leaves, first, isList] = [
    listLeaves(node).map(findLeaf),
    findLeaf(node),
    isRepeated(node),
  ];
  return () => {
    if (first.definitions[first.at]! < node.definition) {
      for (const leaf of leaves) leaf.at += 1;
      return isList ? [] : null;
    }
    if (!isList) return readContent();
    const items = [readContent()];
    while (first.repetitions[first.at] === node.repetition) items.push(readContent());
    return items;
  };
}

/** The value of `node` in each row. @throws RangeError if its leaves disagree */
export function assembleValues(
  node: SchemaNode,
  batch: LeafBatch,
  createReader = createCellReader,
): unknown[] {
  const open = listLeaves(node).map((leaf) =>
    openLeaf(leaf, joinRows(batch.readLeaf(leaf)), createReader),
  );
  const read = createNodeReader(node, ({ column }) => open[column - node.column]!);
  const values = Array.from({ length: batch.rows }, read);
  if (open.some(({ at, last }) => at !== last)) throw new RangeError(UNMATCHED_PAGES);
  return values;
}
