// The recommend job: uses a saved model of ratings to find the best items for users, or similar items.
import { SystemError } from '../base/errors.ts';
import { printable } from '../base/printable.ts';
import type { IdTexts, RatingBlock } from '../engine/dataset/dataset.ts';
import { numbersOf, placeIds, textsByNumber } from '../data/load/ids.ts';
import type { LoaderPool } from '../data/loader-pool.ts';
import { ownRatingReader } from '../engine/dataset/rows/rating-reader.ts';
import { openRooms } from '../engine/dataset/rows/rooms.ts';
import type { OwnRating, Recommended } from '../models/core/model.ts';
import type { JobHost } from '../engine/supervisor/host.ts';
import { notAble, withModel, type AppliedModel } from './applied-model.ts';
import { readRatings, withLoaders, type Reading } from './input.ts';
import type { JobDone, JobHooks, RecommendJob } from './job.ts';
import { scoredHousing } from './memory/scored.ts';
import { withOutput } from './output.ts';
import { recommendsByRows } from './saved-model.ts';
import { lastUse } from './spill.ts';
import { extractPreprocessing, type Preprocessing } from '../data/preprocessing.ts';

type Loading = Pick<Reading, 'host' | 'pool' | 'hooks' | 'housing'> & {
  readonly job: RecommendJob;
  readonly facts: Preprocessing<'ratings'>;
};

type Side = { readonly size: number; readonly base: number; readonly texts: IdTexts | undefined };

/** Maps ids to indices; −1 for an id that is not in the training data. */
async function findIds(
  { arena }: JobHost,
  pool: LoaderPool,
  ids: readonly string[],
  { size, base, texts }: Side,
): Promise<readonly number[]> {
  if (texts !== undefined) return numbersOf(ids, { size, texts }, { arena, pool });
  return ids.map((id) => {
    const number = /^\d+$/.test(id) ? Number(id) - base : -1;
    return number >= 0 && number < size ? number : -1;
  });
}

/** Reads the ratings of the job's users, even if the model does not know them. Passes each block to `each`. */
async function eachOwn(
  { hooks, job, facts, ...place }: Loading,
  { paths, values }: { readonly paths: readonly string[]; readonly values: 'ignored' | 'optional' },
  each: (block: RatingBlock) => void,
): Promise<void> {
  const { arena } = place.host;
  // Passes on only loading progress: notes about other users' ratings do not matter here.
  const quiet: JobHooks = {
    ...hooks,
    onEvent: (event) => event.kind === 'load' && hooks.onEvent(event),
  };
  const userIds = placeIds(arena, job.users);
  const like = { ...facts, users: job.users.length, userBase: 0, userIds };
  const reading = { ...place, hooks: quiet, input: job.input, values };
  const ratings = await readRatings(reading, paths, like);
  const warn = (text: string) => hooks.onEvent({ kind: 'warning', text });
  await lastUse(ratings, warn, () => {
    const reader = ownRatingReader(arena, ratings);
    for (const block of ratings.blocks) each(reader.read(block));
    return Promise.resolve();
  });
}

/** Ratings of each of the job's users, which replace the user's training ratings. */
async function ownRatings(place: Loading): Promise<readonly (readonly OwnRating[])[]> {
  const { job, hooks, host } = place;
  const own = job.users.map(() => new Map<number, number>());
  const { ratings: paths = [] } = job;
  if (paths.length === 0) return [];
  const { i32, f32 } = host.arena;
  await eachOwn(place, { paths, values: 'optional' }, ({ count, user, item, value }) => {
    for (let k = 0; k < count; k++) {
      const [u = -1, i = -1, rating = 0] = [
        i32[user / 4 + k],
        i32[item / 4 + k],
        f32[value / 4 + k],
      ];
      // The last rating of an item counts.
      if (u >= 0 && i >= 0) own[u]?.set(i, rating);
    }
  });
  const without = job.users.filter((_, u) => own[u]?.size === 0);
  if (without.length > 0) {
    const text = `${paths.join(', ')}: no rating of ${without.slice(0, 5).join(', ')} for an item that the model knows`;
    hooks.onEvent({ kind: 'warning', text });
  }
  return own.map((ratings) => Array.from(ratings, ([item, rating]) => ({ item, rating })));
}

/** For each of the job's users, the items that the user has already rated in `job.data`. */
async function knownItems(place: Loading): Promise<readonly (readonly number[])[]> {
  const { job, host } = place;
  const known = job.users.map(() => new Set<number>());
  if (job.data.length === 0) return [];
  const { arena, kernels } = host;
  const pairs = openRooms(host);
  await eachOwn(place, { paths: job.data, values: 'ignored' }, ({ count, user, item }) => {
    const room = pairs.take(count * 8);
    const found = kernels.i32_pairs(count, user, item, room.at);
    const cells = arena.i32.subarray(room.at / 4, room.at / 4 + found * 2);
    for (let i = 0; i < cells.length; i += 2) known[cells[i]!]!.add(cells[i + 1]!);
    pairs.give(room);
  });
  return known.map((items) => [...items]);
}

/** The best items for a user, or the items most similar to an item. */
type List = {
  readonly of: { readonly user: string; readonly known: boolean } | { readonly like: string };
  readonly items: readonly { readonly item: string; readonly score: number }[];
};

function headingOf(of: List['of']): string {
  if ('like' in of) return `like ${printable(of.like)}`;
  return `${printable(of.user)}${of.known ? '' : ' (unknown: the best-liked items)'}`;
}

/** A heading and a line for each item, best first. */
function* textOf(lists: readonly List[]): Generator<string> {
  for (const [i, { of, items }] of lists.entries()) {
    if (i > 0) yield '';
    yield headingOf(of);
    const place = String(items.length).length;
    for (const [j, { item, score }] of items.entries()) {
      yield `  ${String(j + 1).padStart(place)}  ${score.toFixed(3)}  ${printable(item)}`;
    }
    if (items.length === 0) yield '  no items are left';
  }
}

/** The same precision as for predictions. */
const rounded = (score: number) => Number(score.toPrecision(6));

function* jsonOf(
  model: string,
  lists: readonly List[],
  counted: 'users' | 'items',
): Generator<string> {
  const line = (value: object) => printable(JSON.stringify(value));
  for (const { of, items } of lists) {
    for (const [i, { item, score }] of items.entries()) {
      yield line({ event: 'item', ...of, place: i + 1, item, score: rounded(score) });
    }
  }
  yield line({ event: 'done', model, [counted]: lists.length });
}

/** Replaces item indices by item names. */
function named(
  host: JobHost,
  { itemBase, itemIds }: Preprocessing<'ratings'>,
  lists: readonly (readonly Recommended[])[],
): readonly List['items'][] {
  const numbers = lists.flat().map(({ item }) => item);
  const names = itemIds && textsByNumber(host, itemIds, numbers);
  const nameOf = (item: number) => (names ? (names.get(item) ?? '') : String(item + itemBase));
  return lists.map((items) => items.map(({ item, score }) => ({ item: nameOf(item), score })));
}

/** The items most similar to each of `ids`. @throws ERR_CONFIG for an id that is not in the training data */
async function alikeTo(
  ids: readonly string[],
  { top, leastRatings }: RecommendJob,
  { host, session, trained, model }: AppliedModel,
): Promise<readonly List[]> {
  const facts = extractPreprocessing('ratings', trained);
  const side = { size: facts.items, base: facts.itemBase, texts: facts.itemIds };
  const items = await withLoaders(host, (pool) => findIds(host, pool, ids, side), []);
  const missing = ids[items.indexOf(-1)];
  if (missing !== undefined) {
    const rule = '--item must be an item of the training data';
    throw new SystemError('ERR_CONFIG', `${rule}, got ${JSON.stringify(missing)}`);
  }
  const near = await model.itemsAlike!(session, trained, { items, top, leastRatings });
  return named(host, facts, near).map((own, i) => ({ of: { like: ids[i]! }, items: own }));
}

/** The best items of each user. */
async function bestFor(
  ids: readonly string[],
  job: RecommendJob,
  applied: AppliedModel,
  hooks: JobHooks,
): Promise<readonly List[]> {
  const { host, session, trained, model } = applied;
  const { top, leastRatings, data, ratings: ownFiles = [] } = job;
  const facts = extractPreprocessing('ratings', trained);
  const side = { size: facts.users, base: facts.userBase, texts: facts.userIds };
  const housing = scoredHousing({ ...applied, job });
  const read = async (pool: LoaderPool) => {
    const place = { host, pool, hooks, job, facts, housing };
    const users = await findIds(host, pool, ids, side);
    return { users, known: await knownItems(place), ratings: await ownRatings(place) };
  };
  const { users, known, ratings } = await withLoaders(host, read, [...data, ...ownFiles]);
  const found = await model.recommend!(session, trained, {
    top,
    leastRatings,
    users: users.map((user, i) => {
      return { user, known: known[i] ?? [], ratings: ratings[i] ?? [] };
    }),
  });
  const unknown = ids.filter((_, i) => found[i]?.known === false);
  if (unknown.length > 0) {
    const some = unknown.slice(0, 5).join(', ') + (unknown.length > 5 ? ', …' : '');
    session.warn(`not in the training data: ${some}; the items that most users like are shown`);
  }
  const best = found.map(({ items }) => items);
  return named(host, facts, best).map((items, i) => {
    return { of: { user: ids[i]!, known: found[i]!.known }, items };
  });
}

/** @throws ERR_CONFIG if the model was not trained on ratings */
export const recommendJob = (job: RecommendJob, hooks: JobHooks): Promise<JobDone> =>
  withOutput(job.out, hooks, (give) =>
    withModel(
      job,
      hooks,
      async (applied) => {
        const { trained, model } = applied;
        if (model.recommend === undefined) {
          throw await notAble(job.modelDirectory, trained, (one) => one.recommend !== undefined);
        }
        const { items = [], users } = job;
        const isAlike = items.length > 0;
        const lists = await (isAlike
          ? alikeTo(items, job, applied)
          : bestFor(users, job, applied, hooks));
        const counted = isAlike ? 'items' : 'users';
        await give(job.json ? jsonOf(trained.model, lists, counted) : textOf(lists));
        return { command: 'recommend', model: trained.model, out: job.out ?? null };
      },
      recommendsByRows,
    ),
  );
