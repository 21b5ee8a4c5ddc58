// Recommendations and ranking metrics for a user's program of ratings, whose `predict` scores a pair. The model counts
// its users and items as `mf` does. An unknown user gets the items with the most ratings, and their counts as scores.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { countRatings } from '../../data/load-ratings.ts';
import type { Ratings } from '../../engine/dataset/dataset.ts';
import { allocateIntegers } from '../../engine/memory/integer-arrays.ts';
import type { Model, RecommendRequest, Session, TrainedModel } from '../core/model.ts';
import type { IdFacts } from '../core/model/facts.ts';
import { loadItemCounts, packCounts, packRatedUsers } from '../factors/mf/counts.ts';
import { unpackRatedUsers, type CountFacts } from '../factors/mf/counts.ts';
import { listPopular } from '../factors/mf/evaluate-ranking.ts';
import { likedThreshold, measureRanking, selectUnseen } from '../factors/mf/ranking.ts';
import { minRankedUsers, sampleTestUsers } from '../factors/mf/test-users.ts';
import { loadTensor } from '../store/on-disk-rows.ts';
import { readTopItems, type TopItemsOptions } from './top-items.ts';

type Facts = IdFacts & CountFacts & { readonly meanRating: number };

/** Runs the program that ranks the items, and returns the address of its lists. */
type RunTopItems = (session: Session, options: TopItemsOptions) => Promise<number>;

async function readCounts(session: Session, model: TrainedModel) {
  const trained = model as TrainedModel<Facts>;
  const { users, items, itemRatings } = trained.facts;
  if (itemRatings === undefined) {
    const rule = 'recommendations need the counts of users and items, which this model lacks';
    throw new SystemError('ERR_CONFIG', `${rule}: train and save it again`);
  }
  const at = (await loadItemCounts(session, trained, items)) / 4;
  const item = session.host.arena.i32.slice(at, at + items);
  return { item, isRated: await unpackRatedUsers(trained, users) };
}

/** The facts that recommendations need. A warm start adds its batch to the counts of the saved model. */
export async function describeRatings(session: Session, data: Ratings, from?: TrainedModel) {
  const { user, item } = await countRatings({ arena: session.host.arena }, data);
  if (from !== undefined && 'itemRatings' in from.facts) {
    const saved = await readCounts(session, from);
    saved.item.forEach((count, row) => (item[row]! += count));
    saved.isRated.forEach((isRated, row) => (user[row]! += isRated));
  }
  const counts = { itemRatings: await packCounts(item), userRated: await packRatedUsers(user) };
  return { ...counts, meanRating: data.mean, ...(data.areEvents && { areEvents: true }) };
}

/** Each user's list reads all rows of the items' tables, so those may not stay on disk. */
async function loadItemTables({ host, signal }: Session, { facts, tensors }: TrainedModel) {
  const loaded = [];
  for (const tensor of tensors) {
    const { files, shape } = tensor;
    if (files === undefined || shape[0] !== facts['items']) loaded.push(tensor);
    else loaded.push(await runCooperatively(loadTensor(host.arena, { ...tensor, files }), signal));
  }
  return loaded;
}

export function createRecommender(run: RunTopItems) {
  async function recommend(session: Session, trained: TrainedModel, request: RecommendRequest) {
    const { users, leastRatings, excluded = [] } = request;
    if (users.some(({ ratings = [] }) => ratings.length > 0)) {
      const rule = msg`--ratings is not supported: a custom algorithm scores only the users that it was trained on`;
      throw new SystemError('ERR_CONFIG', msg`${rule}\ntrain on the new ratings with --warm-start`);
    }
    const { arena } = session.host;
    const counts = await readCounts(session, trained);
    for (let i = 0; i < excluded.length; i++) counts.item[excluded[i]!] = 0;
    const popular = await runCooperatively(listPopular(counts.item, leastRatings), session.signal);
    const top = Math.max(1, Math.min(request.top, popular.length));
    const toList = (items: ArrayLike<number>) => ({
      at: allocateIntegers(arena, items),
      count: items.length,
    });
    const isKnown = ({ user }: (typeof users)[number]) => counts.isRated[user] === 1;
    const lists = await run(session, {
      tensors: await loadItemTables(session, trained),
      options: trained.facts['options'],
      top,
      candidates: toList(popular),
      users: users.filter(isKnown).map(({ user, known }) => ({ user, ...toList(known) })),
    });
    let position = 0;
    return users.map((user) => {
      if (isKnown(user)) return { known: true, items: readTopItems(arena, lists, top, position++) };
      const items = selectUnseen(popular, user.known, top);
      return { known: false, items: items.map((item) => ({ item, score: counts.item[item]! })) };
    });
  }
  return {
    recommend,
    async listUsers(session, trained) {
      const { isRated } = await readCounts(session, trained);
      return new Int32Array(isRated.length).map((_, user) => user).filter((user) => isRated[user]);
    },
    async ranking(session, trained, request) {
      const minRating = likedThreshold({ mean: (trained.facts as Facts).meanRating }, false);
      const counts = (await readCounts(session, trained)).item;
      // A call of `predict` costs far more than a kernel's product, so the sample is the smallest.
      const sample = await sampleTestUsers(session, request, { minRating, limit: minRankedUsers });
      const metrics = await measureRanking(session, sample, {
        k: request.top,
        popular: await runCooperatively(listPopular(counts, 1), session.signal),
        recommend: (own) => recommend(session, trained, own),
      });
      if (Object.keys(metrics).length === 0)
        session.warn(
          'recommendations are not scored: every test pair also occurs in training, or is rated below the mean; remove repeated pairs',
        );
      return metrics;
    },
  } satisfies Pick<Model<Ratings>, 'recommend' | 'listUsers' | 'ranking'>;
}
