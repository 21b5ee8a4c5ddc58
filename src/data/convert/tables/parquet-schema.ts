// The tree of a Parquet schema, with the levels that say where a value belongs (Melnik et al., "Dremel", 2010). Only
// leaves are stored, as a sequence of entries. Each entry has two levels:
//
//   definition   how many of the optional and repeated nodes on its path are present; if all are, it has a value
//   repetition   which of the lists on its path it continues; 0 begins a row
import type { SchemaElement, SchemaTree } from 'hyparquet';

export type SchemaNode = {
  readonly element: SchemaElement;
  readonly path: readonly string[];
  readonly children: readonly SchemaNode[];
  /** The least definition level at which the node is present. */
  readonly definition: number;
  /** The number of repeated nodes on its path, including itself. */
  readonly repetition: number;
  /** For each repetition level, the least definition level at which its list has items. */
  readonly itemLevels: readonly number[];
  /** The index of its first leaf among the columns of a row group. */
  readonly column: number;
  readonly isInVariant: boolean;
};

export const nameNode = ({ path }: SchemaNode): string => path.join('.');

export const isRepeated = ({ element }: Pick<SchemaNode, 'element'>): boolean =>
  element.repetition_type === 'REPEATED';

export const isVariant = ({ element }: Pick<SchemaNode, 'element'>): boolean =>
  element.logical_type?.type === 'VARIANT';

export const isLeaf = ({ element, children }: SchemaNode | SchemaTree): boolean =>
  children.length === 0 && element.type !== undefined;

export const listLeaves = (node: SchemaNode): SchemaNode[] =>
  isLeaf(node) ? [node] : node.children.flatMap(listLeaves);

/** The top-level nodes. Groups without leaves store nothing, and are left out. */
export function assignLevels(root: SchemaTree): readonly SchemaNode[] {
  let columns = 0;
  type Levels = Pick<SchemaNode, 'definition' | 'repetition' | 'itemLevels' | 'isInVariant'>;
  const visit = (parent: SchemaTree, above: Levels): SchemaNode[] =>
    parent.children.flatMap((tree) => {
      const [{ element, path }, column] = [tree, columns];
      const levels = {
        definition: above.definition + Number(element.repetition_type !== 'REQUIRED'),
        repetition: above.repetition + Number(isRepeated(tree)),
        itemLevels: isRepeated(tree)
          ? [...above.itemLevels, above.definition + 1]
          : above.itemLevels,
        isInVariant: above.isInVariant || isVariant(tree),
      };
      if (isLeaf(tree)) columns += 1;
      const children = visit(tree, levels);
      return columns === column ? [] : [{ element, path, children, column, ...levels }];
    });
  return visit(root, { definition: 0, repetition: 0, itemLevels: [0], isInVariant: false });
}

function findRepeatedChild({ element, children }: SchemaNode, type: 'LIST' | 'MAP') {
  const isWrapper = element.converted_type === type && children.length === 1;
  return isWrapper && isRepeated(children[0]!) ? children[0] : undefined;
}

/** The repeated node of a LIST, and its item. In old files they are one node. */
export function unwrapList(node: SchemaNode) {
  const repeated = findRepeatedChild(node, 'LIST');
  if (repeated === undefined || repeated.children.length > 1) return undefined;
  return { repeated, item: repeated.children[0] ?? repeated };
}

/** The repeated node of a MAP, whose children are the key and the value. */
export function unwrapMap(node: SchemaNode): SchemaNode | undefined {
  const repeated = findRepeatedChild(node, 'MAP');
  return repeated?.children.length === 2 ? repeated : undefined;
}
