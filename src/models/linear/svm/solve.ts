// Runs the solver of models with a margin, and reads its results.
import { defaultPartitionCount, type World } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { leasedBytes } from '../../../engine/dataset/rows/file-blocks.ts';
import { nothingToAudit, type Session, type TrainRequest } from '../../core/model.ts';
import type { FitResult } from '../../core/fit-result.ts';
import { estimateBufferBytes, type SizeEstimate } from '../../core/size-estimate.ts';
import { bufferAddress, run } from '../../core/run.ts';
import { momentBytes } from '../../core/parallel/moments.ts';
import { residentBlocks } from '../shared/replicas.ts';
import { results, type MarginOptions } from '../solvers/dual-svm/layout.ts';
import { dualSvmProgram } from '../solvers/dual-svm/program.ts';
import { chooseSvmSolver, fitsConsensus, shouldTryConsensus } from '../solvers/choose.ts';
import { estimateConsensusBytes } from '../solvers/consensus/solve.ts';

/** A tighter tolerance changes held-out scores by only about 0.1 %, measured on a9a and on generated data. */
export const defaultTolerance = 1e-3;
export const defaultPasses = 1000;

export type MarginRequest = Pick<TrainRequest<Samples>, 'data' | 'seed' | 'audit'> & {
  readonly passes: number | undefined;
  readonly tolerance: number | undefined;
  readonly partitions: number | undefined;
};
export type MarginProblem = Omit<MarginOptions, 'tolerance' | 'passes'>;

/**
 * Number of partitions. A single host defaults to one, which needs by far the fewest passes; its threads divide the
 * classes instead. On several hosts, the partitions must match how the rows were distributed.
 */
const choosePartitionCount = (world: World, { partitions }: MarginRequest): number =>
  partitions ?? (world.size > 1 ? defaultPartitionCount(world) : 1);

const nameSquaredLoss = ({ task }: Pick<MarginProblem, 'task'>) =>
  task === 'numbers' ? 'tube' : 'hinge';

/** Bytes that a training on one host allocates beside its data. */
export function estimateMarginBytes(
  estimate: SizeEstimate,
  problem: Pick<MarginProblem, 'task' | 'squared'> & { readonly folds?: number },
): number {
  const { folds = 0, ...options } = problem;
  const { data, threads, hosts = 1 } = estimate;
  const bytesWith = (fold: object) =>
    estimateBufferBytes(dualSvmProgram, estimate, {
      options: { ...options, ...fold },
      partitions: 1,
    });
  const calibration = folds > 0 ? folds * bytesWith({ fold: { index: 0, count: folds } }) : 0;
  const leased = data.spill === undefined ? 0 : leasedBytes(data, threads * residentBlocks);
  const loss = nameSquaredLoss(problem);
  const isConsensus = problem.squared && fitsConsensus(data, loss, hosts);
  const consensus = isConsensus ? estimateConsensusBytes(estimate, loss) + data.rows * 16 : 0;
  return momentBytes(estimate) + Math.max(bytesWith({}), consensus) + calibration + leased;
}

/** Runs the solver that takes over from the consensus solver, or runs in its place. */
async function solveToAnyTolerance(
  session: Session,
  request: MarginRequest,
  problem: MarginProblem,
) {
  const { data, seed, audit, tolerance = defaultTolerance, passes = defaultPasses } = request;
  if ((await chooseSvmSolver(session, data, problem)) === 'newton') {
    const { solveSquaredLoss } = await import('./squared-loss.ts');
    return solveSquaredLoss(session, { ...request, tolerance, passes }, problem);
  }
  if (audit) session.warn(nothingToAudit);
  const options: MarginOptions = { ...problem, tolerance, passes };
  const partitions = choosePartitionCount(session.world, request);
  const runResult = await run(session, dualSvmProgram, { data, seed, audit, options, partitions });
  const { wrong, ...summary } = results.read(session, runResult);
  const converged = summary.gap <= tolerance;
  return {
    fit: { run: runResult, ...summary, tolerance, converged } satisfies Partial<FitResult>,
    out: bufferAddress(runResult, 'out'),
    wrong,
    held: bufferAddress(runResult, 'held'),
    costs: bufferAddress(runResult, 'costs'),
  };
}

export async function solveMargin(
  session: Session,
  request: MarginRequest,
  problem: MarginProblem,
) {
  const { data, tolerance = defaultTolerance, passes = defaultPasses } = request;
  const squared = { ...problem, loss: nameSquaredLoss(problem), tolerance } as const;
  if (!problem.squared || !(await shouldTryConsensus(session, data, squared))) {
    return solveToAnyTolerance(session, request, problem);
  }
  const { solveByConsensus } = await import('./squared-loss.ts');
  const first = await solveByConsensus(session, { ...request, tolerance, passes }, squared);
  if (first.solution !== undefined) return first.solution;
  const { passes: used, ...warmStart } = first.handover;
  const rest = { ...request, passes: passes - used };
  const second = await solveToAnyTolerance(session, rest, { ...problem, ...warmStart });
  return { ...second, fit: { ...second.fit, passes: used + second.fit.passes } };
}
