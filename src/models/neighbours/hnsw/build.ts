// Builds the graph index of stored points, or adds the latest points to it.
//
//   hash all points ─▶ chain the equal ones ─▶ for each batch of the others, in random order: link ─▶ link back
//   └───────────── order.ts ──────────────┘    └───────────────────── link.ts ───────────────────────────────┘
//
// connect.ts then links the nodes that have become unreachable.
// The graph depends on the points, the options and the seed, not on threads or hosts.
import { createPrng } from '../../../base/prng.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachInSteps, forEachRange, type Steps } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Session, Tensor } from '../../core/model.ts';
import { runLocal } from '../../core/train/run.ts';
import { estimateBufferBytes, type SizeEstimate } from '../../core/train/size-estimate.ts';
import { findTensor } from '../../core/warm-start/axes.ts';
import type { PointModel } from '../stored.ts';
import { connectNodes } from './connect.ts';
import { estimateLinkBytes, linkNodes } from './link.ts';
import { hnswOrder } from './order.ts';
import { countLinkCandidates, drawTopLayer } from './plan.ts';
import { describeSpace } from './searcher.ts';
import { countLists, type HnswOptions } from './stored.ts';

type Growth = Readonly<Record<'rows' | 'm' | 'lists' | 'randomState', number>> & {
  readonly from: PointModel | undefined;
};

/** The tensors of a graph with room for all rows. The new rows have their layers, and no links. */
function* growGraph(arena: Arena, { rows, m, lists, randomState, from }: Growth): Steps<Tensor[]> {
  const cells = arena.i32;
  function* grow(name: string, length: number): Steps<Tensor> {
    const [at, saved] = [arena.allocate(4 * length), from && findTensor(from, name)];
    yield* forEachRange(length, 1, (first, last) => {
      const kept = Math.max(first, Math.min(last, saved?.shape[0] ?? 0));
      if (kept > first) arena.copy(at + 4 * first, saved!.at + 4 * first, 4 * (kept - first));
      cells.fill(-1, at / 4 + kept, at / 4 + last);
    });
    return { name, shape: [length], at, type: 'I32' };
  }
  const before = from?.facts.rows ?? 0;
  const upperStarts = yield* grow('upperStarts', rows + 1);
  const [starts, prng] = [
    cells.subarray(upperStarts.at / 4),
    createPrng(randomState, 2 * before + 1),
  ];
  starts[0] = 0;
  yield* forEachInSteps(rows - before, 8, (i) => {
    starts[before + i + 1] = starts[before + i]! + drawTopLayer(prng, m);
  });
  const upperLinks = yield* grow('upperLinks', starts[rows]! * m * lists);
  return [
    yield* grow('links', rows * 2 * m * lists),
    upperLinks,
    upperStarts,
    yield* grow('copies', rows),
  ];
}

export type IndexOptions = HnswOptions & {
  readonly randomState: number;
  /** The model whose points come first. If it has a graph, that has the same `m`, and is extended. */
  readonly from?: PointModel | undefined;
};

/** Returns the graph of the points, as the fact `hnsw` and tensors. `data`: the latest rows. All hosts must call this. */
export async function indexPoints(
  session: Session,
  { data, points }: { readonly data: Samples; readonly points: PointModel },
  { m, efConstruction, efSearch, randomState, ...options }: IndexOptions,
) {
  const { arena, threads } = session.host;
  const from = options.from?.facts.hnsw && options.from;
  const [{ rows, features }, before] = [points.facts, from?.facts.rows ?? 0];
  const lists = countLists(points.facts.metric);
  const tensors = await runCooperatively(
    growGraph(arena, { rows, m, lists, randomState, from }),
    session.signal,
  );
  const hnsw = { entry: -1, nodes: 0, ...from?.facts.hnsw, m, efConstruction, efSearch };
  const model = { tensors: [...points.tensors, ...tensors] };
  const space = describeSpace({ ...points.facts, hnsw }, (name) => findTensor(model, name)!.at);
  const ef = countLinkCandidates({ m, efConstruction, metric: points.facts.metric });
  const mark = arena.mark();
  const { buffers } = await runLocal(session, hnswOrder, {
    data,
    randomState,
    partitions: threads,
    stepNs: rows * features,
    options: { space, before },
  });
  const added = buffers.order.subarray(0, buffers.added[0]);
  const entry = await linkNodes(session, { data, space, ef, nodes: added });
  await runCooperatively(connectNodes(arena, { ...space, entry }), session.signal);
  arena.release(mark);
  return { hnsw: { ...hnsw, entry, nodes: hnsw.nodes + added.length }, tensors };
}

/** Bytes that `indexPoints` allocates. */
export function estimateIndexBytes(
  estimate: SizeEstimate,
  { m, efConstruction, metric }: HnswOptions & { readonly metric: unknown },
): number {
  const [{ threads }, space] = [estimate, { count: estimate.data.rows, m }];
  // A point has 1 / (m − 1) upper lists on average.
  const graph = 4 * space.count * (countLists(metric) * (2 * m + m / (m - 1)) + 2);
  const run = { options: { space, before: 0 }, partitions: threads };
  const linking = estimateLinkBytes(space, efConstruction, threads);
  return Math.ceil(graph) + estimateBufferBytes(hnswOrder, estimate, run) + linking;
}
