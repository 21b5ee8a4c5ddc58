// mf: matrix factorization of ratings with L2 and biases.
//
//   objective   `formula` below; without biases b_u and b_i are 0, with als and ccd μ is 0, too
//   implicit    Σ_(u,i) c_ui (t_ui − p_u·q_i)² + λ (Σ_u ‖p_u‖² + Σ_i ‖q_i‖²)     over all pairs
//               c_ui = 1 + a r_ui, t_ui = 1 where r_ui > 0, else c = 1 and t = 0
//               (Hu, Koren and Volinsky 2008)
//   warm start  known users and items begin with the model's rows; update.ts merges the result with the model
//   times       recent events weigh more (events.ts), and so do items that are selling now (trends.ts)
//   solvers     sgd on a rotation schedule: src/models/factors/mf/sgd.ts
//               als and ccd, row by row: src/models/factors/mf/rows/program.ts
import { sumBy } from '../../../base/lists.ts';
import { msg } from '../../../base/message.ts';
import { addPartitionSums } from '../../core/solver/buffers.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { improvementTolerance, type Metrics } from '../../core/options/options.ts';
import { shiftPredictions, type NumberPredictions } from '../../core/predict/predictions.ts';
import { storeFloats } from '../../core/prepare/row-columns.ts';
import { runLocal } from '../../core/train/run.ts';
import type { Session, TrainedModel, TrainRequest } from '../../core/model.ts';
import { gatherFromShards, hasShardedUsers, packUserRows } from './gather.ts';
import type { Side } from './layout.ts';
import {
  checkShape,
  mapIdsToModelRows,
  throwWarmStartError,
} from '../../core/warm-start/warm-start-checks.ts';
import { defineModel } from '../../core/define.ts';
import { resolveThenTrain, type Resolver } from '../../core/settings/resolver.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import { chooseMfPartitions, estimateMfMemory, estimateMfDiskBytes } from './size-estimate.ts';
import {
  defaultMaxIter,
  defaultTol,
  options,
  applyMfRules,
  resolveSolverConfig,
  listUnusedOptions,
  type Chosen,
  type MfOptionValues,
  type MfRequest,
} from './options.ts';
import {
  getMfFacts,
  isImplicitModel,
  mfState,
  minLikedRating,
  packRows,
  ratingFactors,
  packedRowBytes,
  type MfFacts,
} from './packed.ts';
import { mfPredict, findUsedRows } from './predict.ts';
import { evaluateRanking, scoreTestUsers } from './evaluate-ranking.ts';
import { countSales, createDecay, measureTimeline, weighEvents, type Timeline } from './events.ts';
import { resolveHalfLife } from './half-life.ts';
import { packCandidates, type Candidates } from './half-life-update.ts';
import { likedThreshold, rankingTopK } from './ranking.ts';
import { findSimilarItems, listRatedUsers, recommend } from './recommend.ts';
import { rankedUserLimit, sampleTestUsers } from './test-users.ts';
import { trainBatch } from './train-batch.ts';
import { applyTrends, readSales, removeTrends } from './trends.ts';

export { isImplicitModel, type MfFacts } from './packed.ts';

/** `candidates`: set in an update that chooses its half-life. */
type Times = { readonly timeline: Timeline; readonly candidates: Candidates | undefined };

async function resolve(
  session: Session,
  request: TrainRequest<Ratings, MfOptionValues, MfFacts>,
  resolver: Resolver<Chosen>,
): Promise<Times | undefined> {
  const options = applyMfRules(request, resolver);
  if (!request.data.hasTimes) return undefined;
  const timeline = await measureTimeline(session, request.data, request.from?.facts.recency);
  const candidates = await resolveHalfLife(
    session,
    { ...request, options },
    { resolver, timeline },
  );
  return { timeline, candidates };
}

/** Trains on the ratings, and adds the result to the model of a warm start unless they include its own. */
async function trainFactors(session: Session, request: MfRequest) {
  const { data, test } = request;
  const trainAnew = async (own: MfRequest) => ({
    ...(await trainBatch(session, own)),
    isAdded: false,
  });
  if (request.from === undefined) return trainAnew(request);
  const from = removeTrends(session.host.arena, request.from);
  const { nComponents, bias, implicit } = resolveSolverConfig(request).options;
  checkShape(from, 'nComponents', nComponents);
  checkShape(from, 'bias', bias);
  const { copyRatings, planUpdate } = await import('./update.ts');
  const update = await planUpdate(session, from, {
    data,
    sharesShrinkage: request.options.sharesShrinkage,
  });
  if (update === undefined) return trainAnew({ ...request, from });
  checkShape({ facts: { implicit: isImplicitModel(from) } }, 'implicit', implicit);
  if (request.from.facts.recency && !data.hasTimes)
    throwWarmStartError(
      'the model was trained with times',
      msg`give those of the batch with --time`,
    );
  if (!request.from.facts.recency && data.hasTimes)
    throwWarmStartError(
      'the model was trained without times',
      msg`remove --time, or train on all events`,
    );
  const seen = implicit ? undefined : copyRatings(session.host.arena, data);
  const { shrinkage, maxShrinkage } = request.options;
  const batch = await trainBatch(session, {
    ...request,
    options: {
      ...request.options,
      shrinkage: shrinkage && shrinkage * update.share,
      maxShrinkage: maxShrinkage * update.share,
    },
    from,
    test: undefined,
    isUpdate: implicit,
  });
  const trained = await update.merge({ model: 'mf', facts: batch.facts, tensors: batch.tensors });
  const rmse = async (ratings: Ratings) => (await evaluate(session, trained, ratings))['rmse']!;
  const metrics = {
    ...batch.metrics,
    ...(seen && { trainRmse: await rmse(seen) }),
    ...(!implicit && test && { rmse: await rmse(test) }),
  };
  return { ...batch, facts: trained.facts, tensors: trained.tensors, metrics, isAdded: true };
}

async function trainWithTimes(
  session: Session,
  request: MfRequest,
  { timeline, candidates, minRating }: Times & { readonly minRating: number },
) {
  const { arena } = session.host;
  const { data, from, options } = request;
  const saved = from?.facts.recency;
  const { latest } = timeline;
  const recency = { halfLife: options.halfLife!, latest };
  const sales = await countSales(session, data, { ...recency, minRating });
  const weigh = options.implicit ? createDecay(recency, timeline.sample) : undefined;
  const weighted = await weighEvents(session, data, weigh);
  const fit = await trainFactors(session, { ...request, data: weighted });
  const trained = { model: 'mf', facts: fit.facts, tensors: fit.tensors };
  if (candidates && fit.isAdded) {
    const recent = candidates.recent[candidates.halfLives.indexOf(recency.halfLife)]!;
    const { facts, tensors } = applyTrends(
      arena,
      trained,
      { recent, all: candidates.all },
      recency,
    );
    const { halfLifeScores, values, shape } = packCandidates(candidates);
    const tensor = { name: 'candidateSales', shape, at: storeFloats(arena, values) };
    return { ...fit, facts: { ...facts, halfLifeScores }, tensors: [...tensors, tensor] };
  }
  if (from && saved && fit.isAdded) {
    const { recent, all } = readSales(arena, from);
    const decay = 2 ** ((saved.latest - latest) / recency.halfLife);
    mapIdsToModelRows(from, data, 'item').forEach((row, item) => {
      sales.recent[item]! += decay * (recent[row] ?? 0);
      sales.all[item]! += all[row] ?? 0;
    });
  }
  const { facts, tensors } = applyTrends(arena, trained, sales, recency);
  return { ...fit, facts, tensors };
}

async function train(
  session: Session,
  request: MfRequest,
  times: Times | undefined,
): Promise<FitResult<MfFacts>> {
  const { data, test, from } = request;
  const { implicit } = request.options;
  const isAlike = from !== undefined && isImplicitModel(from) === implicit;
  const minRating = isAlike ? minLikedRating(from) : likedThreshold(data, implicit);
  const limit = rankedUserLimit(data.items, implicit);
  // The users are taken first, because the training rewrites the ratings.
  const sample =
    test && (await sampleTestUsers(session, { data: test, seen: data }, { minRating, limit }));
  const { isAdded: _, ...fit } = times
    ? await trainWithTimes(session, request, { ...times, minRating })
    : await trainFactors(session, request);
  if (sample === undefined) return fit;
  const trained = { model: 'mf', facts: fit.facts, tensors: fit.tensors };
  const mark = session.host.arena.mark();
  const ranking = await scoreTestUsers(session, trained, { sample, k: rankingTopK });
  session.host.arena.release(mark);
  return { ...fit, metrics: { ...fit.metrics, ...ranking } };
}

/**
 * Runs mf-predict over `data`. `storePredictions`: stores predictions, clipped to the range of the training ratings; otherwise it
 * measures the errors of unclipped predictions.
 */
async function runPredict(
  session: Session,
  trained: TrainedModel<MfFacts>,
  data: Ratings,
  storePredictions: boolean,
) {
  const facts = getMfFacts(trained);
  const [low, high] = storePredictions ? [facts.minimum, facts.maximum] : [-Infinity, Infinity];
  const factors = ratingFactors(trained);
  const pack = async (side: Side) => {
    const isOnDisk = trained.tensors.some(({ name, files }) => name === `${side}s` && files);
    if (!isOnDisk && !(side === 'user' && hasShardedUsers(session, trained)))
      return [packRows(session, trained, side, { factors }), 0] as const;
    const { only, indexByRow } = findUsedRows(session, data, { side, count: facts[`${side}s`] });
    const at =
      side === 'user'
        ? await packUserRows(session, trained, { factors, only })
        : packRows(session, trained, side, { factors, only });
    return [at, indexByRow] as const;
  };
  const [[users, userRows], [items, itemRows]] = [await pack('user'), await pack('item')];
  const scorer = {
    users,
    items,
    userRows,
    itemRows,
    rowBytes: packedRowBytes(facts),
    bias: facts.bias,
    mean: facts.mean,
    low,
    high,
  };
  return runLocal(session, mfPredict, { data, options: { scorer, kept: storePredictions } });
}

async function evaluate(
  session: Session,
  trained: TrainedModel<MfFacts>,
  data: Ratings,
): Promise<Metrics> {
  // Scores of implicit feedback are no estimates of the counts.
  if (isImplicitModel(trained)) return {};
  const runResult = await runPredict(session, trained, data, false);
  const shards = await gatherFromShards(session, data, addPartitionSums(runResult.buffers.sums, 2));
  const [squares = 0, absolutes = 0] = [0, 1].map((i) => sumBy(shards, (sums) => sums[i]!));
  return { rmse: Math.sqrt(squares / data.count), mae: absolutes / data.count };
}

async function predict(
  session: Session,
  trained: TrainedModel<MfFacts>,
  data: Ratings,
): Promise<NumberPredictions> {
  const values = (await runPredict(session, trained, data, true)).buffers.predictions;
  return shiftPredictions({ kind: 'numbers', values }, trained.facts);
}

export const mf = defineModel<'ratings', typeof options, MfFacts>({
  name: 'mf',
  summary: 'matrix factorization for recommendations',
  traits: { stepUnit: 'epoch' },
  otherNames: ['als'],
  nextSteps: [['recommend', '--user ID', 'top items for a user']],
  formula: [
    'Σ_(u,i) (r_ui − μ − b_u − b_i − p_u·q_i)² + λ Σ_(u,i) (‖p_u‖² + ‖q_i‖²)',
    'r_ui: ratings; μ: their mean; b: biases; p, q: factors of users and items',
  ].join('\n'),
  purpose: 'media',
  everyday: ['nComponents', 'lambda', 'implicit', 'maxIter'],
  input: 'ratings',
  takesPairs: ({ implicit }) => implicit,
  defaultMaxIter: `${defaultMaxIter.sgd} (sgd; up to 40 with few ratings), ${defaultMaxIter.als} (als, ccd)`,
  tol: improvementTolerance(defaultTol),
  options,
  unused: listUnusedOptions,
  mustNotSpill: () => undefined,
  choosePartitions: chooseMfPartitions,
  needs: estimateMfMemory,
  consumesData: true,
  spreads: () => true,
  writes: estimateMfDiskBytes,
  linkedSettings: [['maxIter', 'epochs']],
  train: resolveThenTrain(resolve, train),
  // Training evaluates the test ratings itself.
  test: false,
  evaluate,
  // A ranking scores all items. Of the users, each evaluation fetches those that it needs.
  fetchShards: async (session, trained) =>
    session.world.size === 1
      ? trained
      : (await import('../../core/save/exchange.ts')).replicateTensors(session, trained, (name) =>
          name.startsWith('item'),
        ),
  predict,
  predictsByRows: true,
  recommendsByRows: ['users', 'userBias', 'userChoices'],
  recommend,
  listUsers: listRatedUsers,
  itemsAlike: findSimilarItems,
  ranking: evaluateRanking,
  state: mfState,
});
