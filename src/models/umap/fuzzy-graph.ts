// Turns neighbour lists into UMAP's symmetric graph. assembly/models/umap-graph.ts has the formulas.
import { forEachRange, type Steps } from '../../base/steps.ts';
import { allocateCleared } from '../../engine/memory/arena.ts';
import {
  padWeights,
  SIGMA_STEPS,
  umap_link,
  umap_unite,
  umap_weigh,
} from '../../engine/memory/bindings/models/umap-graph.ts';
import type { KernelContext } from '../../engine/dataset/rows/row-index.ts';
import type { NeighbourLists } from '../neighbours/graph.ts';
import type { UmapOptions } from './options.ts';

/** Addresses in CSR form: `rows` + 1 starts, and for each edge its tail and the share of the epochs in which it is due. */
export type FuzzyGraph = Readonly<Record<'rows' | 'starts' | 'tails' | 'frequencies', number>>;

type GraphOptions = Pick<UmapOptions, 'nNeighbors' | 'localConnectivity' | 'setOpMixRatio'> & {
  readonly epochs: number;
};

/** Each list begins with its own row, and may be longer than `nNeighbors`. Edges that would never be due are left out. */
export function* buildFuzzyGraph(
  { arena, kernels }: KernelContext,
  lists: NeighbourLists,
  { nNeighbors, localConnectivity: connectivity, setOpMixRatio: mix, epochs }: GraphOptions,
): Steps<FuzzyGraph> {
  const { rows, k: stride } = lists;
  const k = Math.min(nNeighbors, stride) - 1;
  const [rowBytes, indices] = [4 * padWeights(k), lists.indices + 4];
  const [starts, pairs] = [allocateCleared(arena, 4 * (rows + 2)), arena.allocate(rows * rowBytes)];
  const mark = arena.mark();
  const weights = arena.allocate(rows * rowBytes);
  const weighing = { k, stride, connectivity, target: Math.log2(k + 1) };
  yield* forEachRange(k > 0 ? rows : 0, SIGMA_STEPS * k, (first, last) => {
    const distances = lists.distances + 4 * (first * stride + 1);
    const own = { count: last - first, distances, weights: weights + first * rowBytes };
    umap_weigh(kernels, { ...weighing, ...own });
  });
  let largest = 0;
  yield* forEachRange(rows, k * k, (first, last) => {
    const own = umap_unite(kernels, { first, last, k, stride, mix, indices, weights, pairs });
    largest = Math.max(largest, own);
  });
  arena.release(mark);
  const linking = { k, stride, largest, least: 1 / epochs, indices, pairs };
  const link = (next: number, tails: number, frequencies: number) =>
    forEachRange(rows, 4 * k, (first, last) =>
      umap_link(kernels, { ...linking, first, last, next, tails, frequencies }),
    );
  // A row's count is two cells after its start. So the sums leave its start one cell after, and filling moves that to its end.
  yield* link(starts + 8, 0, 0);
  const cells = arena.i32.subarray(starts / 4, starts / 4 + rows + 2);
  yield* forEachRange(rows, 1, (first, last) => {
    for (let row = first; row < last; row++) cells[row + 2]! += cells[row + 1]!;
  });
  const bytes = 4 * cells[rows + 1]! + 16;
  const [tails, frequencies] = [arena.allocate(bytes), arena.allocate(bytes)];
  yield* link(starts + 4, tails, frequencies);
  return { rows, starts, tails, frequencies };
}
