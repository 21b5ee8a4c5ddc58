// Options, shapes and shared buffers of coordinate descent by phases (program.ts).
import type { InitialWeights } from '../../../core/warm-start/warm-start-checks.ts';
import type { ClassWeights } from '../../../core/prepare/class-weights.ts';
import type { LambdaOptions } from '../../shared/lambdas.ts';
import { defineResultTable } from '../../shared/results.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { Setup } from '../../../../engine/program/program.ts';
import type { ScheduleKind } from '../../../../engine/scheduler/schedule.ts';
import { countCandidates } from '../../../core/parallel/descent.ts';
import { f32, f64, i32, viewRecord } from '../../../core/solver/buffers.ts';
import { Solver } from '../../../core/solver/solver.ts';

export type Loss = 'square' | 'logistic';

export type PhaseSchedule = {
  readonly kind: ScheduleKind;
  /** Number of variables in a phase. */
  readonly phaseSize: number;
  /** Variables whose columns correlate at least this much are never in flight together; 1: no filter. */
  readonly threshold: number;
  /** Dynamic schedule: priorities are Δ² instead of |Δ|. */
  readonly squared: boolean;
  /** Dynamic schedule: the minimum priority η, as a fraction of the mean priority. */
  readonly floor: number;
  /** Dynamic schedule: after each certificate, the priorities of all variables are set by the gradient. */
  readonly refresh: boolean;
  readonly schedulers: number;
};

export type PhasesOptions = LambdaOptions & {
  readonly loss: Loss;
  /** Penalty λ (α ‖w‖₁ + (1 − α)/2 ‖w‖²). */
  readonly l1Ratio: number;
  /** Logistic loss: weight of a row of each class. `balanced`: the rows of each class weigh n/2 together. */
  readonly classWeights: ClassWeights;
  readonly fitIntercept: boolean;
  readonly standardize: boolean;
  readonly schedule: PhaseSchedule;
  /** Number of earlier phases still in flight when a phase begins: the phase does not see their changes. */
  readonly pipeline: number;
  /** The run ends when the gap is at most this fraction of the objective, or of the objective at w = 0 (`relativeTo`). */
  readonly tol: number;
  /**
   * Shortens the steps whenever the objective does not fall from one certificate to the next. The shortest steps are
   * safe for any set of variables in flight. Without damping a run can diverge; it then reports the divergence.
   */
  readonly damping: boolean;
  readonly relativeTo: 'objective' | 'start';
  /** Limit of passes for one λ. A pass has one update for each variable, on average. */
  readonly maxIter: number;
  /** Minimum number of passes between two certificates (duality gap checks). The interval grows in long runs. */
  readonly certifyEvery: number;
  /** Measures the correlations of all pairs in flight (audit.ts). */
  readonly audit: boolean;
  /** Addresses of the warm-start weights and intercept (f32), for training with a single λ. */
  readonly from?: InitialWeights;
};

/** The run's results. `rows`: number of rows in `trace`. `start`: objective at w = 0. `values`: number of λ values. */
export const results = defineResultTable('results', [
  'objective',
  'gap',
  'updates',
  'phases',
  'turnedDown',
  'certificates',
  'diverged',
  'correlated',
  'rows',
  'start',
  'nonzeros',
  'values',
]);

/** A row for each certificate: the counts and the objective at that time. */
export const trace = defineResultTable('trace', ['updates', 'phases', 'objective', 'gap']);
export const maxTraceRows = 4096;
/** A row for each λ. */
export const path = defineResultTable('path', ['lambda', 'objective', 'gap', 'nonzeros']);

export const isWeighted = ({ loss, classWeights }: PhasesOptions) =>
  loss === 'logistic' &&
  (classWeights === 'balanced' || classWeights.some((weight) => weight !== 1));

function getPhasesShape({ data, options, partitions }: Setup<PhasesOptions>) {
  const { rows, columns: variables } = data as Samples;
  const { pipeline, schedule } = options;
  const size = Math.min(schedule.phaseSize, variables);
  return {
    rows,
    variables,
    partitions,
    lambdas: Math.max(1, options.path),
    /** Largest number of variables in a phase. */
    size,
    /** Number of phases with records. A record is needed until all workers have applied the phase's changes. */
    slots: 2 * pipeline + 4,
    /** Largest number of variables whose moments are requested at once; 0 without a filter. */
    candidates:
      schedule.threshold < 1 ? countCandidates({ variables, phaseSize: size, depth: pipeline }) : 0,
  };
}

export const phaseSolver = new Solver({
  name: 'linear-phases',
  shape: getPhasesShape,
  buffers: ({ variables, candidates, lambdas }) => ({
    candidates: i32(candidates + 1),
    means: f64(variables),
    inverses: f64(variables),
    curvatures: f64(variables),
    gradient: f64(variables),
    weights: f64(variables),
    classWeights: f64(2),
    // The result: one coefficient per column, then the intercept.
    out: f64(variables + 1),
    coefficients: f32(variables + 4),
    results: results.layout(),
    trace: trace.layout(maxTraceRows),
    path: path.layout(lambdas),
  }),
  constants: ['means', 'classWeights'],
  local: ({ variables, partitions, size, slots, candidates }) => ({
    // Rings with the records of the phases in flight: see `viewPhase`.
    lists: i32(slots * (size + 1)),
    changes: f64(slots * size),
    sums: f64(slots * partitions * (size + 1)),
    // A vector of each partition, which the driver adds up. A collective would make the workers wait for each other.
    partials: f64(partitions * Math.max(variables, (candidates + 2) * candidates)),
  }),
  workBytes: () => 0,
});
export type Driver = typeof phaseSolver.Driver;
export type Worker = typeof phaseSolver.Worker;

/** The records of a phase. */
export function viewPhase({ shape, buffers }: Pick<Worker, 'shape' | 'buffers'>, phase: number) {
  const { size, slots, partitions } = shape;
  const slot = phase % slots;
  return {
    /** The number of its variables, then the variables. */
    list: viewRecord(buffers.lists, slot, size + 1),
    /** The change of each variable's unscaled coefficient. */
    changes: viewRecord(buffers.changes, slot, size),
    /** For each partition: x_j·g of `size` variables, then Σ g. */
    sums: viewRecord(buffers.sums, slot, partitions * (size + 1)),
  };
}

/** A partition's partial sums, which are sent to the driver when the task ends. */
export function sendPartial(ctx: Worker, partition: number, length = ctx.shape.variables): number {
  const partial = viewRecord(ctx.buffers.partials, partition, length);
  ctx.shareArray(partial);
  return partial.byteOffset;
}

/** Adds up the partitions' partial sums, in order. */
export function sumPartials(
  { kernels, partitions, buffers: { partials } }: Driver,
  length: number,
): Float64Array {
  kernels.phase_gradient(length, partitions, 0, partials.byteOffset, 0, 0, partials.byteOffset);
  return partials.subarray(0, length);
}
