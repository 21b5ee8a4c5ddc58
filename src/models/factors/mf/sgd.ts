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
// Four ratings of one user are one mini-batch.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { withReplicableSchedule } from '../../../engine/program/internals.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import { createCosts, type Costs } from '../../../engine/scheduler/costs.ts';
import {
  blockConflict,
  onParts,
  definePhases,
  runPhase,
  updateRound,
  type PhaseRunner,
  type PhaseSteps,
} from '../../core/parallel/phases.ts';
import { viewRecord, callKernel } from '../../core/solver/buffers.ts';
import { defineTypedProgram } from '../../core/solver/typed-program.ts';
import { gridChoicePhases, learnGridChoices } from './choices.ts';
import { initPhases, initializeRows } from './initial-rows.ts';
import {
  resolveLambda,
  mfShape,
  maxPartItems,
  countCacheBlocks,
  getRatings,
  ratingSteps,
  readResult,
  writeResults,
  sides,
  countUsersOrItems,
  slicesPerBlock,
  computeRatingStats,
  type MfOptions,
  type Side,
} from './layout.ts';
import { sgdBuffers, type SgdBuffers } from './buffers.ts';
import { sortTestRatings, computeTestError, testPhases } from './test-error.ts';
import { buildPart, commonPhases, countAndOrder, sortRatings, startWorker } from './prepare.ts';
import { findStratum } from '../../core/parallel/rotation.ts';
import { forwardItems, listPassRounds } from './rotation.ts';
import { inboxPieces } from './redistribute.ts';
import type { MfState, SgdContext, SgdScheduler } from './context.ts';
import type { Session } from '../../core/model.ts';
import {
  getPartIds,
  ensurePiece,
  getPartRows,
  describeCheckpointRows,
  sidePieces,
} from './shards.ts';
import { collective } from '../../../base/collective.ts';
import { countBlockRatings, openGridBlock, dequantizerAddress } from './grid.ts';

/** Computes mean, standard deviation and step of the ratings. */
function computeRatingScale(ctx: SgdScheduler): void {
  const { chunkSums, chunkSteps, code, results } = ctx.buffers;
  const { minimum } = getRatings(ctx);
  const { mean: measured, deviation } = computeRatingStats(getRatings(ctx), chunkSums);
  const mean = ctx.options.from?.mean ?? measured;
  // Avoids a division by zero if all ratings are equal.
  const scale = deviation > 1e-12 ? deviation : 1;
  const mask = chunkSteps.reduce((combined, chunkMask) => combined & chunkMask, -1);
  const step = ratingSteps.find((_, bit) => (mask & (1 << bit)) !== 0) ?? 0;
  writeResults(ctx, { mean, scale, step, lambda: resolveLambda(ctx.options, scale) });
  // Scale and base that decode a quantised rating k to its normalized value v = (minimum + step·k − μ)/σ.
  code.set([step / scale, (minimum - mean) / scale]);
  ctx.shareArray(code.subarray(0, 2));
  ctx.shareArray(results);
}

/** Addresses of the per-row `decay`, `prior` and step size (`base`) arrays of a part with `count` rows. */
function locateRates(ctx: SgdContext, side: Side, part: number, count: number) {
  const decay = ctx.pieces(`${side}Rates`).at(part);
  const prior = decay + count * 4;
  // Step sizes of users are all 1, and never read.
  return { decay, prior, base: side === 'user' ? decay : prior + count * 4 };
}

/** Computes the step sizes of a part. */
function computeRates(ctx: SgdContext, side: Side, part: number): void {
  const { count, counts } = getPartIds(ctx, side, part);
  const isItem = side === 'item' ? 1 : 0;
  ensurePiece(ctx, `${side}Rates`, { side, part, bytesPerRow: isItem ? 12 : 8 });
  const { base, decay, prior } = locateRates(ctx, side, part, count);
  const lambda = readResult(ctx, 'lambda') / readResult(ctx, 'scale');
  const { shrinkage: c } = ctx.options;
  const mean = getRatings(ctx).count / countUsersOrItems(ctx, side);
  const decaysPerPass = isItem ? ctx.state.shape.grid * slicesPerBlock : 1;
  callKernel(ctx, 'mf_rates', {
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

/** `tried`: number of learning rates that have diverged. `weight`: w, the weight of the prior. */
type State = { grid?: number; tried: number; pass: number; weight: number };

const currentLearningRate = (
  { learningRate }: MfOptions,
  { tried }: Pick<State, 'tried'>,
): number => learningRate / 2 ** tried;

/**
 * Runs SGD on a block, or only measures its error if `step` is undefined. Writes Σ e² to `losses`, and sends the items
 * to the host that needs them next.
 */
function processBlock(
  ctx: SgdContext,
  block: number,
  { step }: { readonly step: State | undefined },
): void {
  const { buffers, state, options } = ctx;
  const { grid, rowBytes } = state.shape;
  const [row, column] = [Math.floor(block / grid), block % grid];
  const { runs, runCount, ix, values } = openGridBlock(ctx, block);
  const [users, items] = [getPartRows(ctx, 'user', row), getPartRows(ctx, 'item', column)];
  const code = dequantizerAddress(ctx);
  const train = ({ tried, pass, weight }: State) => {
    const progress = (pass + findStratum(block, grid) / grid) / options.maxIter;
    const eta = currentLearningRate(options, { tried }) * (1 - progress);
    const { decay: userDecay, prior: userPrior } = locateRates(ctx, 'user', row, users.count);
    return callKernel(ctx, 'mf_block', {
      runCount,
      rowBytes,
      slices: slicesPerBlock,
      bias: options.bias,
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
    : callKernel(ctx, 'mf_block_error', {
        runCount,
        rowBytes,
        runs,
        ix,
        values,
        users: users.rows,
        items: items.rows,
        code,
      });
  buffers.losses[block] = loss;
  forwardItems(ctx, block, step ? ['items', 'itemRates'] : ['items']);
  if (findStratum(block, grid) === grid - 1) ctx.shareArray(viewRecord(buffers.losses, row, grid));
}

/** Adds up Σ n ‖row‖² of part a's users and items, for the penalty. */
function addPenalties(ctx: SgdContext, a: number): void {
  const { kernels, buffers, state } = ctx;
  const { rowBytes, skip } = state.shape;
  const [users, items] = sides.map((side) => {
    const { count, counts } = getPartIds(ctx, side, a);
    return kernels.mf_penalty(count, rowBytes, skip, counts, getPartRows(ctx, side, a).rows);
  });
  buffers.penalties[a] = users! + items!;
  ctx.shareArray(viewRecord(buffers.penalties, a, 1));
}

const phases = {
  ...commonPhases,
  ...testPhases,
  ...initPhases,
  ...gridChoicePhases,
  build(ctx: SgdContext, part: number) {
    buildPart(ctx, part);
    for (const side of sides) computeRates(ctx, side, part);
  },
  blocks: processBlock,
  penalties: addPenalties,
};
const run: PhaseRunner<typeof phases> = runPhase;

/** Sum of the cells, in their order. */
const sumCells = (cells: Float64Array) => cells.reduce((sum, value) => sum + value, 0);

/** Processes each block once, and returns the loss. Without `state` it only measures. */
function* runStrata(ctx: SgdScheduler, costs: Costs, state?: State): PhaseSteps<number> {
  for (const round of listPassRounds(ctx)) {
    const argument = { step: state && { ...state } };
    yield* updateRound<void>(ctx, { phase: 'blocks', argument, round }, costs);
  }
  return sumCells(ctx.buffers.losses);
}

/** Restarts with half the learning rate. @throws ERR_NOT_FINITE if the user set the rate, or no halvings are left */
function* restartWithLowerRate(ctx: SgdScheduler, state: State): PhaseSteps<void> {
  if (state.tried === ctx.options.maxHalvings) {
    const where = `tables "users" and "items": the error is not finite`;
    const remedy = msg`training diverged: use a --learning-rate below ${currentLearningRate(ctx.options, state)}`;
    throw new SystemError('ERR_NOT_FINITE', msg`${where}; ${remedy}`);
  }
  yield* initializeRows(ctx);
  Object.assign(state, { tried: state.tried + 1, pass: 0, weight: 1 });
}

function* trainPasses(ctx: SgdScheduler, costs: Costs): PhaseSteps<void> {
  const { options } = ctx;
  const { count } = getRatings(ctx);
  const shape = mfShape(ctx);
  yield* walkPasses(ctx, {
    *begin(): PhaseSteps<State> {
      yield* initializeRows(ctx);
      return { grid: shape.grid, tried: 0, pass: 0, weight: 1 };
    },
    *pass(state: State) {
      const loss = yield* runStrata(ctx, costs, state);
      const isLast = state.pass + 1 === options.maxIter || ctx.ending;
      if (!Number.isFinite(loss)) {
        yield* restartWithLowerRate(ctx, state);
        return false;
      }
      if (options.relative.shrinkage) state.weight = Math.min(1, (2 * loss) / count);
      state.pass += 1;
      const trainRmse = readResult(ctx, 'scale') * Math.sqrt(loss / count);
      const progress = { iteration: state.pass, maxIter: options.maxIter, trainRmse };
      if (options.test === undefined) ctx.report(progress);
      else ctx.report({ ...progress, rmse: yield* computeTestError(ctx, shape.grid) });
      return isLast;
    },
    checkpoint: () => ({}),
    sharded: describeCheckpointRows(ctx, shape),
  });
}

/** Computes the objective at the top of this file, in the units of the ratings. */
function* finish(ctx: SgdScheduler, costs: Costs): PhaseSteps<void> {
  const { grid } = mfShape(ctx);
  const loss = yield* runStrata(ctx, costs);
  yield* run('penalties', onParts(ctx, grid));
  const scale = readResult(ctx, 'scale');
  const squares = scale * scale * loss;
  const penalty = scale * sumCells(ctx.buffers.penalties);
  writeResults(ctx, {
    objective: squares + readResult(ctx, 'lambda') * penalty,
    rmse: Math.sqrt(squares / getRatings(ctx).count),
  });
  ctx.shareArray(ctx.buffers.results);
}

function* steps(ctx: SgdScheduler): PhaseSteps<void> {
  const { grid } = mfShape(ctx);
  const deriveSeed = (salt: number) => (Math.imul(ctx.seed, 0x9e3779b1) + salt) | 1;
  const seeds = { user: deriveSeed(0x9e37), item: deriveSeed(0x85eb) };
  yield* countAndOrder(ctx, { seeds, rowCost: 0, maxItems: maxPartItems });
  computeRatingScale(ctx);
  yield* sortRatings(ctx, { side: 'user', isLast: true });
  yield* sortTestRatings(ctx);
  yield* run('build', onParts(ctx, grid));
  const costs = createCosts((block) => countBlockRatings(ctx, block));
  yield* trainPasses(ctx, costs);
  yield* learnGridChoices(ctx);
  yield* finish(ctx, costs);
}

/** The grid size of the checkpoint that training resumes from; 0 without one. */
export async function findSavedGrid(
  { checkpointer, world }: Session,
  ratings: number,
): Promise<number> {
  if (checkpointer?.next?.program !== mfSgd.name) return 0;
  // Only rank 0 has the state.
  const grid = (checkpointer.next.kept.state as State | null)?.grid ?? countCacheBlocks(ratings);
  return (await collective(world, 'grid', (comm) => comm.allGather(grid)))[0]!;
}

export const mfSgd = defineTypedProgram({
  name: 'mf-sgd',
  canRepartition: () => true,
  buffers: sgdBuffers,
  pieces: (setup) => ({
    ...sidePieces(mfShape(setup).grid, ['s', 'Ids', 'Rates', 'Choices']),
    ...inboxPieces,
  }),
  start: (ctx) => startWorker(ctx),
  conflict: (setup, a, b) =>
    blockConflict([a, b], { grid: mfShape(setup).grid, rows: 'user', columns: 'item' }),
  ...withReplicableSchedule(() => true),
  ...definePhases<MfOptions, MfState, SgdBuffers>(phases, steps),
});
