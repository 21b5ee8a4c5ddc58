// The passes of als and ccd: see program.ts.
import { assert } from '../../../../base/assert.ts';
import { createPrng } from '../../../../base/prng.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import { createCosts, type Costs } from '../../../../engine/scheduler/costs.ts';
import { createSchedule, type Schedule } from '../../../../engine/scheduler/schedule.ts';
import { inFlight, onParts, type Scheduler, type Walk } from '../../../core/parallel/parts.ts';
import { ratingsOf, resultOf, setResults, sides, sizeOf } from '../layout.ts';
import { testError } from '../measure.ts';
import { rowsOf, savedRows } from '../spread.ts';
import { pilotEvery, rowsShape, type RowsOptions } from './layout.ts';
import { bringNear, partsOfRound, roundsOf } from './near.ts';
import { noisePenalty, penaltyOf } from './penalty.ts';
import { nearFor, type Solving } from './solve.ts';
import { run, showAll } from './phases.ts';
import { moments, objectiveOf } from './objective.ts';

/** Over-relaxation factor ω: step length relative to the exact step. The first pass of each stage uses ω = 1. */
const overRelaxation = 1.3;

const firstPasses = 4;

/** Number of passes after which residuals are recomputed, because rounding errors add up. */
const refreshPasses = 8;

/** The scheduler's context, and measured costs of the parts: first the users', then the items'. */
type Course = { readonly ctx: Scheduler<RowsOptions>; readonly costs: Costs };

/**
 * Solves the rows of one side, all parts at the same time, and updates the values that depend on them. Parts have
 * about the same number of ratings; within each host they are distributed by their measured time, which does not
 * affect the result.
 */
function* solveSide({ ctx, costs }: Course, work: Solving): Walk<void> {
  const { grid } = rowsShape(ctx);
  const numberOf = (part: number) => (work.side === 'user' ? part : grid + part);
  const idle = (part: number) =>
    work.pilot && work.side === 'user' && part % pilotEvery !== 0 ? 0 : 1;
  const cost = (part: number) => idle(part) * costs.of(numberOf(part));
  for (let round = 0; round < roundsOf(ctx); round++) {
    yield* bringNear(ctx, nearFor(work), round);
    const parts = partsOfRound(ctx, round, cost);
    const numbers = parts.map((own) => own.map(numberOf));
    yield* inFlight(ctx, numbers, run('solve', parts, work));
    if (work.pilot) continue;
    numbers.forEach((own, worker) => costs.measured(own, ctx.pushMs(worker)));
  }
  yield* moments(ctx, work.side);
}

/** Over-relaxation factor ω and penalty λ of a pass. */
type Pace = Pick<Solving, 'omega' | 'lambda'>;

function* alternate(course: Course, pilot: boolean, pace: Pace): Walk<void> {
  const blocks = { first: 0, last: rowsShape(course.ctx).blocks };
  for (const side of sides) yield* solveSide(course, { side, blocks, applied: -1, pilot, ...pace });
}

/**
 * `pass`: index of the next pass; negative indices are warm-up passes. `objective`: the latest objective. `before`: the
 * objective that the next pass is compared with, or Infinity if λ differs. `lowered`: for ccd, the gain of each block
 * when it was last solved.
 */
type State = {
  pass: number;
  objective: number;
  before: number;
  lowered: number[];
  /** True if rows are stored whole. Checkpoints of older versions store the rows of ccd block by block. */
  whole?: boolean;
};

/** Progress of coordinate descent since residuals were last recomputed. */
type Descent = {
  readonly schedule: Schedule;
  /** The last block that was solved; undefined: residuals must be recomputed. */
  before: number | undefined;
};

function openDescent(ctx: Scheduler<RowsOptions>, { lowered }: State): Descent {
  const { blocks: variables } = rowsShape(ctx);
  const schedule = createSchedule({ kind: ctx.options.schedule, variables, want: 1 });
  if (lowered.length > 0) schedule.setPriorities(Float64Array.from(lowered));
  return { schedule, before: undefined };
}

/**
 * A pass of coordinate descent: as many phases as there are blocks, each for the block that the schedule selects. The
 * priority of a block is its last gain.
 */
function* descend(course: Course, descent: Descent, state: State, pace: Pace): Walk<void> {
  const { ctx } = course;
  const { blocks } = rowsShape(ctx);
  const { schedule } = descent;
  for (let turn = 0; turn < blocks; turn++) {
    // The seed is derived from the pass and the turn, not from the clock, whose value depends on the number of hosts.
    const phase = schedule.next(createPrng(ctx.seed, state.pass * blocks + turn));
    assert(phase !== undefined, 'nothing is in flight, so a block may start');
    const [block = 0] = phase.picked;
    const range = { first: block, last: block + 1 };
    for (const side of sides) {
      const { before } = descent;
      const applied = before === undefined ? -1 : side === 'user' ? before : block;
      yield* solveSide(course, { side, blocks: range, applied, pilot: false, ...pace });
    }
    const { objective } = objectiveOf(ctx, 'item');
    // For the first block there is no earlier objective: then the whole objective counts as its gain.
    const from = Number.isFinite(state.objective) ? state.objective : 2 * objective;
    const lowered = Math.max(0, from - objective);
    schedule.done(phase.number, Float64Array.of(lowered));
    state.lowered[block] = lowered;
    state.objective = objective;
    descent.before = block;
  }
}

/** Converts an old checkpoint's block-by-block rows to whole rows. All rows must be on this host. */
function putTogether(ctx: Scheduler<RowsOptions>, state: State): void {
  const { arena, kernels, options } = ctx;
  const { grid, b, blocks, rowBytes } = rowsShape(ctx);
  if (options.solver === 'als' || state.whole === true) return;
  state.whole = true;
  const bytes = b * 4;
  for (const side of sides) {
    const size = sizeOf(ctx, side);
    const all = arena.allocate(size * rowBytes);
    const parts = Array.from({ length: grid }, (_, part) => rowsOf(ctx, side, part));
    for (const { first, count, rows } of parts) {
      arena.copy(all + first * rowBytes, rows, count * rowBytes);
    }
    for (const { first, count, rows } of parts) {
      for (let block = 0; block < blocks; block++) {
        const from = all + (block * size + first) * bytes;
        kernels.rows_repack(count, bytes, bytes, rowBytes, from, rows + block * bytes);
      }
    }
  }
}

/** The index of the first pass (negative with a warm-up), and ω and λ of each pass. */
function planPasses(ctx: Scheduler<RowsOptions>) {
  const { options } = ctx;
  // A warm start skips the pilot and the larger initial λ (penalty.ts): the model's factors are already good.
  const isFirst = options.from === undefined;
  const pilot = rowsShape(ctx).pilot && isFirst;
  const deviation = options.continuation && isFirst ? resultOf(ctx, 'scale') : 0;
  const asked = resultOf(ctx, 'lambda');
  const noise = (every: number) => noisePenalty(ratingsOf(ctx), deviation, every);
  const first = Math.max(asked, noise(pilot ? pilotEvery : 1));
  return {
    pilot,
    asked,
    begin: pilot || first > asked ? -firstPasses : 0,
    paceOf: (pass: number): Pace => ({
      omega: pass === 0 || pass === -firstPasses ? 1 : overRelaxation,
      lambda: pass < 0 ? first : penaltyOf(pass, noise(1), asked),
    }),
  };
}

/** Reports the results of a pass; returns true after the last one. */
function* conclude(ctx: Scheduler<RowsOptions>, state: State, isAsked: boolean): Walk<boolean> {
  const { options } = ctx;
  const { before } = state;
  const { objective, errors } = objectiveOf(ctx, 'item');
  state.pass += 1;
  state.objective = objective;
  // Objectives of passes with different λ cannot be compared.
  state.before = isAsked ? objective : Infinity;
  setResults(ctx, { passes: state.pass });
  const progress = { pass: state.pass, passes: options.passes, objective };
  if (options.confidence > 0) ctx.report(progress);
  else {
    const trainRmse = Math.sqrt(errors / ratingsOf(ctx).count);
    const tested = options.test && { rmse: yield* testErrorOf(ctx) };
    ctx.report({ ...progress, trainRmse, ...tested });
  }
  if (objective === 0 || before - objective < options.tolerance * before) {
    setResults(ctx, { converged: 1 });
    return true;
  }
  return ctx.ending || state.pass === options.passes;
}

function* testErrorOf(ctx: Scheduler<RowsOptions>): Walk<number> {
  yield* showAll(ctx, 'items');
  return yield* testError(ctx, rowsShape(ctx).grid);
}

export function* passes(ctx: Scheduler<RowsOptions>): Walk<void> {
  const { options } = ctx;
  const shape = rowsShape(ctx);
  const { pilot, asked, begin, paceOf } = planPasses(ctx);
  const course: Course = { ctx, costs: createCosts(() => 1) };
  let descent: Descent | undefined;
  yield* walkPasses(ctx, {
    *begin(): Walk<State> {
      yield* run('first', onParts(ctx, shape.grid));
      for (const side of sides) yield* moments(ctx, side);
      return { pass: begin, objective: Infinity, before: Infinity, lowered: [], whole: true };
    },
    restored: (state) => putTogether(ctx, state),
    *pass(state: State) {
      const pace = paceOf(state.pass);
      if (state.pass < 0) {
        yield* alternate(course, pilot, pace);
        state.pass += 1;
        return false;
      }
      if (options.solver === 'als') yield* alternate(course, false, pace);
      else {
        if (!descent || state.pass % refreshPasses === 0) descent = openDescent(ctx, state);
        yield* descend(course, descent, state, pace);
      }
      return yield* conclude(ctx, state, pace.lambda === asked);
    },
    keeps({ pass }) {
      if (options.solver === 'ccd' && pass > 0 && pass % refreshPasses > 0) return undefined;
      const own = options.confidence > 0 ? shape.rowBytes * shape.lanes : 0;
      return { userMoments: own, itemMoments: own };
    },
    spread: savedRows(ctx, shape),
  });
}
