// Copies the caller's ratings (rating-rows.ts) into the memory of a host. Small integer ids are used
// directly as row indices. String ids, and integers with large gaps, are numbered in order of appearance.
import { forEachRange, type Steps } from '../../../base/steps.ts';
import { isUint8Array } from '../../../base/built-ins.ts';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { convertBinary } from '../../../data/cells/logical-types.ts';
import { toCell, TypedValue } from '../../../data/cells/values.ts';
import { fitRatingOffset } from '../../../data/preprocessing.ts';
import { allocateIds } from '../../../data/load/ids.ts';
import { maxIdSpan } from '../../../data/probe/id-span.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import {
  checkId,
  createIntegerIdMap,
  createListedIdMap,
  isId,
  roundId,
} from '../../../models/factors/mf/ids.ts';
import type { Id, IdMap, IdMaps } from '../../../models/factors/mf/ids.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import type { Session } from '../../../models/core/model.ts';
import { isNumberArray } from './caller-arrays.ts';
import { convertTimes } from './rating-times.ts';
import { convertRating, type RatingArrays } from './rating-rows.ts';

/** Integer ids below this limit are used directly as row indices in `tensor`. Existing programs rely on it. */
const directIdsMax = 4_194_304;

/** Converting an id takes as long as copying this many numbers. */
const idCost = 16;

/**
 * The cell of an id. Bytes have two spellings, and get the one that the model knows. Otherwise those of an Arrow table are
 * spelled as in a file, and a buffer in base64.
 */
export function spellId(value: unknown, known: IdMap | undefined): unknown {
  const isTyped = value instanceof TypedValue;
  const bytes = isTyped ? value.stored : value;
  if (typeof bytes !== 'object' || !isUint8Array(bytes)) return toCell(value);
  const isKnown = (id: unknown) => known !== undefined && isId(id) && known.rowOf(id) >= 0;
  const usual = toCell(isTyped ? value.logical : bytes);
  if (known === undefined || isKnown(usual)) return usual;
  const other = isTyped ? toCell(bytes) : convertBinary(bytes);
  return isKnown(other) ? other : usual;
}

/** @throws ERR_CONFIG for a value that cannot be an id */
function readId(value: unknown, known: IdMap | undefined, side: string, k: number): Id | bigint {
  const id = spellId(value, known);
  // The usual ids skip `checkId`, whose message would cost more than the rest.
  if (typeof id === 'string' ? id !== '' : typeof id === 'number' && id >>> 0 === id)
    return id as Id;
  checkId(id, `${side}[${k}]`);
  return id;
}

/** The highest of the ids [first, last). Infinity unless all are 32-bit indices in a typed array, which need no conversion. */
function findHighestIndex(ids: ArrayLike<unknown>, first: number, last: number): number {
  if (!isNumberArray(ids)) return Infinity;
  let highest = 0;
  for (let k = first; k < last; k++) {
    const id = ids[k]!;
    if (id >>> 0 !== id) return Infinity;
    if (id > highest) highest = id;
  }
  return highest;
}

/** The distinct user ids or item ids of all ratings. `side` says which, for messages. */
function* indexIds(ids: ArrayLike<unknown>, side: string, saved: IdMap | undefined): Steps<IdMap> {
  const isRounded = saved?.isRounded ?? false;
  let highest = 0;
  yield* forEachRange(ids.length, idCost, (first, last) => {
    const highestIndex = findHighestIndex(ids, first, last);
    if (highestIndex < Infinity) {
      highest = Math.max(highest, highestIndex);
      return;
    }
    for (let k = first; k < last; k++) {
      const id = readId(ids[k], saved, side, k);
      highest = Math.max(highest, typeof id === 'number' ? id : Infinity);
    }
  });
  const limit = Math.max(directIdsMax, maxIdSpan(ids.length));
  if (highest < Math.min(limit, limits.columnsMax)) return createIntegerIdMap(highest + 1);
  // If both 7 and '7' occur, the first one is kept.
  const idByText = new Map<string, Id | bigint>();
  yield* forEachRange(ids.length, idCost, (first, last) => {
    for (let k = first; k < last; k++) {
      const given = readId(ids[k], saved, side, k);
      const id = isRounded ? roundId(String(given)) : given;
      if (!idByText.has(String(id))) idByText.set(String(id), id);
    }
  });
  return createListedIdMap([...idByText.values()], isRounded);
}

/**
 * Maps ids to row indices, −1 for unknown ids. Fills `rows` with those from `first` on.
 * @throws ERR_CONFIG for a value that cannot be an id
 */
export function mapIdsToRows(
  ids: ArrayLike<unknown>,
  known: IdMap,
  side: string,
  { first, rows }: { first: number; rows: Int32Array } = {
    first: 0,
    rows: new Int32Array(ids.length),
  },
): Int32Array {
  const last = first + rows.length;
  const areRows =
    !known.texts && known.base === 0 && findHighestIndex(ids, first, last) < known.size;
  if (areRows) rows.set((ids as Int32Array).subarray(first, last));
  else
    for (let k = first; k < last; k++)
      rows[k - first] = known.rowOf(readId(ids[k], known, side, k));
  return rows;
}

const blockRatings = 65_536;

/** @throws ERR_CONFIG unless the arrays have one length */
export function checkLengths({ users, items, ratings = users }: RatingArrays): void {
  const count = ratings.length;
  if (count > 0 && users.length === count && items.length === count) return;
  const rule = 'users, items and ratings must have the same length, at least 1';
  const lengths = `${users.length}, ${items.length}, ${count}`;
  throw new SystemError('ERR_CONFIG', `${rule}, got ${lengths}`);
}

/** Builds the tables in which ids are looked up. The first lookup would do that in one piece. */
export function* buildIdLookups({ users, items }: IdMaps): Steps {
  for (const { size, index } of [users, items])
    if (index) yield* forEachRange(size, idCost, (_, last) => index(last));
}

/** The negative numbers of the ids that a model lacks. */
export type NewIds = Readonly<Record<keyof IdMaps, Map<string, number>>>;

/** Gives each unknown id among `rows`, which are those from `first` on, a number of its own. */
function numberNewIds(
  ids: ArrayLike<unknown>,
  { first, rows }: { first: number; rows: Int32Array },
  numbers: Map<string, number>,
) {
  for (let k = rows.indexOf(-1); k >= 0; k = rows.indexOf(-1, k + 1)) {
    const id = String(spellId(ids[first + k], undefined));
    rows[k] = numbers.get(id) ?? -numbers.set(id, -numbers.size - 1).size;
  }
}

/** Copies ratings into the arena. Without `newIds`, unknown ids become −1. */
function* copyRatings(
  arena: Arena,
  arrays: RatingArrays,
  known: IdMaps,
  {
    labelOffset,
    times,
    newIds,
  }: Pick<RatingEncoding, 'newIds'> & { labelOffset: number; times: Float64Array | undefined },
): Steps<Ratings> {
  yield* buildIdLookups(known);
  const { ratings } = arrays;
  const count = arrays.users.length;
  const blocks = [];
  // In an object, because V8 allocates a number for each assignment to a captured variable.
  const stats = { sum: 0, minimum: Infinity, maximum: -Infinity };
  for (let start = 0; start < count; start += blockRatings) {
    const size = Math.min(blockRatings, count - start);
    const [user = 0, item = 0, value = 0] = [0, 1, 2].map(() => arena.allocate(size * 4));
    yield* forEachRange(size, 2 * idCost, (first, last) => {
      const { i32, f32 } = arena;
      for (const [side, at] of [
        ['users', user],
        ['items', item],
      ] as const) {
        const rows = i32.subarray(at / 4 + first, at / 4 + last);
        mapIdsToRows(arrays[side], known[side], side, { first: start + first, rows });
        if (newIds) numberNewIds(arrays[side], { first: start + first, rows }, newIds[side]);
      }
      for (let i = first, k = start + first; i < last; i++, k++) {
        const rating = ratings === undefined ? 1 : convertRating(ratings[k], k) - labelOffset;
        f32[value / 4 + i] = rating;
        stats.sum += rating;
        stats.minimum = Math.min(stats.minimum, rating);
        stats.maximum = Math.max(stats.maximum, rating);
      }
    });
    const time = times && arena.allocate(size * 8);
    if (times) arena.f64.set(times.subarray(start, start + size), time! / 8);
    blocks.push({ count: size, user, item, value, ...(time && { time }) });
  }
  const { users, items } = known;
  const { sum, minimum, maximum } = stats;
  return {
    kind: 'ratings',
    count,
    ...(labelOffset !== 0 && { labelOffset }),
    mean: sum / count,
    minimum,
    maximum,
    blocks,
    ...(times && { hasTimes: true }),
    ...(arrays.times?.column && { columns: { time: arrays.times.column } }),
    users: users.size,
    items: items.size,
    userBase: users.base,
    itemBase: items.base,
    ...(users.texts !== undefined && { userIds: allocateIds(arena, users.texts) }),
    ...(items.texts !== undefined && { itemIds: allocateIds(arena, items.texts) }),
  };
}

type RatingEncoding = {
  readonly known?: IdMaps;
  /** Shared by the data sets of an evaluation, and extended by each. */
  readonly newIds?: NewIds;
  /** The ids of a warm start's model. New ids are spelled like them. */
  readonly warmStart?: IdMaps | undefined;
  /** Subtracted from the ratings. 'fit': one is chosen if they are far from 0. */
  readonly offset?: number | 'fit';
};

/** Copies ratings into the session's host, in slices. Without `known`, their own ids are numbered. @throws ERR_CONFIG */
export async function loadRatings(
  { host, signal }: Session,
  arrays: RatingArrays,
  { known, newIds, warmStart, offset = 0 }: RatingEncoding = {},
) {
  checkLengths(arrays);
  function* load() {
    const sides = known ?? {
      users: yield* indexIds(arrays.users, 'users', warmStart?.users),
      items: yield* indexIds(arrays.items, 'items', warmStart?.items),
    };
    const times = arrays.times && (yield* convertTimes(arrays.times.values, arrays.users.length));
    const copy = (labelOffset: number) =>
      copyRatings(host.arena, arrays, sides, { labelOffset, times, ...(newIds && { newIds }) });
    const mark = host.arena.mark();
    const data = yield* copy(offset === 'fit' ? 0 : offset);
    const fitted = offset === 'fit' ? fitRatingOffset(data) : undefined;
    if (fitted === undefined) return { data, sides };
    host.arena.release(mark);
    return { data: yield* copy(fitted), sides };
  }
  const loaded = await runCooperatively(load(), signal);
  arrays.checkUnchanged?.();
  return loaded;
}
