// mf: matrix factorization of ratings with L2 and biases.
//
//   objective   `formula` below; without biases b_u and b_i are 0, with als and ccd μ is 0, too
//   implicit    Σ_(u,i) c_ui (t_ui − p_u·q_i)² + λ (Σ_u ‖p_u‖² + Σ_i ‖q_i‖²)     over all pairs
//               c_ui = 1 + a r_ui, t_ui = 1 where r_ui > 0, else c = 1 and t = 0
//               (Hu, Koren and Volinsky 2008)
//   warm start  known users and items begin with the model's rows; update.ts merges the result with the model
//   solvers     sgd on a rotation schedule: src/models/factors/mf/sgd.ts
//               als and ccd, row by row: src/models/factors/mf/rows/program.ts
import { sumBy } from '../../../base/lists.ts';
import { msg } from '../../../base/message.ts';
import { minPartitions } from '../../../base/world.ts';
import { addPartitionSums } from '../../core/solver/buffers.ts';
import { fitRatingOffset } from '../../../data/preprocessing.ts';
import { getLabelOffset } from '../../core/prepare/label-offset.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { improvementTolerance, type Metrics } from '../../core/options/options.ts';
import { shiftPredictions, type NumberPredictions } from '../../core/predict/predictions.ts';
import { run, runLocal, type TypedRun } from '../../core/train/run.ts';
import { auditMetrics, type Session, type TrainedModel } from '../../core/model.ts';
import { choiceRank } from './choice-sizes.ts';
import { packCounts, packRatedUsers } from './counts.ts';
import { gatherFromShards, hasShardedUsers, packUserRows } from './gather.ts';
import { loadWarmStartRows } from './initial-rows.ts';
import { chooseBlocks, readResult, type Side } from './layout.ts';
import { checkShape } from '../../core/warm-start/warm-start-checks.ts';
import { defineModel } from '../../core/define.ts';
import { resolveThenTrain } from '../../core/settings/resolver.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import { createFactorTensors } from './factor-tensors.ts';
import { chooseMfPartitions, estimateMfMemory, estimateMfDiskBytes } from './size-estimate.ts';
import {
  defaultMaxIter,
  defaultTol,
  options,
  resolveMf,
  resolveSolverConfig,
  listUnusedOptions,
  type MfRequest,
} from './options.ts';
import {
  getMfFacts,
  getFitSettings,
  mfState,
  packRows,
  ratingFactors,
  packedRowBytes,
  shiftMfFacts,
  type ChoiceFacts,
  type MfFacts,
} from './packed.ts';
import { mfPredict, findUsedRows } from './predict.ts';
import { listDeclaredTensors } from '../../store/stored.ts';
import { idTensors } from '../../core/save/metadata.ts';
import { evaluateRanking } from './evaluate-ranking.ts';
import { rankingTopK, rankingMetrics } from './ranking.ts';
import { findSimilarItems, listRatedUsers, recommend } from './recommend.ts';
import { mfRows } from './rows/program.ts';
import { findSavedGrid, mfSgd } from './sgd.ts';
import type { MfBuffers } from './buffers.ts';
import { viewCounts } from './prepare.ts';

export type { MfFacts } from './packed.ts';

/** Warns if all ratings are equal: there is no negative feedback, and all predictions would be this number. */
function warnIfRatingsEqual(
  session: Session,
  { minimum, maximum, count, labelOffset = 0 }: Ratings,
  implicit: boolean,
): void {
  if (implicit || minimum !== maximum || count < 2) return;
  const problem = `all ratings are ${Number((minimum + labelOffset).toPrecision(6))}: this is implicit feedback`;
  session.warn(msg`${problem}, which needs --implicit; without it all predictions are equal`);
}

/** Warns if the ratings have lost their differences, because they could not get an offset. */
function warnIfRatingsRounded(session: Session, data: Ratings): void {
  if (fitRatingOffset(data) === undefined) return;
  const mean = Number((data.mean + getLabelOffset(data)).toPrecision(6));
  const problem = `ratings near ${mean} lose precision as 32-bit floats`;
  session.warn(`${problem}, also in scores: subtract a constant from them`);
}

/** Metrics of the test set: errors of explicit ratings, and how well recommendations rank. */
function testMetrics({ buffers }: TypedRun<MfBuffers>, rmse: number | undefined): Metrics {
  return {
    ...(rmse !== undefined && { rmse }),
    ...rankingMetrics([...buffers.ranking], rankingTopK),
  };
}

/** Counts the ratings of each item, and marks users with ratings: recommendations need both besides the factors. */
async function packCountFacts(session: Session, { buffers }: TypedRun<MfBuffers>, data: Ratings) {
  if (session.world.rank > 0) return {};
  const itemRatings = await packCounts(viewCounts({ data, buffers }, 'item'));
  // With text ids, every user has ratings.
  if (data.userIds !== undefined) return { itemRatings };
  return { itemRatings, userRated: await packRatedUsers(viewCounts({ data, buffers }, 'user')) };
}

/** The lowest and the highest rating, including those of a warm start's model. */
function findRange({ minimum, maximum }: Ratings, from: TrainedModel<MfFacts> | undefined) {
  const saved = from ? getMfFacts(from) : { minimum, maximum };
  return [Math.min(minimum, saved.minimum), Math.max(maximum, saved.maximum)] as const;
}

/** Facts that models of both explicit and implicit ratings have. */
function createBaseFacts(
  { data, from }: MfRequest,
  { nComponents, bias }: Pick<MfFacts, 'nComponents' | 'bias'>,
  { implicit, mean }: { readonly implicit: boolean; readonly mean: number },
): MfFacts {
  const { users, items, userBase, itemBase, labelOffset, legacyTypes } = data;
  const [minimum, maximum] = implicit ? [0, 1] : findRange(data, from);
  const ids = { users, items, userBase, itemBase, ...(legacyTypes && { legacyTypes }) };
  const facts = { mean, ...ids, minimum, maximum, nComponents, bias };
  if (labelOffset === undefined) return facts;
  const scaling = { labelOffset, labelScale: maximum - minimum || 1 };
  return { ...shiftMfFacts(facts, labelOffset), ...scaling };
}

async function trainBatch(session: Session, request: MfRequest) {
  const { data, test, randomState, audit, from } = request;
  const blocks =
    request.options.blocks ||
    (await findSavedGrid(session, data.count)) ||
    chooseBlocks(data.count, session.world.size);
  const config = resolveSolverConfig({ ...request, options: { ...request.options, blocks } });
  const { solver, options: baseOptions } = config;
  if (from === undefined) warnIfRatingsEqual(session, data, baseOptions.implicit);
  warnIfRatingsRounded(session, data);
  const options = {
    ...baseOptions,
    ...(from !== undefined && { from: loadWarmStartRows(session, from, data) }),
  };
  const partitions = session.host.threads;
  const program = solver === 'sgd' ? mfSgd : mfRows;
  const work = { data, partitions, tasks: Math.max(blocks, minPartitions) };
  const runResult = await run<MfBuffers>(session, program, {
    ...work,
    randomState,
    audit,
    options,
  });
  const readCell = (name: Parameters<typeof readResult>[1]) => readResult(runResult, name);
  const implicit = 'confidence' in options && options.confidence > 0;
  const { columns } = data;
  const baseFacts = createBaseFacts(request, options, { implicit, mean: readCell('mean') });
  const deviation = readCell('scale') || 1;
  const choices: ChoiceFacts = { nComponents: choiceRank({ data, options }), deviation };
  const facts: MfFacts = implicit ? baseFacts : { ...baseFacts, choices };
  const fit = {
    lambda: readCell('lambda'),
    confidence: implicit ? options.confidence : 0,
    shrinkage: solver === 'sgd' ? options.shrinkage : 0,
    mean: data.mean,
  };
  const factors = createFactorTensors(
    { session, run: runResult, data, chosen: config },
    listDeclaredTensors(mfState, facts, {}),
  );
  // By default als and ccd stop before convergence on purpose, to avoid overfitting. That is not a failure.
  const convergedFallback = request.maxIter === undefined ? null : false;
  const convergence =
    'tol' in options
      ? {
          converged: readCell('converged') === 1 || convergedFallback,
          tol: options.tol,
          nIter: readCell('passes'),
        }
      : // SGD has no stopping criterion: its step size decays to 0, and its distance from the optimum is unknown.
        { converged: null, tol: null, nIter: options.maxIter };
  return {
    run: runResult,
    facts: {
      ...facts,
      ...(columns !== undefined && { columns }),
      ...(await packCountFacts(session, runResult, data)),
      fit,
    },
    tensors: [...factors, ...idTensors(data)],
    objective: readCell('objective'),
    metrics: {
      ...(!implicit && { trainRmse: readCell('rmse') }),
      ...auditMetrics(runResult),
      ...(test !== undefined &&
        testMetrics(runResult, implicit ? undefined : readCell('testRmse'))),
    },
    ...convergence,
  };
}

async function train(session: Session, request: MfRequest): Promise<FitResult<MfFacts>> {
  const { data, test, from } = request;
  if (from === undefined) return trainBatch(session, request);
  const { nComponents, bias, implicit } = resolveSolverConfig(request).options;
  checkShape(from, 'nComponents', nComponents);
  checkShape(from, 'bias', bias);
  const { copyRatings, planUpdate } = await import('./update.ts');
  const merge = await planUpdate(session, from, data);
  if (merge === undefined) return trainBatch(session, request);
  checkShape({ facts: { implicit: getFitSettings(from).confidence > 0 } }, 'implicit', implicit);
  const seen = copyRatings(session.host.arena, data);
  const batch = await trainBatch(session, { ...request, test: undefined });
  const trained = await merge({ model: 'mf', facts: batch.facts, tensors: batch.tensors });
  const rmse = async (ratings: Ratings) => (await evaluate(session, trained, ratings))['rmse']!;
  const metrics = {
    ...batch.metrics,
    ...(!implicit && seen && { trainRmse: await rmse(seen) }),
    ...(!implicit && test && { rmse: await rmse(test) }),
    ...(test &&
      seen &&
      (await evaluateRanking(session, trained, { data: test, seen, top: rankingTopK }))),
  };
  return { ...batch, facts: trained.facts, tensors: trained.tensors, metrics };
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
  train: resolveThenTrain(resolveMf, train),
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
