// The passes of als and ccd: see program.ts.
import { assert } from '../../../../base/assert.ts';
import { createPrng } from '../../../../base/prng.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import { createCosts, type Costs } from '../../../../engine/scheduler/costs.ts';
import { createSchedule, type Schedule } from '../../../../engine/scheduler/schedule.ts';
import { inFlight, onParts, type PhaseSteps } from '../../../core/parallel/phases.ts';
import { toParts } from '../../../core/solver/typed-program.ts';
import { getRatings, readResult, writeResults, sides, countUsersOrItems } from '../layout.ts';
import { viewCounts } from '../prepare.ts';
import { computeTestError } from '../test-error.ts';
import { getPartRows, describeCheckpointRows } from '../shards.ts';
import { pilotStride, rowsShape, countRounds } from './layout.ts';
import { fetchNeededRows, assignRoundParts } from './row-cache.ts';
import { decayPasses, noisePenalty, penaltyForPass } from './penalty.ts';
import { selectRows, type SolveTask } from './solve.ts';
import { run } from './phases.ts';
import { computeMoments, computeObjective } from './objective.ts';
import type { RowsScheduler } from './context.ts';

/** Over-relaxation factor ω: step length relative to the exact step. The first pass of each stage uses ω = 1. */
const overRelaxation = 1.3;

const warmUpPasses = 4;

/** Number of passes after which residuals are recomputed, because rounding errors add up. */
const refreshPasses = 8;

/** The scheduler's context, and measured costs of the parts: first the users', then the items'. */
type PassContext = { readonly ctx: RowsScheduler; readonly costs: Costs };

/**
 * Solves the rows of one side, all parts at the same time, and updates the values that depend on them. Parts have
 * about the same number of ratings; within each host they are distributed by their measured time, which does not
 * affect the result.
 */
function* solveSide({ ctx, costs }: PassContext, task: SolveTask): PhaseSteps<void> {
  const { grid } = rowsShape(ctx);
  const costIndex = (part: number) => (task.side === 'user' ? part : grid + part);
  const activeFactor = (part: number) =>
    task.pilot && task.side === 'user' && part % pilotStride !== 0 ? 0 : 1;
  const cost = (part: number) => activeFactor(part) * costs.estimate(costIndex(part));
  for (let round = 0; round < countRounds(ctx); round++) {
    yield* fetchNeededRows(ctx, selectRows(task), round);
    const parts = assignRoundParts(ctx, round, cost);
    const costIndices = parts.map((workerParts) => workerParts.map(costIndex));
    yield* inFlight(ctx, costIndices, run('solve', parts, task));
    if (task.pilot) continue;
    costIndices.forEach((workerParts, worker) => costs.recordTime(workerParts, ctx.pushMs(worker)));
  }
  yield* computeMoments(ctx, task.side);
}

/** Over-relaxation factor ω and penalty λ of a pass. */
type PassParams = Pick<SolveTask, 'omega' | 'lambda'>;

function* runAlsPass(
  passContext: PassContext,
  pilot: boolean,
  params: PassParams,
): PhaseSteps<void> {
  const blocks = { first: 0, last: rowsShape(passContext.ctx).solvedBlocks };
  for (const side of sides)
    yield* solveSide(passContext, { side, blocks, applied: -1, pilot, ...params });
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
  /** Lowest training RMSE while λ decays, which sets the default λ. Older checkpoints lack it. */
  noise?: number;
  /** True if rows are stored whole. Checkpoints of older versions store the rows of ccd block by block. */
  whole?: boolean;
};

/** Progress of coordinate descent since residuals were last recomputed. */
type CcdProgress = {
  readonly schedule: Schedule;
  /** The last block that was solved; undefined: residuals must be recomputed. */
  before: number | undefined;
};

function startCcd(ctx: RowsScheduler, { lowered }: State): CcdProgress {
  const { blocks: variables } = rowsShape(ctx);
  const schedule = createSchedule({ kind: ctx.options.schedule, variables, phaseSize: 1 });
  if (lowered.length > 0) schedule.setPriorities(Float64Array.from(lowered));
  return { schedule, before: undefined };
}

/**
 * A pass of coordinate descent: as many phases as there are blocks, each for the block that the schedule selects. The
 * priority of a block is its last gain.
 */
function* runCcdPass(
  passContext: PassContext,
  progress: CcdProgress,
  state: State,
  params: PassParams,
): PhaseSteps<void> {
  const { ctx } = passContext;
  const { blocks } = rowsShape(ctx);
  const { schedule } = progress;
  for (let step = 0; step < blocks; step++) {
    // The seed is derived from the pass and the step, not from the clock, whose value depends on the number of hosts.
    const phase = schedule.next(createPrng(ctx.seed, state.pass * blocks + step));
    assert(phase !== undefined, 'nothing is in flight, so a block may start');
    const [block = 0] = phase.picked;
    const range = { first: block, last: block + 1 };
    for (const side of sides) {
      const { before } = progress;
      const applied = before === undefined ? -1 : side === 'user' ? before : block;
      yield* solveSide(passContext, { side, blocks: range, applied, pilot: false, ...params });
    }
    const { objective } = computeObjective(ctx, 'item');
    // For the first block there is no earlier objective: then the whole objective counts as its gain.
    const from = Number.isFinite(state.objective) ? state.objective : 2 * objective;
    const gain = Math.max(0, from - objective);
    schedule.done(phase.number, Float64Array.of(gain));
    state.lowered[block] = gain;
    state.objective = objective;
    progress.before = block;
  }
}

/** Converts an old checkpoint's block-by-block rows to whole rows. All rows must be on this host. */
function upgradeBlockedRows(ctx: RowsScheduler, state: State): void {
  const { arena, kernels, options } = ctx;
  const { grid, b, blocks, rowBytes } = rowsShape(ctx);
  if (options.solver === 'als' || state.whole === true) return;
  state.whole = true;
  const bytes = b * 4;
  for (const side of sides) {
    const size = countUsersOrItems(ctx, side);
    const copy = arena.allocate(size * rowBytes);
    const parts = Array.from({ length: grid }, (_, part) => getPartRows(ctx, side, part));
    for (const { first, count, rows } of parts) {
      arena.copy(copy + first * rowBytes, rows, count * rowBytes);
    }
    for (const { first, count, rows } of parts) {
      for (let block = 0; block < blocks; block++) {
        const from = copy + (block * size + first) * bytes;
        kernels.rows_repack(count, bytes, bytes, rowBytes, from, rows + block * bytes);
      }
    }
  }
}

/** The index of the first pass (negative with a warm-up), and ω and λ of each pass. */
function planPasses(ctx: RowsScheduler) {
  const { options } = ctx;
  // A warm start skips the pilot and the larger initial λ (penalty.ts): the model's factors are already good.
  const isColdStart = options.from === undefined;
  const pilot = rowsShape(ctx).pilot && isColdStart;
  const deviation = options.continuation && isColdStart ? readResult(ctx, 'scale') : 0;
  const [users = 0, items = 0] = sides.map((side) => noisePenalty(viewCounts(ctx, side)));
  // Non-negativity regularizes by itself.
  const followsNoise = options.continuation && options.relative.lambda && !options.nonNegative;
  const minLambda = readResult(ctx, 'lambda');
  const initialNoise = options.from ? options.from.lambda / (users + items || 1) : deviation;
  // The pilot leaves an item fewer ratings.
  const warmUpNoise = deviation * (users + items * Math.sqrt(pilot ? pilotStride : 1));
  return {
    pilot,
    initial: { pass: pilot || warmUpNoise > minLambda ? -warmUpPasses : 0, noise: initialNoise },
    findTarget: ({ noise = 0 }: State) =>
      Math.max(minLambda, followsNoise ? noise * (users + items) : 0),
    paramsForPass: (pass: number, target: number): PassParams => ({
      omega: pass === 0 || pass === -warmUpPasses ? 1 : overRelaxation,
      lambda:
        pass < 0
          ? Math.max(target, warmUpNoise)
          : penaltyForPass(pass, deviation * (users + items), target),
    }),
  };
}

/** Reports the results of a pass; returns true after the last one. */
function* finishPass(
  ctx: RowsScheduler,
  state: State,
  isTargetLambda: boolean,
): PhaseSteps<boolean> {
  const { options } = ctx;
  const { before } = state;
  const { objective, errors } = computeObjective(ctx, 'item');
  state.pass += 1;
  state.objective = objective;
  // Objectives of passes with different λ cannot be compared.
  state.before = isTargetLambda ? objective : Infinity;
  writeResults(ctx, { passes: state.pass });
  const report = { iteration: state.pass, maxIter: options.maxIter, objective };
  if (options.confidence > 0) ctx.report(report);
  else {
    const trainRmse = Math.sqrt(errors / getRatings(ctx).count);
    if (state.pass <= decayPasses) state.noise = Math.min(state.noise ?? 0, trainRmse);
    const testMetrics = options.test && { rmse: yield* computeTestError(ctx, rowsShape(ctx).grid) };
    ctx.report({ ...report, trainRmse, ...testMetrics });
  }
  if (objective === 0 || before - objective < options.tol * before) {
    writeResults(ctx, { converged: 1 });
    return true;
  }
  return ctx.ending || state.pass === options.maxIter;
}

export function* runPasses(ctx: RowsScheduler): PhaseSteps<void> {
  const { options } = ctx;
  const shape = rowsShape(ctx);
  const { pilot, initial, findTarget, paramsForPass } = planPasses(ctx);
  const passContext: PassContext = { ctx, costs: createCosts(() => 1) };
  let progress: CcdProgress | undefined;
  yield* walkPasses(ctx, {
    *begin(): PhaseSteps<State> {
      yield* run('first', onParts(ctx, shape.grid));
      for (const side of sides) yield* computeMoments(ctx, side);
      return { ...initial, objective: Infinity, before: Infinity, lowered: [], whole: true };
    },
    restored: (state) => upgradeBlockedRows(ctx, state),
    *pass(state: State) {
      const targetLambda = findTarget(state);
      writeResults(ctx, { lambda: targetLambda });
      const params = paramsForPass(state.pass, targetLambda);
      if (state.pass < 0) {
        yield* runAlsPass(passContext, pilot, params);
        state.pass += 1;
        return false;
      }
      if (options.solver === 'als') yield* runAlsPass(passContext, false, params);
      else {
        if (!progress || state.pass % refreshPasses === 0) progress = startCcd(ctx, state);
        yield* runCcdPass(passContext, progress, state, params);
      }
      return yield* finishPass(ctx, state, params.lambda === targetLambda);
    },
    checkpoint({ pass }) {
      if (options.solver === 'ccd' && pass > 0 && pass % refreshPasses > 0) return undefined;
      const { userMoments, itemMoments } = ctx.buffers;
      return toParts({ userMoments, itemMoments });
    },
    sharded: describeCheckpointRows(ctx, shape),
  });
}
