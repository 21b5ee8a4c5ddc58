// --updates independent of lasso, elastic-net and logistic: its options, and a run of the program linear-phases in
// place of the model's own solver. No other model uses that program.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { defaultPartitionCount } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import {
  choice,
  flag,
  integer,
  number,
  type Metrics,
  type PathPoint,
  type OptionValues,
} from '../../core/options/options.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import { run } from '../../core/train/run.ts';
import { auditMetrics, type Session, type TrainRequest } from '../../core/model.ts';
import {
  path,
  results,
  type PhaseSchedule,
  type PhasesOptions,
} from '../solvers/scheduled-cd/layout.ts';
import { scheduledCdProgram } from '../solvers/scheduled-cd/program.ts';

export const scheduleOption = {
  schedule: choice('update order of the variables; dynamic: largest optimality violation first', [
    'dynamic',
    'static',
    'random',
    'cyclic',
  ]),
};

export const independentOptions = {
  updates: choice(
    'joint: solve blocks of variables together; independent: update each one separately',
    ['joint', 'independent'],
  ),
  phaseSize: integer('independent: number of variables updated in parallel', {
    default: 32,
    min: 1,
    max: 4096,
  }),
  dependencyThreshold: number(
    'independent: maximum correlation of variables updated in parallel; 1: no limit',
    { default: 0.1, above: 0, max: 1 },
  ),
  priority: choice(
    'independent: a dynamic schedule orders variables by |Δ| or by Δ², and resets these from the full gradient at each check of the gap; last-change: by |Δ| alone, as in the paper',
    ['change', 'square', 'last-change'],
  ),
  pipeline: integer(
    'independent: number of earlier phases that can be in flight, whose updates a new phase ' +
      'does not see',
    { default: 0, min: 0, max: 64 },
  ),
  schedulers: integer('independent: number of schedulers, each for a range of variables', {
    default: 1,
    min: 1,
    max: 64,
  }),
  damping: flag('independent: shorten the steps if the objective increases', true),
};

const reason = msg`without --updates independent`;
/** Options that have no effect with `--updates joint`, each with the reason that the user is given. */
export const unusedIfJoint = {
  phaseSize: reason,
  dependencyThreshold: reason,
  priority: reason,
  pipeline: reason,
  schedulers: reason,
  damping: reason,
};

const defaultMaxIter = 1000;
/** Few partitions: each has a sum for every variable, and for every pair of candidates. */
const defaultPartitions = 4;

type PenaltyKey = 'l1Ratio' | 'lambda' | 'lambdaRatio' | 'path' | 'pathRatio';
type IndependentProblem = Pick<
  PhasesOptions,
  'loss' | 'classWeights' | 'relativeTo' | 'from' | PenaltyKey
> & {
  readonly tol: number;
};

/** The model's options that this solver reads. */
type Values = OptionValues<typeof independentOptions> & {
  readonly fitIntercept: boolean;
  readonly standardize: boolean;
  readonly schedule: PhaseSchedule['kind'];
};
type Request = TrainRequest<Samples, Values>;

function toSolverOptions(
  { options, audit }: Pick<Request, 'options' | 'audit'>,
  problem: IndependentProblem,
  maxIter: number,
): PhasesOptions {
  return {
    ...problem,
    fitIntercept: options.fitIntercept,
    standardize: options.standardize,
    maxIter,
    certifyEvery: 0.5,
    damping: options.damping,
    audit,
    pipeline: options.pipeline,
    schedule: {
      kind: options.schedule,
      phaseSize: options.phaseSize,
      threshold: options.dependencyThreshold,
      squared: options.priority === 'square',
      floor: 0.01,
      refresh: options.priority !== 'last-change',
      schedulers: options.schedulers,
    },
  };
}

export type IndependentSolution = {
  readonly run: RunResult;
  readonly metrics: Metrics;
  readonly found: ReturnType<typeof results.read>;
  /** Byte offset of the coefficients: f32, one for each column, and the intercept. */
  readonly coefficients: number;
  readonly intercept: number;
  readonly nIter: number;
  /** True if every λ converged. */
  readonly converged: boolean;
  readonly path: readonly PathPoint[];
};

/** @throws ERR_CONFIG for rows with weights */
export function rejectSampleWeights({ weights }: Samples): void {
  if (weights === undefined) return;
  const rule = msg`--updates independent does not support sample weights`;
  throw new SystemError('ERR_CONFIG', msg`${rule}: remove --sample-weight, or use --updates joint`);
}

/** Trains the model by phases of independent updates. */
export async function solveIndependent(
  session: Session,
  request: Request,
  problem: IndependentProblem,
): Promise<IndependentSolution> {
  const { data, randomState, audit, options, maxIter = defaultMaxIter } = request;
  if (options.schedulers > data.columns) {
    const rule = msg`--schedulers must be at most the number of columns, ${data.columns}`;
    throw new SystemError('ERR_CONFIG', msg`${rule}; got ${options.schedulers}`);
  }
  const { world } = session;
  const preferred = world.size > 1 ? defaultPartitionCount(world) : defaultPartitions;
  const runResult = await run(session, scheduledCdProgram, {
    data,
    randomState,
    audit,
    partitions: request.partitions ?? Math.min(preferred, data.rows),
    options: toSolverOptions(request, problem, maxIter),
  });
  const summary = results.read(runResult);
  const { updates, phases, certificates, diverged } = summary;
  if (diverged === 1) {
    const remedy = msg`use --damping, a smaller --dependency-threshold or a smaller --phase-size`;
    session.warn(msg`updates diverged; keeping the best model so far: ${remedy}`);
  }
  const values = Array.from({ length: summary.values }, (_, row) => path.read(runResult, row));
  const isSolved = ({ gap, objective }: PathPoint) =>
    gap <= problem.tol * (problem.relativeTo === 'start' ? summary.start : objective);
  return {
    run: runResult,
    found: summary,
    coefficients: runResult.buffers.coefficients.byteOffset,
    intercept: runResult.buffers.out[data.columns]!,
    metrics: {
      updates,
      phases,
      rejected: summary.turnedDown,
      certificates,
      ...auditMetrics(runResult),
    },
    nIter: updates / data.columns,
    converged:
      diverged === 0 && values.length === Math.max(1, problem.path) && values.every(isSolved),
    path: values,
  };
}
