// mf by SGD on a rotation schedule: model-parallel, schedule and push.
//
//   min Σ_(u,i) (r_ui − μ − b_u − b_i − p_u·q_i)² + λ Σ_(u,i) (‖p_u‖² + ‖q_i‖²)
//
// The scheduler rotates a G × G grid of blocks: a stratum's blocks share no user and no item, so they are updated in
// place, by any workers, with the same result (Gemulla et al. 2011; the grid and its kernels are in
// assembly/models/mf*.ts). On normalized ratings v = (r − μ)/σ:
//
//   p_u += η ( e q_i − y_u p_u )            y_u = λ/σ + w c/n_u      e = v − p_u·q_i
//   q_i += η s_i ( e p_u − y_i q_i )        s_i = min(1, √(n̄/n_i)), y_i = λ/σ + w c/n_i
//
// η falls linearly from η0 to 0 over the passes; the default η0 depends on the numbers of ratings, and is halved if
// training diverges. Differences from plain SGD:
//
//   steps      of popular items are shorter (s_i)
//   prior      c/n_u acts like c extra ratings of 0, which pulls rows with few ratings towards 0. `--shrinkage 0` turns
//              it off; the objective has no such term. The prior guards against noise, so its weight depends on the
//              noise: w = min(1, 2 ē²), with ē² the previous pass's mean squared error; w = 1 if --shrinkage is set
//   biases     start at their damped means
//
// bench/solvers.bench.ts measures the gain from prior and biases. Four ratings of one user are one mini-batch.
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import { defineProgram } from '../../../engine/program/program.ts';
import { createCosts, type Costs } from '../../../engine/scheduler/costs.ts';
import {
  blockConflict,
  onEveryHost,
  inFlight,
  onParts,
  onStratum,
  definePhases,
  runPhase,
  type PhaseRunner,
  type Scheduler,
  type PhaseSteps,
} from '../../core/parallel/phases.ts';
import { gridChoicePhases, learnGridChoices } from './choices.ts';
import { initPhases, initializeRows } from './initial-rows.ts';
import {
  dequantizerAddress,
  resolveLambda,
  mfShape,
  openGridBlock,
  maxPartItems,
  countBlockRatings,
  getRatings,
  ratingSteps,
  readResult,
  resultsBytes,
  writeResults,
  sides,
  countUsersOrItems,
  slicesPerBlock,
  computeRatingStats,
  type MfOptions,
  type Side,
} from './layout.ts';
import { mfBuffers } from './buffers.ts';
import { sortTestRatings, computeTestError, testPhases } from './test-error.ts';
import { buildPart, commonPhases, countRatings, orderSides, startWorker } from './prepare.ts';
import type { MfContext, MfState } from './context.ts';
import { writePopularItems, rankGridPart, sumRankingMetrics } from './rank-phases.ts';
import { rankerBytes, rankingTopK } from './ranking.ts';
import { call } from '../../core/parallel/call.ts';
import {
  getPartIds,
  ensurePiece,
  forwardItems,
  getPartRows,
  describeCheckpointRows,
  broadcastItemBlock,
  sidePieces,
} from './shards.ts';

/** Computes mean, standard deviation and step of the ratings. */
function computeRatingScale(ctx: Scheduler<MfOptions>): void {
  const { blocks, minimum } = getRatings(ctx);
  const { mean: measured, deviation } = computeRatingStats(ctx);
  const mean = ctx.options.from?.mean ?? measured;
  // Avoids a division by zero if all ratings are equal.
  const scale = deviation > 1e-12 ? deviation : 1;
  const masks = ctx.buffer('chunkSteps') / 4;
  const mask = ctx.arena.i32
    .subarray(masks, masks + blocks.length)
    .reduce((combined, chunkMask) => combined & chunkMask, -1);
  const step = ratingSteps.find((_, bit) => (mask & (1 << bit)) !== 0) ?? 0;
  writeResults(ctx, { mean, scale, step, lambda: resolveLambda(ctx.options, scale) });
  // Scale and base that decode a quantised rating k to its normalized value v = (minimum + step·k − μ)/σ.
  ctx.arena.f32.set([step / scale, (minimum - mean) / scale], ctx.buffer('code') / 4);
  ctx.share('code', 0, 8);
  ctx.share('results', 0, resultsBytes);
}

/** Addresses of the per-row `decay`, `prior` and step size (`base`) arrays of a part with `count` rows. */
function locateRates(ctx: MfContext, side: Side, part: number, count: number) {
  const decay = ctx.pieces(`${side}Rates`).at(part);
  const prior = decay + count * 4;
  // Step sizes of users are all 1, and never read.
  return { decay, prior, base: side === 'user' ? decay : prior + count * 4 };
}

/** Computes the step sizes of a part. */
function computeRates(ctx: MfContext, side: Side, part: number): void {
  const { count, counts } = getPartIds(ctx, side, part);
  const isItem = side === 'item' ? 1 : 0;
  ensurePiece(ctx, `${side}Rates`, { side, part, bytesPerRow: isItem ? 12 : 8 });
  const { base, decay, prior } = locateRates(ctx, side, part, count);
  const lambda = readResult(ctx, 'lambda') / readResult(ctx, 'scale');
  const { shrinkage: c } = ctx.options;
  const mean = getRatings(ctx).count / countUsersOrItems(ctx, side);
  const decaysPerPass = isItem ? ctx.state.shape.grid * slicesPerBlock : 1;
  call(ctx, 'mf_rates', {
    n: count,
    items: isItem,
    lambda,
    c,
    meanCount: mean,
    slices: decaysPerPass,
    counts,
    base,
    decay,
    prior,
  });
}

/** Step size η, and w, the weight of the prior. */
type StepParams = { readonly eta: number; readonly weight: number };

/**
 * Runs SGD on a block, or only measures its error if `step` is undefined. Writes Σ e² to `losses`, then sends the items
 * to the host that needs them next. `shouldBroadcast`: the test set will need copies of the items.
 */
function processBlock(
  ctx: MfContext,
  block: number,
  {
    step,
    shouldBroadcast,
  }: { readonly step: StepParams | undefined; readonly shouldBroadcast: boolean },
): void {
  const { arena, state, options } = ctx;
  const { grid, rowBytes } = state.shape;
  const [row, column] = [Math.floor(block / grid), block % grid];
  const { runs, runCount, ix, values } = openGridBlock(ctx, block);
  const [users, items] = [getPartRows(ctx, 'user', row), getPartRows(ctx, 'item', column)];
  const code = dequantizerAddress(ctx);
  const train = ({ eta, weight }: StepParams) => {
    const { decay: userDecay, prior: userPrior } = locateRates(ctx, 'user', row, users.count);
    return call(ctx, 'mf_block', {
      runCount,
      rowBytes,
      slices: slicesPerBlock,
      bias: options.bias ? 1 : 0,
      itemCount: items.count,
      eta,
      weight,
      runs,
      ix,
      values,
      users: users.rows,
      items: items.rows,
      userDecay,
      userPrior,
      ...locateRates(ctx, 'item', column, items.count),
      code,
    });
  };
  const loss = step
    ? train(step)
    : call(ctx, 'mf_block_error', {
        runCount,
        rowBytes,
        runs,
        ix,
        values,
        users: users.rows,
        items: items.rows,
        code,
      });
  arena.f64[ctx.buffer('losses') / 8 + block] = loss;
  ctx.share('losses', block * 8, 8);
  if (shouldBroadcast) broadcastItemBlock(ctx, column, { name: 'items', rowBytes });
  forwardItems(ctx, 'items', block);
  if (step) forwardItems(ctx, 'itemRates', block);
}

/** Adds up Σ n ‖row‖² of part a's users and items, for the penalty. */
function addPenalties(ctx: MfContext, a: number): void {
  const { kernels, arena, state } = ctx;
  const { rowBytes, skip } = state.shape;
  const [users, items] = sides.map((side) => {
    const { count, counts } = getPartIds(ctx, side, a);
    return kernels.mf_penalty(count, rowBytes, skip, counts, getPartRows(ctx, side, a).rows);
  });
  arena.f64[ctx.buffer('penalties') / 8 + a] = users! + items!;
  ctx.share('penalties', a * 8, 8);
}

const phases = {
  ...commonPhases,
  ...testPhases,
  ...initPhases,
  ...gridChoicePhases,
  build(ctx: MfContext, part: number) {
    buildPart(ctx, part);
    for (const side of sides) computeRates(ctx, side, part);
  },
  blocks: processBlock,
  penalties: addPenalties,
  rank: rankGridPart,
};
const run: PhaseRunner<typeof phases> = runPhase;

/** Sum of a buffer's first `count` cells, in their order. */
function sumBuffer({ arena, buffer }: Scheduler<MfOptions>, name: string, count: number): number {
  const at = buffer(name) / 8;
  return arena.f64.subarray(at, at + count).reduce((sum, value) => sum + value, 0);
}

/** `tried`: number of learning rates that have diverged. `weight`: w, the weight of the prior. */
type State = { tried: number; pass: number; weight: number };

const currentLearningRate = (
  { learningRate }: MfOptions,
  { tried }: Pick<State, 'tried'>,
): number => learningRate / 2 ** tried;

/** Processes each block once, stratum by stratum; the items end up on their original hosts. Returns the loss. */
function* runStrata(ctx: Scheduler<MfOptions>, costs: Costs, state?: State): PhaseSteps<number> {
  const { options } = ctx;
  const { grid, rowBytes } = mfShape(ctx);
  const needsCopies = options.test !== undefined && ctx.hosts.length > 1;
  for (let t = 0; t < grid; t++) {
    const blocks = onStratum(ctx, { grid, t }, costs.estimate);
    if (state === undefined) {
      yield* run('blocks', blocks, { step: undefined, shouldBroadcast: false });
      continue;
    }
    const { pass, weight } = state;
    const eta = currentLearningRate(options, state) * (1 - (pass + t / grid) / options.passes);
    const shouldBroadcast = needsCopies && t + 1 === grid;
    yield* inFlight(ctx, blocks, run('blocks', blocks, { step: { eta, weight }, shouldBroadcast }));
    blocks.forEach((workerBlocks, worker) => costs.recordTime(workerBlocks, ctx.pushMs(worker)));
    if (shouldBroadcast) ctx.share('shownItems', 0, countUsersOrItems(ctx, 'item') * rowBytes);
  }
  return sumBuffer(ctx, 'losses', grid * grid);
}

/** Restarts with half the learning rate. @throws ERR_NOT_FINITE if the user set the rate, or no halvings are left */
function* restartWithLowerRate(ctx: Scheduler<MfOptions>, state: State): PhaseSteps<void> {
  if (state.tried === ctx.options.maxHalvings) {
    const where = `tables "users" and "items": the error is not finite`;
    const remedy = `training diverged: use a --learning-rate below ${currentLearningRate(ctx.options, state)}`;
    throw new SystemError('ERR_NOT_FINITE', `${where}; ${remedy}`);
  }
  yield* initializeRows(ctx);
  Object.assign(state, { tried: state.tried + 1, pass: 0, weight: 1 });
}

function* trainPasses(ctx: Scheduler<MfOptions>, costs: Costs): PhaseSteps<void> {
  const { options } = ctx;
  const { count } = getRatings(ctx);
  const shape = mfShape(ctx);
  yield* walkPasses(ctx, {
    *begin(): PhaseSteps<State> {
      yield* initializeRows(ctx);
      return { tried: 0, pass: 0, weight: 1 };
    },
    *pass(state: State) {
      const loss = yield* runStrata(ctx, costs, state);
      const isLast = state.pass + 1 === options.passes || ctx.ending;
      if (!Number.isFinite(loss)) {
        yield* restartWithLowerRate(ctx, state);
        return false;
      }
      if (options.relative.shrinkage) state.weight = Math.min(1, (2 * loss) / count);
      state.pass += 1;
      const trainRmse = readResult(ctx, 'scale') * Math.sqrt(loss / count);
      const progress = { pass: state.pass, passes: options.passes, trainRmse };
      if (options.test === undefined) ctx.report(progress);
      else ctx.report({ ...progress, rmse: yield* computeTestError(ctx, shape.grid) });
      return isLast;
    },
    keeps: () => ({}),
    spread: describeCheckpointRows(ctx, shape),
  });
}

/** Computes the objective at the top of this file, in the units of the ratings. */
function* finish(ctx: Scheduler<MfOptions>, costs: Costs): PhaseSteps<void> {
  const { grid } = mfShape(ctx);
  const loss = yield* runStrata(ctx, costs);
  yield* run('penalties', onParts(ctx, grid));
  if (ctx.options.test !== undefined) {
    writePopularItems(ctx);
    yield* run('rank', onParts(ctx, grid));
    sumRankingMetrics(ctx, grid);
  }
  const scale = readResult(ctx, 'scale');
  const squares = scale * scale * loss;
  const penalty = scale * sumBuffer(ctx, 'penalties', grid);
  writeResults(ctx, {
    objective: squares + readResult(ctx, 'lambda') * penalty,
    rmse: Math.sqrt(squares / getRatings(ctx).count),
  });
  ctx.share('results', 0, resultsBytes);
}

function* steps(ctx: Scheduler<MfOptions>): PhaseSteps<void> {
  const { grid } = mfShape(ctx);
  yield* countRatings(ctx);
  computeRatingScale(ctx);
  const deriveSeed = (salt: number) => (Math.imul(ctx.seed, 0x9e3779b1) + salt) | 1;
  const seeds = { user: deriveSeed(0x9e37), item: deriveSeed(0x85eb) };
  yield* orderSides(ctx, { grid, seeds, rowCost: 0, maxItems: maxPartItems });
  const chunks = onEveryHost(ctx, getRatings(ctx).blocks.length);
  yield* run('partition', chunks, { side: 'user', isLast: true });
  yield* sortTestRatings(ctx);
  yield* run('build', onParts(ctx, grid));
  // Blocks are distributed by their measured time, because the time per rating depends on the cache. The result is
  // the same whichever thread updates a block.
  const costs = createCosts((block) => countBlockRatings(ctx, block));
  yield* trainPasses(ctx, costs);
  yield* learnGridChoices(ctx);
  yield* finish(ctx, costs);
}

export const mfSgd = defineProgram({
  name: 'mf-sgd',
  anyPartitions: () => true,
  buffers: mfBuffers,
  pieces: (setup) => ({
    ...sidePieces(mfShape(setup).grid, ['s', 'Ids', 'Rates', 'Choices']),
    counts: 1,
  }),
  scratchBytes: (setup) =>
    Math.max(limits.runScratchBytes, rankerBytes(getRatings(setup).items, rankingTopK)),
  start: (ctx) => startWorker(ctx),
  conflict(ctx, a, b) {
    const { grid } = mfShape(ctx);
    return blockConflict([a, b], { grid, rows: 'user', columns: 'item' });
  },
  ...definePhases<MfOptions, MfState>(phases, steps),
});
