// Rows as sums of a few vectors: x ≈ Hᵀ w. Passes over the rows update their codes w, and H is updated between
// passes.
//
//   a pass         a = H x;  w ← lower ½ wᵀ(H Hᵀ)w − aᵀw + penalty;  Σ w wᵀ, Σ x wᵀ
//   the schedule   the same for each column of H, by those sums (Cichocki and Phan 2009, Gillis and Glineur 2012);
//                  or for each vector of a dictionary, of length 1 at most (Mairal et al. 2010)
//
// With the Kullback-Leibler divergence both are multiplicative steps. H is stored by columns, d × width f32. Missing
// numbers are replaced by their approximation, so that a pass never increases the loss of the known numbers (Zhang et
// al. 2006). Non-negative factors are extrapolated between passes: see momentum.ts.
import { walkPasses } from '../../../engine/program/passes.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import { copyDrawnRows, pickDraws, selectDraws, type Draws } from '../../core/solver/draw-rows.ts';
import { describeRowPieces, registerPieces } from '../../core/solver/row-pieces.ts';
import type { TaskSteps, TaskCall } from '../../core/solver/solver.ts';
import { clear } from '../../core/solver/vectors.ts';
import { initializeFactors, makeAtoms, createColumnUpdater } from './columns.ts';
import { isHiddenByRounding } from './convergence.ts';
import { encodeRows, type PassArgs } from './encode.ts';
import { encodingLimits, type FactorizeOptions } from './layout.ts';
import { computeMomentum, extrapolate, type Momentum } from './momentum.ts';
import { solver, viewCodes, type Driver } from './solver.ts';
import { computeSparseLoss } from './sparse-loss.ts';

/** `value`: the objective after the last pass; `fall`: the share by which the pass lowered it. */
type State = {
  pass: number;
  value: number;
  fall: number;
  /** True if the last pass lowered the objective by no more than the `leastGain` threshold, or below `fittedLoss`. */
  isSmall?: boolean;
  /** Passes since the momentum was last restarted. Checkpoints of releases without momentum lack it. */
  streak?: number;
  /** True once the passes compute the loss as the final one does: see convergence.ts. */
  isPrecise?: boolean;
};

/** True if the training should end: the last pass has hardly lowered the objective. */
const hasConverged = ({ fall, isSmall = false }: Omit<State, 'value'>, tol: number) =>
  fall <= tol || isSmall;

/** Records a finished pass in the state. `objective`: the new objective. */
function recordPass(
  state: State,
  objective: number,
  { parts, squares }: Pick<Update, 'parts' | 'squares'>,
  { leastGain, fittedLoss = 0 }: FactorizeOptions,
): void {
  const { value, isPrecise = false } = state;
  // With batches the objective may rise, too.
  const gain = parts > 1 ? Math.abs(value - objective) : Math.max(0, value - objective);
  state.fall = value < Infinity ? gain / Math.max(Math.abs(value), Number.MIN_VALUE) : 1;
  state.isSmall = gain <= (leastGain * squares) / 2 || (isPrecise && objective <= fittedLoss);
  state.value = objective;
  state.pass += 1;
}

/** If a training has stopped only because rounding hides its gains, it goes on with precise passes. */
function raisePrecision(state: State, squares: number, options: FactorizeOptions): void {
  if (state.isPrecise || !hasConverged(state, options.tol)) return;
  if (isHiddenByRounding(state.value, squares, options))
    Object.assign(state, { isPrecise: true, value: Infinity, fall: 1, isSmall: false });
}

/** Registers the codes. Sums x², x, the negative values, the missing values, and the row weights of the missing values. */
const measureData = solver.task(
  'extent',
  { sums: 'sums', length: () => 5, sparse: true },
  (ctx, rows) => {
    registerPieces(ctx, rows.index, viewCodes(ctx, rows));
    rows.scan((chunk) => callKernel(ctx, 'rows_extent', { sums: rows.term }, chunk));
  },
);

/** Computes the squared lengths by which rows are drawn. */
const measureRows = solver.task(
  'sizes',
  { reads: ['unitScales', 'origin'], sums: 'sums', length: () => 1, sparse: true },
  (ctx, { scan, term }) => {
    const { unitScales: s, origin: point, norms, sizes } = ctx.buffers;
    scan((chunk) => {
      const { count, weights } = chunk;
      const row = chunk.row - ctx.data.first;
      callKernel(ctx, 'rows_distances', { s, point, out: chunk.norms }, chunk);
      for (let i = 0; i < count; i++) {
        sizes[row + i] = norms[row + i]!;
        term[0]! += sizes[row + i]! * (weights === 0 ? 1 : ctx.arena.f64[weights / 8 + i]!);
      }
    });
    return { mass: term[0]! };
  },
);

const drawAtoms = solver.task('draw', { narrow: selectDraws }, (ctx, rows, draws: Draws) =>
  copyDrawnRows(ctx, rows, {
    draws,
    values: ctx.buffers.sizes.subarray(rows.first - ctx.data.first),
    into: ctx.buffers.drawn,
  }),
);

/** Only a state with a streak has previous codes. */
function describeCodes(ctx: Driver, { streak }: State) {
  const countBytes = (rows: number) => rows * ctx.shape.width * 4;
  return describeRowPieces(ctx, {
    w: countBytes,
    ...(streak !== undefined && { previousW: countBytes }),
  });
}

/** Computes the rows' codes for the final H, whose penalty is `cost`; reports and returns the objective. */
function* computeFinalCodes(
  ctx: Driver,
  args: Readonly<Record<'pass' | 'cost' | 'squares', number>> & Pick<PassArgs, 'begin' | 'gaps'>,
): TaskSteps<number> {
  const { sums, results } = ctx.buffers;
  const { k, isDivergence, data } = ctx.shape;
  const { cost, gaps: hasMissing, squares } = args;
  let { begin } = args;
  const maxIterations = isDivergence || hasMissing ? encodingLimits.maxIter : 1;
  const tol = Math.max(
    encodingLimits.tol,
    Math.min(ctx.options.tol, encodingLimits.trainedTolerance),
  );
  let [previousObjective, objective] = [Infinity, 0];
  for (let iteration = 0; iteration < maxIterations; iteration++) {
    yield* encodeRows(ctx, { isRepeat: iteration > 0, begin, isFinal: true, gaps: hasMissing });
    begin = undefined;
    const [value = 0, penalty = 0, ...weights] = sums.subarray(0, 2 + k);
    // For the divergence, `value` includes `penalty`. For the squared loss of sparse rows it is 0.
    const isSparse = data.storage === 'csr';
    const loss = isDivergence
      ? value - penalty
      : isSparse
        ? computeSparseLoss(ctx, squares)
        : value;
    objective = loss + penalty + cost;
    results.set([loss, squares, ...weights], 3);
    if (iteration > 0 && previousObjective - objective <= tol * Math.abs(previousObjective)) break;
    previousObjective = objective;
  }
  ctx.report({ iteration: args.pass, objective });
  return objective;
}

/** Chooses the initial H: random rows, the vectors of a model, or random numbers around the mean. */
function* initializeColumns(ctx: Driver, mean: number): TaskSteps<void> {
  const { d, k, width, isDrawn } = ctx.shape;
  const { unitScales, sums, drawn, V } = ctx.buffers;
  unitScales.fill(1);
  if (isDrawn) {
    const partitions = yield* measureRows.byPartition(ctx);
    yield* drawAtoms(
      ctx,
      pickDraws(ctx.prng, { total: sums[0]!, partitions }, { first: 0, count: k }),
    );
    makeAtoms(ctx);
  }
  const from = isDrawn ? drawn.byteOffset : ctx.options.first;
  if (from > 0) ctx.kernels.factor_columns(k, d, unitScales.byteOffset, from, width, V.byteOffset);
  initializeFactors(ctx, mean);
}

/** `constant`: the part of the objective that the passes leave out. `initialCode` needs a prepared H. */
type Update = Readonly<Record<'constant' | 'squares' | 'parts', number>> & {
  readonly H: ReturnType<typeof createColumnUpdater>;
  readonly gaps: boolean;
  readonly isPrecise: boolean;
  readonly initialCode: () => number | undefined;
};

/** Updates the codes of all rows, and returns the objective. */
function* encodeAll(
  ctx: Driver,
  { H, constant, squares, initialCode, gaps, isPrecise }: Update,
  momentum?: Momentum,
): TaskSteps<number> {
  const cost = H.prepare(isPrecise);
  yield* encodeRows(ctx, { begin: initialCode(), isFinal: false, gaps, momentum, isPrecise });
  const [value = 0, penalty = 0] = ctx.buffers.sums;
  if (!isPrecise) return Math.max(0, constant + cost + value);
  return cost + penalty + (ctx.data.storage === 'csr' ? computeSparseLoss(ctx, squares) : value);
}

/** Updates the codes and then H, for each mini-batch of a pass. Returns the objective. */
function* updateInBatches(ctx: Driver, update: Update): TaskSteps<number> {
  const { H, constant, parts, initialCode, gaps } = update;
  const { sums, kept } = ctx.buffers;
  if (update.isPrecise) {
    const objective = yield* encodeAll(ctx, update);
    H.update(sums);
    return objective;
  }
  let objective = constant + H.prepare(false);
  const begin = initialCode();
  for (let part = 0; part < parts; part++) {
    if (part > 0) H.prepare(false);
    yield* encodeRows(ctx, { begin, isFinal: false, gaps, part, parts });
    objective += sums[0]!;
    // The sums of earlier batches decay exponentially.
    if (parts > 1)
      ctx.kernels.f64_xpay(sums.length, 1 - 1 / parts, sums.byteOffset, kept.byteOffset);
    H.update(parts > 1 ? kept : sums);
  }
  return objective;
}

/**
 * Updates the codes and then H, from extrapolated factors. If that gains too little to go on, the momentum restarts with
 * a plain update. So the objective never rises, and only a plain update ends the training. Returns the objective.
 */
function* updateWithMomentum(ctx: Driver, state: State, update: Update): TaskSteps<number> {
  const { V, previousV, sums } = ctx.buffers;
  function* encode(momentum: Momentum): TaskSteps<number> {
    extrapolate(ctx, momentum, {
      length: V.length,
      at: V.byteOffset,
      previous: previousV.byteOffset,
    });
    return yield* encodeAll(ctx, update, momentum);
  }
  let { streak = 0 } = state;
  let objective = yield* encode(computeMomentum(streak));
  const trial = { ...state };
  recordPass(trial, objective, update, ctx.options);
  if (streak > 0 && hasConverged(trial, ctx.options.tol))
    [objective, streak] = [yield* encode('undo'), 0];
  // The first pass leaves arbitrary initial codes, which is no direction to follow.
  state.streak = state.pass > 0 ? streak + 1 : 0;
  update.H.update(sums);
  return objective;
}

/** Writes H, the objective and the state of convergence. */
function writeResults(ctx: Driver, objective: number, state: Omit<State, 'value'>): void {
  const { d, k, width } = ctx.shape;
  const { V, parts, results } = ctx.buffers;
  ctx.kernels.factor_rows(k, d, width, V.byteOffset, parts.byteOffset);
  results.set([objective, state.pass, state.fall]);
  results[k + 5] = hasConverged(state, ctx.options.tol) ? 1 : 0;
}

export const factorizeRows = solver.program(['parts', 'results'], function* (ctx) {
  const { options, data } = ctx;
  const { d, n, isDivergence, hasMomentum } = ctx.shape;
  const { V, previousV, kept, sums, origin } = ctx.buffers;
  const { maxIter, signed, tol } = options;
  clear(ctx, origin);
  yield* measureData(ctx);
  const [squares = 0, sum = 0, negativeCount = 0, missing = 0, absent = 0] = sums;
  const hasMissing = missing > 0;
  // An infinite objective signals invalid data: see `checkObjective` in codes.ts.
  if (negativeCount > 0 && !signed) return writeResults(ctx, -Infinity, { pass: 0, fall: 0 });
  if (hasMissing && !isDivergence && data.storage === 'csr')
    return writeResults(ctx, Infinity, { pass: 0, fall: 0 });

  const totalWeight = data.weights?.total ?? n;
  const mean = Math.max(sum / (totalWeight * d - absent || 1), 1e-30);
  const H = createColumnUpdater(ctx);
  const constant = isDivergence || hasMissing ? 0 : squares / 2;
  const parts = Math.ceil(n / (options.batchSize || n));
  // Multiplicative steps and the imputation of missing values cannot start from w = 0.
  const needsPositiveStart = isDivergence || hasMissing || options.solver === 'multiplicative';
  /** Initial value of every w, or undefined to keep the results of earlier passes. */
  const initialCodeForPass = (pass: number) =>
    pass > 0 ? undefined : needsPositiveStart ? H.initialCode(mean) : 0;

  const end = yield* walkPasses<FactorizeOptions, TaskCall, unknown, State>(ctx, {
    *begin() {
      yield* initializeColumns(ctx, mean);
      if (parts > 1) clear(ctx, kept);
      return { pass: 0, value: Infinity, fall: 1 };
    },
    *pass(state) {
      const { pass } = state;
      raisePrecision(state, squares, options);
      if (pass >= maxIter || hasConverged(state, tol) || ctx.ending) return true;
      const update = {
        H,
        constant,
        squares,
        parts,
        gaps: hasMissing,
        isPrecise: state.isPrecise === true,
        initialCode: () => initialCodeForPass(pass),
      };
      const objective = yield* hasMomentum
        ? updateWithMomentum(ctx, state, update)
        : updateInBatches(ctx, update);
      recordPass(state, objective, update, options);
      ctx.report({ iteration: state.pass, objective });
      return false;
    },
    checkpoint: () => ({
      V: V.byteLength,
      previousV: previousV.byteLength,
      kept: parts > 1 ? kept.byteLength : 0,
    }),
    sharded: (state) => describeCodes(ctx, state),
  });

  const cost = H.prepare(true);
  const args = {
    pass: end.pass,
    cost,
    begin: initialCodeForPass(end.pass),
    gaps: hasMissing,
    squares,
  };
  return writeResults(ctx, yield* computeFinalCodes(ctx, args), end);
});
