// The input of the recommend job: its users, the items that they know, their new ratings, and the items that nobody gets.
import { upTo } from '../../base/lists.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { allocateIds, lookUpIds, readIdTexts } from '../../data/load/ids.ts';
import { readIdList } from '../../data/load-ratings.ts';
import type { LoaderPool } from '../../data/loader-pool.ts';
import { extractPreprocessing, type Preprocessing } from '../../data/preprocessing.ts';
import type { IdTexts, RatingBlock } from '../../engine/dataset/dataset.ts';
import { allocateRatingReader } from '../../engine/dataset/rows/rating-reader.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import type { RecommendRequest, UserRating } from '../../models/core/model.ts';
import { groupByUser, type ItemsByUser } from '../../models/core/predict/recommend-batches.ts';
import type { AppliedModel } from '../apply/applied-model.ts';
import { readRatings, withLoaders, type ReadContext } from '../read/input.ts';
import type { JobHooks, RecommendJob } from '../job.ts';
import { createScoringSpillPolicy } from '../memory/scoring.ts';
import { withSpillCleanup } from '../read/spill.ts';
import { exchangePairs } from './exchange.ts';
import { sumRowCounts, type RowCounts } from '../../base/row-counts.ts';

type RatingsContext = Pick<ReadContext, 'host' | 'pool' | 'hooks' | 'spillPolicy' | 'world'> & {
  readonly job: RecommendJob;
  /** The job's users. */
  readonly ids: readonly string[];
  readonly preprocessing: Preprocessing<'ratings'>;
  /** Collects the row counts of each input. */
  readonly counts: RowCounts[];
};

/** The users or the items of a model. */
export type Side = {
  readonly size: number;
  readonly base: number;
  readonly texts: IdTexts | undefined;
};

/** Maps ids to indices; −1 for an id that is not in the training data. */
export async function findIds(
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

/** Returns a function that maps indices to ids. It knows only the indices in `indices`. */
export function resolveIds(
  host: JobHost,
  { base, texts }: Side,
  indices: Iterable<number>,
): (index: number) => string {
  if (texts === undefined) return (index) => String(index + base);
  const names = readIdTexts(host, texts, indices);
  return (index) => names.get(index) ?? '';
}

/** Reads the ratings of the job's users, even if the model does not know them. `use` may list their blocks repeatedly. */
async function withUserBlocks<T>(
  { hooks, job, ids, preprocessing, counts, ...context }: RatingsContext,
  { paths, values }: { readonly paths: readonly string[]; readonly values: 'ignored' | 'optional' },
  use: (listBlocks: () => Iterable<RatingBlock>) => Promise<T>,
): Promise<T> {
  const { arena } = context.host;
  // Passes on only loading progress: notes about other users' ratings do not matter here.
  const quiet: JobHooks = {
    ...hooks,
    onEvent: (event) => event.kind === 'load' && hooks.onEvent(event),
  };
  const userIds = allocateIds(arena, ids);
  const like = { ...preprocessing, users: ids.length, userBase: 0, userIds };
  const reading = { ...context, hooks: quiet, input: job.input, values };
  const ratings = await readRatings(reading, paths, like);
  counts.push(ratings.rowCounts!);
  const warn = (text: string) => hooks.onEvent({ kind: 'warning', text });
  return withSpillCleanup(ratings, warn, () => {
    const reader = allocateRatingReader(arena, ratings);
    function* listBlocks() {
      for (const block of ratings.blocks) yield reader.read(block);
    }
    return use(listBlocks);
  });
}

/** New ratings by the position of their user. They replace the user's training ratings. */
async function readUserRatings(
  context: RatingsContext,
): Promise<ReadonlyMap<number, readonly UserRating[]>> {
  const { job, ids, hooks, host } = context;
  const byUser = new Map<number, UserRating[]>();
  const { ratings: paths = [] } = job;
  if (paths.length === 0) return byUser;
  const { i32, f32 } = host.arena;
  await withUserBlocks(context, { paths, values: 'optional' }, (listBlocks) => {
    for (const { count, user, item, value } of listBlocks()) {
      for (let k = 0; k < count; k++) {
        const [u, i] = [i32[user / 4 + k]!, i32[item / 4 + k]!];
        if (u < 0 || i < 0) continue;
        if (!byUser.has(u)) byUser.set(u, []);
        byUser.get(u)!.push({ item: i, rating: f32[value / 4 + k]! });
      }
    }
    return Promise.resolve();
  });
  const unrated = ids.filter((_, u) => !byUser.has(u));
  // Of all users, few are expected to have new ratings.
  if (job.allUsers === true ? byUser.size === 0 : unrated.length > 0) {
    const text = `${paths.join(', ')}: ${unrated.slice(0, 5).join(', ')} has not rated any item that the model knows`;
    hooks.onEvent({ kind: 'warning', text });
  }
  return byUser;
}

/** For each of this host's users, the items that the user has already rated in `job.data`. */
async function readKnownItems(context: RatingsContext): Promise<ItemsByUser | undefined> {
  const { job, ids, host, hooks, world } = context;
  if (job.data.length === 0) return undefined;
  const view = (at: number, count: number) => host.arena.i32.subarray(at / 4, at / 4 + count);
  return withUserBlocks(context, { paths: job.data, values: 'ignored' }, async (listBlocks) => {
    function* listPairs() {
      for (const { count, user, item } of listBlocks())
        yield { users: view(user, count), items: view(item, count) };
    }
    const own =
      world && world.size > 1 ? await exchangePairs(world, ids.length, listPairs()) : undefined;
    return runCooperatively(
      groupByUser(ids.length, () => own ?? listPairs()),
      hooks.signal,
    );
  });
}

/** The ids of the job's users, without duplicates, and their indices in the model. */
async function listUsers(
  job: RecommendJob,
  { host, session, trained, model }: AppliedModel,
  {
    side,
    pool,
    signal,
  }: { readonly side: Side; readonly pool: LoaderPool; readonly signal: AbortSignal },
): Promise<{ readonly ids: readonly string[]; readonly rows: ArrayLike<number> }> {
  if (job.allUsers === true) {
    const rows = await model.listUsers!(session, trained);
    return { ids: Array.from(rows, resolveIds(host, side, rows)), rows };
  }
  const isKnown = async (id: string) => (await findIds(host, pool, [id], side))[0]! >= 0;
  const { usersFile } = job;
  const encoding = job.input.opening?.encoding;
  const listed =
    usersFile === undefined
      ? []
      : await readIdList(
          usersFile,
          { arena: host.arena, pool },
          { side: 'user', isKnown, signal, encoding },
        );
  const ids = [...new Set([...job.users, ...listed])];
  return { ids, rows: await findIds(host, pool, ids, side) };
}

/** The items of --exclude, and those that the file of --filter lacks. */
export async function readExcludedItems(
  { exclude = [], filterFile, input }: RecommendJob,
  { host, session: { signal } }: AppliedModel,
  side: Side,
): Promise<number[]> {
  if (exclude.length === 0 && filterFile === undefined) return [];
  const read = async (pool: LoaderPool) => {
    const find = (ids: readonly string[]) => findIds(host, pool, ids, side);
    const excluded = (await find(exclude)).filter((item) => item >= 0);
    if (filterFile === undefined) return excluded;
    const isKnown = async (id: string) => (await find([id]))[0]! >= 0;
    const options = { side: 'item', isKnown, signal, encoding: input.opening?.encoding } as const;
    const allowed = new Set(
      await find(await readIdList(filterFile, { arena: host.arena, pool }, options)),
    );
    return [...excluded, ...upTo(side.size).filter((item) => !allowed.has(item))];
  };
  return withLoaders(host, read, []);
}

/** Reads the job's files. `describe` returns the request for the user at a position of `ids`. */
export function readUsers(job: RecommendJob, applied: AppliedModel, hooks: JobHooks) {
  const { host, trained } = applied;
  const preprocessing = extractPreprocessing('ratings', trained);
  const side = {
    size: preprocessing.users,
    base: preprocessing.userBase,
    texts: preprocessing.userIds,
  };
  const spillPolicy = createScoringSpillPolicy({ ...applied, job });
  const read = async (pool: LoaderPool) => {
    const { ids, rows } = await listUsers(job, applied, { side, pool, signal: hooks.signal });
    const counts: RowCounts[] = [];
    const context = { host, pool, hooks, job, ids, preprocessing, counts, spillPolicy };
    const [known, rated] = [
      await readKnownItems({ ...context, world: applied.session.world }),
      await readUserRatings(context),
    ];
    const describe = (position: number): RecommendRequest['users'][number] => ({
      user: rows[position]!,
      known: known?.(position) ?? [],
      ratings: rated.get(position) ?? [],
    });
    return { ids, describe, ...(counts.length > 0 && { rowCounts: sumRowCounts(counts) }) };
  };
  return withLoaders(host, read, [...job.data, ...(job.ratings ?? [])]);
}
