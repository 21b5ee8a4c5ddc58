// Rows as sums of a few vectors: x ≈ Hᵀ w. Passes over the rows update their codes w, and H is updated between
// passes.
//
//   a pass         a = H x;  w ← lower ½ wᵀ(H Hᵀ)w − aᵀw + penalty;  Σ w wᵀ, Σ x wᵀ
//   the schedule   the same for each column of H, by those sums (Cichocki and Phan 2009, Gillis and Glineur 2012);
//                  or for each vector of a dictionary, of length 1 at most (Mairal et al. 2010)
//
// With the Kullback-Leibler divergence both are multiplicative steps. H is stored by columns, d × width f32. Missing
// numbers are replaced by their approximation, so that a pass never increases the loss of the known numbers (Zhang et
// al. 2006).
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import { scaleWorkBytes } from '../../core/work-sizes.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import type { ScheduleContext } from '../../../engine/program/program.ts';
import type { StepState } from '../../../engine/program/steps.ts';
import { mapRows, type AllRows, type MapCall } from '../../core/parallel/map-rows.ts';
import type { ScheduleSteps } from '../../core/parallel/phases.ts';
import { unpackBytes } from '../../core/parallel/rows.ts';
import { forEachRowBlock, factorBytes, productBytes } from '../products.ts';
import { initializeFactors, makeAtoms, createColumnUpdater } from './columns.ts';
import {
  countSumCells,
  encodingLimits,
  computeFactorizeShape,
  locateSums,
  type FactorizeOptions,
} from './layout.ts';
import { sumWeightedSquares, updateCodes, solveDivergence } from './encode.ts';
import { addSparseLossSums, computeSparseLoss } from './sparse-loss.ts';
import { call } from '../../core/parallel/call.ts';

type PassArgs = {
  /** Initial value of every w. If undefined, w continues from the previous pass. */
  readonly begin: number | undefined;
  readonly isFinal: boolean;
  /** True if the data has missing values. */
  readonly gaps: boolean;
  /** Index of the mini-batch that this call processes, out of `parts`. */
  readonly part?: number;
  readonly parts?: number;
};

/** `value`: the objective after the last pass; `fall`: the share by which the pass lowered it. */
type State = {
  pass: number;
  value: number;
  fall: number;
  /** True if the last pass lowered the objective by no more than the `leastGain` threshold. */
  isSmall?: boolean;
  /** The value of the option `leastGain` when the run began. Checkpoints of version 0.1.0 lack it. */
  readonly leastGain?: number;
};

/** True if the training should end: the last pass has hardly lowered the objective. */
const hasConverged = ({ fall, isSmall = false }: Omit<State, 'value'>, tolerance: number) =>
  fall <= tolerance || isSmall;

/** Records a finished pass in the state. `objective`: the new objective. */
function recordPass(
  state: State,
  objective: number,
  { parts, squares }: Readonly<Record<'parts' | 'squares', number>>,
): void {
  const { pass, value, leastGain = 0 } = state;
  // With batches the objective may rise, too.
  const gain = parts > 1 ? Math.abs(value - objective) : Math.max(0, value - objective);
  state.fall = pass > 0 ? gain / Math.max(Math.abs(value), Number.MIN_VALUE) : 1;
  state.isSmall = gain <= (leastGain * squares) / 2;
  state.value = objective;
  state.pass += 1;
}

type Ctx = ScheduleContext<FactorizeOptions, StepState<MapCall, void>>;

type Maps = { update(ctx: never, rows: never, pass: PassArgs): void };

/** Computes Σ x², Σ x, and the counts of negative and missing values. `absent`: the row-weighted missing count. */
function* computeDataStats(
  ctx: Ctx,
  rows: AllRows<{ extent(ctx: never, rows: never): void }>,
  columns: number,
) {
  const { f32, f64 } = ctx.arena;
  const origin = ctx.buffer('origin');
  f32.fill(0, origin / 4, origin / 4 + columns + 4);
  ctx.share('origin', 0, (columns + 4) * 4);
  const extent = yield* rows.map('extent', 5);
  const stats = f64.slice(extent / 8, extent / 8 + 5);
  const [squares = 0, sum = 0, negativeCount = 0, missing = 0, absent = 0] = stats;
  return { squares, sum, below: negativeCount, missing, absent };
}

/** Computes the rows' codes for the final H, whose penalty is `cost`; reports and returns the objective. */
function* computeFinalCodes(
  ctx: Ctx,
  rows: AllRows<Maps>,
  shape: ReturnType<typeof computeFactorizeShape>,
  args: Readonly<Record<'pass' | 'cost' | 'squares', number>> & Pick<PassArgs, 'begin' | 'gaps'>,
): ScheduleSteps<MapCall, void, number> {
  const { f64 } = ctx.arena;
  const { k, isDivergence, data } = shape;
  const { cost, gaps: hasMissing, squares } = args;
  let { begin } = args;
  const maxIterations = isDivergence || hasMissing ? encodingLimits.passes : 1;
  let [previousObjective, objective] = [Infinity, 0];
  for (let iteration = 0; iteration < maxIterations; iteration++) {
    const sums = yield* rows.map('update', countSumCells(shape), {
      begin,
      isFinal: true,
      gaps: hasMissing,
    });
    begin = undefined;
    const [value = 0, penalty = 0, ...weights] = f64.slice(sums / 8, sums / 8 + 2 + k);
    // For the divergence, `value` includes `penalty`. For the squared loss of sparse rows it is 0.
    const isSparse = data.storage === 'csr';
    const loss = isDivergence
      ? value - penalty
      : isSparse
        ? computeSparseLoss(ctx, shape, { sums, squares })
        : value;
    objective = loss + penalty + cost;
    f64.set([loss, squares, ...weights], ctx.buffer('results') / 8 + 3);
    if (
      iteration > 0 &&
      previousObjective - objective <= encodingLimits.tolerance * Math.abs(previousObjective)
    )
      break;
    previousObjective = objective;
  }
  ctx.report({ pass: args.pass, objective });
  return objective;
}

/** Chooses the initial H: random rows, the vectors of a model, or random numbers around the mean. */
function* initializeColumns(
  ctx: Ctx,
  rows: AllRows<{ sizes(ctx: never, rows: never): void }>,
  shape: ReturnType<typeof computeFactorizeShape>,
  mean: number,
): ScheduleSteps<MapCall, void, void> {
  const { d, k, width, isDrawn } = shape;
  const unit = ctx.buffer('products');
  ctx.arena.f32.fill(1, unit / 4, unit / 4 + d);
  if (isDrawn) {
    ctx.share('products', 0, d * 4);
    yield* rows.map('sizes', 1);
    yield* rows.draw(k, { weights: 'sizes', buffer: 'drawn', to: 0 });
    makeAtoms(ctx, shape, ctx.buffer('drawn'));
  }
  const from = isDrawn ? ctx.buffer('drawn') : ctx.options.first;
  if (from > 0) ctx.kernels.factor_columns(k, d, unit, from, width, ctx.buffer('V'));
  initializeFactors(ctx, shape, mean);
}

/** Updates the codes and then H, for each mini-batch of a pass. Returns the objective. */
function* updateFactors(
  ctx: Ctx,
  rows: AllRows<Maps>,
  H: ReturnType<typeof createColumnUpdater>,
  args: Readonly<Record<'base' | 'cells' | 'parts' | 'runningSums', number>> &
    Pick<PassArgs, 'begin' | 'gaps'>,
): ScheduleSteps<MapCall, void, number> {
  const { kernels } = ctx;
  const { f64 } = ctx.arena;
  const { cells, parts, runningSums, begin, gaps } = args;
  let objective = args.base;
  for (let part = 0; part < parts; part++) {
    if (part > 0) H.publish(false);
    const sums = yield* rows.map('update', cells, { begin, isFinal: false, gaps, part, parts });
    objective += f64[sums / 8]!;
    // The sums of earlier batches decay exponentially.
    if (parts > 1) kernels.f64_xpay(cells, 1 - 1 / parts, sums, runningSums);
    H.update(parts > 1 ? runningSums : sums);
  }
  return objective;
}

/** Returns a function that writes and shares H, the objective and the state of convergence. */
function createResultWriter(ctx: Ctx, { d, k, width }: ReturnType<typeof computeFactorizeShape>) {
  const { kernels } = ctx;
  const { f64 } = ctx.arena;
  const { tolerance } = ctx.options;
  return (objective: number, state: Omit<State, 'value'>) => {
    kernels.factor_rows(k, d, width, ctx.buffer('V'), ctx.buffer('parts'));
    const results = ctx.buffer('results') / 8;
    f64.set([objective, state.pass, state.fall], results);
    f64[results + k + 5] = hasConverged(state, tolerance) ? 1 : 0;
    ctx.share('parts', 0, k * d * 4);
    ctx.share('results', 0, (k + 6) * 8);
  };
}

export const factorizeRows = mapRows({
  name: 'factorize-rows',
  shape: computeFactorizeShape,
  perRow: ({ width, isDrawn }) => ({ w: width * 4, ...(isDrawn ? { norms: 8, sizes: 4 } : {}) }),
  buffers: ({ d, k, width, isDrawn, data }) => ({
    ...factorBytes(data, width),
    gram: width * width * 4,
    across: factorBytes(data, width).panels + 64 * width,
    origin: (d + 4) * 4,
    totals: width * 4,
    ones: (d + width) * 8,
    products: d * width * 4,
    own: Math.max(width * width * 12, scaleWorkBytes(width)),
    parts: k * d * 4,
    results: (k + 6) * 8,
    kept: countSumCells({ d, width }) * 8,
    drawn: isDrawn ? k * d * 4 : 0,
  }),
  sums: ({ d, width }) => countSumCells({ d, width }),
  work: ({ data, width, coding }) =>
    width * 8 +
    coding +
    Math.max(productBytes(data, width), unpackBytes(data as Samples, width * 4)),
  maps: {
    extent(ctx, { each, sums, work }) {
      each({}, ([storage, count, directory, d, scale], _, weights) =>
        call(ctx, 'rows_extent', { storage, count, directory, d, scale, weights, sums, work }),
      );
    },
    /** Computes sampling weights of the rows, by their lengths. */
    sizes(ctx, { each, sums, work }) {
      const { arena } = ctx;
      const [ones, zeros] = [ctx.buffer('products'), ctx.buffer('origin')];
      each({}, ([storage, count, directory, d, scale], at, weights) => {
        call(ctx, 'rows_distances', {
          storage,
          count,
          directory,
          d,
          scale,
          s: ones,
          point: zeros,
          out: at('norms'),
          work,
        });
        for (let i = 0; i < count; i++) {
          const size = Math.fround(arena.f64[at('norms') / 8 + i]!);
          arena.f32[at('sizes') / 4 + i] = size;
          arena.f64[sums / 8]! += weights === 0 ? size : size * arena.f64[weights / 8 + i]!;
        }
      });
    },
    /** Sends the rows' codes to the scheduler. */
    gather(ctx, { at, count }) {
      const rowBytes = ctx.shape.width * 4;
      ctx.share('w', at('w') - ctx.buffer('w'), count * rowBytes);
    },
    update(ctx, { each, sums, work }, { begin, isFinal, gaps: hasMissing, ...which }: PassArgs) {
      const { arena, kernels, options, shape } = ctx;
      const { d, k, width, isDivergence, coding, data } = shape;
      const { l1, l2 } = options;
      const [V, panels] = [ctx.buffer('V'), ctx.buffer('panels')];
      const { sizes, moments, products } = locateSums(sums, width);
      const add = (value: number) => (arena.f64[sums / 8]! += value);
      const penalize = (count: number, weights: number, w: number) =>
        (arena.f64[sums / 8 + 1]! += kernels.codes_penalty(count, width, l1, l2, weights, w));
      /** Writes the codes times their row weights to z, and adds them to `sizes`. */
      const applyWeights = (count: number, weights: number, w: number, z: number) => {
        arena.f32.fill(0, work / 4, work / 4 + width);
        arena.copy(z, w, count * width * 4);
        kernels.rows_shift(count, width, work, weights, z, sizes);
        return z;
      };
      const productWork = work + width * 8 + coding;
      const blockOptions = {
        width,
        work: productWork,
        origin: ctx.buffer('origin'),
        sums: products,
      };
      each(which, (rows, at, rowWeights) => {
        const codeRows = at('w');
        if (begin !== undefined) arena.f32.fill(0, codeRows / 4, codeRows / 4 + rows[1] * width);
        for (let i = 0; i < rows[1] && begin !== undefined && begin > 0; i++) {
          arena.f32.fill(begin, codeRows / 4 + i * width, codeRows / 4 + i * width + k);
        }
        if (isDivergence) {
          const codes = {
            W: codeRows,
            steps: isFinal ? encodingLimits.steps : 1,
            weights: rowWeights,
          };
          add(solveDivergence(ctx, rows, { ...codes, N: products, sizes, work }));
          penalize(rows[1], rowWeights, codeRows);
          return;
        }
        forEachRowBlock(ctx, rows, blockOptions, (block) => {
          const { first, count, x, z } = block;
          const w = codeRows + first * width * 4;
          const weights = rowWeights === 0 ? 0 : rowWeights + first * 8;
          if (hasMissing) {
            kernels.rows_complete(count, d, x, width, w, V);
            if (!isFinal)
              add(sumWeightedSquares(ctx, { count, length: align(d, 4), x, weights }) / 2);
          }
          block.multiply({ V, panels });
          const value = updateCodes(ctx, { count, weights, z, w, work }, isFinal);
          if (!isFinal) {
            add(value);
            kernels.codes_gram(count, k, width, weights, w, moments);
            block.addTransposedProduct(weights === 0 ? w : applyWeights(count, weights, w, z));
            return;
          }
          applyWeights(count, weights, w, z);
          penalize(count, weights, w);
          if (data.storage === 'csr') return addSparseLossSums(ctx, block, { w, weights, moments });
          // Computes the residuals directly, which avoids cancellation when they are small.
          arena.copy(z, w, count * width * 4);
          kernels.f32_scale(count * width, -1, z);
          block.add(ctx.buffer('across'));
          add(sumWeightedSquares(ctx, { count, length: align(d, 4), x, weights }) / 2);
        });
      });
    },
  },
  *steps(ctx, rows, shape) {
    const { arena, options } = ctx;
    const { f64 } = arena;
    const { d, n, width, isDivergence, data } = shape;
    const { passes, signed, solver, tolerance, leastGain } = options;
    const {
      squares,
      sum,
      below: negativeCount,
      missing,
      absent,
    } = yield* computeDataStats(ctx, rows, d);
    const hasMissing = missing > 0;
    const writeResults = createResultWriter(ctx, shape);
    // An infinite objective signals invalid data: see `checkObjective` in codes.ts.
    if (negativeCount > 0 && !signed) return writeResults(-Infinity, { pass: 0, fall: 0 });
    if (hasMissing && !isDivergence && data.storage === 'csr')
      return writeResults(Infinity, { pass: 0, fall: 0 });

    const totalWeight = (ctx.data as Samples).weights?.total ?? n;
    const mean = Math.max(sum / Math.max(1, totalWeight * d - absent), 1e-30);
    const H = createColumnUpdater(ctx, shape, { hasMissing, broadcast: rows.broadcast });
    const constant = isDivergence || hasMissing ? 0 : squares / 2;
    const cells = countSumCells(shape);
    const parts = Math.ceil(n / (options.batchSize || n));
    const runningSums = ctx.buffer('kept');
    // Multiplicative steps and the imputation of missing values cannot start from w = 0.
    const needsPositiveStart = isDivergence || hasMissing || solver === 'multiplicative';
    /** Initial value of every w, or undefined to keep the results of earlier passes. */
    const initialCodeForPass = (pass: number) =>
      pass > 0 ? undefined : needsPositiveStart ? H.initialCode(mean) : 0;

    const end = yield* walkPasses<FactorizeOptions, MapCall, void, State>(ctx, {
      *begin() {
        yield* initializeColumns(ctx, rows, shape, mean);
        f64.fill(0, runningSums / 8, runningSums / 8 + cells);
        return { pass: 0, value: Infinity, fall: 1, leastGain };
      },
      *pass(state) {
        const { pass } = state;
        if (pass >= passes || hasConverged(state, tolerance) || ctx.ending) return true;
        const base = constant + H.publish(false);
        const begin = initialCodeForPass(pass);
        const batches = { base, cells, parts, runningSums, begin, gaps: hasMissing };
        const objective = yield* updateFactors(ctx, rows, H, batches);
        recordPass(state, objective, { parts, squares });
        ctx.report({ pass: state.pass, objective });
        return false;
      },
      keeps: () => ({ V: d * width * 4, w: n * width * 4, kept: parts > 1 ? cells * 8 : 0 }),
      gather: () => rows.map('gather', 0),
    });

    const cost = H.publish(true);
    const args = {
      pass: end.pass,
      cost,
      begin: initialCodeForPass(end.pass),
      gaps: hasMissing,
      squares,
    };
    return writeResults(yield* computeFinalCodes(ctx, rows, shape, args), end);
  },
});
