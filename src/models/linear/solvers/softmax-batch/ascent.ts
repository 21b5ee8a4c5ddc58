// mlr by dual coordinate ascent, the scheduler's side.
//
//   pass:   some rounds; in each, each of P replicas ascends the dual of its share of the round's rows
//           on its own copy of W, in an order that is new each pass; W ← W + (1/σ) Σ_p ΔW_p with
//           subproblems made σ times as curved (CoCoA+, Ma et al. 2015: σ = P is safe; 0.625 P is
//           enough when copies are merged often, and is raised to P if the gap does not fall)
//   certificate, once the gap estimated during the pass is small enough: correct the duals to be feasible, rebuild the
//           weights from them, and measure the gap in f64 (assembly/models/softmax-certificate.ts)
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { splitRange } from '../../../../base/ranges.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import { ranges } from '../../../../engine/scheduler/rotation.ts';
import { drawOrder } from '../../../core/parallel/orders.ts';
import {
  batchShape,
  cell,
  writeResults,
  runOnPartitions,
  type MlrBatchOptions,
  type MlrBatchWork,
  type Phases,
  type RoundPlan,
  type Scheduler,
} from './layout.ts';
import { sumCell } from '../../shared/sums.ts';
import { solveSoftmaxSystem } from '../../shared/solve.ts';

/** Solves (Σ diag α − ααᵀ) t = Σ (α − e_y) for the correction t that makes the duals feasible (Σ α = Σ e_y). */
function planCorrection(ctx: Scheduler): void {
  const { arena, options, partitions } = ctx;
  const { classes: K, rowBytes } = batchShape(ctx);
  const at = ctx.buffer('correction') / 4;
  const out = arena.f32.subarray(at, at + rowBytes / 4).fill(0);
  ctx.share('correction', 0, rowBytes);
  if (!options.intercept) return;
  const parts = Array.from({ length: partitions }, (_, p) => {
    const at = ctx.buffer('balance') / 8 + p * (K + K * K);
    return arena.f64.subarray(at, at + K + K * K);
  });
  out.set(solveSoftmaxSystem(K, parts));
}

/** Copies the weights from the tables to `out`, undoes the centring and adds the intercept row; returns ‖W‖². */
function writeOut(ctx: Scheduler, out: number, currentBias: Float64Array): number {
  const { arena, kernels, options } = ctx;
  const { features, rowBytes } = batchShape(ctx);
  const weights = ctx.table('weights').at;
  const bytes = features * rowBytes;
  arena.copy(out, weights, bytes);
  const meanDot = ctx.buffer('outBias');
  arena.wipe(meanDot, 2 * rowBytes);
  const centre = ctx.table('state').at + rowBytes;
  kernels.mlr_dual_uncentre(features, rowBytes, ctx.buffer('mean'), centre, out, meanDot);
  const bias = arena.f32.subarray((out + bytes) / 4, (out + bytes + rowBytes) / 4).fill(0);
  if (options.intercept)
    currentBias.forEach((b, k) => (bias[k] = b - (arena.f64[meanDot / 8 + k] ?? 0)));
  return kernels.f32_sum_squares((features * rowBytes) / 4, out);
}

/** Bounds the effect of infeasible duals on the gap: ‖Σ (α − e_y)‖₁ / n, times the largest intercept. */
function boundImbalance(ctx: Scheduler): number {
  const { arena, options, partitions } = ctx;
  const { classes: K, rowBytes, features } = batchShape(ctx);
  if (!options.intercept) return 0;
  const { rows: n } = ctx.data as Samples;
  const intercepts = (ctx.buffer('out') + features * rowBytes) / 4;
  let totalImbalance = 0;
  let largest = 0;
  for (let k = 0; k < K; k++) {
    let sum = 0;
    for (let p = 0; p < partitions; p++) {
      sum += arena.f64[ctx.buffer('balance') / 8 + p * (K + K * K) + k] ?? 0;
    }
    totalImbalance += Math.abs(sum);
    largest = Math.max(largest, Math.abs(arena.f32[intercepts + k] ?? 0));
  }
  return (totalImbalance / n) * largest;
}

/** Makes the duals feasible and rebuilds the weights in the tables from them. */
function* makeFeasible(ctx: Scheduler): Phases<void> {
  const { rowBytes, features } = batchShape(ctx);
  yield* runOnPartitions(ctx, { kind: 'balance' });
  planCorrection(ctx);
  const weights = ctx.table('weights').at;
  const shared = ctx.table('state').at;
  ctx.arena.wipe(weights, features * rowBytes);
  ctx.arena.u8.fill(0, shared + rowBytes, shared + 3 * rowBytes);
  yield* runOnPartitions(ctx, { kind: 'rebuild' });
}

/** Rebuilds the weights from the duals into `out`. True if the gap is small enough. `bias`: centred intercepts. */
function* certifyDuals(ctx: Scheduler, bias: Float64Array, passes: number): Phases<boolean> {
  yield* makeFeasible(ctx);
  const squares = writeOut(ctx, ctx.buffer('out'), bias);
  yield* runOnPartitions(ctx, { kind: 'score' });
  const { rows: n } = ctx.data as Samples;
  const objective = sumCell(ctx, cell.scoreLoss) / n + (ctx.options.lambda / 2) * squares;
  const gap = sumCell(ctx, cell.scoreGap) / n + boundImbalance(ctx);
  return writeResults(ctx, { objective, gap, passes, wrong: sumCell(ctx, cell.scoreWrong) });
}

/** One round over the replicas, which are divided among the workers. */
function* runOnReplicas(ctx: Scheduler, plan: RoundPlan): Phases<void> {
  const { lanes } = ctx.options;
  const assignments = ranges(lanes, Math.min(ctx.workers, lanes));
  yield assignments.map((range) => ({ kind: 'round', ...plan, ...range }));
}

/**
 * Number of rounds in a pass. Copies that merge often need a smaller σ (0.625 P, measured; stable above P/2),
 * but a round must outweigh its synchronization: it should take a good fraction of a millisecond, and several times
 * as long as copying the weights. A replica's share of a round is at most an eighth of all rows.
 */
function countRounds(ctx: Scheduler): number {
  const { lanes } = ctx.options;
  if (lanes === 1) return 1;
  const { features, rowBytes } = batchShape(ctx);
  const { rows: n, storage, nonzeros, columns } = ctx.data as Samples;
  const entries = storage === 'csr' ? nonzeros / n : columns / 2;
  const rowUnits = ((entries + 16) * rowBytes) / 4;
  const minRows = Math.max(4e6 / rowUnits, (3 * features * rowBytes) / rowUnits);
  const rows = Math.min(Math.ceil(n / 8), Math.ceil(minRows));
  return Math.max(1, Math.round(n / (lanes * rows)));
}

/** State of an ascent between two passes, besides weights and duals. */
type State = {
  pass: number;
  /** Centre that each intercept is pulled towards, and the multiplier that moves it. */
  readonly centre: Float64Array;
  readonly multiplier: Float64Array;
  sigma: number;
  /** The smallest gap estimate of any pass so far. */
  least: number;
  certifyAfter: number;
};

/** M = ‖x̄‖². boost = B², where B is the value of the constant feature that stands for the intercept. */
type Terms = { readonly M: number; readonly boost: number };

/** Runs all rounds of a pass; returns the resulting intercepts. */
function* ascendOnce(ctx: Scheduler, { M, boost }: Terms, state: State): Phases<Float64Array> {
  const { centre, multiplier, sigma } = state;
  const { rows: n } = ctx.data as Samples;
  const shared = ctx.table('state').at / 4;
  const bias = ctx.arena.f32.subarray(shared, shared + centre.length);
  bias.set(centre.map((value, k) => value + boost * multiplier[k]!));
  const started = bias.slice();
  const order = drawOrder(ctx.prng, n);
  const rounds = countRounds(ctx);
  for (let round = 0; round < rounds; round++) {
    const { first: from, last: to } = splitRange(n, rounds, round);
    yield* runOnReplicas(ctx, { ...order, from, to, sigma, M, boost });
  }
  const reached = Float64Array.from(bias);
  for (let k = 0; boost > 0 && k < centre.length; k++) {
    multiplier[k]! += (reached[k]! - started[k]!) / boost;
    centre[k]! += boost * multiplier[k]!;
  }
  return reached;
}

/** Carries out one pass, and the certificate if it is due; returns true after the last pass. */
function* runPass(ctx: Scheduler, terms: Terms, state: State): Phases<boolean> {
  const { options } = ctx;
  const { lanes } = options;
  const { rows: n } = ctx.data as Samples;
  const reached = yield* ascendOnce(ctx, terms, state);
  const gapEstimate = sumCell(ctx, cell.gap) / n;
  const loss = sumCell(ctx, cell.loss) / n;
  // If conflicts between partitions keep the gap from falling, σ returns to the safe value P.
  if (gapEstimate > 0.98 * state.least) state.sigma = Math.min(lanes, 1.25 * state.sigma);
  state.least = Math.min(state.least, gapEstimate);
  const passNumber = state.pass++;
  const last = passNumber === options.passes || ctx.ending;
  if (!last && (gapEstimate > options.tolerance * loss || passNumber < state.certifyAfter)) {
    ctx.report({ pass: passNumber, loss, gapMet: gapEstimate / loss });
    return false;
  }
  state.certifyAfter = passNumber + 2;
  return (yield* certifyDuals(ctx, reached, passNumber)) || last;
}

/** Ascends from α = e_y; M = ‖x̄‖², meanNorm = the rows' mean ‖x − x̄‖². */
export function* ascend(ctx: Scheduler, M: number, meanNorm: number): Phases<void> {
  const { lanes, intercept } = ctx.options;
  const { classes: K, features, rowBytes } = batchShape(ctx);
  const { rows: n } = ctx.data as Samples;
  // The factor 0.09 is not critical: in measurements, values a few times larger or smaller were also fast.
  const boost = intercept ? 0.09 * meanNorm || 1 : 0;
  yield* walkPasses<MlrBatchOptions, MlrBatchWork, void, State>(ctx, {
    // oxlint-disable-next-line require-yield
    *begin() {
      const [centre, multiplier] = [new Float64Array(K), new Float64Array(K)];
      const sigma = lanes === 1 ? 1 : 0.625 * lanes;
      return { pass: 1, centre, multiplier, sigma, least: Infinity, certifyAfter: 0 };
    },
    pass: (state) => runPass(ctx, { M, boost }, state),
    keeps: () => ({
      weights: features * rowBytes,
      state: 3 * rowBytes,
      alpha: n * rowBytes,
      negEntropy: n * 4,
    }),
  });
}
