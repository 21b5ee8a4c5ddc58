// Coordinate descent by phases, the scheduler's side. Its loop is in src/models/core/parallel/descent.ts.
//
//   update     w_j ← S(h_j w_j − g_j, l1) / (h_j + l2)      each on its own, all of a phase at once
//   priority   |Δ_j| √h_j: half its square is a lower bound on the step's gain
//
// h_j bounds the curvature along variable j: Σ x²/n for the squared loss, a quarter of that for the logistic loss.
// With an intercept, columns are implicitly centred (x_j − m_j), so that the intercept conflicts with no variable.
// Standardizing is implicit too: the stored columns never change. This file solves for one λ; path.ts has the whole
// run.
import { createPrng } from '../../../../base/prng.ts';
import type { Correlations } from '../../../../engine/scheduler/correlations.ts';
import {
  createSchedule,
  type Phase,
  type Schedule,
} from '../../../../engine/scheduler/schedule.ts';
import { auditPairs } from './audit.ts';
import { certify } from './certificate.ts';
import { advance, createFilter, drain, type Descent } from '../../../core/parallel/descent.ts';
import type { TaskSteps, TaskCall } from '../../../core/solver/solver.ts';
import { sumPartials, trace, maxTraceRows, viewPhase } from './layout.ts';
import type { Problem } from './scheduler.ts';
import { computeProducts, pushPhase, resetScores } from './worker.ts';

export type SolverState = Descent<TaskCall, unknown> & {
  readonly problem: Problem;
  readonly correlations: Correlations | undefined;
  readonly counts: { certificates: number };
  /** `start`: the objective at w = 0. `best`: the lowest objective so far. `dual`: the best lower bound so far. */
  start: number;
  best: number;
  dual: number;
  /** Number of nonzero coefficients at the best point. */
  nonzeros: number;
  /** Objective at the last certificate. */
  last: number;
};

function createPhaseSchedule(
  { ctx, shape }: Problem,
  correlations: Correlations | undefined,
): Schedule {
  const { schedule, pipeline: depth } = ctx.options;
  const { kind, squared, floor, schedulers } = schedule;
  return createSchedule({
    // With a filter a static schedule cannot keep its fixed blocks. It becomes a cyclic one: variables that the
    // filter left out go first, then the other variables in order.
    kind: kind === 'static' && correlations !== undefined ? 'cyclic' : kind,
    variables: shape.variables,
    phaseSize: shape.size,
    squared,
    floor,
    schedulers,
    correlations,
    depth,
  });
}

export function createSolverState(problem: Problem): SolverState {
  const { ctx, shape } = problem;
  const { schedule, pipeline } = ctx.options;
  const size = { variables: shape.variables, phaseSize: shape.size, depth: pipeline };
  const correlations = createFilter(schedule.threshold, size);
  const solver: SolverState = {
    ctx,
    pipeline,
    problem,
    schedule: createPhaseSchedule(problem, correlations),
    correlations,
    // The generator must not depend on the clock, because an audit or an extra host changes the number of clocks.
    prng: createPrng(ctx.seed, 1),
    flights: [],
    counts: { updates: 0, phases: 0, turnedDown: 0, certificates: 0 },
    start: 0,
    best: Infinity,
    dual: -Infinity,
    diverged: false,
    last: Infinity,
    nonzeros: 0,
    measure: (list) => recordMoments(problem, correlations!, list),
    begin: (phase) => beginPhase(solver, phase),
  };
  return solver;
}

/** Computes the Gram entries of the variables in `list` for the filter. With an intercept they are centred. */
function* recordMoments(
  problem: Problem,
  correlations: Correlations,
  list: Int32Array,
): TaskSteps<void> {
  const { ctx, means } = problem;
  const count = list.length;
  const newCount = correlations.newOf(list);
  ctx.buffers.candidates.set(list);
  yield* computeProducts(ctx, { count, newCount });
  const gram = sumPartials(ctx, newCount * count);
  if (ctx.options.fitIntercept) {
    const n = problem.shape.rows;
    for (let j = 0; j < newCount; j++) {
      const scaledMean = n * (means[list[j] ?? 0] ?? 0);
      for (let k = 0; k < count; k++)
        gram[j * count + k]! -= scaledMean * (means[list[k] ?? 0] ?? 0);
    }
  }
  correlations.note(list, gram);
}

function* beginPhase(
  { problem, flights }: SolverState,
  phase: Phase,
): ReturnType<SolverState['begin']> {
  const { ctx, delivered: from, ended: to, offset: t } = problem;
  const { list } = viewPhase(ctx, phase.number);
  list[0] = phase.picked.length;
  list.set(phase.picked, 1);
  ctx.shareArray(list.subarray(0, phase.picked.length + 1));
  if (ctx.options.audit && ctx.options.schedule.threshold < 1) {
    const inFlight = flights.flatMap((flight) => Array.from(flight.phase.picked));
    yield* auditPairs(ctx, phase.picked, inFlight);
  }
  // The task has a single step.
  const works = pushPhase(ctx, { phase: phase.number, t, from, to }).next().value as TaskCall[];
  problem.delivered = to;
  return { works, update: () => update(problem, phase, t) };
}

const softThreshold = (x: number, by: number) => Math.sign(x) * Math.max(0, Math.abs(x) - by);

/** Moves each variable of the phase to the minimum of its quadratic bound, using the gradient and offset that it saw. */
function update(problem: Problem, phase: Phase, offset: number): Float64Array {
  const { ctx, means, inverses, curvatures, weights } = problem;
  const { options, shape } = ctx;
  const { l1, l2 } = problem;
  const n = problem.shape.rows;
  const { changes, sums } = viewPhase(ctx, phase.number);
  const sumCell = (cell: number) => {
    let sum = 0;
    for (let i = cell; i < sums.length; i += shape.size + 1) sum += sums[i]!;
    return sum;
  };
  // The sum of the loss slopes g over all rows, at the weights that the phase saw.
  const slopes = options.loss === 'square' ? -n * offset : sumCell(shape.size);
  const moved = Float64Array.from(phase.picked, (j, i) => {
    const [m = 0, r = 1, h = 0, w = 0] = [means[j], inverses[j], curvatures[j], weights[j]];
    const gradient = ((sumCell(i) - slopes * m) * r) / n;
    const c = problem.damping * h;
    const to = h > 0 ? softThreshold(c * w - gradient, l1) / (c + l2) : 0;
    weights[j] = to;
    changes[i] = (to - w) * r;
    problem.offset -= (to - w) * r * m;
    return Math.abs(to - w) * Math.sqrt(h);
  });
  // Update the intercept only once every `pipeline` + 1 phases. The phases in between began before the last update,
  // so their gradients do not include it.
  if (options.loss === 'logistic' && options.fitIntercept) {
    if (phase.number % (options.pipeline + 1) === 0) {
      problem.offset -= (4 * slopes) / (n * problem.rowWeight);
    }
  }
  ctx.shareArray(changes.subarray(0, phase.picked.length));
  problem.ended += 1;
  return moved;
}

/**
 * Sets each variable's priority to how far it would move, given the gradient of the last certificate. That is a better
 * priority than its last change.
 */
function refreshPriorities({ problem, schedule }: SolverState): void {
  const { ctx, weights, curvatures, shape } = problem;
  const { l1, l2 } = problem;
  const n = problem.shape.rows;
  const moves = new Float64Array(shape.variables);
  moves.forEach((_, j) => {
    const [h = 0, w = 0, g = 0] = [curvatures[j], weights[j], ctx.buffers.gradient[j]];
    const to = h > 0 ? softThreshold(h * w - g / n, l1) / (h + l2) : 0;
    moves[j] = Math.abs(to - w) * Math.sqrt(h);
  });
  schedule.setPriorities(moves);
}

/**
 * Shortens the steps by the factor `times`. Returns false if the damping was already at its maximum, the number of
 * variables in flight. At that maximum their combined steps cannot overshoot.
 */
function increaseDamping(problem: Problem, times: number): boolean {
  const maxDamping = problem.shape.size * (problem.ctx.options.pipeline + 1);
  const canIncrease = problem.damping < maxDamping;
  problem.damping = Math.min(maxDamping, times * problem.damping);
  return canIncrease;
}

/** Starts again from w = 0, since a diverged run leaves large rounding errors in the scores. */
function* restart(solver: SolverState): TaskSteps<void> {
  const { problem, flights } = solver;
  const { ctx } = problem;
  flights.splice(0).forEach(({ phase }) => ctx.ended(phase.number));
  yield* resetScores(ctx, 0);
  problem.weights.fill(0);
  Object.assign(problem, { offset: 0, ended: 0, delivered: 0 });
  solver.schedule = createPhaseSchedule(problem, solver.correlations);
  Object.assign(solver, { diverged: false, last: Infinity });
}

/** A run counts as diverged when its objective exceeds the one at w = 0 by this factor. */
const maxGrowth = 2;

/** Measures the current point with a certificate. Returns true if the run is to end. */
function* checkConvergence(solver: SolverState): TaskSteps<boolean> {
  const { problem, counts } = solver;
  const { ctx } = problem;
  const { tol, relativeTo, schedule, damping } = ctx.options;
  yield* drain(solver);
  if (!solver.diverged) {
    const { objective, dual } = yield* certify(problem);
    if (solver.start === 0) solver.start = objective;
    solver.diverged = !(objective <= maxGrowth * solver.start);
    if (damping && objective >= solver.last) increaseDamping(problem, 1.5);
    solver.last = objective;
    solver.dual = Math.max(solver.dual, dual);
    saveIfBest(solver, objective);
  }
  const row = Math.min(counts.certificates, maxTraceRows - 1);
  const gap = solver.best - solver.dual;
  const { updates } = counts;
  trace.write(ctx, { ...counts, objective: solver.best, gap }, row);
  counts.certificates += 1;
  // If the current objective is worse than the best one, report both.
  const latest = solver.last > solver.best &&
    Number.isFinite(solver.last) && { latest: solver.last };
  ctx.report({ updates, objective: solver.best, ...latest, gap });
  if (solver.diverged && damping && increaseDamping(problem, 4)) yield* restart(solver);
  else if (schedule.kind === 'dynamic' && schedule.refresh && !solver.diverged)
    refreshPriorities(solver);
  const scale = relativeTo === 'start' ? solver.start : solver.best;
  return solver.diverged || gap <= tol * scale;
}

function saveIfBest(solver: SolverState, objective: number): void {
  const { problem } = solver;
  const { ctx, weights, inverses, shape } = problem;
  if (!(objective < solver.best)) return;
  solver.best = objective;
  const { out, coefficients } = ctx.buffers;
  weights.forEach((w, j) => (out[j] = w * (inverses[j] ?? 1)));
  out[shape.variables] = problem.mean + problem.offset;
  coefficients.set(out);
  solver.nonzeros = out.subarray(0, -1).reduce((sum, v) => sum + Number(v !== 0), 0);
}

/** Solves for one λ, from the current weights, in at most `passes` passes. */
export function* solveLambda(solver: SolverState, lambda: number): TaskSteps<void> {
  const { problem, counts } = solver;
  const { maxIter, certifyEvery, l1Ratio } = problem.ctx.options;
  const { variables } = problem.shape;
  problem.l1 = lambda * l1Ratio;
  problem.l2 = lambda * (1 - l1Ratio);
  Object.assign(solver, { best: Infinity, dual: -Infinity, last: Infinity });
  const maxUpdates = counts.updates + maxIter * variables;
  const initialUpdates = counts.updates;
  let done = yield* checkConvergence(solver);
  let certifyAt = initialUpdates + certifyEvery * variables;
  while (!done) {
    const idle = !(yield* advance(solver));
    const shouldStop =
      counts.updates >= maxUpdates || idle || solver.diverged || problem.ctx.ending;
    if (!shouldStop && counts.updates < certifyAt) continue;
    done = (yield* checkConvergence(solver)) || shouldStop;
    const updatesSoFar = counts.updates - initialUpdates;
    certifyAt = counts.updates + Math.max(certifyEvery * variables, 0.1 * updatesSoFar);
  }
}
