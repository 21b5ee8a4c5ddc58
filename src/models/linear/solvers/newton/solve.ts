// Runs the solver of logistic regression and of other smooth losses (program.ts), and reads its results.
import { SystemError } from '../../../../base/errors.ts';
import { defaultPartitionCount, singleHostWorld, type World } from '../../../../base/world.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { align } from '../../../../engine/memory/address.ts';
import type { FitResult } from '../../../core/fit-result.ts';
import { nothingToAudit, type Session, type TrainRequest } from '../../../core/model.ts';
import type { PathPoint } from '../../../core/options.ts';
import { estimateBufferBytes, type SizeEstimate } from '../../../core/size-estimate.ts';
import { bufferAddress, run } from '../../../core/run.ts';
import { momentBytes } from '../../../core/parallel/moments.ts';
import {
  shouldShardL1,
  minLargeColumns,
  countTrainingHosts,
  isCheckpointSharded,
} from '../../shared/sharding-policy.ts';
import { estimateStandardizeBytes } from '../../shared/scaled-rows.ts';
import { estimateShardBytes } from '../../shared/sharded-vectors.ts';
import {
  canShardVectors,
  solutionRecords,
  isMarginLoss,
  countReplicas,
  listVectorNames,
  maxNarrowColumns,
  outBytes,
  results,
  minShardedColumns,
  getVectorWidth,
  type NewtonOptions,
} from './layout.ts';
import { newtonProgram } from './program.ts';

type Request = Pick<TrainRequest<Samples>, 'data' | 'seed' | 'audit' | 'partitions'>;

type ProblemKind = Pick<NewtonOptions, 'alpha'> & Partial<NewtonOptions>;

/**
 * Number of partitions. Several hosts must use the partitions that their rows were split by. A single host uses the
 * same number, to get bit-identical results. It uses fewer if each partition needs much memory: for the Gram matrix with L1, or
 * for whole vectors over many columns.
 */
function choosePartitionCount(
  world: World,
  data: Samples,
  { alpha, isSharded = false }: ProblemKind,
): number {
  const isLight =
    alpha > 0
      ? data.columns < maxNarrowColumns
      : data.columns < minShardedColumns || canShardVectors(data);
  return world.size > 1 || isSharded || isLight
    ? defaultPartitionCount(world)
    : countReplicas(data);
}

/** True if a new run splits its vectors by partition. With L1 on one host, unsplit is faster (block.ts, sweeps.ts). */
function shouldShard(
  { hosts, partitions }: Readonly<Record<'hosts' | 'partitions', number>>,
  data: Samples,
  { alpha, schedule = 'dynamic', classes, loss }: ProblemKind,
): boolean {
  if (!canShardVectors(data)) return false;
  if (alpha > 0) return shouldShardL1(hosts, data) && schedule === 'dynamic';
  // mlr and svm use this solver only with sharded vectors: for whole vectors they have their own solvers.
  if (classes !== undefined || isMarginLoss(loss)) return true;
  // Sharding takes more clocks. It pays off if full-length vectors per partition would take more memory than the data.
  return data.columns >= minLargeColumns || 2 * partitions * data.columns > data.nonzeros;
}

/** Bytes that a training by the solver allocates on one host. */
export function estimateNewtonBytes(
  estimate: SizeEstimate,
  problem: Pick<NewtonOptions, 'alpha' | 'path' | 'intercept' | 'classes'> & {
    readonly standardize: boolean;
  },
): number {
  const { data, threads, hosts = 1 } = estimate;
  const world = singleHostWorld(threads);
  const isSharded = shouldShard({ hosts, partitions: defaultPartitionCount(world) }, data, problem);
  const options = { ...problem, isSharded };
  const partitions = choosePartitionCount(world, data, options);
  const [vectors, width] = [listVectorNames(options).names.length, getVectorWidth(options)];
  const shardBytes = options.isSharded
    ? estimateShardBytes(data, { vectors, width, partitions, hosts })
    : 0;
  const scales = problem.standardize ? momentBytes(estimate) : 0;
  return (
    scales +
    estimateStandardizeBytes(data, problem) +
    shardBytes +
    estimateBufferBytes(newtonProgram, estimate, { options, partitions })
  );
}

/** Results of the last λ. With `machines` (one binary classifier per class) they cover all of them. */
export type NewtonSolution = Pick<FitResult, 'run' | 'passes' | 'stalled'> & {
  readonly objective: number;
  /** Relative duality gap: an upper bound on (objective − optimum) / objective. */
  readonly gap: number;
  readonly tolerance: number;
  /** True if every λ, or machine, converged. */
  readonly converged: boolean;
  /** Address of the f32 weights, which are followed by the intercept. */
  readonly at: number;
  readonly nonzeros: number;
  /** Total weight of the misclassified rows. */
  readonly wrong: number;
  readonly values: readonly PathPoint[];
};

/** Default options: the L2 penalty, a single λ, and equal class weights. */
const defaults = {
  alpha: 0,
  lambdaRatio: 0,
  path: 0,
  pathRatio: 1,
  schedule: 'dynamic',
  classWeights: [1, 1],
} as const;
type DefaultKey = keyof typeof defaults;
type NewtonInput = Omit<NewtonOptions, DefaultKey | 'isSharded'> &
  Partial<Pick<NewtonOptions, DefaultKey>>;

export async function solveNewton(
  session: Session,
  request: Request,
  input: NewtonInput,
): Promise<NewtonSolution> {
  const { data, seed, audit } = request;
  const resolved = { ...defaults, ...input };
  const wasSharded = isCheckpointSharded(session);
  const {
    partitions = choosePartitionCount(session.world, data, {
      ...resolved,
      isSharded: wasSharded === true,
    }),
  } = request;
  const isSharded =
    wasSharded ?? shouldShard({ hosts: countTrainingHosts(session), partitions }, data, resolved);
  if (isSharded && data.spill !== undefined) {
    const rule =
      '--checkpoint: the checkpoint is from an in-memory run, but this run is out of core';
    throw new SystemError(
      'ERR_CONFIG',
      `${rule}\nallow as much memory as before, or start over with --fresh`,
    );
  }
  const options: NewtonOptions = { ...resolved, isSharded };
  if (audit) session.warn(nothingToAudit);
  const runResult = await run(session, newtonProgram, { data, seed, audit, options, partitions });
  const { passes, wrong, solved, exhausted } = results.read(session, runResult);
  const { tolerance, scale, path, machines } = options;
  const values = Array.from({ length: solved }, (_, row) =>
    solutionRecords.read(session, runResult, row),
  );
  const at = bufferAddress(runResult, 'out');
  // Sharded vectors lie behind the weights. Later steps, which copy the weights, use their memory again.
  if (isSharded) session.host.arena.release(align(at + outBytes({ data, options }), 16));
  const last = machines === undefined ? values.slice(-1) : values;
  const sum = (name: 'objective' | 'gap' | 'nonzeros') =>
    last.reduce((total, value) => total + value[name], 0);
  const objective = sum('objective');
  const converged =
    values.length === (machines ?? Math.max(1, path)) &&
    values.every((value) => value.gap <= tolerance * (scale ?? value.objective));
  const stalled = !converged && exhausted === 0;
  return {
    run: runResult,
    objective,
    gap: objective > 0 ? sum('gap') / objective : 0,
    tolerance,
    converged,
    passes,
    ...(stalled && { stalled: 'rounding' }),
    at,
    nonzeros: sum('nonzeros'),
    wrong,
    values,
  };
}
