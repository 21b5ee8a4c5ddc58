// Answers queries of many rows among stored points, by the search that suits the model and the query.
import { limits } from '../../base/limits.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { forEachInSteps, type Steps } from '../../base/steps.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { ALLOWED, REFUSED } from '../../engine/memory/bindings/hnsw/search.ts';
import { allocateFilled } from '../../engine/memory/integer-arrays.ts';
import type { Session } from '../core/model.ts';
import { runLocal } from '../core/train/run.ts';
import { findTensor } from '../core/warm-start/axes.ts';
import { describeSpace, type Goal } from './hnsw/searcher.ts';
import { neighboursQuery } from './query-program.ts';
import { findRankLimit, readEntries, type NearestPoints } from './ranks.ts';
import { estimateSearchNs, findNearestPoints, locatePoints } from './search.ts';
import type { PointFacts, PointModel } from './stored.ts';
import { sweepRows, withoutOverflow } from './sweep-rows.ts';

/** The `k` nearest points, or all within a `radius`. `efSearch`: instead of the model's. */
export type PointQuery = ({ readonly k: number } | { readonly radius: number }) & {
  readonly efSearch?: number | undefined;
};

export function resolveGoal(
  facts: PointFacts,
  query: PointQuery,
): Goal & { readonly radius?: number } {
  const { rows, hnsw } = facts;
  const { efSearch = hnsw?.efSearch ?? 1 } = query;
  if ('k' in query) return { k: query.k, efSearch };
  return { k: rows, efSearch, limit: findRankLimit(facts, query.radius), radius: query.radius };
}

/** Approximate number of points that a query measures, without a filter. */
export const estimateVisits = ({ rows, hnsw }: PointFacts, { k, efSearch, limit }: Goal): number =>
  hnsw ? Math.min(rows, hnsw.m * Math.max(efSearch, limit === undefined ? k : 0)) : rows;

/** The `filter` of a query, from a predicate. */
export function* askFilter(rows: number, allows: (point: number) => unknown): Steps<Uint8Array> {
  const filter = new Uint8Array(rows);
  // The predicate is the caller's, and may be slow.
  yield* forEachInSteps(rows, 128, (point) => (filter[point] = allows(point) ? ALLOWED : REFUSED));
  return filter;
}

/** A model of the allowed points, and their indices in `model`. */
function* selectPoints(arena: Arena, model: PointModel, filter: Uint8Array) {
  const { rows, features, entries } = model.facts;
  const indices: number[] = [];
  yield* forEachInSteps(rows, 4, (point) => filter[point] === ALLOWED && indices.push(point));
  const saved = entries === undefined ? undefined : findTensor(model, 'starts')!.at / 4;
  const findStart = (point: number) => (saved ? arena.i32[saved + point]! : point * features);
  const at = arena.allocate(4 * indices.length + 4);
  const starts = arena.i32.subarray(at / 4).fill(0, 0, 1);
  yield* forEachInSteps(indices.length, 4, (i) => {
    starts[i + 1] = starts[i]! + findStart(indices[i]! + 1) - findStart(indices[i]!);
  });
  function* gather(name: string): Steps<number> {
    const [from, to] = [
      findTensor(model, name)!.at,
      arena.allocate(4 * starts[indices.length]! + 16),
    ];
    yield* forEachInSteps(indices.length, 16 + features / 8, (i) =>
      arena.copy(
        to + 4 * starts[i]!,
        from + 4 * findStart(indices[i]!),
        4 * (starts[i + 1]! - starts[i]!),
      ),
    );
    return to;
  }
  const moved: Record<string, number> = { starts: at, points: yield* gather('points') };
  if (saved) moved['columns'] = yield* gather('columns');
  const tensors = model.tensors.map((tensor) => ({
    ...tensor,
    at: moved[tensor.name] ?? tensor.at,
  }));
  return { indices, facts: { ...model.facts, rows: indices.length }, tensors };
}

type ListReader = (row: number) => NearestPoints;

type BatchQuery = PointQuery & {
  readonly data: Samples;
  /** A byte for each point, such as ALLOWED. */
  readonly filter?: Uint8Array | undefined;
};

async function searchExactly(
  session: Session,
  model: PointModel,
  { data, filter, k: kept }: BatchQuery & { readonly k: number },
): Promise<ListReader> {
  if (filter === undefined) return findNearestPoints(session, model, { data, kept });
  const steps = selectPoints(session.host.arena, model, filter);
  const allowed = await runCooperatively(steps, session.signal);
  if (allowed.indices.length === 0) return () => ({ distances: [], indices: [] });
  const read = await findNearestPoints(session, allowed, { data, kept });
  return (row) => {
    const { distances, indices } = read(row);
    return { distances, indices: indices.map((i) => allowed.indices[i]!) };
  };
}

/** Returns a reader of each row's points, the nearest first. It reads the host's memory. */
export async function queryPoints(
  session: Session,
  model: PointModel,
  query: BatchQuery,
): Promise<ListReader> {
  const [{ facts }, { data, filter }] = [model, query];
  const allows = filter && ((point: number) => filter[point] === ALLOWED);
  const exact = { ...resolveGoal(facts, query), data, allows };
  if (facts.hasRemainders) return sweepRows(session, model, exact);
  const read = await queryWithKernels(session, model, query);
  if (!('k' in query)) return read;
  const allowed = filter?.reduce((sum, mark) => sum + Number(mark === ALLOWED), 0) ?? facts.rows;
  return withoutOverflow(session, model, { ...exact, read, count: Math.min(query.k, allowed) });
}

async function queryWithKernels(
  session: Session,
  model: PointModel,
  query: BatchQuery,
): Promise<ListReader> {
  const [{ facts }, { arena, threads }] = [model, session.host];
  if ('k' in query && facts.hnsw === undefined && facts.metric !== 'inner-product')
    return searchExactly(session, model, query);
  const [goal, filter] = [resolveGoal(facts, query), query.filter ? arena.allocate(facts.rows) : 0];
  if (query.filter) arena.u8.set(query.filter, filter);
  const space = describeSpace(facts, (name) => findTensor(model, name)!.at);
  const { buffers } = await runLocal(session, neighboursQuery, {
    data: query.data,
    partitions: threads,
    // A point that is measured on its own takes about as long as eight in a product.
    stepNs: estimateSearchNs(query.data, 8 * estimateVisits(facts, goal)),
    options: {
      ...locatePoints(model),
      space,
      goal,
      filter,
      total: allocateFilled(arena, 1, 0),
      maxTotal: limits.radiusNeighboursMax,
    },
  });
  const { lists } = buffers;
  return (row) => readEntries(arena, { at: lists[2 * row]!, count: lists[2 * row + 1]! }, facts);
}
