// One thread's searches among stored points (assembly/hnsw): in a host's memory, or in a model's own.
import type { Arena } from '../../../engine/memory/arena.ts';
import type { ArrayType } from '../../../engine/memory/arrays.ts';
import { SCAN_POINTS, Search } from '../../../engine/memory/bindings/hnsw/search.ts';
import { ASKS } from '../../../engine/memory/bindings/hnsw/walk.ts';
import type { Kernels } from '../../../engine/memory/signatures.ts';
import { viewStruct } from '../../../engine/memory/struct.ts';
import { sumBy } from '../../../base/lists.ts';
import type { Steps } from '../../../base/steps.ts';
import { metricCodes } from '../metric.ts';
import type { PointFacts } from '../stored.ts';
import { countLists, graphTensors } from './stored.ts';

export type SearchMemory = Pick<Arena, ArrayType | 'allocate'>;

/** The fields of a search that say where the points and their graph are. `locate` returns a tensor's address. */
export function describeSpace(facts: PointFacts, locate: (name: string) => number) {
  const { rows: count, features: d, entries, metric = 'euclidean', hnsw } = facts;
  const [links = 0, upperLinks = 0, upperStarts = 0, copies = 0] = hnsw
    ? graphTensors.map(locate)
    : [];
  const [starts = 0, columns = 0] = entries === undefined ? [] : ['starts', 'columns'].map(locate);
  const { m = 0, entry = -1, nodes = 0 } = hnsw ?? {};
  const points = {
    metric: metricCodes[metric],
    d,
    count,
    points: locate('points'),
    starts,
    columns,
  };
  return {
    ...points,
    m,
    lists: countLists(metric),
    entry,
    nodes,
    links,
    upperLinks,
    upperStarts,
    copies,
  };
}

export type Space = ReturnType<typeof describeSpace>;

/** The most keys that a searcher holds: in an answer, in a walk, and among the points that it measures at once. */
type Capacity = Readonly<Record<'found' | 'nearest', number>> & { readonly next?: number };

function sizeBuffers({ count, m }: Pick<Space, 'count' | 'm'>, capacity: Capacity) {
  const [walked, list] = [m > 0 ? count : 0, 4 * m + 1];
  // Heaps are read one key beyond their end.
  const toBytes = (keys: number) => 8 * (keys + 1);
  return Object.entries({
    visits: walked,
    frontier: toBytes(walked),
    next: toBytes(Math.max(SCAN_POINTS, list, capacity.next ?? 0)),
    nearest: toBytes(Math.max(list, Math.min(walked, capacity.nearest))),
    found: toBytes(capacity.found),
  });
}

/** Bytes that `createSearcher` allocates, with their alignment. */
export const countSearcherBytes = (space: Pick<Space, 'count' | 'm'>, capacity: Capacity) =>
  Search.bytes + 16 + sumBy(sizeBuffers(space, capacity), ([, bytes]) => bytes + 16);

export function createSearcher(memory: SearchMemory, space: Space, capacity: Capacity) {
  const search = viewStruct(memory, Search, memory.allocate(Search.bytes));
  for (const [name, bytes] of sizeBuffers(space, capacity))
    search.set({ [name]: memory.allocate(bytes) });
  // After its last stamp, a walk clears the visits.
  search.set({
    ...space,
    stamp: 255,
    filter: 0,
    factors: 0,
    states: 0,
    upperEf: 1,
    reach: -Infinity,
  });
  return search;
}

export type Searcher = ReturnType<typeof createSearcher>;

/** What a query wants: the `k` nearest points that rank at most `limit`. Without a limit, they rank anything finite. */
export type Goal = Readonly<Record<'k' | 'efSearch', number>> & { readonly limit?: number };

const MAX_FLOAT32 = 3.4028234663852886e38;
/** A walk sums its distances in another order than the answer does, so it reaches this share beyond a limit. */
const REACH_MARGIN = 1e-4;

/** The fields of a search that state a goal. */
export const describeGoal = ({ k, efSearch, limit }: Goal) =>
  limit === undefined
    ? { k, ef: Math.max(k, efSearch), limit: MAX_FLOAT32, reach: -Infinity }
    : { k, ef: efSearch, limit, reach: limit + REACH_MARGIN * Math.abs(limit) };

type Walker = Pick<Arena, 'i32'> & { readonly kernels: Pick<Kernels, 'hnsw_begin' | 'hnsw_walk'> };

/** Walks to the query of a search, and returns how that has ended. `ask` writes the filter's answer about a point. */
export function* walkToQuery(
  { kernels, i32 }: Walker,
  search: Searcher,
  ask: (point: number) => void,
): Steps<number> {
  const [next, copies] = [search.get('next') / 4, search.get('copies') / 4];
  kernels.hnsw_begin(search.at);
  let ending;
  for (; (ending = kernels.hnsw_walk(search.at)) === ASKS; yield) {
    for (let at = next, end = next + search.get('nextBytes') / 4; at < end; at += 2) {
      for (let point = i32[at]!; point >= 0; point = i32[copies + point]!) ask(point);
    }
  }
  return ending;
}
