// The k-nearest-neighbour graph of a data set, for the models that are built on one. It depends on the rows and the
// seed alone, not on threads or hosts: every host has all rows and the whole index, and the hosts divide the searches.
import { maxBy } from '../../base/lists.ts';
import { collective } from '../../base/collective.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps, type Steps } from '../../base/steps.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { sliceSamples } from '../../engine/dataset/rows/slice.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Session } from '../core/model.ts';
import type { SizeEstimate } from '../core/train/size-estimate.ts';
import { estimateIndexBytes, indexPoints, type IndexOptions } from './hnsw/build.ts';
import { createRelinker } from './hnsw/relink.ts';
import { findHostShare } from './host-share.ts';
import { queryPoints } from './query.ts';
import { estimateSearchNs } from './search.ts';
import {
  estimatePointBytes,
  storePoints,
  type ScalingOptions,
  type StoreOptions,
} from './store.ts';
import type { PointFacts, PointModel } from './stored.ts';

/** The nearest points of rows, the nearest first. Ties go to the earlier point. */
export type NeighbourLists = {
  readonly rows: number;
  /** Entries of a list: as many as were asked for, or all points if there are fewer. */
  readonly k: number;
  /** Addresses of `rows` × `k` distances (f32, not squared, times the range factor), and of as many indices of points (i32). */
  readonly distances: number;
  readonly indices: number;
};

export type GraphOptions = ScalingOptions & {
  /** Entries of a list, the row itself included. */
  readonly k: number;
  readonly algorithm: 'exact' | 'approximate';
  readonly randomState: number;
};

type Query = { readonly data: Samples; readonly k: number };

function allocateLists(arena: Arena, { facts }: PointModel, { data, k }: Query): NeighbourLists {
  const entries = Math.min(k, facts.rows);
  const allocate = () => arena.allocate(data.rows * entries * 4);
  return { rows: data.rows, k: entries, distances: allocate(), indices: allocate() };
}

type Search = {
  readonly data: Samples;
  readonly lists: NeighbourLists;
  /**
   * Set if the rows are the points from this one on. Each then begins its own list, also if it has earlier copies. That
   * entry has the least distance that was found, which is 0 unless the search has missed the row.
   */
  readonly firstPoint?: number;
};

async function fillLists(session: Session, points: PointModel, search: Search): Promise<void> {
  const [{ arena }, { data, lists, firstPoint }] = [session.host, search];
  const [{ f32, i32 }, { k, distances, indices }] = [arena, lists];
  const [{ rangeFactor = 1 }, mark] = [points.facts, arena.mark()];
  const read = await queryPoints(session, points, { data, k });
  const copyList = (i: number) => {
    const [found, row] = [read(i), i + (firstPoint ?? 0)];
    const [own, end] = [firstPoint === undefined ? -1 : row, (row + 1) * k];
    let to = row * k;
    const append = (distance: number, point: number) => {
      f32[distances / 4 + to] = rangeFactor * distance;
      i32[indices / 4 + to++] = point;
    };
    if (own >= 0) append(found.distances[0] ?? 0, own);
    found.indices.forEach((point, j) => {
      if (to < end && point !== own) append(found.distances[j]!, point);
    });
  };
  await runCooperatively(forEachInSteps(data.rows, cellCost * k, copyList), session.signal);
  arena.release(mark);
}

/** Bytes of lists that a host sends in one round. */
const roundBytes = 2 ** 20;

/** Each host searches for a share of the stored rows, by its threads, and gets the lists of the others. */
function fillOwnLists(session: Session, points: PointModel, { data, lists }: Search) {
  const [{ world }, { arena }] = [session, session.host];
  const shares = world.threads.map((_, rank) => findHostShare(world, data.rows, rank));
  const { first, last } = shares[world.rank]!;
  const share = { ...data, rows: last - first, blocks: sliceSamples(arena, data, { first, last }) };
  const rowBytes = 4 * lists.k;
  const maxRows = maxBy(shares, (rows) => rows.last - rows.first);
  return collective(world, 'neighbour lists', async (comm) => {
    if (share.rows > 0) await fillLists(session, points, { data: share, lists, firstPoint: first });
    for (const at of world.size > 1 ? [lists.distances, lists.indices] : []) {
      const own = arena.u8.subarray(at + first * rowBytes, at + last * rowBytes);
      for (let sent = 0; sent < maxRows * rowBytes; sent += roundBytes) {
        const parts = await comm.gather(own.subarray(sent, sent + roundBytes));
        parts.forEach((part, rank) =>
          arena.u8.set(part, at + shares[rank]!.first * rowBytes + sent),
        );
      }
    }
  });
}

/** Links the rows that have not found themselves into the index, so that a later search for them does. */
function relinkMissedRows(arena: Arena, points: PointModel, lists: NeighbourLists): Steps {
  const [{ f32, i32 }, { rows, k, distances, indices }] = [arena, lists];
  const relink = points.facts.hnsw && createRelinker(arena, points);
  return forEachInSteps(rows, k, (row) => {
    if (f32[distances / 4 + row * k] === 0) return;
    f32[distances / 4 + row * k] = 0;
    relink?.(row, i32.subarray(indices / 4 + row * k + 1, indices / 4 + (row + 1) * k));
  });
}

/** Stores rows as points for searches alone: without labels or weights, and with a graph `index` if one is asked for. */
export async function storeSearchPoints(
  session: Session,
  data: Samples,
  { index, ...options }: StoreOptions & { readonly index?: IndexOptions | undefined },
) {
  const { run, ...stored } = await storePoints(session, data, options);
  const facts: PointFacts = stored.facts;
  const tensors = stored.tensors.filter(({ name }) => name !== 'targets' && name !== 'weights');
  if (index === undefined) return { run, facts, tensors };
  const points = { facts, tensors };
  const graph = await indexPoints(session, { data, points }, { ...index, from: options.from });
  return { run, facts: { ...facts, hnsw: graph.hnsw }, tensors: [...tensors, ...graph.tensors] };
}

/** A stored row is easier to find than a new one, and each is searched for only once, so a cheaper index is enough. */
const graphIndex = { m: 16, efConstruction: 48, efSearch: 32 };

/**
 * Stores the rows as points, and finds the nearest points of each, itself first. A model keeps the `facts` and
 * `tensors`, and checks them with `checkPoints`. All hosts must call this.
 */
export async function buildNeighbourGraph(session: Session, data: Samples, options: GraphOptions) {
  const { k, algorithm, randomState } = options;
  const index = algorithm === 'approximate' ? { ...graphIndex, randomState } : undefined;
  const stored = await storeSearchPoints(session, data, { ...options, index });
  const { arena } = session.host;
  const lists = allocateLists(arena, stored, { data, k });
  await fillOwnLists(session, stored, { data, lists });
  await runCooperatively(relinkMissedRows(arena, stored, lists), session.signal);
  return { ...stored, lists };
}

/** The nearest points of new rows, among those of `buildNeighbourGraph`. */
export async function findNeighbourLists(session: Session, points: PointModel, query: Query) {
  const lists = allocateLists(session.host.arena, points, query);
  await fillLists(session, points, { data: query.data, lists });
  return lists;
}

/** Approximate nanoseconds of `buildNeighbourGraph` on one thread. An index is built with one search of each row, and used with another. */
export function estimateGraphNs(data: Samples, { algorithm }: Pick<GraphOptions, 'algorithm'>) {
  const { m, efConstruction, efSearch } = graphIndex;
  const visits = algorithm === 'approximate' ? 8 * m * (efConstruction + efSearch) : Infinity;
  return estimateSearchNs(data, Math.min(data.rows, visits));
}

/** Bytes of the points, index and lists of `buildNeighbourGraph`, and of its searches' results. */
export const estimateGraphBytes = (
  estimate: SizeEstimate,
  { k, algorithm, metric }: Pick<GraphOptions, 'k' | 'algorithm' | 'metric'>,
): number =>
  estimatePointBytes(estimate) +
  (algorithm === 'approximate' ? estimateIndexBytes(estimate, { ...graphIndex, metric }) : 0) +
  estimate.data.rows * (16 * k + 16);
