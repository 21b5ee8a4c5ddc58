// Copies the caller's ratings (rating-rows.ts) into the memory of a host. Small integer ids are used
// directly as row indices. String ids, and integers with large gaps, are numbered in order of appearance.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Ratings } from '../../engine/dataset/dataset.ts';
import { toCell } from '../../data/cells/values.ts';
import { allocateIds } from '../../data/load/ids.ts';
import { maxIdSpan } from '../../data/probe/ratings.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { checkId, createIntegerIdMap, createListedIdMap } from '../../models/factors/mf/ids.ts';
import type { Id, IdMap, IdMaps } from '../../models/factors/mf/ids.ts';
import { convertRating, type PlainTriples } from './rating-rows.ts';

/** Integer ids below this limit are used directly as row indices in `tensor`. Existing programs rely on it. */
const directIdsMax = 4_194_304;

/** The distinct user ids or item ids of all ratings. `side` says which, for messages. */
export function indexIds(ids: ArrayLike<Id | bigint>, side: string): IdMap {
  let highest = 0;
  for (let k = 0; k < ids.length; k++) {
    const id = ids[k];
    checkId(id, `${side}[${k}]`);
    highest = Math.max(highest, typeof id === 'number' ? id : Infinity);
  }
  const limit = Math.max(directIdsMax, maxIdSpan(ids.length));
  if (highest < Math.min(limit, limits.columnsMax)) return createIntegerIdMap(highest + 1);
  // If both 7 and '7' occur, the first one is kept.
  const idByText = new Map<string, Id | bigint>();
  for (let k = 0; k < ids.length; k++) {
    const id = ids[k]!;
    if (!idByText.has(String(id))) idByText.set(String(id), id);
  }
  return createListedIdMap([...idByText.values()]);
}

/** Maps ids to row indices, −1 for unknown ids. @throws ERR_CONFIG for a value that cannot be an id */
export function mapIdsToRows(ids: ArrayLike<unknown>, known: IdMap, side: string): Int32Array {
  const rows = new Int32Array(ids.length);
  for (let k = 0; k < rows.length; k++) {
    const id = toCell(ids[k]);
    checkId(id, `${side}[${k}]`);
    rows[k] = known.rowOf(id);
  }
  return rows;
}

const blockRatings = 65_536;

export function checkTriples(triples: PlainTriples): void {
  const { users, items, ratings } = triples;
  const count = ratings.length;
  if (count > 0 && users.length === count && items.length === count) return;
  const rule = 'users, items and ratings must have the same length, at least 1';
  const lengths = `${users.length}, ${items.length}, ${count}`;
  throw new SystemError('ERR_CONFIG', `${rule}, got ${lengths}`);
}

/** Copies triples into the arena; unknown ids become −1. */
export function copyRatingsToArena(arena: Arena, triples: PlainTriples, known: IdMaps): Ratings {
  checkTriples(triples);
  const count = triples.ratings.length;
  const user = mapIdsToRows(triples.users, known.users, 'users');
  const item = mapIdsToRows(triples.items, known.items, 'items');
  const blocks = [];
  let [sum, minimum, maximum] = [0, Infinity, -Infinity];
  for (let first = 0; first < count; first += blockRatings) {
    const size = Math.min(blockRatings, count - first);
    const at = { user: arena.allocate(size * 4), item: arena.allocate(size * 4) };
    const value = arena.allocate(size * 4);
    arena.i32.set(user.subarray(first, first + size), at.user / 4);
    arena.i32.set(item.subarray(first, first + size), at.item / 4);
    for (let k = 0; k < size; k++) {
      const rating = convertRating(triples.ratings[first + k], first + k);
      arena.f32[value / 4 + k] = rating;
      sum += rating;
      minimum = Math.min(minimum, rating);
      maximum = Math.max(maximum, rating);
    }
    blocks.push({ count: size, ...at, value });
  }
  const { users, items } = known;
  return {
    kind: 'ratings',
    count,
    mean: sum / count,
    minimum,
    maximum,
    blocks,
    users: users.size,
    items: items.size,
    userBase: users.base,
    itemBase: items.base,
    ...(users.texts !== undefined && { userIds: allocateIds(arena, users.texts) }),
    ...(items.texts !== undefined && { itemIds: allocateIds(arena, items.texts) }),
  };
}
