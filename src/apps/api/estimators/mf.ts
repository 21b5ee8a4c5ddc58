// Matrix factorization of ratings, from arrays or objects.
//
//     const model = await new MatrixFactorization({ nComponents: 16 }).fit([{ user: 'alice', item: 'Dune', rating: 4 }, …]);
//     const scores = await model.predict([{ user: 'alice', item: 'Solaris' }]);
//     const best = await model.recommend('alice', { top: 5, exclude: ['Dune'] });
//     for await (const { user, items } of model.recommendAll({ top: 5, exclude: ratings })) …
// oxlint-disable typescript/no-unsafe-declaration-merging -- addBaseMembers adds the merged members
import { addBaseMembers, type BaseModel } from '../fitted/fitted-model.ts';
import { getLabelOffset } from '../../../models/core/prepare/label-offset.ts';
import { explainOrigin } from '../../../models/core/prepare/origin.ts';
import { configError } from '../../../base/errors.ts';
import { awaitAllSettled } from '../../../base/lists.ts';
import { toCell } from '../../../data/cells/values.ts';
import { extendRatings } from '../../../data/load/extend-ids.ts';
import { extractPreprocessing } from '../../../data/preprocessing.ts';
import { describeMerge, mergePairs } from '../../../data/merge-pairs.ts';
import { isImplicitModel, mf, type MfFacts } from '../../../models/factors/mf/model.ts';
import type { UserRating, Session, TrainedModel } from '../../../models/core/model.ts';
import {
  createListedIdMap,
  readIdMaps,
  type Id,
  type IdMap,
  type IdMaps,
} from '../../../models/factors/mf/ids.ts';
import { evaluateRanking } from '../../../models/factors/mf/evaluate-ranking.ts';
import { findSimilarItems, recommend } from '../../../models/factors/mf/recommend.ts';
import { fitInMemory } from './fit-in-memory.ts';
import { createEstimatorClass, type BuiltInEstimator } from './estimator-class.ts';
import {
  addDataSize,
  copyNumbers,
  runOnSharedHost,
  resolveModelOptions,
  predictionOptions,
  type CommonOptions,
  type FitOptions,
} from './estimator.ts';
import {
  findWarmStart,
  readFloatTensor,
  registerFitted,
  withModelOnHost,
  createTrainRequest,
  type Fitted,
} from '../fitted/fitted.ts';
import {
  checkLengths,
  loadRatings,
  mapIdsToRows,
  buildIdLookups,
  spellId,
} from '../inputs/ratings.ts';
import {
  convertRating,
  readRatings,
  type AnyId,
  type AnyNumber,
  type AnyPairs,
  type Ratable,
  type Rating,
} from '../inputs/rating-rows.ts';
import type { RatingScores } from '../metrics/scores.ts';
import {
  checkCounts,
  listExcludedItems,
  listKeys,
  streamRecommendations,
  type RecommendAllOptions,
  type Recommendation,
  type UserRecommendations,
} from '../fitted/recommend-all.ts';
import { copyArray } from '../inputs/caller-arrays.ts';
import type { MetadataOptions } from '../inputs/row-values.ts';
import {
  requireOptionsObject,
  declareNoOptions,
  dropLabels,
  resolveOptions,
} from '../options/resolve-options.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import { countIterations } from '../fitted/attributes.ts';
import { allModels } from '../../../models/anywhere/all-models.ts';
import { openModel, type RowModel } from '../../../models/anywhere/row-model.ts';
import { findEarlierReading } from '#node/jobs/resolve/earlier-reading';
import { inheritOptions } from '../options/inherit.ts';
import { applyReplay } from '../options/replay.ts';
import { addSignal, type AbortOptions } from '../options/abort-options.ts';
import { createSlicer, runCooperatively } from '../../../base/run-cooperatively.ts';
import { declareCalls } from '../calls/declare-calls.ts';
import { runSteps } from '../calls/run-steps.ts';
import { captureOptions } from '../calls/capture-options.ts';
import { captureLabels } from '../inputs/capture-input.ts';

/** A user's rating of an item. */
export type ItemRating<I = Id, N = number> = Omit<Rating<I, N>, 'user'>;

/** An item of a new user's history. For a model of implicit feedback, an event without a `rating` counts as 1. */
type HistoryItem = Omit<ItemRating<AnyId, AnyNumber>, 'rating'> & { readonly rating?: AnyNumber };

/** Options of `MatrixFactorizationModel.recommend` and `similarItems`. */
export type RecommendOptions<Item = Id> = AbortOptions & {
  /** Number of items, at most 10,000; default 10. */
  readonly top?: number;
  /** An item or items to leave out, such as those that the user already has. */
  readonly exclude?: AnyId | Iterable<AnyId>;
  /** Only items for which this returns true are listed, such as those in stock. It is called once for each item. */
  readonly filter?: (item: Item) => boolean;
  /** Items with fewer ratings in the training data are left out; default 1. */
  readonly minRatings?: number;
};

/** Options of `MatrixFactorizationModel.score`. */
export type ScoreOptions = AbortOptions & {
  /** Ratings or pairs of the training data. */
  readonly exclude?: AnyPairs;
  /** Number of items that are recommended to each user, at most 10,000; default 10. */
  readonly top?: number;
};

/** Options of `MatrixFactorization.fit`. */
export type RatingFitOptions = AbortOptions & {
  /**
   * The column with the time of each event, or a list of these times: dates or numbers. Recent events then count more, and
   * so do items that are selling now. Default: none; in a warm start, the column of the saved model.
   */
  readonly time?: MetadataOptions['time'];
};

/** Options of `MatrixFactorization`. */
export type MatrixFactorizationOptions = CommonOptions & NaturalSettings<typeof mf>;

/** The ids of each model, with the types that the caller gave them: tensors hold them as texts. */
const idsByModel = new WeakMap<Fitted, IdMaps>();

/**
 * A fitted `MatrixFactorization`. `recommend` lists the best items for a user, `predict` estimates ratings, and
 * `similarItems` finds related items.
 *
 * Manual: Matrix factorization, in `perpetuum/docs/reference/matrix-factorization.md`.
 */
export class MatrixFactorizationModel<Item extends Id | bigint = Id> {
  readonly #fitted: Fitted<MfFacts>;
  readonly #sides: IdMaps;
  readonly #options: FitOptions;
  #rowModel: RowModel<number> | undefined;

  constructor(fitted: Fitted, sides: IdMaps, options: FitOptions) {
    this.#fitted = registerFitted(this, fitted) as Fitted<MfFacts>;
    this.#sides = sides;
    idsByModel.set(fitted, sides);
    this.#options = predictionOptions(options);
  }

  /** Row of a user or an item in the tensors; −1 if the training data lacks it. */
  rowOf(side: 'users' | 'items', id: AnyId): number {
    const known = this.#sides[side];
    return known.rowOf(spellId(id, known) as Id);
  }

  /**
   * A tensor of the model, as row-major f32. Ratings are predicted from `users` (users × rank), `items` (items × rank),
   * `userBias` and `itemBias`. Unless the ratings are counts, items are ranked by the dot products of `userChoices`
   * and `itemChoices`.
   */
  tensor(
    name: 'users' | 'items' | 'userBias' | 'itemBias' | 'userChoices' | 'itemChoices',
  ): Float32Array | undefined {
    return readFloatTensor(this.#fitted, name);
  }

  /** Predicted ratings, clipped to the range of the training ratings. Unknown ids get the mean. */
  async predict(pairs: AnyPairs, options: AbortOptions = {}): Promise<number[]> {
    const { signal } = options;
    const arrays = await readRatings(pairs, { ...this.#options, signal, withRatings: false });
    if (arrays.users.length === 0 && arrays.items.length === 0) return [];
    return this.#withModel(signal, async (session, trained) => {
      const { data } = await loadRatings(session, arrays, { known: this.#sides });
      return copyNumbers(await mf.predict(session, trained, data, { probabilities: false }));
    });
  }

  /** The predicted rating of one pair, computed synchronously in the caller's thread. */
  predictOne(pair: { readonly user: Id; readonly item: Id }): number {
    this.#rowModel ??= openModel<number>(this.#fitted, allModels);
    return this.#rowModel.predict(pair);
  }

  /**
   * Measures the errors of the predicted ratings. Pass the training ratings as `exclude` to get ranking metrics too:
   * precision, recall and NDCG of each user's `top` recommendations, with the most popular items as a baseline. A model of
   * implicit feedback has only these, also without `exclude`.
   */
  async score(ratings: Ratable, options: ScoreOptions = {}): Promise<RatingScores> {
    const {
      exclude,
      top = 10,
      signal,
    } = resolveOptions('score', options, { exclude: true, top: true, signal: true });
    checkCounts({ top });
    const [arrays, known] = await awaitAllSettled([
      readRatings(ratings, { ...this.#options, signal, withRatings: true }),
      ...(exclude === undefined
        ? []
        : [readRatings(exclude, { ...this.#options, signal, withRatings: false })]),
    ]);
    const scores = await this.#withModel(signal, async (session, trained) => {
      const offset = getLabelOffset(trained.facts);
      const ids = { known: this.#sides, newIds: { users: new Map(), items: new Map() } };
      const { data } = await loadRatings(session, arrays!, { ...ids, offset });
      const errors = await mf.evaluate(session, trained, data);
      if (known === undefined && 'rmse' in errors) return errors;
      const seen = known?.users.length ? (await loadRatings(session, known, ids)).data : undefined;
      return { ...errors, ...(await evaluateRanking(session, trained, { data, seen, top })) };
    });
    return scores as RatingScores;
  }

  /** Number of iterations, epochs or boosting rounds of the fit. */
  get nIter(): number {
    return countIterations(this.#fitted);
  }

  /**
   * The items that a user is most likely to choose and to like, best first, with their predicted ratings. An unknown
   * user gets the items that most users like, or with times the recent best sellers. For a new user, pass their ratings instead of an id. The rated items are
   * left out.
   */
  async recommend(
    user: AnyId | readonly HistoryItem[],
    options: RecommendOptions<Item> = {},
  ): Promise<Recommendation<Item>[]> {
    const { top = 10, minRatings = 1, signal } = resolveOptions('recommend', options, listKeys);
    checkCounts({ top, minRatings });
    const { users, items } = this.#sides;
    const isNew = Array.isArray(user);
    const ratings = isNew ? selectKnownRatings(user, items, this.#fitted) : [];
    const [row = -1] = isNew ? [] : mapIdsToRows([user], users, 'user');
    const excluded = await listExcludedItems(items, options);
    const call = { fitted: this.#fitted, options: addSignal(this.#options, signal), isLazy: true };
    return withModelOnHost(call, async (session, trained) => {
      const query = {
        users: [{ user: row, known: [], ratings }],
        top,
        leastRatings: minRatings,
        excluded,
      };
      const [result] = await recommend(session, trained, query);
      return (result?.items ?? []).map(({ item, score }) => ({
        item: items.idOf(item) as Item,
        score,
      }));
    });
  }

  /**
   * The lists of `recommend` for many users, by default for all. They are computed in batches on the worker threads,
   * as the iterator is consumed.
   */
  recommendAll<User extends AnyId = Item>(
    options: RecommendAllOptions<User, Item> = {},
  ): AsyncGenerator<UserRecommendations<User, Item>, void, undefined> {
    if (typeof options !== 'object' || options === null || Symbol.iterator in options) {
      throw configError('recommendAll takes an object of options, such as { users }', options);
    }
    requireOptionsObject('recommendAll', options, listKeys);
    const { onWarning, ...own } = captureOptions(options);
    resolveOptions('recommendAll', own, { ...listKeys, users: true });
    const { top = 10, minRatings = 1, signal } = own;
    checkCounts({ top, minRatings });
    const model = { fitted: this.#fitted, sides: this.#sides, options: this.#options };
    const lists = streamRecommendations<User, Item>(model, {
      ...own,
      top,
      minRatings,
      ...(own.exclude && { exclude: captureLabels(own.exclude, this.#options) }),
    });
    return runSteps({ signal, onWarning }, lists);
  }

  /** The most similar items, nearest first; the score is the cosine between their factors. */
  async similarItems(
    item: AnyId,
    options: RecommendOptions<Item> = {},
  ): Promise<Recommendation<Item>[]> {
    const { top = 10, minRatings = 1, signal } = resolveOptions('similarItems', options, listKeys);
    checkCounts({ top, minRatings });
    const { items } = this.#sides;
    const [row = -1] = mapIdsToRows([item], items, 'item');
    if (row < 0) {
      const id = toCell(item);
      throw configError(
        'item must be an item in the training set',
        typeof id === 'string' ? `"${id}"` : id,
      );
    }
    const excluded = await listExcludedItems(items, options);
    return this.#withModel(signal, async (session, trained) => {
      const query = { items: [row], top, leastRatings: minRatings, excluded };
      const [similar = []] = await findSimilarItems(session, trained, query);
      return similar.map((neighbour) => ({
        item: items.idOf(neighbour.item) as Item,
        score: neighbour.score,
      }));
    });
  }

  #withModel<T>(
    signal: AbortSignal | undefined,
    body: (session: Session, trained: TrainedModel<MfFacts>) => Promise<T>,
  ): Promise<T> {
    return withModelOnHost(
      { fitted: this.#fitted, options: addSignal(this.#options, signal) },
      body,
    );
  }
}

declareNoOptions(MatrixFactorizationModel, ['predictOne']);
// oxlint-disable-next-line no-unused-vars -- merged declarations must have the same type parameters
export interface MatrixFactorizationModel<Item extends Id | bigint = Id> extends BaseModel {}
addBaseMembers(MatrixFactorizationModel);
declareCalls(MatrixFactorizationModel, {
  predict: {},
  score: true,
  recommend: true,
  similarItems: true,
});

/** Selects ratings of items that the model knows, and subtracts its offset. */
function selectKnownRatings(
  ratings: readonly HistoryItem[],
  items: IdMap,
  { facts }: Fitted<MfFacts>,
): UserRating[] {
  const plain = ratings.findIndex((given) => typeof given !== 'object' || given === null);
  if (plain >= 0) {
    const rule = `ratings[${plain}] must be an object such as { item }; for a list of users, call recommendAll`;
    throw configError(rule, ratings[plain]);
  }
  const offset = getLabelOffset(facts);
  const usual = isImplicitModel({ model: 'mf', facts, tensors: [] }) ? 1 : undefined;
  const known = mapIdsToRows(
    ratings.map(({ item }) => item),
    items,
    'items',
  );
  return ratings.flatMap((given, i) => {
    const rating = convertRating(given.rating === undefined ? usual : given.rating, i) - offset;
    const item = known[i] ?? -1;
    return item < 0 ? [] : [{ item, rating }];
  });
}

/** Gives the ids of a warm start the types that they had in the saved model, or else in the batch. */
function restoreIdTypes(all: IdMaps, saved: IdMaps, batch: IdMaps): IdMaps {
  const restore = (side: keyof IdMaps): IdMap => {
    const ids = all[side].texts?.map((text) => {
      const known = saved[side].rowOf(text) >= 0 ? saved[side] : batch[side];
      return known.idOf(known.rowOf(text));
    });
    return ids ? createListedIdMap(ids, all[side].isRounded) : all[side];
  };
  return { users: restore('users'), items: restore('items') };
}

/** Reads the ratings of a fit with their times. A warm start looks for those of its model. @throws ERR_CONFIG */
async function readEvents(
  params: MatrixFactorizationOptions,
  ratings: Ratable,
  time: RatingFitOptions['time'],
) {
  const isList = typeof time === 'object' && time !== null && 'length' in time;
  if (time !== undefined && !isList && typeof time !== 'string')
    throw configError('time must be the name of a column, or a list of times', time);
  const listed = isList ? { column: '', values: copyArray(time as ArrayLike<unknown>) } : undefined;
  const saved = (findWarmStart(params, mf.name) as Fitted<MfFacts> | undefined)?.facts.columns
    ?.time;
  const column = isList ? undefined : (time ?? saved);
  const arrays = await readRatings(ratings, { ...params, withRatings: true, time: column });
  if (typeof time === 'string' && arrays.times === undefined && arrays.users.length > 0)
    throw configError('time must name a column of the ratings', `"${time}"`);
  return { ...arrays, times: listed ?? arrays.times };
}

/** @throws ERR_CONFIG for invalid ids or ratings, ERR_NOT_FINITE when training diverges */
async function fitMf(
  given: MatrixFactorizationOptions,
  ratings: Ratable,
  { time }: RatingFitOptions = {},
): Promise<MatrixFactorizationModel> {
  const own = applyReplay(given, [mf]).params;
  const arrays = await readEvents(own, ratings, time ?? undefined);
  const earlier = await findEarlierReading(own.checkpoint);
  const params = earlier?.inheritsNoOptions ? own : inheritOptions(own, mf);
  const options = resolveModelOptions(mf, params);
  checkLengths(arrays);
  const events = arrays.ratings === undefined;
  return runOnSharedHost('fit', addDataSize(params, arrays), async (session) => {
    const { host } = session;
    if (arrays.warning !== undefined) session.warn(arrays.warning);
    const mode =
      (options['implicit'] ?? events) === true ? 'sum' : arrays.times ? 'latest' : 'mean';
    const saved = findWarmStart(params, mf.name);
    const mayShift = mode !== 'sum' && explainOrigin(mf, options) === undefined;
    const offset = saved ? getLabelOffset(saved.facts) : mayShift ? 'fit' : 0;
    const warmStart = saved && idsByModel.get(saved)!;
    const endStep = createSlicer(session.signal);
    const { data: copied, sides } = await loadRatings(session, arrays, { offset, warmStart });
    await endStep();
    const mark = host.arena.mark();
    // Each event keeps its time, so the model adds up those of a pair.
    const mergeResult =
      copied.hasTimes && mode === 'sum' ? undefined : mergePairs(host, { data: copied, mode });
    host.arena.release(mark);
    await endStep();
    const merged = mergeResult === 'refused' ? undefined : mergeResult?.merged;
    if (merged) describeMerge(merged, mode).forEach((note) => session.say?.(note));
    const batch = { ...copied, ...merged, ...(events && { areEvents: true }) };
    const request = createTrainRequest(host, params);
    const like = saved && extractPreprocessing('ratings', request.from!);
    const data = like ? extendRatings(host.arena, batch, like) : batch;
    const fitted = await fitInMemory(session, {
      model: mf,
      params,
      options,
      loaded: { data },
      request,
    });
    return new MatrixFactorizationModel(
      fitted,
      warmStart ? restoreIdTypes(readIdMaps(fitted), warmStart, sides) : sides,
      params,
    );
  });
}

/** BigInt ids come back as BigInts. */
type ItemOf<R> = R extends
  | readonly { readonly item: bigint }[]
  | { readonly items: ArrayLike<bigint> }
  ? bigint
  : Id;

/** An estimator that learns from ratings or interactions. */
export interface RatingEstimator<
  Params = MatrixFactorizationOptions,
> extends BuiltInEstimator<Params> {
  /**
   * Fits user and item factors and returns them as a new model. Pairs without ratings count as implicit feedback.
   * With `time`, recommendations follow what is selling now.
   * @example const model = await new MatrixFactorization().fit([{ user: 'ann', item: 'tea', rating: 5 }]);
   * @throws ERR_CONFIG for invalid ids or ratings, ERR_NOT_FINITE when training diverges
   */
  fit<R extends Ratable, Item extends ItemOf<R> = ItemOf<R>>(
    ratings: R,
    options?: RatingFitOptions,
  ): Promise<MatrixFactorizationModel<Item>>;
}

/**
 * Matrix factorization: learns a vector for each user and each item. Use it for recommendations from ratings, or from
 * purchases and clicks with `implicit: true`. To use other features too, take `FMRegressor`.
 *
 * Main options: `nComponents`, `implicit`, `lambda`, `solver`.
 *
 * Manual: Matrix factorization, in `perpetuum/docs/reference/matrix-factorization.md`.
 * @example const model = await new MatrixFactorization({ nComponents: 32 }).fit(ratings);
 */
export const MatrixFactorization = createEstimatorClass<RatingEstimator>(
  mf,
  { name: 'MatrixFactorization' },
  {
    createMembers: (params: MatrixFactorizationOptions, check) => ({
      fit(ratings: Ratable, second: unknown) {
        const options = dropLabels(second) as RatingFitOptions | undefined;
        check(options, { time: true });
        return fitMf(params, ratings, options ?? {});
      },
    }),
    async open(fitted) {
      const sides = readIdMaps(fitted);
      await runCooperatively(buildIdLookups(sides), undefined);
      return new MatrixFactorizationModel(fitted, sides, {});
    },
  },
);
export type MatrixFactorization = InstanceType<typeof MatrixFactorization>;
