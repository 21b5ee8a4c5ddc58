// The k-nearest-neighbour graph of a data set, for the models that are built on one. It depends on the rows and the
// seed alone, not on threads or hosts: every host has all rows, and builds the whole graph.
import { SystemError } from '../../base/errors.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps } from '../../base/steps.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session } from '../core/model.ts';
import { indexPoints, type IndexOptions } from './hnsw/build.ts';
import { queryPoints } from './query.ts';
import { storePoints, type ScalingOptions, type StoreOptions } from './store.ts';
import type { PointFacts, PointModel } from './stored.ts';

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

type Query = { readonly data: Samples; readonly k: number };

function createOverflowError(row: number): SystemError {
  const rule = `the distances of row ${row + 1} from the others are too large for 32-bit floats`;
  return new SystemError('ERR_DATA', `${rule}; scale the columns down`);
}

/** `areStored`: the rows are the points, and each begins its own list, also if it has earlier copies. */
async function searchLists(
  session: Session,
  points: PointModel,
  { data, areStored, ...query }: Query & { readonly areStored: boolean },
): Promise<NeighbourLists> {
  const { arena } = session.host;
  const { f32, i32 } = arena;
  const [{ rows }, k] = [data, Math.min(query.k, points.facts.rows)];
  const [distances, indices] = [arena.allocate(rows * k * 4), arena.allocate(rows * k * 4)];
  const mark = arena.mark();
  const read = await queryPoints(session, points, { data, k });
  const copyList = (row: number) => {
    const [found, end] = [read(row), (row + 1) * k];
    let to = row * k;
    const append = (distance: number, point: number) => {
      f32[distances / 4 + to] = distance;
      i32[indices / 4 + to++] = point;
    };
    if (areStored) append(0, row);
    found.indices.forEach((point, i) => {
      if (to < end && !(areStored && point === row)) append(found.distances[i]!, point);
    });
    if (to < end) throw createOverflowError(row);
  };
  await runCooperatively(forEachInSteps(rows, cellCost * k, copyList), session.signal);
  arena.release(mark);
  return { rows, k, distances, indices };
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
 * `tensors`, and checks them with `checkPoints`.
 */
export async function buildNeighbourGraph(session: Session, data: Samples, options: GraphOptions) {
  const { k, algorithm, seed } = options;
  const index = algorithm === 'approximate' ? { ...graphIndex, seed } : undefined;
  const stored = await storeSearchPoints(session, data, { ...options, index });
  const query = { data, k, areStored: true };
  return { ...stored, lists: await searchLists(session, stored, query) };
}

/** The nearest points of new rows, among those of `buildNeighbourGraph`. */
export const findNeighbourLists = (session: Session, points: PointModel, query: Query) =>
  searchLists(session, points, { ...query, areStored: false });
