// The fixed order in which floating-point sums over partitions are taken. Node i of level d is the sum over
// splitRange(leaves, 2^d, i), and is the sum of its two children. The tree depends on the number of leaves alone, so
// the root is bit-identical whoever adds which nodes. With 2^d equal hosts, each holds exactly one node of level d.
import { SystemError } from '../../base/errors.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import type { Kernels } from '../memory/signatures.ts';
import type { ElementType, PartialSum } from './operations.ts';

type TreeFold = {
  /** The address of a node's sum, or undefined if it is to be computed from the node's children. */
  find(node: Range): number | undefined;
  /** Adds the vector at `right` to the one at `left`. */
  add(left: number, right: number): void;
};

/** Computes the largest nodes that lie within `range`, from left to right. */
export function foldTree(leaves: number, range: Range, { find, add }: TreeFold): PartialSum[] {
  const nodes: PartialSum[] = [];
  const visit = (parts: number, part: number): void => {
    const node = splitRange(leaves, parts, part);
    const { first, last } = node;
    if (Math.max(first, range.first) >= Math.min(last, range.last)) return;
    const isInside = range.first <= first && last <= range.last;
    const at = isInside ? find(node) : undefined;
    if (at !== undefined) return void nodes.push({ first, last, at });
    if (last - first === 1) {
      const rule =
        'the terms of a reduction are nodes of the reduction tree that cover all partitions';
      throw new SystemError(
        'ERR_PROGRAM',
        `${rule}, but none has partition ${first}\nuse sumPartitions`,
      );
    }
    visit(2 * parts, 2 * part);
    visit(2 * parts, 2 * part + 1);
    if (!isInside) return;
    const right = nodes.pop()!.at;
    const left = nodes.pop()!.at;
    add(left, right);
    nodes.push({ first, last, at: left });
  };
  visit(1, 0);
  return nodes;
}

/** The largest nodes within `range`. */
export const listRoots = (leaves: number, range: Range): readonly Range[] =>
  foldTree(leaves, range, { find: () => 0, add: () => undefined });

/** Adds up `terms`, which cover `range`, as far as the tree allows. */
export function mergeTerms(
  terms: readonly PartialSum[],
  { leaves, range, add }: { leaves: number; range: Range; add: TreeFold['add'] },
): PartialSum[] {
  const byFirst = new Map<number, PartialSum>();
  for (const term of terms) byFirst.set(term.first, term);
  const find = ({ first, last }: Range) => {
    const term = byFirst.get(first);
    return term?.last === last ? term.at : undefined;
  };
  return foldTree(leaves, range, { find, add });
}

/** The names are spelled out, because the browser build keeps only the kernels whose names occur in its code. */
const addKernels = { f32: 'f32_add', f64: 'f64_add', i32: 'i32_add', i64: 'i64_add' } as const;

/** The kernel for y ← y + x. */
export const selectAddKernel = (kernels: Kernels, type: ElementType) => kernels[addKernels[type]];
