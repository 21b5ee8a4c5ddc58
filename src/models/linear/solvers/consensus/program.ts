// Parallel dual ascent that needs few all-reduces: for squared margin losses and the softmax on large sparse data.
//
//   primal   Σ_i φ_i(x_i·w + b) + l2/2 ‖w‖²           the duals β imply the weights u = (1/l2) Σ β_i x_i
//   round    each partition (a replica) ascends over some of its rows ── all-reduce Σ Δβ x ── every host merges
//
// CoCoA+ (Ma et al. 2015) divides the steps of N replicas by N, and so needs more passes than one replica. Here the
// replicas take full steps, and the weights are decoupled from the duals, as in consensus ADMM (Boyd et al. 2011): w
// moves a fraction θ_j of the way to u, with momentum (assembly/linear/consensus.ts). All replicas correct the same error
// in a frequent column, so θ_j = 1/N averages them. They hardly meet in a rare column, so θ_j = 1 adds them up.
//
//   gap = Σ_i gap_i(β_i, w) + l2/2 ‖w − u‖² + |Σ β_i|           the last two terms are the "coupling"
//
// The last term covers Σ β ≠ 0, for intercepts within 1 of their optimum (regression: within the typical error). θ_j is an
// estimate that ignores correlated columns. If the gap rises, θ_j is lowered towards the safe 1/N. If the gap stalls, the
// caller takes another solver.
//
// One-vs-rest classes are independent. If their joint vectors would be too large, groups of them are trained in stages.
//
// The replicas must see similar rows. For a margin loss on one host each draws from all rows. Otherwise a replica has the
// rows of its partition, so files that are sorted by label are shuffled (row-order.ts). Sums follow the reduction tree:
// results are bit-identical on any number of threads, and on any number of several hosts.
import { findPartIndex } from '../../../../base/ranges.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import { defineProgram, type ScheduleContext } from '../../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../../engine/program/steps.ts';
import type { ScheduleSteps } from '../../../core/parallel/phases.ts';
import { chooseInterceptScale } from '../../shared/replicas.ts';
import {
  consensusProgramName,
  countDualBytes,
  dualsPieceName,
  getShape,
  listConsensusBuffers,
  listStateVectors,
  results,
  type ConsensusOptions,
  type Merge,
  type Reply,
  type Work,
} from './layout.ts';
import type { WorkerState } from './replica.ts';
import { pushConsensus, startWorker } from './worker.ts';

type Scheduler = ScheduleContext<ConsensusOptions, StepState<Work, Reply>>;
type Phases<T> = ScheduleSteps<Work, Reply, T>;

/** Sums over the stages that have ended. `value` is n times the objective; `gap` is absolute. */
type Totals = Readonly<Record<'stages' | 'passes' | 'value' | 'gap' | 'wrong', number>>;
const noTotals: Totals = { stages: 0, passes: 0, value: 0, gap: 0, wrong: 0 };

/** State between two passes, besides the vectors and the duals. */
type State = {
  finished?: Totals;
  /** Passes of the current stage. */
  passes: number;
  /** True if the run began on a single host. */
  readonly isMixed: boolean;
  readonly isShuffled: boolean;
  readonly rounds: number;
  /** B²: the intercept is a feature of value B, with the step `minStep`. */
  readonly interceptScale: number;
  /** Factor on B², until the duals hold the gap up: see `boostIntercepts`. */
  boost?: number;
  /** True once a measurement has found the rows' gaps above the coupling. */
  hasLagged?: boolean;
  /** k₀, minStep, k and μ of assembly/linear/consensus.ts. */
  readonly initialDamping: number;
  minStep: number;
  damping: number;
  momentum: number;
  /** Factor on all steps. It takes the place of `minStep` for a softmax. */
  stepScale?: number;
  /** Σ of the rows' gaps during the last pass. */
  rowGaps: number;
  /** Gap estimates of the first pass and of the last one. */
  firstGap: number;
  lastGap: number;
  /** Number of passes that hardly lowered the gap, less those since then that did. */
  slowPasses: number;
};

/** Measured on text and click data. */
const tuning = {
  /** `damping` is k₀ · l2 · rounds. Text can diverge at a third of it; larger values slow down the rare columns. */
  softmax: { damping: 3, momentum: 0.6 },
  margin: { damping: 7, momentum: 0.4 },
  /** `minStep` doubles after a pass whose coupling term exceeds the rows' gaps by this factor (residual balancing). */
  maxCouplingRatio: 3,
  /** Factor on k after a pass that raised the gap, and divisor of `minStep` down to `shortestStep`. */
  backoff: 4,
  shortestStep: 0.005,
  /** Below this `stepScale` the rare columns stall. */
  minStepScale: 0.25,
  /** A pass is slow if it leaves this fraction of the gap. */
  slowRatio: 0.93,
  maxSlowPasses: 5,
  /** Beyond this multiple of the first gap, rounding errors would remain in u. */
  maxGrowth: 100,
} as const;

const assignToAll = (ctx: Scheduler, work: Work) => Array.from({ length: ctx.workers }, () => work);

const sumLists = (lists: Reply): readonly number[] =>
  lists.reduce((sums, terms) => terms.map((x, i) => x + (sums[i] ?? 0)), []);

/** Runs a phase on all workers; returns the sums of their replies. */
function* runPhase(ctx: Scheduler, work: Work): Phases<readonly number[]> {
  return sumLists((yield assignToAll(ctx, work)).flat());
}

const computePenalty = (ctx: Scheduler): number => ctx.options.lambda * getShape(ctx).n;

/**
 * Rounds of a pass. Each costs time in proportion to the columns, so data with many entries per column gets more.
 * `strength`: l2 over the rows' mean ‖x‖². Under a weak penalty, many replicas of a margin loss need about as many rounds
 * in all, however these are divided into passes. Under a strong one, more than four rounds save a softmax no pass.
 */
function countRounds(ctx: Scheduler, strength: number): number {
  const { data, d } = getShape(ctx);
  const isSoftmax = ctx.options.loss === 'softmax';
  const min = !isSoftmax && strength < 0.1 && ctx.partitions > 4 ? 4 : 2;
  const max = isSoftmax && strength > 5 ? 4 : 6;
  return Math.max(min, Math.min(max, Math.round(Math.sqrt(data.nonzeros / d) / 7)));
}

/**
 * Factor on a softmax's B². Under a strong penalty the duals converge within a few passes, and |Σ β| would be the slowest
 * part of the gap. Under a weak one, longer steps of the intercepts would slow the duals down.
 */
const boostIntercepts = (strength: number): number => Math.max(1, Math.min(4, 0.4 * strength));

/**
 * Frequent columns take shorter local steps, the more so the weaker the penalty is. That leaves longer steps to the duals.
 * The softmax kernel has one step for all columns. `meanNorm`: the rows' mean ‖x‖².
 */
function createState(ctx: Scheduler, meanNorm: number): State {
  const { loss, intercept } = ctx.options;
  const { damping, momentum } = loss === 'softmax' ? tuning.softmax : tuning.margin;
  const l2 = computePenalty(ctx);
  const boost = loss === 'softmax' ? boostIntercepts(l2 / meanNorm) : 1;
  const rounds = countRounds(ctx, l2 / meanNorm);
  return {
    passes: 0,
    isMixed: ctx.hosts.length === 1,
    isShuffled: getShape(ctx).data.shuffleSeed !== undefined,
    rounds,
    interceptScale: intercept ? chooseInterceptScale(meanNorm) : 0,
    boost,
    hasLagged: false,
    initialDamping: damping / (l2 * rounds),
    minStep: loss === 'softmax' ? 1 : Math.min(0.5, 0.08 * Math.sqrt(l2 / meanNorm)),
    damping: damping / (l2 * rounds),
    momentum,
    rowGaps: 0,
    firstGap: 0,
    lastGap: 0,
    slowPasses: 0,
  };
}

/** The first pass has no momentum. */
function describeMerge(state: State): Merge {
  const { minStep, initialDamping, damping, boost = 1, stepScale = 1 } = state;
  const momentum = state.passes > 0 ? state.momentum : 0;
  const interceptStep = minStep * boost * state.interceptScale;
  return { minStep, interceptStep, initialDamping, damping, momentum, stepScale };
}

/** Runs the rounds of a pass. Returns the rows' sums during it, and the penalty and the rest of the gap after it. */
function* ascend(ctx: Scheduler, state: State) {
  const { data, n, d, width } = getShape(ctx);
  const { passes: pass, rounds, finished = noTotals } = state;
  const [l2, merge] = [computePenalty(ctx), describeMerge(state)];
  const isMixed = state.isMixed && ctx.hosts.length === 1 && data.spill === undefined;
  const plan = { stage: finished.stages, pass, rounds, isMixed, merge };
  let [rowGaps, loss, squares, residuals] = [0, 0, 0, 0];
  for (let round = 0; round < rounds; round++) {
    const sums = yield* runPhase(ctx, { kind: 'ascend', ...plan, round });
    [rowGaps, loss] = [rowGaps + sums[0]!, loss + sums[1]!];
    [squares = 0, residuals = 0] = sums.slice(2);
  }
  const first = ctx.buffer('implied') / 4 + d * width;
  const dualSums = ctx.arena.f32.subarray(first, ctx.options.intercept ? first + width : first);
  const imbalance = dualSums.reduce((sum, value) => sum + Math.abs(value), 0);
  const penalty = (l2 / 2) * squares;
  const unit = ctx.options.loss === 'tube' ? Math.sqrt((loss + penalty) / n) : 1;
  return { rowGaps, loss, penalty, coupling: l2 * (residuals / 2 + unit * imbalance) };
}

const hasDiverged = ({ firstGap, lastGap }: State) => !(lastGap <= tuning.maxGrowth * firstGap);

/** Adapts the steps to the two parts of a pass's gap estimate. Returns true if the solver should give up. */
function adaptToProgress(state: State, rowGaps: number, coupling: number): boolean {
  const gap = rowGaps + coupling;
  state.rowGaps = rowGaps;
  if (coupling > tuning.maxCouplingRatio * rowGaps) state.minStep = Math.min(1, 2 * state.minStep);
  if (state.passes === 1) state.firstGap = gap;
  // The second pass still corrects the overshoot of the first.
  const ratio = state.passes > 2 ? gap / state.lastGap : 0;
  state.lastGap = gap;
  if (ratio > 1) {
    state.damping *= tuning.backoff;
    state.momentum /= 2;
  }
  state.slowPasses = Math.max(0, state.slowPasses + (ratio > tuning.slowRatio ? 1 : -0.25));
  return state.slowPasses >= tuning.maxSlowPasses || hasDiverged(state);
}

/** With long local steps each replica fits its own rows, while their gap at the consensus weights hardly falls. */
function shortenLocalSteps({ options }: Scheduler, state: State): void {
  const isFirst = state.hasLagged !== true;
  Object.assign(state, { boost: 1, hasLagged: true });
  // One more pass often suffices, and a new `minStep` costs about one.
  if (isFirst) return;
  if (options.loss === 'softmax') {
    state.stepScale = Math.max(tuning.minStepScale, (state.stepScale ?? 1) / 2);
  } else if (state.minStep >= tuning.backoff * tuning.shortestStep) state.minStep /= tuning.backoff;
}

const summarize = (ctx: Scheduler, { value, gap }: Pick<Totals, 'value' | 'gap'>) => ({
  objective: value / getShape(ctx).n,
  gap: value === 0 ? 0 : gap / value,
});

type StageResult = Omit<Totals, 'stages'> & { readonly isStalled: boolean };

/** Runs a pass, and measures the gap if it is probably small enough. Returns a result after the last pass of a stage. */
function* runPass(ctx: Scheduler, state: State): Phases<StageResult | undefined> {
  const { tolerance, passes } = ctx.options;
  const { finished = noTotals } = state;
  const { rowGaps, loss, penalty, coupling } = yield* ascend(ctx, state);
  state.passes += 1;
  const pass = finished.passes + state.passes;
  // The rows' gaps were measured before their steps: extrapolate to the end of the pass.
  const expectedGap = coupling + rowGaps * (rowGaps < state.rowGaps ? rowGaps / state.rowGaps : 1);
  const isStalled = adaptToProgress(state, rowGaps, coupling);
  const isOutOfPasses = state.passes >= passes || ctx.ending;
  if (!isStalled && !isOutOfPasses && expectedGap > tolerance * (loss + penalty)) {
    ctx.report({ pass, gapMet: expectedGap / (loss + penalty) });
    return undefined;
  }
  const [gaps = 0, losses = 0, wrong = 0] = yield* runPhase(ctx, {
    kind: 'measure',
    stage: finished.stages,
  });
  if (gaps > coupling) shortenLocalSteps(ctx, state);
  const measured = { value: losses + penalty, gap: Math.max(0, gaps + coupling), wrong };
  const total = { value: finished.value + measured.value, gap: finished.gap + measured.gap };
  ctx.report({ pass, ...summarize(ctx, total) });
  // Diverged weights are no result, even after the last pass.
  const isDone =
    summarize(ctx, measured).gap <= tolerance || (isOutOfPasses && !hasDiverged(state));
  return isDone || isStalled
    ? { ...measured, passes: state.passes, isStalled: !isDone }
    : undefined;
}

function* beginStage(ctx: Scheduler, state: State): Phases<State> {
  yield* runPhase(ctx, { kind: 'begin', stage: state.finished?.stages ?? 0 });
  // Merging no change writes the columns' local steps.
  yield* runPhase(ctx, { kind: 'merge', ...describeMerge(state) });
  return state;
}

/** Stores the weights of a stage, and writes the results so far. Returns true if no stage follows. */
function* endStage(ctx: Scheduler, state: State, result: StageResult): Phases<boolean> {
  const { stages } = getShape(ctx);
  const { finished = noTotals } = state;
  if (stages > 1) yield* runPhase(ctx, { kind: 'store', stage: finished.stages });
  state.finished = {
    stages: finished.stages + 1,
    passes: finished.passes + result.passes,
    value: finished.value + result.value,
    gap: finished.gap + result.gap,
    wrong: finished.wrong + result.wrong,
  };
  const { passes, wrong, ...sums } = result.isStalled ? result : state.finished;
  results.write(ctx, { ...summarize(ctx, sums), passes, wrong, stalled: Number(result.isStalled) });
  return result.isStalled || state.finished.stages === stages;
}

function* steps(ctx: Scheduler): Phases<void> {
  const { partitions, workers } = ctx;
  const { n } = getShape(ctx);
  const [norms = 0] = yield* runPhase(ctx, { kind: 'open' });
  const dualBytes = Array.from({ length: partitions }, (_, p) => countDualBytes(ctx, p));
  yield* walkPasses<ConsensusOptions, Work, Reply, State>(ctx, {
    begin: () => beginStage(ctx, createState(ctx, norms / n)),
    *pass(state) {
      const result = yield* runPass(ctx, state);
      if (result === undefined) return false;
      if (yield* endStage(ctx, state, result)) return true;
      // Even a run that is asked to end gives every remaining stage a pass.
      Object.assign(state, createState(ctx, norms / n), { isMixed: state.isMixed });
      yield* beginStage(ctx, state);
      return false;
    },
    keeps: () => listStateVectors(ctx),
    spread: {
      sizes: { [dualsPieceName]: dualBytes },
      home: (partition) => findPartIndex(partitions, workers, partition),
    },
  });
}

export const consensusProgram = defineProgram<
  ConsensusOptions,
  Work,
  WorkerState,
  StepState<Work, Reply>,
  Reply
>({
  name: consensusProgramName,
  endsEarly: true,
  tables: () => [],
  buffers: listConsensusBuffers,
  pieces: ({ partitions }) => ({ [dualsPieceName]: partitions }),
  deltaBytes: () => 0,
  start: startWorker,
  push: pushConsensus,
  ...stepwise<ConsensusOptions, Work, Reply>(steps),
});
