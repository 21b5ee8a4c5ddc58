// How new nodes enter a graph, whether it is built at once or changes all the time.
import type { Prng } from '../../../base/prng.ts';
import { MAX_LAYERS } from '../../../engine/memory/bindings/hnsw/insert.ts';
import { countLists, type HnswOptions } from './stored.ts';

/** Nodes of a batch. Each is compared with the batch's earlier ones, which adds a few percent to its walk. */
export const batchNodes = 256;

/** One in m of a layer's nodes is also in the next. */
export function drawTopLayer(prng: Prng, m: number): number {
  let top = 0;
  while (top < MAX_LAYERS - 1 && prng.below(m) === 0) top++;
  return top;
}

type LinkSettings = Omit<HnswOptions, 'efSearch'> & { readonly metric: unknown };

/** The nodes that a walk keeps for each list of a new node. */
export const countLinkCandidates = ({ m, efConstruction, metric }: LinkSettings): number =>
  Math.max(m, Math.ceil(efConstruction / countLists(metric)));
