// Renumbers the users and items of a warm start's batch by the ids of the saved model. New ids are appended. Integer
// ids stay a range, which grows at either end, unless it would be mostly gaps: they then become texts.
import { collective } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { IdTexts, Ratings } from '../../engine/dataset/dataset.ts';
import type { Preprocessing } from '../preprocessing.ts';
import { maxIdSpan } from '../probe/id-span.ts';
import { allocateRatingReader } from '../../engine/dataset/rows/rating-reader.ts';
import { allocateIds, type IdMapping } from './ids.ts';
import { selectIdMapping, type Side } from './rating-plans.ts';
import { forEachInSteps, type Steps, runToCompletion } from '../../base/steps.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';

/** The ids of one side as texts, in the order of their rows. */
function listIds({ u8 }: Arena, { size, base, texts }: IdMapping): string[] {
  if (texts === undefined) return Array.from({ length: size }, (_, row) => String(row + base));
  const lines = Buffer.from(u8.slice(texts.at, texts.at + texts.bytes)).toString();
  return lines.split('\n').slice(0, size);
}

/** The number of ratings of each user and of each item. */
type RatingCounts = Readonly<Record<Side, Int32Array>>;

function* countLocalRatings(arena: Arena, data: Ratings): Steps<RatingCounts> {
  const counts = { user: new Int32Array(data.users), item: new Int32Array(data.items) };
  const mark = arena.mark();
  const reader = allocateRatingReader(arena, data);
  for (const block of data.blocks) {
    const { count, user, item } = reader.read(block, ['user', 'item']);
    yield* forEachInSteps(count, 4, (k) => {
      counts.user[arena.i32[user / 4 + k]!]! += 1;
      counts.item[arena.i32[item / 4 + k]!]! += 1;
    });
  }
  arena.release(mark);
  return counts;
}

/** Counts the ratings of all hosts. If they are sharded, all hosts must call this. */
export async function countRatings(
  { arena, world }: { readonly arena: Arena; readonly world?: World | undefined },
  data: Ratings,
): Promise<RatingCounts> {
  const counts = await runCooperatively(countLocalRatings(arena, data), undefined);
  if (world === undefined || data.countsByHost === undefined) return counts;
  await collective(world, 'rating counts', async (comm) => {
    for (const sums of [counts.user, counts.item]) {
      const messages = await comm.gather(new Uint8Array(sums.slice().buffer));
      sums.fill(0);
      for (const message of messages)
        new Int32Array(new Uint8Array(message).buffer).forEach((count, id) => (sums[id]! += count));
    }
  });
  return counts;
}

/** `rows`: the new row of each of the batch's rows. */
type ExtendedIds = Omit<IdMapping, 'texts'> & {
  readonly rows: Int32Array;
  readonly texts?: IdTexts;
};

type IdBatch = { readonly ids: IdMapping; readonly counts: Int32Array; readonly ratings: number };

/** Extends a range of integers; undefined if the batch has other ids, or ones that are too far away. */
function extendRange(arena: Arena, saved: IdMapping, { ids, counts, ratings }: IdBatch) {
  const texts = ids.texts && listIds(arena, ids);
  if (texts?.some((id) => !/^(0|[1-9]\d{0,8})$/.test(id)) === true) return undefined;
  const values = counts.map((_, row) => (texts ? Number(texts[row]) : row + ids.base));
  let [base, end] = [saved.base, saved.base + saved.size];
  values.forEach((id, row) => {
    if (counts[row]! > 0) [base, end] = [Math.min(base, id), Math.max(end, id + 1)];
  });
  if (end - base > saved.size + maxIdSpan(ratings)) return undefined;
  return { base, size: end - base, rows: values.map((id) => id - base) };
}

function extendSide(arena: Arena, saved: IdMapping, batch: IdBatch): ExtendedIds {
  const range = saved.texts === undefined ? extendRange(arena, saved, batch) : undefined;
  if (range !== undefined) return range;
  const all = listIds(arena, saved);
  const known = new Map(all.map((id, row) => [id, row]));
  const rows = Int32Array.from(listIds(arena, batch.ids), (id, row) =>
    batch.counts[row] === 0 ? -1 : (known.get(id) ?? all.push(id) - 1),
  );
  return { base: 0, size: all.length, texts: allocateIds(arena, all), rows };
}

/** Rewrites the ids of `data` in place, and returns it with the extended users and items. */
export function extendRatings<Data extends Ratings>(
  arena: Arena,
  data: Data,
  saved: Preprocessing<'ratings'>,
  counts = runToCompletion(countLocalRatings(arena, data)),
): Data {
  const [user, item] = (['user', 'item'] as const).map((side) => {
    const batch = { ids: selectIdMapping(data, side), counts: counts[side], ratings: data.count };
    return extendSide(arena, selectIdMapping(saved, side), batch);
  }) as [ExtendedIds, ExtendedIds];
  const reader = allocateRatingReader(arena, data);
  const { i32 } = arena;
  for (const block of data.blocks) {
    const read = reader.read(block, [
      'user',
      'item',
      'value',
      ...(block.time === undefined ? [] : ['time' as const]),
    ]);
    for (let k = 0; k < read.count; k++) {
      i32[read.user / 4 + k] = user.rows[i32[read.user / 4 + k]!]!;
      i32[read.item / 4 + k] = item.rows[i32[read.item / 4 + k]!]!;
    }
    reader.write(block, read);
  }
  const { userIds: _, itemIds: __, ...unnamed } = data;
  return {
    ...(unnamed as Data),
    users: user.size,
    userBase: user.base,
    items: item.size,
    itemBase: item.base,
    ...(saved.legacyTypes && { legacyTypes: true }),
    ...(user.texts && { userIds: user.texts }),
    ...(item.texts && { itemIds: item.texts }),
  };
}
