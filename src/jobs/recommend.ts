// The recommend job: uses a saved model of ratings to find the best items for users, or similar items.
import { SystemError } from '../base/errors.ts';
import { printable } from '../base/printable.ts';
import type { IdTexts, RatingBlock } from '../engine/dataset/dataset.ts';
import { lookUpIds, allocateIds, readIdTexts } from '../data/load/ids.ts';
import type { LoaderPool } from '../data/loader-pool.ts';
import { allocateRatingReader } from '../engine/dataset/rows/rating-reader.ts';
import { createBufferPool } from '../engine/dataset/rows/buffer-pool.ts';
import type { UserRating, ScoredItem } from '../models/core/model.ts';
import type { JobHost } from '../engine/supervisor/host.ts';
import { unsupportedModelError, withModel, type AppliedModel } from './applied-model.ts';
import { readRatings, withLoaders, type ReadContext } from './input.ts';
import type { JobDone, JobHooks, RecommendJob } from './job.ts';
import { createScoringSpillPolicy } from './memory/scoring.ts';
import { withOutput } from './output.ts';
import { recommendsByRows } from './saved-model.ts';
import { withSpillCleanup } from './spill.ts';
import { extractPreprocessing, type Preprocessing } from '../data/preprocessing.ts';

type RatingsContext = Pick<ReadContext, 'host' | 'pool' | 'hooks' | 'spillPolicy'> & {
  readonly job: RecommendJob;
  readonly preprocessing: Preprocessing<'ratings'>;
};

type Side = { readonly size: number; readonly base: number; readonly texts: IdTexts | undefined };

/** Maps ids to indices; −1 for an id that is not in the training data. */
async function findIds(
  { arena }: JobHost,
  pool: LoaderPool,
  ids: readonly string[],
  { size, base, texts }: Side,
): Promise<readonly number[]> {
  if (texts !== undefined) return lookUpIds(ids, { size, texts }, { arena, pool });
  return ids.map((id) => {
    const number = /^\d+$/.test(id) ? Number(id) - base : -1;
    return number >= 0 && number < size ? number : -1;
  });
}

/** Reads the ratings of the job's users, even if the model does not know them. Passes each block to `visit`. */
async function forEachUserBlock(
  { hooks, job, preprocessing, ...context }: RatingsContext,
  { paths, values }: { readonly paths: readonly string[]; readonly values: 'ignored' | 'optional' },
  visit: (block: RatingBlock) => void,
): Promise<void> {
  const { arena } = context.host;
  // Passes on only loading progress: notes about other users' ratings do not matter here.
  const quiet: JobHooks = {
    ...hooks,
    onEvent: (event) => event.kind === 'load' && hooks.onEvent(event),
  };
  const userIds = allocateIds(arena, job.users);
  const like = { ...preprocessing, users: job.users.length, userBase: 0, userIds };
  const reading = { ...context, hooks: quiet, input: job.input, values };
  const ratings = await readRatings(reading, paths, like);
  const warn = (text: string) => hooks.onEvent({ kind: 'warning', text });
  await withSpillCleanup(ratings, warn, () => {
    const reader = allocateRatingReader(arena, ratings);
    for (const block of ratings.blocks) visit(reader.read(block));
    return Promise.resolve();
  });
}

/** Ratings of each of the job's users, which replace the user's training ratings. */
async function readUserRatings(
  context: RatingsContext,
): Promise<readonly (readonly UserRating[])[]> {
  const { job, hooks, host } = context;
  const byUser = job.users.map(() => new Map<number, number>());
  const { ratings: paths = [] } = job;
  if (paths.length === 0) return [];
  const { i32, f32 } = host.arena;
  await forEachUserBlock(context, { paths, values: 'optional' }, ({ count, user, item, value }) => {
    for (let k = 0; k < count; k++) {
      const [u = -1, i = -1, rating = 0] = [
        i32[user / 4 + k],
        i32[item / 4 + k],
        f32[value / 4 + k],
      ];
      // The last rating of an item counts.
      if (u >= 0 && i >= 0) byUser[u]?.set(i, rating);
    }
  });
  const unrated = job.users.filter((_, u) => byUser[u]?.size === 0);
  if (unrated.length > 0) {
    const text = `${paths.join(', ')}: ${unrated.slice(0, 5).join(', ')} has not rated any item that the model knows`;
    hooks.onEvent({ kind: 'warning', text });
  }
  return byUser.map((ratings) => Array.from(ratings, ([item, rating]) => ({ item, rating })));
}

/** For each of the job's users, the items that the user has already rated in `job.data`. */
async function readKnownItems(context: RatingsContext): Promise<readonly (readonly number[])[]> {
  const { job, host } = context;
  const known = job.users.map(() => new Set<number>());
  if (job.data.length === 0) return [];
  const { arena, kernels } = host;
  const pairs = createBufferPool(host);
  await forEachUserBlock(
    context,
    { paths: job.data, values: 'ignored' },
    ({ count, user, item }) => {
      const buffer = pairs.acquire(count * 8);
      const pairCount = kernels.i32_pairs(count, user, item, buffer.at);
      const cells = arena.i32.subarray(buffer.at / 4, buffer.at / 4 + pairCount * 2);
      for (let i = 0; i < cells.length; i += 2) known[cells[i]!]!.add(cells[i + 1]!);
      pairs.release(buffer);
    },
  );
  return known.map((items) => [...items]);
}

/** The best items for a user, or the items most similar to an item. */
type RankedList = {
  readonly of: { readonly user: string; readonly known: boolean } | { readonly like: string };
  readonly items: readonly { readonly item: string; readonly score: number }[];
};

function formatHeading(of: RankedList['of']): string {
  if ('like' in of) return `like ${printable(of.like)}`;
  return `${printable(of.user)}${of.known ? '' : ' (unknown user: top-rated items)'}`;
}

/** A heading and a line for each item, best first. */
function* formatText(lists: readonly RankedList[]): Generator<string> {
  for (const [i, { of, items }] of lists.entries()) {
    if (i > 0) yield '';
    yield formatHeading(of);
    const width = String(items.length).length;
    for (const [j, { item, score }] of items.entries()) {
      yield `  ${String(j + 1).padStart(width)}  ${score.toFixed(3)}  ${printable(item)}`;
    }
    if (items.length === 0) yield '  no items are left';
  }
}

/** The same precision as for predictions. */
const roundScore = (score: number) => Number(score.toPrecision(6));

function* formatJson(
  model: string,
  lists: readonly RankedList[],
  counted: 'users' | 'items',
): Generator<string> {
  const line = (value: object) => printable(JSON.stringify(value));
  for (const { of, items } of lists) {
    for (const [i, { item, score }] of items.entries()) {
      yield line({ event: 'item', ...of, place: i + 1, item, score: roundScore(score) });
    }
  }
  yield line({ event: 'done', model, [counted]: lists.length });
}

/** Replaces item indices by item names. */
function resolveItemNames(
  host: JobHost,
  { itemBase, itemIds }: Preprocessing<'ratings'>,
  lists: readonly (readonly ScoredItem[])[],
): readonly RankedList['items'][] {
  const numbers = lists.flat().map(({ item }) => item);
  const names = itemIds && readIdTexts(host, itemIds, numbers);
  const lookupName = (item: number) => (names ? (names.get(item) ?? '') : String(item + itemBase));
  return lists.map((items) => items.map(({ item, score }) => ({ item: lookupName(item), score })));
}

/** The items most similar to each of `ids`. @throws ERR_CONFIG for an id that is not in the training data */
async function findSimilarItems(
  ids: readonly string[],
  { top, leastRatings }: RecommendJob,
  { host, session, trained, model }: AppliedModel,
): Promise<readonly RankedList[]> {
  const preprocessing = extractPreprocessing('ratings', trained);
  const side = {
    size: preprocessing.items,
    base: preprocessing.itemBase,
    texts: preprocessing.itemIds,
  };
  const items = await withLoaders(host, (pool) => findIds(host, pool, ids, side), []);
  const missing = ids[items.indexOf(-1)];
  if (missing !== undefined) {
    const rule = '--item must be an item in the training set';
    throw new SystemError('ERR_CONFIG', `${rule}, got ${JSON.stringify(missing)}`);
  }
  const neighbours = await model.itemsAlike!(session, trained, { items, top, leastRatings });
  return resolveItemNames(host, preprocessing, neighbours).map((similar, i) => ({
    of: { like: ids[i]! },
    items: similar,
  }));
}

/** The best items of each user. */
async function recommendForUsers(
  ids: readonly string[],
  job: RecommendJob,
  applied: AppliedModel,
  hooks: JobHooks,
): Promise<readonly RankedList[]> {
  const { host, session, trained, model } = applied;
  const { top, leastRatings, data, ratings: ratingFiles = [] } = job;
  const preprocessing = extractPreprocessing('ratings', trained);
  const side = {
    size: preprocessing.users,
    base: preprocessing.userBase,
    texts: preprocessing.userIds,
  };
  const spillPolicy = createScoringSpillPolicy({ ...applied, job });
  const read = async (pool: LoaderPool) => {
    const context = { host, pool, hooks, job, preprocessing, spillPolicy };
    const users = await findIds(host, pool, ids, side);
    return { users, known: await readKnownItems(context), ratings: await readUserRatings(context) };
  };
  const { users, known, ratings } = await withLoaders(host, read, [...data, ...ratingFiles]);
  const results = await model.recommend!(session, trained, {
    top,
    leastRatings,
    users: users.map((user, i) => {
      return { user, known: known[i] ?? [], ratings: ratings[i] ?? [] };
    }),
  });
  const unknown = ids.filter((_, i) => results[i]?.known === false);
  if (unknown.length > 0) {
    const examples = unknown.slice(0, 5).join(', ') + (unknown.length > 5 ? ', …' : '');
    session.warn(`not in the training set: ${examples}; showing the top-rated items`);
  }
  const best = results.map(({ items }) => items);
  return resolveItemNames(host, preprocessing, best).map((items, i) => {
    return { of: { user: ids[i]!, known: results[i]!.known }, items };
  });
}

/** @throws ERR_CONFIG if the model was not trained on ratings */
export const recommendJob = (job: RecommendJob, hooks: JobHooks): Promise<JobDone> =>
  withOutput(job.out, hooks, (write) =>
    withModel(
      job,
      hooks,
      async (applied) => {
        const { trained, model } = applied;
        if (model.recommend === undefined) {
          throw await unsupportedModelError(
            job.modelDirectory,
            trained,
            (candidate) => candidate.recommend !== undefined,
          );
        }
        const { items = [], users } = job;
        const isSimilarity = items.length > 0;
        const lists = await (isSimilarity
          ? findSimilarItems(items, job, applied)
          : recommendForUsers(users, job, applied, hooks));
        const counted = isSimilarity ? 'items' : 'users';
        await write(job.json ? formatJson(trained.model, lists, counted) : formatText(lists));
        return { command: 'recommend', model: trained.model, out: job.out ?? null };
      },
      recommendsByRows,
    ),
  );
