// Matrix factorization of ratings, from arrays or objects.
//
//     const model = await new Mf({ rank: 16 }).fit([{ user: 'alice', item: 'Dune', rating: 4 }, …]);
//     const scores = await model.predict([{ user: 'alice', item: 'Solaris' }]);
//     const best = await model.recommend('alice', { top: 5, exclude: ['Dune'] });
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { extendRatings } from '../../data/load/extend-ids.ts';
import { extractPreprocessing } from '../../data/preprocessing.ts';
import { mergedNotes, mergePairs } from '../../data/pairs.ts';
import type { Metrics, Settings } from '../../models/core/options.ts';
import { mf } from '../../models/factors/mf/model.ts';
import type { OwnRating, Session, TrainedModel } from '../../models/core/model.ts';
import { numbered, sidesOf, type Id, type Ids, type Sides } from '../../models/factors/mf/ids.ts';
import { rankHere } from '../../models/factors/mf/rank-here.ts';
import { itemsAlike, recommend } from '../../models/factors/mf/recommend.ts';
import { classOf } from './class-of.ts';
import {
  numbersOf,
  onThreads,
  optionsOf,
  predictionOptions,
  type FitOptions,
} from './estimator.ts';
import {
  findWarmStart,
  floatsOf,
  keepFitted,
  lendTo,
  onModel,
  saveFitted,
  requestFrom,
  takeOut,
  type Fitted,
  type FitSummary,
} from './fitted.ts';
import {
  areEvents,
  arraysOf,
  checkTriples,
  idsOf,
  placeRatings,
  rowsOf,
  triplesOf,
  type Pair,
  type Pairs,
  type Ratable,
  type Rating,
  type Triples,
} from './ratings.ts';

/** A user's rating of an item. */
export type ItemRating = Omit<Rating, 'user'>;

/** An item, and its predicted rating. */
export type Recommendation = { readonly item: Id; readonly score: number };

export type RecommendOptions = {
  /** Number of items; default 10. */
  readonly top?: number;
  /** Items to leave out, such as items that the user already has. */
  readonly exclude?: Iterable<Id>;
  /** Items with fewer ratings in the training data are left out; default 1. */
  readonly minRatings?: number;
};

export type ScoreOptions = {
  /** Ratings or pairs of the training data. */
  readonly exclude?: Pairs | readonly Pair[];
  /** Number of items that are recommended to each user; default 10. */
  readonly top?: number;
};

export type MfFitOptions = FitOptions & Settings<typeof mf>;

/** The ids of each model, with the types that the caller gave them: tensors hold them as texts. */
const idsOfModels = new WeakMap<Fitted, Sides>();

/** A fitted factorization. It is plain data. */
export class MfModel {
  readonly summary: FitSummary;
  readonly #fitted: Fitted;
  readonly #sides: Sides;
  readonly #options: FitOptions;

  constructor(fitted: Fitted, sides: Sides, options: FitOptions) {
    this.summary = fitted.summary;
    this.#fitted = keepFitted(this, fitted);
    this.#sides = sides;
    idsOfModels.set(fitted, sides);
    this.#options = predictionOptions(options);
  }

  /** Row of a user or an item in the tensors; −1 if the training data lacks it. */
  rowOf(side: 'users' | 'items', id: Id): number {
    return this.#sides[side].rowOf(id);
  }

  /**
   * A tensor of the model, as row-major f32. Ratings are predicted from `users` (users × rank), `items` (items × rank),
   * `userBias` and `itemBias`. Unless the ratings are counts, items are ranked by the dot products of `userChoices`
   * and `itemChoices`.
   */
  tensor(
    name: 'users' | 'items' | 'userBias' | 'itemBias' | 'userChoices' | 'itemChoices',
  ): Float32Array | undefined {
    return floatsOf(this.#fitted, name);
  }

  /** Predicted ratings, clipped to the range of the training ratings. Unknown ids get the mean. */
  async predict(pairs: Pairs | readonly Pair[]): Promise<number[]> {
    const arrays = arraysOf(pairs);
    if (arrays.users.length === 0 && arrays.items.length === 0) return [];
    const triples = { ...arrays, ratings: new Float32Array(arrays.users.length) };
    return this.#on(triples, async (session, trained, own) => {
      const data = placeRatings(session.host.arena, own, this.#sides);
      return numbersOf(await mf.predict(session, trained, data, { probabilities: false }));
    });
  }

  /**
   * Measures the errors of the predicted ratings. Pass the training ratings as `exclude` to get ranking metrics too:
   * precision, recall and NDCG of each user's `top` recommendations, with the most popular items as a baseline.
   */
  async score(
    ratings: Triples | readonly Rating[],
    { exclude, top = 10 }: ScoreOptions = {},
  ): Promise<Metrics> {
    checkCounts({ top });
    return this.#on(triplesOf(ratings), async (session, trained, own) => {
      const { arena } = session.host;
      const data = placeRatings(arena, own, this.#sides);
      const errors = await mf.evaluate(session, trained, data);
      if (exclude === undefined) return errors;
      const pairs = arraysOf(exclude);
      const known = { ...pairs, ratings: new Float32Array(pairs.users.length) };
      const seen = placeRatings(arena, known, this.#sides);
      return { ...errors, ...(await rankHere(session, trained, { data, seen, top })) };
    });
  }

  /** Saves the model like `perpetuum train --out`; `load` and the command line read it. */
  save(directory: string): Promise<void> {
    return saveFitted(directory, this.#fitted);
  }

  /**
   * The items that a user is most likely to choose and to like, best first, with their predicted ratings. An unknown
   * user gets the items that most users like. For a new user, pass their ratings instead of an id. The rated items are
   * left out.
   */
  async recommend(
    user: Id | readonly ItemRating[],
    options: RecommendOptions = {},
  ): Promise<Recommendation[]> {
    const { top = 10, exclude = [], minRatings = 1 } = options;
    checkCounts({ top, minRatings });
    const { users, items } = this.#sides;
    const isNew = typeof user === 'object' && user !== null;
    const ratings = isNew ? ownRatings(user, items) : [];
    const [row = -1] = isNew ? [] : rowsOf([user], users, 'user');
    const known = [...rowsOf([...exclude], items, 'exclude')].filter((item) => item >= 0);
    const call = { fitted: this.#fitted, options: this.#options, put: lendTo };
    return onModel(call, async (session, trained) => {
      const ask = { users: [{ user: row, known, ratings }], top, leastRatings: minRatings };
      const [found] = await recommend(session, trained, ask);
      return (found?.items ?? []).map(({ item, score }) => ({ item: items.idOf(item), score }));
    });
  }

  /** The most similar items, nearest first; the score is the cosine between their factors. */
  async similarItems(
    item: Id,
    { top = 10, minRatings = 1 }: Omit<RecommendOptions, 'exclude'> = {},
  ): Promise<Recommendation[]> {
    checkCounts({ top, minRatings });
    const { items } = this.#sides;
    const [row = -1] = rowsOf([item], items, 'item');
    if (row < 0) {
      const rule = 'item must be an item of the training data';
      throw new SystemError('ERR_CONFIG', `${rule}, got ${JSON.stringify(item)}`);
    }
    return this.#on(undefined, async (session, trained) => {
      const ask = { items: [row], top, leastRatings: minRatings };
      const [found = []] = await itemsAlike(session, trained, ask);
      return found.map((near) => ({ item: items.idOf(near.item), score: near.score }));
    });
  }

  #on<D, T>(
    data: D,
    body: (session: Session, trained: TrainedModel, data: D) => Promise<T>,
  ): Promise<T> {
    return onModel({ fitted: this.#fitted, options: this.#options, data }, body);
  }
}

function checkCounts(counts: Readonly<Record<string, number>>): void {
  for (const [name, value] of Object.entries(counts)) {
    if (Number.isInteger(value) && value >= 1 && value <= limits.recommendedMax) continue;
    const rule = `${name} must be an integer from 1 to ${limits.recommendedMax}`;
    throw new SystemError('ERR_CONFIG', `${rule}, got ${value}`);
  }
}

/** Selects ratings of items that the model knows. */
function ownRatings(ratings: readonly ItemRating[], items: Ids): OwnRating[] {
  const known = rowsOf(
    ratings.map(({ item }) => item),
    items,
    'items',
  );
  return ratings.flatMap(({ rating }, i) => {
    if (!Number.isFinite(rating)) {
      const rule = `ratings[${i}] must be a finite number`;
      throw new SystemError('ERR_CONFIG', `${rule}, got ${rating}`);
    }
    const item = known[i] ?? -1;
    return item < 0 ? [] : [{ item, rating }];
  });
}

/** Gives the ids of a warm start the types that they had in the saved model, or else in the batch. */
function restoreIdTypes(all: Sides, saved: Sides, batch: Sides): Sides {
  const restore = (side: keyof Sides): Ids => {
    const ids = all[side].texts?.map((text) => {
      const known = saved[side].rowOf(text) >= 0 ? saved[side] : batch[side];
      return known.idOf(known.rowOf(text));
    });
    return ids ? numbered(ids) : all[side];
  };
  return { users: restore('users'), items: restore('items') };
}

/** @throws ERR_CONFIG for invalid ids or ratings, ERR_NOT_FINITE when training diverges */
async function fitMf(params: MfFitOptions, ratings: Ratable): Promise<MfModel> {
  const options = optionsOf(mf, params);
  const triples = triplesOf(ratings);
  checkTriples(triples);
  const events = areEvents(ratings);
  return onThreads('fit', params, triples, async (host, session, own) => {
    const sides = { users: idsOf(own.users, 'users'), items: idsOf(own.items, 'items') };
    const placed = placeRatings(host.arena, own, sides);
    const way = (options['implicit'] ?? events) === true ? 'sum' : 'mean';
    const mark = host.arena.mark();
    const found = mergePairs(host, { data: placed, way });
    host.arena.release(mark);
    const merged = found === 'refused' ? undefined : found.merged;
    if (merged) mergedNotes(merged, way).forEach((note) => session.say?.(note));
    const batch = { ...placed, ...merged, ...(events && { areEvents: true }) };
    const request = requestFrom(host, params);
    const saved = findWarmStart(params, mf.name);
    const like = saved && extractPreprocessing('ratings', request.from!);
    const data = like ? extendRatings(host.arena, batch, like) : batch;
    const outcome = await mf.train(session, { ...request, data, options });
    const fitted = takeOut(host, outcome, { fit: params, options });
    return new MfModel(
      fitted,
      saved ? restoreIdTypes(sidesOf(fitted), idsOfModels.get(saved)!, sides) : sides,
      params,
    );
  });
}

/** Matrix factorization: see docs/reference/ratings.md. */
export const Mf = classOf(
  mf,
  (params: MfFitOptions) => ({ fit: (ratings: Ratable) => fitMf(params, ratings) }),
  { open: (fitted) => new MfModel(fitted, sidesOf(fitted), {}) },
);
export type Mf = InstanceType<typeof Mf>;
