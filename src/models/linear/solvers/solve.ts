// Solves a linear problem (problem.ts) by the method that choose.ts picks. If that is the dual ascent and it gives up,
// Newton's method continues from its weights.
import type { Found } from './primal/layout.ts';
import type { InitialWeights } from '../../core/warm-start-checks.ts';
import type { Objective } from './choose.ts';
import { type PrimalProblem, estimatePrimalBytes, solvePrimal } from './primal/solve.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { type Session, nothingToAudit } from '../../core/model.ts';
import type { SizeEstimate } from '../../core/size-estimate.ts';
import type { Solution, SolverRequest } from './problem.ts';
import { estimateStandardizeBytes } from '../shared/scaled-rows.ts';
import { momentBytes } from '../../core/parallel/moments.ts';
import { shareCheckpoint } from '../../core/checkpoint-hooks.ts';

/** The L2 penalty with a single λ. */
const defaults = { alpha: 0, lambdaRatio: 0, path: 0, pathRatio: 1, schedule: 'dynamic' } as const;

export type LinearProblem = Omit<PrimalProblem, keyof typeof defaults> &
  Partial<PrimalProblem> & {
    /** Overrides the choice. */
    readonly method?: 'primal' | 'dual' | undefined;
  };

export type LinearSolution = Solution & { readonly values: readonly Found[] };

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
  if (session.keeping?.hosts === undefined) return problem;
  const { migrateCheckpoint } = await import('./migrate.ts');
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
    ...(given.lambda === 0 && { alpha: 0 }),
  });
  const session = shareCheckpoint(job);
  if (request.audit) session.warn(nothingToAudit);
  void method;
  return solvePrimal(session, request, problem);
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
  return scaling + estimatePrimalBytes(estimate, objective);
}
