// mf: matrix factorization of ratings with L2 and biases.
//
//   objective   `formula` below; without biases b_u and b_i are 0, with als and ccd μ is 0, too
//   implicit    Σ_(u,i) c_ui (t_ui − p_u·q_i)² + λ (Σ_u ‖p_u‖² + Σ_i ‖q_i‖²)     over all pairs
//               c_ui = 1 + a r_ui, t_ui = 1 where r_ui > 0, else c = 1 and t = 0
//               (Hu, Koren and Volinsky 2008)
//   warm start  known users and items begin with the model's rows; update.ts merges the result with the model
//   solvers     sgd on a rotation schedule: src/models/factors/mf/sgd.ts
//               als and ccd, row by row: src/models/factors/mf/rows/program.ts
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { openPieces } from '../../../engine/memory/pieces.ts';
import { leastFall, type Metrics } from '../../core/options.ts';
import type { NumberPredictions } from '../../core/predictions.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import { bufferOf, cellsOf, run, runHere, totalsOf } from '../../core/run.ts';
import { auditMetrics, type Session, type TrainedModel } from '../../core/model.ts';
import { choiceRank } from './choice-sizes.ts';
import { packCounts, packRated } from './counts.ts';
import { firstRowsOf } from './first-rows.ts';
import { resultOf, type Side } from './layout.ts';
import { checkShape } from '../../core/begin.ts';
import { defineModel } from '../../core/define.ts';
import type { Learnt } from '../../core/learnt.ts';
import { laidFactors } from './laid.ts';
import { mfNeeds, mfWrites } from './needs.ts';
import {
  defaultPasses,
  defaultTolerance,
  options,
  programOptions,
  unusedOf,
  type MfRequest,
} from './options.ts';
import {
  factsOf,
  fitOf,
  mfState,
  packRows,
  ratingFactors,
  rowBytesOf,
  type Choices,
  type Facts,
} from './packed.ts';
import { mfPredict, rowsIn } from './predict.ts';
import { tensorsOf } from '../../store/stored.ts';
import { idTensors } from '../../core/facts.ts';
import { rankHere } from './rank-here.ts';
import { offered, rankCells, rankingMetrics } from './ranking.ts';
import { itemsAlike, recommend } from './recommend.ts';
import { mfRows } from './rows/program.ts';
import { mfSgd } from './sgd.ts';

/** Warns if all ratings are equal: there is no negative feedback, and all predictions would be this number. */
function warnOfAlike(
  session: Session,
  { minimum, maximum, count }: Ratings,
  implicit: boolean,
): void {
  if (implicit || minimum !== maximum || count < 2) return;
  const what = `all ratings are ${Number(minimum.toPrecision(6))}: this is implicit feedback`;
  session.warn(`${what}, from which --implicit learns; predictions are all alike`);
}

/** Ratings are f32, whose values are up to 2^−23 of their size apart. This range has at least 64 such steps. */
const RANGE_MIN = 2 ** -17;

/** Warns if the ratings lie so far from 0 that reading them has lost their differences. */
function warnOfRounding(session: Session, { minimum, maximum, mean }: Ratings): void {
  const isRounded = maximum > minimum || Math.abs(mean) > 2 ** 24;
  if (!isRounded || maximum - minimum >= RANGE_MIN * Math.abs(mean)) return;
  const what = `ratings near ${Number(mean.toPrecision(6))} lose their last digits as 32-bit floats`;
  session.warn(`${what}, also in scores: subtract a constant from them`);
}

/** Metrics of the test set: errors of explicit ratings, and how well recommendations rank. */
function testMetrics(session: Session, done: RunResult, rmse: number | undefined): Metrics {
  const sums = [...cellsOf(session, done, 'ranking').subarray(0, rankCells)];
  return { ...(rmse !== undefined && { rmse }), ...rankingMetrics(sums, offered) };
}

/** Counts the ratings of each item, and marks users with ratings: recommendations need both besides the factors. */
async function countFacts(session: Session, done: RunResult, data: Ratings) {
  if (session.world.rank > 0) return {};
  const { items, users, userIds } = data;
  const counts = openPieces(session.host.arena, done.plan.pieces['counts']!).at(0);
  const itemRatings = await packCounts(session, counts + users * 4, items);
  // With text ids, every user has ratings.
  if (userIds !== undefined) return { itemRatings };
  return { itemRatings, userRated: await packRated(session, counts, users) };
}

/** The lowest and the highest rating, including those of a warm start's model. */
function findRange({ minimum, maximum }: Ratings, from: TrainedModel | undefined) {
  const saved = from ? factsOf(from) : { minimum, maximum };
  return [Math.min(minimum, saved.minimum), Math.max(maximum, saved.maximum)] as const;
}

async function trainBatch(session: Session, request: MfRequest) {
  const { data, test, seed, audit, from } = request;
  const chosen = programOptions(request);
  const { solver, options: own } = chosen;
  if (from === undefined) warnOfAlike(session, data, own.implicit);
  warnOfRounding(session, data);
  const options = { ...own, ...(from !== undefined && { from: firstRowsOf(session, from, data) }) };
  const partitions = session.host.threads;
  const program = solver === 'sgd' ? mfSgd : mfRows;
  const done = await run(session, program, { data, seed, audit, partitions, options });
  const { arena } = session.host;
  const found = (name: Parameters<typeof resultOf>[1]) =>
    resultOf({ arena, buffer: (buffer) => bufferOf(done, buffer) }, name);
  const implicit = 'confidence' in options && options.confidence > 0;
  const { users, items, userBase, itemBase, columns } = data;
  const [minimum, maximum] = implicit ? [0, 1] : findRange(data, from);
  const { rank, bias } = options;
  const mean = found('mean');
  const sizes: Facts = { mean, users, items, userBase, itemBase, minimum, maximum, rank, bias };
  const deviation = found('scale') || 1;
  const choices: Choices = { rank: choiceRank({ data, options }), deviation };
  const facts: Facts = implicit ? sizes : { ...sizes, choices };
  const fit = {
    lambda: found('lambda'),
    confidence: implicit ? options.confidence : 0,
    shrinkage: solver === 'sgd' ? options.shrinkage : 0,
    mean: data.mean,
  };
  const factors = laidFactors({ session, run: done, data, chosen }, tensorsOf(mfState, facts, {}));
  // By default als and ccd stop before convergence on purpose, to avoid overfitting. That is not a failure.
  const ended = request.passes === undefined ? null : false;
  const end =
    'tolerance' in options
      ? {
          converged: found('converged') === 1 || ended,
          tolerance: options.tolerance,
          passes: found('passes'),
        }
      : // SGD has no stopping criterion: its step size decays to 0, and its distance from the optimum is unknown.
        { converged: null, tolerance: null, passes: options.passes };
  return {
    run: done,
    facts: {
      ...facts,
      ...(columns !== undefined && { columns }),
      ...(await countFacts(session, done, data)),
      fit,
    },
    tensors: [...factors, ...idTensors(data)],
    objective: found('objective'),
    metrics: {
      ...(!implicit && { trainRmse: found('rmse') }),
      ...auditMetrics(done),
      ...(test !== undefined &&
        testMetrics(session, done, implicit ? undefined : found('testRmse'))),
    },
    ...end,
  };
}

async function train(session: Session, request: MfRequest): Promise<Learnt> {
  const { data, test, from } = request;
  if (from === undefined) return trainBatch(session, request);
  const { rank, bias, implicit } = programOptions(request).options;
  checkShape(from, 'rank', rank);
  checkShape(from, 'bias', bias);
  const { copyRatings, planUpdate } = await import('./update.ts');
  const merge = await planUpdate(session, from, data);
  if (merge === undefined) return trainBatch(session, request);
  checkShape({ facts: { implicit: fitOf(from).confidence > 0 } }, 'implicit', implicit);
  const seen = copyRatings(session.host.arena, data);
  const batch = await trainBatch(session, { ...request, test: undefined });
  const trained = await merge({ model: 'mf', facts: batch.facts, tensors: batch.tensors });
  const rmse = async (ratings: Ratings) => (await evaluate(session, trained, ratings))['rmse']!;
  const metrics = {
    ...batch.metrics,
    ...(!implicit && seen && { trainRmse: await rmse(seen) }),
    ...(!implicit && test && { rmse: await rmse(test) }),
    ...(test && seen && (await rankHere(session, trained, { data: test, seen, top: offered }))),
  };
  return { ...batch, facts: trained.facts, tensors: trained.tensors, metrics };
}

/**
 * Runs mf-predict over `data`. `kept`: stores predictions, clipped to the range of the training ratings; otherwise it
 * measures the errors of unclipped predictions.
 */
function score(
  session: Session,
  trained: TrainedModel,
  data: Ratings,
  kept: boolean,
): Promise<RunResult> {
  const facts = factsOf(trained);
  const [low, high] = kept ? [facts.minimum, facts.maximum] : [-Infinity, Infinity];
  const factors = ratingFactors(trained);
  const pack = (side: Side) => {
    const isFiled = trained.tensors.some(({ name, files }) => name === `${side}s` && files);
    const some = isFiled
      ? rowsIn(session, data, { side, count: facts[`${side}s`] })
      : { places: 0 };
    return [packRows(session, trained, side, { factors, ...some }), some.places] as const;
  };
  const [[users, userRows], [items, itemRows]] = [pack('user'), pack('item')];
  const scorer = {
    users,
    items,
    userRows,
    itemRows,
    rowBytes: rowBytesOf(facts),
    bias: facts.bias,
    mean: facts.mean,
    low,
    high,
  };
  return runHere(session, mfPredict, { data, options: { scorer, kept } });
}

async function evaluate(session: Session, trained: TrainedModel, data: Ratings): Promise<Metrics> {
  const done = await score(session, trained, data, false);
  const [squares = 0, absolutes = 0] = totalsOf(session, done, 2);
  return { rmse: Math.sqrt(squares / data.count), mae: absolutes / data.count };
}

async function predict(
  session: Session,
  trained: TrainedModel,
  data: Ratings,
): Promise<NumberPredictions> {
  const first = bufferOf(await score(session, trained, data, true), 'predictions') / 4;
  const values = session.host.arena.f32.subarray(first, first + data.count);
  return { kind: 'numbers', values };
}

export const mf = defineModel({
  name: 'mf',
  summary: 'what will a user like? (matrix factorization)',
  formula: [
    'Σ_(u,i) (r_ui − μ − b_u − b_i − p_u·q_i)² + λ Σ_(u,i) (‖p_u‖² + ‖q_i‖²)',
    'r_ui: ratings; μ: their mean; b: biases; p, q: factors of users and items',
  ].join('\n'),
  purpose: 'media',
  everyday: ['rank', 'lambda', 'implicit', 'passes'],
  input: 'ratings',
  takesPairs: ({ implicit }) => implicit,
  defaultPasses: `${defaultPasses.sgd} (sgd; up to 40 with few ratings), ${defaultPasses.als} (als, ccd)`,
  tolerance: leastFall(defaultTolerance),
  options,
  unused: unusedOf,
  mustNotSpill: () => undefined,
  needs: mfNeeds,
  spreads: () => true,
  writes: mfWrites,
  train,
  // Training evaluates the test ratings itself.
  test: false,
  evaluate,
  predict,
  predictsByRows: true,
  recommendsByRows: ['users', 'userBias', 'userChoices'],
  recommend,
  itemsAlike,
  ranking: rankHere,
  state: mfState,
});
