// The primal solver: Newton's method for every loss of ../problem.ts, from any weights, until a duality gap certifies
// the result.
//
//   certificate.ts ─▶ newton.ts, or proximal.ts with L1 ─▶ line-search.ts ─▶ multipliers.ts, for hinge-like losses
//                  └▶ descent.ts, for those on large dense rows ─────────────┘
//
// The values of λ on a path, and the classes of one-vs-rest, are solved one after the other.
import { upTo } from '../../../../base/lists.ts';
import type { ShardedState } from '../../../../engine/program/pass-state.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import { describeRowPieces } from '../../../core/solver/row-pieces.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { listLambdas } from '../../shared/lambdas.ts';
import {
  certify,
  getAllowedGap,
  getTarget,
  isExactFit,
  scanGradient,
  type Certificate,
} from './certificate.ts';
import { descend, shouldDescend } from './descent.ts';
import { findFields } from './fields.ts';
import { results, savedVectors, solutionRecords, solver, vectors, type Driver } from './layout.ts';
import { backtrack, roundingError, searchLine } from './line-search.ts';
import {
  estimateSmoothingError,
  keepMultipliers,
  loadMultipliers,
  startMultipliers,
  updateMultipliers,
  widenSlack,
} from './multipliers.ts';
import { chooseSpacing, computeNewtonDirection } from './newton.ts';
import { evaluate } from './objective.ts';
import { centreGradient, restoreFactor } from './preconditioner.ts';
import { computeProximalDirection } from './proximal.ts';
import { allocateRows } from './row-state.ts';
import { createProgress, isSmoothed, type Point, type Run, type State } from './state.ts';
import {
  estimateRoundingCost,
  loadWeights,
  resetWeights,
  roundWeights,
  shareModel,
  storeWeights,
  sumLabels,
  copyInitialModel,
} from './weights.ts';

/** Limits of the iterations without any progress, and of the attempts to survive rounding to f32. */
const [maxIdle, maxRetries] = [5, 3];

const openRows = solver.task('allocate', {}, allocateRows);

/** The smallest λ at which all weights are 0. If no feature is informative, any λ serves. */
function* computeMaxLambda(run: Run): TaskSteps<number> {
  const { ctx } = run;
  resetWeights(run);
  yield* evaluate(run);
  const gradient = vectors.intercepts(ctx, 'gradient');
  for (let i = 0; i < 30 && Math.abs(gradient[0]!) > 1e-12 * run.point.mass; i++) {
    vectors.intercepts(ctx, 'direction').fill(-gradient[0]! / run.point.curvature);
    if ((yield* searchLine(run)) === 0) break;
  }
  yield* centreGradient(run);
  const lambda =
    (yield* scanGradient(ctx, { l1: 0, l2: 0 })).largest / (ctx.shape.rows * ctx.options.l1Ratio);
  return Number.isFinite(lambda) ? lambda || 1 : 1;
}

function* startProblem(run: Run): TaskSteps<void> {
  const { ctx, state } = run;
  state.progress = createProgress(ctx.options.path > 0 ? 0 : state.start.passes);
  resetWeights(run);
  if (ctx.shape.hasMultipliers) yield* startMultipliers(run);
  if (state.start.hasWeights) yield* loadWeights(run);
  if (state.start.hasWeights && ctx.options.multipliers !== undefined) yield* loadMultipliers(run);
  yield* evaluate(run);
  state.progress.initial = run.point.objective;
}

function createState({ options }: Driver): State {
  const { from, path, finished, lambda, passesDone: passes = 0, bounds = [] } = options;
  // A path begins where all weights are 0, and only from there does least squares reach the minimum norm.
  const hasWeights = from !== undefined && (path === 0 || finished !== undefined) && lambda !== 0;
  const counts = { exhausted: 0, passes, products: 0, drawn: 0 };
  return {
    ...counts,
    lambdas: [],
    found: [],
    start: { passes, bounds, hasWeights },
    progress: createProgress(0),
  };
}

function* begin(run: Run): TaskSteps<void> {
  const { ctx, state } = run;
  const { lambda, finished } = ctx.options;
  if (state.start.hasWeights) yield* copyInitialModel(ctx);
  if (finished !== undefined) Object.assign(state, finished);
  else if (lambda === undefined)
    state.lambdas = [...listLambdas(ctx.options, yield* computeMaxLambda(run))];
  else state.lambdas = upTo(ctx.shape.problems).map(() => lambda);
  yield* startProblem(run);
}

/** Returns the length of the step. */
function* takeNewtonStep(run: Run, certificate: Certificate): TaskSteps<number> {
  const { ctx } = run;
  const { progress } = run.state;
  const predicted = ctx.shape.hasL1
    ? yield* computeProximalDirection(run)
    : yield* computeNewtonDirection(run, certificate);
  // Where these losses are linear, they keep some curvature while steps overshoot.
  if (['huber', 'logistic'].includes(ctx.options.loss.kind)) {
    const hasOvershot = progress.step < (ctx.shape.hasL1 ? 1 : 0.5);
    progress.sigma = Math.min(1, Math.max(1e-6, progress.sigma * (hasOvershot ? 4 : 0.4)));
  }
  progress.spacing = chooseSpacing(run);
  return yield* typeof predicted === 'number' ? backtrack(run, predicted) : searchLine(run);
}

function* takeStep(run: Run, certificate: Certificate): TaskSteps<void> {
  const { ctx, state, point } = run;
  const { progress } = state;
  const hasSettled = shouldDescend(run) ? yield* descend(run) : undefined;
  progress.step = hasSettled === undefined ? yield* takeNewtonStep(run, certificate) : 1;
  progress.decrease = Math.max(0, point.value - run.point.value);
  // On nearly equal columns, the gap of an L1 penalty can stay open long after the objective has settled.
  const negligible = Math.max(
    roundingError,
    estimateSmoothingError(run),
    ctx.shape.hasL1 ? 1e-5 * ctx.options.tol : 0,
  );
  const isIdle =
    progress.decrease <= negligible * point.objective &&
    !(certificate.gap < 0.9 * progress.bestGap);
  progress.idle = isIdle ? progress.idle + 1 : 0;
  progress.bestGap = Math.min(progress.bestGap, certificate.gap);
  const isStuck = isIdle || progress.step === 0;
  if (isStuck) progress.precision = 'f64';
  if (isStuck || isSmoothed(run)) progress.preconditioner = 'none';
  // Nothing is left to gain with these multipliers.
  if (hasSettled) progress.decrease = 0;
  progress.iterations += 1;
  progress.inner += 1;
  // One-vs-rest reports the most iterations of any class, which is what --max-iter limits.
  state.passes =
    ctx.shape.problems > 1 ? Math.max(state.passes, progress.iterations) : state.passes + 1;
}

/** Rounds the weights and records their result. Returns false if they need more iterations after all. */
function* finishProblem(run: Run, { gap }: Certificate, isFinal: boolean): TaskSteps<boolean> {
  const { ctx, state } = run;
  const unrounded = run.point;
  if (ctx.options.keepsMultipliers) yield* keepMultipliers(run);
  const nonzeros = yield* roundWeights(run);
  yield* evaluate(run, 'value');
  const { objective } = run.point;
  const bound = isExactFit(run) ? objective : unrounded.objective - gap;
  const [allowed, cost] = [getAllowedGap(run, objective), objective - unrounded.objective];
  // Rounding moves the rows off their kinks, however well these are met. Only more slack helps then.
  const canImprove = () =>
    !isSmoothed(run) ||
    (cost <= allowed && state.progress.widening === undefined) ||
    widenSlack({ ...run, point: unrounded }, cost);
  if (
    !isFinal &&
    objective - bound > allowed &&
    state.progress.retries < maxRetries &&
    canImprove()
  ) {
    state.progress.retries += 1;
    yield* evaluate(run);
    return false;
  }
  yield* storeWeights(run);
  const [{ rows }, lambda] = [ctx.shape, state.lambdas[state.found.length]!];
  state.found = [
    ...state.found,
    { lambda, objective: objective / rows, gap: Math.max(0, objective - bound) / rows, nonzeros },
  ];
  return true;
}

/** True if the objective no longer falls, and the gap either does not or is already below the cost of rounding. */
function* hasStalled(run: Run, { gap }: Certificate): TaskSteps<boolean> {
  const { idle } = run.state.progress;
  if (idle === 0 || idle >= maxIdle) return idle > 0;
  return !isSmoothed(run) && !run.ctx.shape.hasL1 && gap <= (yield* estimateRoundingCost(run));
}

/** One Newton iteration, or the end of a problem. Returns true after the last. */
function* runPass(run: Run): TaskSteps<boolean> {
  const { ctx, state } = run;
  const { options, shape } = ctx;
  const { progress, passes: iteration, products } = state;
  const certificate = yield* certify(run);
  const { objective } = run.point;
  const scale = options.scale === undefined ? objective : options.scale * shape.rows;
  ctx.report({
    iteration,
    ...(shape.problems > 1 && { class: state.found.length + 1 }),
    products,
    objective: objective / shape.rows,
    gap: certificate.gap / scale || 0,
  });

  const isSolved = certificate.gap <= getTarget(run, objective);
  const isExhausted = progress.iterations >= options.maxIter || ctx.ending;
  const isFinal = isExhausted || (yield* hasStalled(run, certificate));
  if (!isSolved && !isFinal) {
    const hasMoved = shape.hasMultipliers && (yield* updateMultipliers(run));
    yield* takeStep(run, hasMoved ? yield* certify(run) : certificate);
    return false;
  }
  if (!(yield* finishProblem(run, certificate, isFinal))) return false;
  if (isExhausted) state.exhausted += 1;
  // Even a run that is asked to end gives every class its weights.
  if (state.found.length === state.lambdas.length || (shape.problems === 1 && ctx.ending))
    return true;
  if (shape.problems > 1) yield* startProblem(run);
  else {
    state.progress = { ...createProgress(0), decrease: 1e-3 * objective };
    yield* evaluate(run);
  }
  return false;
}

/** `owned`: the number of features in each shard. */
function describePieces(ctx: Driver, owned: readonly number[]): ShardedState | undefined {
  const { width, outputs, isSharded, hasMultipliers, savesStarts } = ctx.shape;
  if (!isSharded && !hasMultipliers) return undefined;
  return describeRowPieces(ctx, {
    ...(isSharded && { shards: (_, p) => savedVectors * (owned[p]! + 1) * width * 8 }),
    ...(hasMultipliers && { multipliers: (rows) => rows * width * 8 + 16 }),
    ...(savesStarts && { starts: (rows) => rows * outputs * 8 }),
  });
}

export const primalProgram = solver.program([], function* (ctx) {
  yield* openRows(ctx);
  yield* sumLabels(ctx);
  const fields = yield* findFields(ctx);
  const owned = yield* vectors.open(ctx);
  const createRun = (state: State): Run => ({ ctx, state, fields, point: {} as Point });
  let run: Run | undefined;
  const { found, passes, exhausted } = yield* walkPasses(ctx, {
    *begin() {
      run = createRun(createState(ctx));
      yield* begin(run);
      return run.state;
    },
    *pass(state: State) {
      if (run === undefined) {
        run = createRun(state);
        if (state.progress.preconditioner === 'factor') yield* restoreFactor(run);
        yield* evaluate(run);
      }
      return yield* runPass(run);
    },
    checkpoint: () => ({
      vectors: savedVectors * vectors.view(ctx).weights.byteLength,
      model: ctx.shape.problems > 1 ? ctx.buffers.model.byteLength : 0,
    }),
    sharded: () => describePieces(ctx, owned),
  });
  yield* vectors.close(ctx);
  shareModel(ctx);
  found.forEach((solution, row) => solutionRecords.write(ctx, solution, row));
  results.write(ctx, { passes, exhausted, wrong: run!.point.wrong, solved: found.length });
});
