// Options, shapes and shared buffers of coordinate descent by phases (program.ts).
//
//   lists     a record for each phase that workers may still need: count, then variables, i32
//   changes   for the same phases: the change of each variable's unscaled coefficient, f64
//   sums      a record for each of these phases and each partition: x_j·g, then six sums over its rows, f64
//   gradients a record for each partition: a sum for each variable, f64
//   cells     a record for each partition: sums over its rows, f64
//   audit     with --audit a record for each partition: audit.ts
import type { InitialWeights } from '../../../core/warm-start-checks.ts';
import type { ClassWeights } from '../../shared/class-weights.ts';
import type { LambdaOptions } from '../../shared/lambdas.ts';
import { defineResultTable } from '../../shared/results.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { BufferSpec, Context, Setup } from '../../../../engine/program/program.ts';
import type { ScheduleKind } from '../../../../engine/scheduler/schedule.ts';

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
  readonly alpha: number;
  /** Logistic loss: weight of a row of each class. `balanced`: the rows of each class weigh n/2 together. */
  readonly classWeights: ClassWeights;
  readonly intercept: boolean;
  readonly standardize: boolean;
  readonly schedule: PhaseSchedule;
  /** Number of earlier phases still in flight when a phase begins: the phase does not see their changes. */
  readonly pipeline: number;
  /** The run ends when the gap is at most this fraction of the objective, or of the objective at w = 0 (`relativeTo`). */
  readonly tolerance: number;
  /**
   * Shortens the steps whenever the objective does not fall from one certificate to the next. The shortest steps are
   * safe for any set of variables in flight. Without damping a run can diverge; it then reports the divergence.
   */
  readonly damping: boolean;
  readonly relativeTo: 'objective' | 'start';
  /** Limit of passes for one λ. A pass has one update for each variable, on average. */
  readonly passes: number;
  /** Minimum number of passes between two certificates (duality gap checks). The interval grows in long runs. */
  readonly certifyEvery: number;
  /** Measures the correlations of all pairs in flight (audit.ts). */
  readonly audit: boolean;
  /** Addresses of the warm-start weights and intercept (f32), for training with a single λ. */
  readonly from?: InitialWeights;
};

/** Indices into a partition's sums, as the kernels write them. The record of a phase ends with the same cells. */
export const cell = { loss: 0, slopes: 1, products: 2, curvature: 2, mass1: 3, mass0: 4 } as const;
export const cellCount = 6;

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

export type PhasesShape = {
  readonly rows: number;
  readonly variables: number;
  /** Largest number of variables in a phase. */
  readonly size: number;
  /** Number of records in `lists`. A phase's record is needed until all workers have applied its changes. */
  readonly slots: number;
  /** Largest number of variables whose moments are requested at once; 0 without a filter. */
  readonly candidates: number;
};

type SizeContext = Pick<Setup<PhasesOptions>, 'data' | 'options'>;

export function getPhasesShape({ data, options }: SizeContext): PhasesShape {
  const { rows, columns: variables } = data as Samples;
  const { pipeline, schedule } = options;
  const size = Math.min(schedule.phaseSize, variables);
  const requested = Math.min(variables, (pipeline + 3) * size);
  const candidates = schedule.threshold < 1 ? requested : 0;
  return { rows, variables, size, slots: 2 * pipeline + 4, candidates };
}

/** Cells of a partition's record in `audit`. */
export const auditCells = ({ size, candidates }: PhasesShape) => (2 + size) * candidates;

export function listPhasesBuffers(setup: Setup<PhasesOptions>): readonly BufferSpec[] {
  const shape = getPhasesShape(setup);
  const { variables, size, slots, candidates } = shape;
  const { partitions } = setup;
  const vectorBytes = variables * 8;
  return [
    { name: 'lists', bytes: slots * (size + 1) * 4 },
    { name: 'changes', bytes: slots * size * 8 },
    { name: 'sums', bytes: slots * partitions * (size + cellCount) * 8 },
    { name: 'gradients', bytes: partitions * vectorBytes },
    { name: 'cells', bytes: partitions * cellCount * 8 },
    { name: 'candidates', bytes: (candidates + 1) * 4 },
    { name: 'moments', bytes: partitions * candidates * candidates * 8 },
    { name: 'audit', bytes: setup.options.audit ? partitions * auditCells(shape) * 8 : 0 },
    { name: 'means', bytes: vectorBytes },
    { name: 'inverses', bytes: vectorBytes },
    { name: 'curvatures', bytes: vectorBytes },
    { name: 'gradient', bytes: vectorBytes },
    { name: 'weights', bytes: vectorBytes },
    { name: 'classWeights', bytes: 16 },
    // The result: one coefficient per column, then the intercept. `out` holds it in f64, `coefficients` in f32.
    { name: 'out', bytes: vectorBytes + 8 },
    { name: 'coefficients', bytes: variables * 4 + 16 },
    { name: 'results', bytes: results.rowBytes },
    { name: 'trace', bytes: maxTraceRows * trace.rowBytes },
    { name: 'path', bytes: Math.max(1, setup.options.path) * path.rowBytes },
  ];
}

type BufferContext = Context<PhasesOptions>;

/** Addresses and buffer offsets of a phase's records in `lists`, `changes` and `sums`. */
export function locateSlot(ctx: BufferContext, phase: number) {
  const { size, slots } = getPhasesShape(ctx);
  const slot = phase % slots;
  const recordBytes = (size + cellCount) * 8;
  const list = slot * (size + 1) * 4;
  return {
    list: { offset: list, at: ctx.buffer('lists') + list },
    changes: { offset: slot * size * 8, at: ctx.buffer('changes') + slot * size * 8 },
    sums: (p: number) => {
      const offset = (slot * ctx.partitions + p) * recordBytes;
      return { offset, at: ctx.buffer('sums') + offset };
    },
    line: recordBytes,
  };
}
