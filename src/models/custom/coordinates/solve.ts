// The scheduler's side of a coordinate method: its epochs, on the lasso's loop of phases (core/parallel/descent.ts).
//
//   epoch   phases until there was an update for each variable, on average ─▶ new scores, objective ─▶ converged? ─▶ checkpoint
//
// A schedule may pass over a variable for long, so small moves do not prove convergence. A trial of all variables does.
import { SystemError } from '../../../base/errors.ts';
import { maxBy, sumBy } from '../../../base/lists.ts';
import { createPrng } from '../../../base/prng.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import { createSchedule } from '../../../engine/program/saved-schedules.ts';
import { advance, createFilter, drain, type Descent } from '../../core/parallel/descent.ts';
import { listTasks, onParts, onWorkers, rangeItems } from '../../core/parallel/phases.ts';
import type { PhaseTask } from '../../core/parallel/phases.ts';
import { writeRunRecord } from '../run-record.ts';
import { noteDependence } from './dependence.ts';
import { run, type Driver, type Steps } from './driver.ts';
import { measureLargestValue, sumPenalties, updateVariables, type Partials } from './update.ts';
import { listCentres } from './variables.ts';

type Phases = Descent<PhaseTask, readonly unknown[]>;

/** The changes that the next push delivers. */
function takeChanges(driver: Driver) {
  const { changes } = driver;
  driver.changes = { vectors: [], amounts: [] };
  return changes;
}

function createDescent(driver: Driver): Phases {
  const { ctx, variables } = driver;
  const { schedule: kind, pipeline, dependencyThreshold } = ctx.options;
  const phaseSize = Math.min(ctx.options.phaseSize, variables.count);
  // The dependences of one variable on all others in flight then add up to less than 1, so their steps cannot overshoot.
  const threshold = dependencyThreshold || 1 / (phaseSize * (pipeline + 1));
  const size = { variables: variables.count, phaseSize, depth: pipeline };
  const correlations = createFilter(threshold, size);
  const descent: Phases = {
    ctx,
    pipeline,
    schedule: createSchedule({ kind, correlations, ...size }),
    prng: createPrng(ctx.seed),
    flights: [],
    counts: { updates: 0, phases: 0, turnedDown: 0 },
    diverged: false,
    measure: (list) => noteDependence(driver, correlations!, list),
    // oxlint-disable-next-line require-yield -- a phase needs no preparation
    *begin(phase) {
      const picked = [...phase.picked];
      const update = (answers: readonly (readonly unknown[])[]) => {
        const partials = answers.flat() as Partials;
        const moves = updateVariables(driver, { picked, partials, prng: descent.prng });
        driver.largestMove = Math.max(driver.largestMove, maxBy(moves));
        return moves;
      };
      const works = listTasks('push', driver.parts, { picked, changes: takeChanges(driver) });
      return { works, update };
    },
  };
  return descent;
}

const viewTable = ({ ctx }: Driver, name: 'weights' | 'intercept') => {
  const { at, columns } = ctx.table(name);
  return ctx.arena.f32.subarray(at / 4, at / 4 + columns);
};

/** What centring has taken from the scores, and the intercept's value has gained: Σ mean_j w_j. */
function computeCentring({ ctx, values, setup }: Driver): number {
  const centres = listCentres(ctx.buffers['#moments'], setup.data);
  return centres.reduce((sum, centre, j) => sum + centre * values[j]!, 0);
}

/** Takes the values from the tables, which are zeros except in a warm start. */
function initializeValues(driver: Driver): void {
  const { values, method, setup } = driver;
  values.fill(0);
  if (method.variables === 'rows') return;
  values.set(viewTable(driver, 'weights'));
  if (driver.variables.intercept >= 0)
    values[setup.data.columns] = viewTable(driver, 'intercept')[0]! + computeCentring(driver);
}

/** Gives the workers the scores of the current values, and writes the model to the tables. */
function* publishValues(driver: Driver): Steps<void> {
  const { ctx, method, values, setup } = driver;
  takeChanges(driver);
  ctx.shareArray(values);
  yield* run('resetScores', driver.parts);
  const weights = method.variables === 'rows' ? ctx.buffers['#weights'] : values;
  viewTable(driver, 'weights').set(weights.subarray(0, setup.data.columns));
  viewTable(driver, 'intercept')[0] = (weights[setup.data.columns] ?? 0) - computeCentring(driver);
}

/** Undefined for a program without a loss. @throws ERR_NOT_FINITE */
function* computeObjective(driver: Driver): Steps<number | undefined> {
  const { ctx, method, setup } = driver;
  if (method.loss === undefined) return undefined;
  ctx.shareArray(ctx.buffers['#weights']);
  const losses = yield* run('sumLoss', onParts(ctx, ctx.partitions));
  const [loss, penalty] = [sumBy(losses) / setup.data.rows, sumPenalties(driver)];
  if (Number.isFinite(loss + penalty)) return loss + penalty;
  const what = `after ${driver.epoch} epochs, the mean loss is ${loss} and the penalty ${penalty}`;
  throw new SystemError('ERR_NOT_FINITE', `${what}: check both functions, or shorten the step`);
}

/** Variables in a request of the trial. */
const trialSize = 256;

/** True if no variable would move by more than the tolerance. Otherwise the moves become the priorities. */
function* hasConverged(driver: Driver, { schedule, prng }: Phases, tol: number): Steps<boolean> {
  const limit = tol * measureLargestValue(driver);
  if (tol === 0 || driver.largestMove > limit) return false;
  const moves = new Float64Array(driver.variables.count);
  for (let first = 0; first < moves.length; first += trialSize) {
    const picked = rangeItems({ first, last: Math.min(moves.length, first + trialSize) });
    const request = { picked, changes: takeChanges(driver) };
    const partials = (yield* run('push', driver.parts, request)) as Partials;
    moves.set(updateVariables(driver, { picked, partials, prng }, true), first);
  }
  schedule.setPriorities(moves);
  return moves.every((move) => move <= limit);
}

type State = {
  epoch: number;
  counts: Phases['counts'];
  objective: number | undefined;
  converged: boolean;
};

function* report(driver: Driver, state: State): Steps<void> {
  const { ctx } = driver;
  const objective = (state.objective = yield* computeObjective(driver));
  const progress = {
    pass: state.epoch,
    passes: ctx.options.passes!,
    updates: state.counts.updates,
  };
  ctx.report({ ...progress, ...(objective !== undefined && { objective }) });
}

function* runEpoch(driver: Driver, descent: Phases, state: State): Steps<void> {
  // Each epoch has its own random numbers, so a checkpoint does not need them.
  Object.assign(descent, { counts: state.counts, prng: createPrng(driver.ctx.seed, state.epoch) });
  Object.assign(driver, { epoch: state.epoch, largestMove: 0 });
  const end = (state.epoch + 1) * driver.variables.count;
  for (let isBusy = true; isBusy && state.counts.updates < end;) isBusy = yield* advance(descent);
  yield* drain(descent);
  driver.epoch = state.epoch += 1;
  yield* publishValues(driver);
  yield* report(driver, state);
}

export function* solve(driver: Driver): Steps<void> {
  const { ctx, method, values } = driver;
  const { passes = 0, tolerance = method.tol ?? 1e-4 } = ctx.options;
  yield* run('open', onWorkers(ctx));
  yield* run('measure', onWorkers(ctx));
  const descent = createDescent(driver);
  const tableBytes = { weights: ctx.table('weights').rowBytes, intercept: 4 };
  let hasScores = false;
  const { epoch, counts, objective, converged } = yield* walkPasses(ctx, {
    *begin(): Steps<State> {
      const state = { epoch: 0, counts: descent.counts, objective: undefined, converged: false };
      initializeValues(driver);
      yield* publishValues(driver);
      hasScores = true;
      yield* report(driver, state);
      return state;
    },
    *pass(state: State) {
      if (!hasScores) yield* publishValues(driver);
      hasScores = true;
      if (state.epoch >= passes) return true;
      yield* runEpoch(driver, descent, state);
      state.converged = yield* hasConverged(driver, descent, tolerance);
      return state.converged || state.epoch === passes;
    },
    checkpoint: () => ({ '#values': values.byteLength, ...tableBytes }),
  });
  for (const [name, bytes] of Object.entries(tableBytes)) ctx.share(name, 0, bytes);
  const nonzeros = values.reduce((count, value) => count + Number(value !== 0), 0);
  writeRunRecord(ctx, {
    nIter: epoch,
    now: { updates: counts.updates, phases: counts.phases, nonzeros },
    ...(objective !== undefined && { objective }),
    ...(tolerance > 0 && { converged }),
  });
}
