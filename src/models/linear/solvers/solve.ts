// Solves a linear problem (problem.ts) by the method that choose.ts picks. If that is the dual ascent and it gives up,
// Newton's method continues from its weights.
import type { PathResult } from './primal/layout.ts';
import type { InitialWeights } from '../../core/warm-start/warm-start-checks.ts';
import { type Objective, chooseMethod, estimateNewtonPasses } from './choose.ts';
import { type PrimalProblem, estimatePrimalBytes, solvePrimal } from './primal/solve.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { type Session, nothingToAudit } from '../../core/model.ts';
import type { SizeEstimate } from '../../core/train/size-estimate.ts';
import { type Solution, type SolverRequest, countOutputs } from './problem.ts';
import { estimateStandardizeBytes } from '../shared/scaled-rows.ts';
import { momentBytes } from '../../core/parallel/moments.ts';
import { shareCheckpoint } from '../../core/train/checkpoint-hooks.ts';
import { estimateDualBytes, solveDual } from './dual/solve.ts';
import { hasEndedEarly } from '../../core/train/run.ts';

/** The L2 penalty with a single λ. */
const defaults = {
  l1Ratio: 0,
  lambdaRatio: 0,
  path: 0,
  pathRatio: 1,
  schedule: 'dynamic',
} as const;

export type LinearProblem = Omit<PrimalProblem, keyof typeof defaults> &
  Partial<PrimalProblem> & {
    /** Overrides the choice. */
    readonly method?: 'primal' | 'dual' | undefined;
  };

/** `values`: the results for each λ. */
export type LinearSolution = Solution & { readonly values: readonly PathResult[] };

export const splitWeights = (at: number, { columns }: Samples, outputs = 1): InitialWeights => ({
  weights: at,
  intercept: at + columns * outputs * 4,
});

/** The problem, continued from the checkpoint of a solver of an earlier release if there is one. */
async function applyMigration(
  session: Session,
  request: SolverRequest,
  problem: PrimalProblem,
): Promise<PrimalProblem> {
  if (session.checkpointer?.hosts === undefined) return problem;
  const { migrateCheckpoint } = await import('#node-lazy/models/linear/solvers/migrate');
  const { path, ...progress } = (await migrateCheckpoint(session, request, problem)) ?? {};
  return { ...problem, ...progress, ...(path && { finished: path }) };
}

export async function solveLinear(
  job: Session,
  request: SolverRequest,
  { method, ...given }: LinearProblem,
): Promise<LinearSolution> {
  const problem = await applyMigration(job, request, {
    ...defaults,
    ...given,
    ...(given.lambda === 0 && { l1Ratio: 0 }),
  });
  const session = shareCheckpoint(job);
  if (request.audit) session.warn(nothingToAudit);
  const { data } = request;
  const { loss, lambda = 0 } = problem;
  const resumed = job.checkpointer?.next?.program;
  // Newton's method keeps migrated weights as they are; the ascent would rebuild them from duals.
  const isMigrated = problem.from !== given.from;
  const first = isMigrated
    ? 'primal'
    : (method ??
      chooseMethod(data, problem, job.checkpointer?.hosts ?? job.world.size, request.partitions));
  if (resumed !== 'dual-ascent' && (first !== 'dual' || resumed === 'newton-cg'))
    return solvePrimal(session, request, problem);
  const budget = method === 'dual' ? Infinity : estimateNewtonPasses(data, loss);
  const {
    bounds,
    solved: _,
    ...ascent
  } = await solveDual(session, request, { ...problem, lambda, budget });
  const { at, nIter, objective, gap } = ascent;
  if (ascent.converged || nIter >= problem.maxIter || (await hasEndedEarly(session))) {
    const weights = session.host.arena.f32.subarray(at / 4, at / 4 + data.columns);
    const nonzeros = weights.reduce((count, weight) => count + Number(weight !== 0), 0);
    return { ...ascent, values: [{ lambda, objective, gap: gap * objective, nonzeros }] };
  }
  const from = splitWeights(at, data, countOutputs(data, loss).outputs);
  return solvePrimal(session, request, { ...problem, from, bounds, passesDone: nIter });
}

/** Bytes that `solveLinear` allocates on one host, with the standardization around it. */
export function estimateLinearBytes(
  estimate: SizeEstimate,
  objective: Objective,
  options: { readonly standardize: boolean },
): number {
  const scaling =
    (options.standardize ? momentBytes(estimate) : 0) +
    estimateStandardizeBytes(estimate.data, options);
  const isDual = chooseMethod(estimate.data, objective, estimate.hosts ?? 1) === 'dual';
  return (
    scaling +
    Math.max(
      isDual ? estimateDualBytes(estimate, objective.loss) : 0,
      estimatePrimalBytes(estimate, objective),
    )
  );
}
