// The k-nearest-neighbour graph of a data set, for the models that are built on one. It depends on the rows and the
// seed alone, not on threads or hosts: every host has all rows, and builds the whole graph.
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { forEachInSteps } from '../../base/steps.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import { runSearch } from './search.ts';
import { storePoints, type ScalingOptions, type StoreOptions } from './store.ts';
import type { PointFacts } from './stored.ts';

/** The nearest points of rows, the nearest first. Ties go to the earlier point. */
export type NeighbourLists = {
  readonly rows: number;
  /** Entries of a list: as many as were asked for, or all points if there are fewer. */
  readonly k: number;
  /** Addresses of `rows` × `k` distances (f32, not squared), and of as many indices of points (i32). */
  readonly distances: number;
  readonly indices: number;
};

export type GraphOptions = ScalingOptions & {
  /** Entries of a list, the row itself included. */
  readonly k: number;
  readonly algorithm: 'exact' | 'approximate';
  readonly seed: number;
};

type Points = Pick<TrainedModel<PointFacts>, 'facts' | 'tensors'>;
type Query = { readonly data: Samples; readonly k: number };

/** `areStored`: the rows are the points, and each begins its own list, also if it has earlier copies. */
async function searchLists(
  session: Session,
  points: Points,
  { data, areStored, ...query }: Query & { readonly areStored: boolean },
): Promise<NeighbourLists> {
  const { arena } = session.host;
  const { f32, i32 } = arena;
  const [{ rows }, k] = [data, Math.min(query.k, points.facts.rows)];
  const [distances, indices] = [arena.allocate(rows * k * 4), arena.allocate(rows * k * 4)];
  const mark = arena.mark();
  const near = (await runSearch(session, points, { data, kept: k })).buffers.near.byteOffset / 4;
  const copyList = (row: number) => {
    let to = row * k;
    const append = (square: number, point: number) => {
      f32[distances / 4 + to] = Math.sqrt(square);
      i32[indices / 4 + to++] = point;
    };
    if (areStored) append(0, row);
    for (let at = near + 2 * row * k; to < (row + 1) * k; at += 2) {
      if (!areStored || i32[at + 1] !== row) append(f32[at]!, i32[at + 1]!);
    }
  };
  await runCooperatively(forEachInSteps(rows, 4 * k, copyList), session.signal);
  arena.release(mark);
  return { rows, k, distances, indices };
}

/** Stores rows as points for searches alone: without labels or weights. */
export async function storeSearchPoints(session: Session, data: Samples, options: StoreOptions) {
  const { run, facts, ...stored } = await storePoints(session, data, options);
  const tensors = stored.tensors.filter(({ name }) => name !== 'targets' && name !== 'weights');
  return { run, facts, tensors };
}

/**
 * Stores the rows as points, and finds the nearest points of each, itself first. A model keeps the `facts` and
 * `tensors`, and checks them with `checkPoints`.
 */
export async function buildNeighbourGraph(session: Session, data: Samples, options: GraphOptions) {
  const stored = await storeSearchPoints(session, data, options);
  const query = { data, k: options.k, areStored: true };
  return { ...stored, lists: await searchLists(session, stored, query) };
}

/** The nearest points of new rows, among those of `buildNeighbourGraph`. */
export const findNeighbourLists = (session: Session, points: Points, query: Query) =>
  searchLists(session, points, { ...query, areStored: false });
