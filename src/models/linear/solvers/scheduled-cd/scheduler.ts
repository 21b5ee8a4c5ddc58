// State of the scheduler of coordinate descent by phases, and its requests to all partitions.
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { ScheduleContext } from '../../../../engine/program/program.ts';
import { assignPartitions } from '../../../core/parallel/phases.ts';
import type { Flow, FlowState } from './flow.ts';
import { cellCount, getPhasesShape, type PhasesOptions, type PhasesShape } from './layout.ts';
import type { PhaseStep, PhaseWork, PairCorrelations } from './phase.ts';

/** `audited`: with --audit, the correlations of the phase that is about to begin. */
export type PhasesSchedule = FlowState<PhaseWork> & { audited?: PairCorrelations };
export type Scheduler = ScheduleContext<PhasesOptions, PhasesSchedule>;

/** The current model, with the changes of all phases that have ended. Its vectors lie in buffers. */
export type Problem = {
  readonly ctx: Scheduler;
  readonly shape: PhasesShape;
  l1: number;
  l2: number;
  /** Mean of the targets for the squared loss with an intercept; else 0. */
  mean: number;
  /** Mean weight of a row. */
  rowWeight: number;
  /** Offset t, added to all scores: the intercept minus the contribution of the column means. */
  offset: number;
  /** Multiplies the curvatures, which shortens the steps. It starts at 1, and grows after overshooting. */
  damping: number;
  /** Number of work items sent. */
  sent: number;
  /** `ended`: number of finished phases. `delivered`: number of phases whose changes the workers have received. */
  ended: number;
  delivered: number;
  readonly means: Float64Array;
  readonly inverses: Float64Array;
  readonly curvatures: Float64Array;
  readonly weights: Float64Array;
};

export function createProblem(ctx: Scheduler): Problem {
  const shape = getPhasesShape(ctx);
  const vector = (name: string) => {
    const at = ctx.buffer(name) / 8;
    return ctx.arena.f64.subarray(at, at + shape.variables).fill(0);
  };
  return {
    ctx,
    shape,
    l1: 0,
    l2: 0,
    mean: 0,
    rowWeight: 1,
    offset: 0,
    damping: 1,
    sent: 0,
    ended: 0,
    delivered: 0,
    means: vector('means'),
    inverses: vector('inverses').fill(1),
    curvatures: vector('curvatures'),
    weights: vector('weights'),
  };
}

/** Sends a step to all partitions. */
export function* send(problem: Problem, step: PhaseStep): Flow<PhaseWork> {
  problem.sent += 1;
  yield assignPartitions(problem.ctx, step);
}

/** Sends a step to all partitions and waits for the replies. */
export function* sendAndWait(problem: Problem, step: PhaseStep): Flow<PhaseWork> {
  yield* send(problem, step);
  yield { pulled: problem.sent };
}

/** Adds up a cell over the partitions, in order. */
export function sumCell({ ctx }: Problem, index: number): number {
  let sum = 0;
  const at = ctx.buffer('cells') / 8 + index;
  for (let p = 0; p < ctx.partitions; p++) sum += ctx.arena.f64[at + p * cellCount] ?? 0;
  return sum;
}

export const countRows = ({ ctx }: Problem) => (ctx.data as Samples).rows;
