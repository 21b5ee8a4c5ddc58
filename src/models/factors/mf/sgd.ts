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
  everywhere,
  inFlight,
  onParts,
  onStratum,
  phased,
  runPhase,
  type Run,
  type Scheduler,
  type Walk,
} from '../../core/parallel/parts.ts';
import { gridChoicePhases, learnGridChoices } from './choices.ts';
import { firstPhases, startRows } from './first-rows.ts';
import {
  codeOf,
  lambdaFor,
  mfShape,
  openGridBlock,
  partItemsMax,
  ratingsIn,
  ratingsOf,
  ratingSteps,
  resultOf,
  resultsBytes,
  setResults,
  sides,
  sizeOf,
  slices,
  spreadOfRatings,
  type MfOptions,
  type Side,
} from './layout.ts';
import { mfBuffers } from './buffers.ts';
import { sortTests, testError, testPhases } from './measure.ts';
import { buildPart, commonPhases, countRatings, orderSides, startWorker } from './prepare.ts';
import type { MfContext, MfState } from './context.ts';
import { orderPopular, rankGridPart, sumRanks } from './rank.ts';
import { offerBytes, offered } from './ranking.ts';
import { call } from '../../core/parallel/call.ts';
import { idsOf, makePiece, passItems, rowsOf, savedRows, showItems, sidePieces } from './spread.ts';

/** Computes mean, standard deviation and step of the ratings. */
function planUnits(ctx: Scheduler<MfOptions>): void {
  const { blocks, minimum } = ratingsOf(ctx);
  const { mean: measured, deviation } = spreadOfRatings(ctx);
  const mean = ctx.options.from?.mean ?? measured;
  // Avoids a division by zero if all ratings are equal.
  const scale = deviation > 1e-12 ? deviation : 1;
  const masks = ctx.buffer('chunkSteps') / 4;
  const mask = ctx.arena.i32
    .subarray(masks, masks + blocks.length)
    .reduce((all, one) => all & one, -1);
  const step = ratingSteps.find((_, bit) => (mask & (1 << bit)) !== 0) ?? 0;
  setResults(ctx, { mean, scale, step, lambda: lambdaFor(ctx.options, scale) });
  // Scale and base that decode a quantised rating k to its normalized value v = (minimum + step·k − μ)/σ.
  ctx.arena.f32.set([step / scale, (minimum - mean) / scale], ctx.buffer('code') / 4);
  ctx.share('code', 0, 8);
  ctx.share('results', 0, resultsBytes);
}

/** Addresses of the per-row `decay`, `prior` and step size (`base`) arrays of a part with `count` rows. */
function ratesOf(ctx: MfContext, side: Side, part: number, count: number) {
  const decay = ctx.pieces(`${side}Rates`).at(part);
  const prior = decay + count * 4;
  // Step sizes of users are all 1, and never read.
  return { decay, prior, base: side === 'user' ? decay : prior + count * 4 };
}

/** Computes the step sizes of a part. */
function makeRates(ctx: MfContext, side: Side, part: number): void {
  const { count, counts } = idsOf(ctx, side, part);
  const isItem = side === 'item' ? 1 : 0;
  makePiece(ctx, `${side}Rates`, { side, part, each: isItem ? 12 : 8 });
  const { base, decay, prior } = ratesOf(ctx, side, part, count);
  const lambda = resultOf(ctx, 'lambda') / resultOf(ctx, 'scale');
  const { shrinkage: c } = ctx.options;
  const mean = ratingsOf(ctx).count / sizeOf(ctx, side);
  const times = isItem ? ctx.state.shape.grid * slices : 1;
  call(ctx, 'mf_rates', {
    n: count,
    items: isItem,
    lambda,
    c,
    meanCount: mean,
    slices: times,
    counts,
    base,
    decay,
    prior,
  });
}

/** Step size η, and w, the weight of the prior. */
type Step = { readonly eta: number; readonly weight: number };

/**
 * Runs SGD on a block, or only measures its error if `step` is undefined. Writes Σ e² to `losses`, then sends the items
 * to the host that needs them next. `shows`: the test set will need copies of the items.
 */
function workOnBlock(
  ctx: MfContext,
  block: number,
  { step, shows }: { readonly step: Step | undefined; readonly shows: boolean },
): void {
  const { arena, state, options } = ctx;
  const { grid, rowBytes } = state.shape;
  const [row, column] = [Math.floor(block / grid), block % grid];
  const { runs, runCount, ix, values } = openGridBlock(ctx, block);
  const [users, items] = [rowsOf(ctx, 'user', row), rowsOf(ctx, 'item', column)];
  const code = codeOf(ctx);
  const train = ({ eta, weight }: Step) => {
    const { decay: userDecay, prior: userPrior } = ratesOf(ctx, 'user', row, users.count);
    return call(ctx, 'mf_block', {
      runCount,
      rowBytes,
      slices,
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
      ...ratesOf(ctx, 'item', column, items.count),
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
  if (shows) showItems(ctx, column, { name: 'items', rowBytes });
  passItems(ctx, 'items', block);
  if (step) passItems(ctx, 'itemRates', block);
}

/** Adds up Σ n ‖row‖² of part a's users and items, for the penalty. */
function addPenalties(ctx: MfContext, a: number): void {
  const { kernels, arena, state } = ctx;
  const { rowBytes, skip } = state.shape;
  const [users, items] = sides.map((side) => {
    const { count, counts } = idsOf(ctx, side, a);
    return kernels.mf_penalty(count, rowBytes, skip, counts, rowsOf(ctx, side, a).rows);
  });
  arena.f64[ctx.buffer('penalties') / 8 + a] = users! + items!;
  ctx.share('penalties', a * 8, 8);
}

const phases = {
  ...commonPhases,
  ...testPhases,
  ...firstPhases,
  ...gridChoicePhases,
  build(ctx: MfContext, part: number) {
    buildPart(ctx, part);
    for (const side of sides) makeRates(ctx, side, part);
  },
  blocks: workOnBlock,
  penalties: addPenalties,
  rank: rankGridPart,
};
const run: Run<typeof phases> = runPhase;

/** Sum of a buffer's first `count` cells, in their order. */
function sumOf({ arena, buffer }: Scheduler<MfOptions>, name: string, count: number): number {
  const at = buffer(name) / 8;
  return arena.f64.subarray(at, at + count).reduce((sum, one) => sum + one, 0);
}

/** `tried`: number of learning rates that have diverged. `weight`: w, the weight of the prior. */
type State = { tried: number; pass: number; weight: number };

const rateOf = ({ learningRate }: MfOptions, { tried }: Pick<State, 'tried'>): number =>
  learningRate / 2 ** tried;

/** Processes each block once, stratum by stratum; the items end up on their original hosts. Returns the loss. */
function* goRound(ctx: Scheduler<MfOptions>, costs: Costs, state?: State): Walk<number> {
  const { options } = ctx;
  const { grid, rowBytes } = mfShape(ctx);
  const copies = options.test !== undefined && ctx.hosts.length > 1;
  for (let t = 0; t < grid; t++) {
    const blocks = onStratum(ctx, { grid, t }, costs.of);
    if (state === undefined) {
      yield* run('blocks', blocks, { step: undefined, shows: false });
      continue;
    }
    const { pass, weight } = state;
    const eta = rateOf(options, state) * (1 - (pass + t / grid) / options.passes);
    const shows = copies && t + 1 === grid;
    yield* inFlight(ctx, blocks, run('blocks', blocks, { step: { eta, weight }, shows }));
    blocks.forEach((own, worker) => costs.measured(own, ctx.pushMs(worker)));
    if (shows) ctx.share('shownItems', 0, sizeOf(ctx, 'item') * rowBytes);
  }
  return sumOf(ctx, 'losses', grid * grid);
}

/** Restarts with half the learning rate. @throws ERR_NOT_FINITE if the user set the rate, or no halvings are left */
function* beginAgain(ctx: Scheduler<MfOptions>, state: State): Walk<void> {
  if (state.tried === ctx.options.halvings) {
    const where = `tables "users" and "items": the error is not finite`;
    const remedy = `training diverged: use a --learning-rate below ${rateOf(ctx.options, state)}`;
    throw new SystemError('ERR_NOT_FINITE', `${where}; ${remedy}`);
  }
  yield* startRows(ctx);
  Object.assign(state, { tried: state.tried + 1, pass: 0, weight: 1 });
}

function* trainPasses(ctx: Scheduler<MfOptions>, costs: Costs): Walk<void> {
  const { options } = ctx;
  const { count } = ratingsOf(ctx);
  const shape = mfShape(ctx);
  yield* walkPasses(ctx, {
    *begin(): Walk<State> {
      yield* startRows(ctx);
      return { tried: 0, pass: 0, weight: 1 };
    },
    *pass(state: State) {
      const loss = yield* goRound(ctx, costs, state);
      const isLast = state.pass + 1 === options.passes || ctx.ending;
      if (!Number.isFinite(loss)) {
        yield* beginAgain(ctx, state);
        return false;
      }
      if (options.relative.shrinkage) state.weight = Math.min(1, (2 * loss) / count);
      state.pass += 1;
      const trainRmse = resultOf(ctx, 'scale') * Math.sqrt(loss / count);
      const progress = { pass: state.pass, passes: options.passes, trainRmse };
      if (options.test === undefined) ctx.report(progress);
      else ctx.report({ ...progress, rmse: yield* testError(ctx, shape.grid) });
      return isLast;
    },
    keeps: () => ({}),
    spread: savedRows(ctx, shape),
  });
}

/** Computes the objective at the top of this file, in the units of the ratings. */
function* finish(ctx: Scheduler<MfOptions>, costs: Costs): Walk<void> {
  const { grid } = mfShape(ctx);
  const loss = yield* goRound(ctx, costs);
  yield* run('penalties', onParts(ctx, grid));
  if (ctx.options.test !== undefined) {
    orderPopular(ctx);
    yield* run('rank', onParts(ctx, grid));
    sumRanks(ctx, grid);
  }
  const scale = resultOf(ctx, 'scale');
  const squares = scale * scale * loss;
  const penalty = scale * sumOf(ctx, 'penalties', grid);
  setResults(ctx, {
    objective: squares + resultOf(ctx, 'lambda') * penalty,
    rmse: Math.sqrt(squares / ratingsOf(ctx).count),
  });
  ctx.share('results', 0, resultsBytes);
}

function* steps(ctx: Scheduler<MfOptions>): Walk<void> {
  const { grid } = mfShape(ctx);
  yield* countRatings(ctx);
  planUnits(ctx);
  const seedOf = (salt: number) => (Math.imul(ctx.seed, 0x9e3779b1) + salt) | 1;
  const seeds = { user: seedOf(0x9e37), item: seedOf(0x85eb) };
  yield* orderSides(ctx, { grid, seeds, each: 0, itemsMax: partItemsMax });
  const chunks = everywhere(ctx, ratingsOf(ctx).blocks.length);
  yield* run('partition', chunks, { side: 'user', isLast: true });
  yield* sortTests(ctx);
  yield* run('build', onParts(ctx, grid));
  // Blocks are distributed by their measured time, because the time per rating depends on the cache. The result is
  // the same whichever thread updates a block.
  const costs = createCosts((block) => ratingsIn(ctx, block));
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
    Math.max(limits.runScratchBytes, offerBytes(ratingsOf(setup).items, offered)),
  start: (ctx) => startWorker(ctx),
  conflict(ctx, a, b) {
    const { grid } = mfShape(ctx);
    return blockConflict([a, b], { grid, rows: 'user', columns: 'item' });
  },
  ...phased<MfOptions, MfState>(phases, steps),
});
