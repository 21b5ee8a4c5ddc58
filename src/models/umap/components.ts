// The connected components of UMAP's graph, and the part of the initial embedding that each gets.
import { maxBy, sumBy } from '../../base/lists.ts';
import { type Steps } from '../../base/steps.ts';
import { sortListInSteps } from '../../base/sort-in-steps.ts';
import { allocateCleared } from '../../engine/memory/arena.ts';
import { umap_visit } from '../../engine/memory/bindings/models/umap-graph.ts';
import type { KernelContext } from '../../engine/dataset/rows/row-index.ts';
import type { FuzzyGraph } from './fuzzy-graph.ts';

/** Rows of a step of the search. */
const stepRows = 1024;

/** The rows of each component, as views of the arena. */
export function* findComponents(
  { arena, kernels }: KernelContext,
  { rows, starts, tails }: FuzzyGraph,
): Steps<Int32Array[]> {
  const [seen, queue] = [allocateCleared(arena, rows), arena.allocate(4 * rows)];
  const components: Int32Array[] = [];
  for (let root = 0, length = 0; length < rows; root++) {
    if (arena.u8[seen + root] === 1) continue;
    const start = length;
    arena.u8[seen + root] = 1;
    arena.i32[queue / 4 + length++] = root;
    for (let first = start; first < length; yield) {
      const last = Math.min(length, first + stepRows);
      length = umap_visit(kernels, { first, last, length, starts, tails, seen, queue });
      first = last;
    }
    components.push(arena.i32.subarray(queue / 4 + start, queue / 4 + length));
  }
  return components;
}

/** An axis-parallel box: its lowest corner, and its sides. */
export type Box = { readonly corner: readonly number[]; readonly sides: readonly number[] };

/** `centre`: where the component lies among the others. */
export type Component = { readonly rows: Int32Array; readonly centre: readonly number[] };

const countRows = (components: readonly Component[]) =>
  sumBy(components, ({ rows }) => rows.length);

/** A component's rows, and its part of the embedding. */
export type Region = Box & { readonly rows: Int32Array };

/**
 * Divides a box among components, in proportion to their rows: it cuts the longest side, with the components in their
 * order along that axis. So none overlap, even if they have the same centre, and a few outliers take little room.
 */
export function* divideBox(box: Box, components: readonly Component[]): Steps<Region[]> {
  if (components.length === 1) return [{ ...box, rows: components[0]!.rows }];
  const { corner, sides } = box;
  const axis = sides.indexOf(maxBy(sides));
  const sorted = yield* sortListInSteps(components, (p, q) => p.centre[axis]! - q.centre[axis]!);
  const total = countRows(sorted);
  let [cut, below] = [1, sorted[0]!.rows.length];
  while (cut < sorted.length - 1 && 2 * below + sorted[cut]!.rows.length < total)
    below += sorted[cut++]!.rows.length;
  const side = (sides[axis]! * below) / total;
  const lower = yield* divideBox({ corner, sides: sides.with(axis, side) }, sorted.slice(0, cut));
  const rest = {
    corner: corner.with(axis, corner[axis]! + side),
    sides: sides.with(axis, sides[axis]! - side),
  };
  return lower.concat(yield* divideBox(rest, sorted.slice(cut)));
}
