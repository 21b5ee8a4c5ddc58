// The nearest vectors of a query: by a walk of the graph, or by a scan if that gives up (assembly/hnsw/query.ts).
import { cellCost, forEachRange, type Steps } from '../../base/steps.ts';
import { ALLOWED, LIVE, REFUSED, UNASKED } from '../../engine/memory/bindings/hnsw/search.ts';
import { GAVE_UP } from '../../engine/memory/bindings/hnsw/walk.ts';
import type { Id } from '../factors/mf/ids.ts';
import { describeGoal, walkToQuery } from '../neighbours/hnsw/searcher.ts';
import { metricCodes } from '../neighbours/metric.ts';
import { toDataDistance } from '../neighbours/ranks.ts';
import type { Storage } from './storage.ts';
import { writePoint, type Batch, type Vectors } from './vectors.ts';

export type Query = Omit<Batch, 'ids'> & {
  readonly k: number;
  readonly efSearch: number;
  readonly allows: ((id: Id) => unknown) | undefined;
};

function scanSlots(storage: Storage, isAllowed: (slot: number) => boolean): Steps {
  const { kernels, i32, querySearcher: search } = storage;
  const list = search.get('frontier');
  search.set({ filter: 0 });
  return forEachRange(storage.count, cellCost + storage.dimensions / 8, (first, last) => {
    let count = 0;
    for (let slot = first; slot < last; slot++) if (isAllowed(slot)) i32[list / 4 + count++] = slot;
    kernels.hnsw_scan(count, list, search.at);
  });
}

/** The graph must not change before the last step. The filter is asked only about the ids that the search meets, once each. */
export function* findNearest({ storage, ids, slots }: Vectors, query: Query) {
  const { kernels, u8, i32, f32, querySearcher: search, scratch, settings } = storage;
  const [{ allows }, { x, filter }, asked] = [query, scratch, [] as number[]];
  const goal = describeGoal({ k: Math.min(query.k, slots.size), efSearch: query.efSearch });
  const { count, nodes } = storage;
  const xFactor = writePoint(storage, x, query.values, query.norms[0]!);
  // A walk that keeps all nodes is only a slow scan.
  const entry = goal.ef < nodes ? storage.entry : -1;
  search.set(goal);
  search.set({ metric: metricCodes[settings.metric], count, nodes, entry, x, xFactor });
  search.set({ filter: allows ? filter : 0, upperEf: storage.countUpperEf(goal.ef) });
  const isAllowed = (slot: number) =>
    storage.readState(slot) === LIVE && (allows === undefined || Boolean(allows(ids[slot]!)));
  const ask = (slot: number) => {
    if (u8[filter + slot] !== UNASKED) return;
    u8[filter + slot] = isAllowed(slot) ? ALLOWED : REFUSED;
    asked.push(slot);
  };
  try {
    if ((yield* walkToQuery(storage, search, ask)) === GAVE_UP) {
      yield* scanSlots(storage, (slot) =>
        u8[filter + slot] === UNASKED ? isAllowed(slot) : u8[filter + slot] === ALLOWED,
      );
    }
  } finally {
    for (const slot of asked) u8[filter + slot] = UNASKED;
  }
  const [hits, found] = [[] as { id: Id; distance: number }[], search.get('found') / 4];
  const length = search.get('foundBytes') / 8;
  yield* forEachRange(length, 4 * cellCost, (first, last) =>
    kernels.hnsw_finish_farthest(last - first, search.at),
  );
  yield* forEachRange(length, 2 * cellCost, (first, last) => {
    for (let at = found + 2 * first; at < found + 2 * last; at += 2)
      hits.push({ id: ids[i32[at + 1]!]!, distance: toDataDistance(f32[at]!, settings) });
  });
  return hits;
}
