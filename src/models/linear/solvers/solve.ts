// Solves a linear problem (problem.ts) by the method that choose.ts picks. If the dual ascent gives up, and after a
// solve in the row space, Newton's method continues from their weights and multipliers.
import type { PathResult } from './primal/layout.ts';
import type { InitialWeights } from '../../core/warm-start/warm-start-checks.ts';
import { type Objective, chooseMethod, estimateNewtonPasses, isRowSpaceFaster } from './choose.ts';
import {
  type PrimalProblem,
  estimatePrimalBytes,
  resumesWithStarts,
  solvePrimal,
} from './primal/solve.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { type Session, nothingToAudit } from '../../core/model.ts';
import type { SizeEstimate } from '../../core/train/size-estimate.ts';
import { type Solution, type SolverRequest, countOutputs, hasMargin } from './problem.ts';
import { estimateStandardizeBytes } from '../shared/scaled-rows.ts';
import { momentBytes } from '../../core/parallel/moments.ts';
import { shareCheckpoint } from '../../core/train/checkpoint-hooks.ts';
import { estimateDualBytes, solveDual } from './dual/solve.ts';
import { localSamples } from '../../core/parallel/rows.ts';
import { estimateCondition, estimateRowSpaceBytes, solveInRowSpace } from './row-space/solve.ts';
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

/**
 * Bytes of the multipliers that one method leaves for the next. Those of several one-vs-rest classes go into every
 * checkpoint, so they must be no larger than the model.
 */
function countMultiplierBytes(data: Samples, { loss, l1Ratio }: Objective): number {
  const { problems, outputs } = countOutputs(data, loss);
  const isKept = hasMargin(loss) && l1Ratio === 0 && (problems === 1 || data.rows <= data.columns);
  return isKept ? localSamples(data).rows * outputs * 8 : 0;
}

function addMultipliers({ host }: Session, data: Samples, problem: PrimalProblem): PrimalProblem {
  const bytes = countMultiplierBytes(data, problem);
  if (bytes === 0) return problem;
  const multipliers = host.arena.allocate(bytes);
  host.arena.wipe(multipliers, bytes);
  return { ...problem, multipliers };
}

async function startByAscent(
  session: Session,
  request: SolverRequest,
  { budget, ...posed }: PrimalProblem & { readonly budget: number },
): Promise<LinearSolution> {
  const { data } = request;
  const problem = addMultipliers(session, data, posed);
  const { loss, lambda = 0 } = problem;
  const { bounds, ...ascent } = await solveDual(session, request, { ...problem, lambda, budget });
  const { at, nIter, objective, gap } = ascent;
  if (ascent.converged || nIter >= problem.maxIter || (await hasEndedEarly(session))) {
    const weights = session.host.arena.f32.subarray(at / 4, at / 4 + data.columns);
    const nonzeros = weights.reduce((count, weight) => count + Number(weight !== 0), 0);
    return { ...ascent, values: [{ lambda, objective, gap: gap * objective, nonzeros }] };
  }
  const from = splitWeights(at, data, countOutputs(data, loss).outputs);
  return solvePrimal(session, request, { ...problem, from, bounds, passesDone: nIter });
}

/** The start keeps no state. If it is cut short, a resumed job begins it again, and so ends with the same model. */
async function startInRowSpace(
  session: Session,
  request: SolverRequest,
  posed: PrimalProblem,
): Promise<LinearSolution> {
  const { data } = request;
  const problem = addMultipliers(session, data, posed);
  const unsaved = { ...session, checkpointer: undefined };
  const keepsMultipliers = problem.multipliers !== undefined;
  const { at, nIter } = await solveInRowSpace(unsaved, { data, problem }, (square, start) =>
    solvePrimal(unsaved, { ...request, data: square }, { ...problem, ...start, keepsMultipliers }),
  );
  const from = splitWeights(at, data, countOutputs(data, problem.loss).outputs);
  const rest = { ...problem, from, passesDone: nIter };
  return solvePrimal((await hasEndedEarly(session)) ? unsaved : session, request, rest);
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
  const { data, partitions } = request;
  const [resumed, hosts] = [
    job.checkpointer?.next?.program,
    job.checkpointer?.hosts ?? job.world.size,
  ];
  const budget = method === 'dual' ? Infinity : estimateNewtonPasses(data, problem.loss);
  if (resumed === 'dual-ascent') return startByAscent(session, request, { ...problem, budget });
  if (resumed === 'newton-cg' && resumesWithStarts(job))
    return solvePrimal(session, request, addMultipliers(session, data, problem));
  // Newton's method keeps migrated weights as they are; the ascent would rebuild them from duals.
  if (resumed === 'newton-cg' || problem.from !== given.from)
    return solvePrimal(session, request, problem);
  // Explicit partitions give the same model on any number of hosts.
  const mayReduce = method === undefined && job.world.size === 1 && partitions === undefined;
  if (mayReduce && isRowSpaceFaster(data, problem, estimateCondition(job.host, data, problem)))
    return startInRowSpace(session, request, problem);
  return (method ?? chooseMethod(data, problem, hosts, partitions)) === 'dual'
    ? startByAscent(session, request, { ...problem, budget })
    : solvePrimal(session, request, problem);
}

/** Bytes that `solveLinear` allocates on one host, with the standardization around it. */
export function estimateLinearBytes(
  estimate: SizeEstimate,
  objective: Objective,
  options: { readonly standardize: boolean },
): number {
  const { data, hosts = 1 } = estimate;
  const scaling =
    (options.standardize ? momentBytes(estimate) : 0) + estimateStandardizeBytes(data, options);
  const start = Math.max(
    chooseMethod(data, objective, hosts) === 'dual'
      ? estimateDualBytes(estimate, objective.loss)
      : 0,
    hosts === 1 && isRowSpaceFaster(data, objective, Infinity)
      ? estimateRowSpaceBytes(estimate, objective)
      : 0,
  );
  const multipliers = start > 0 ? countMultiplierBytes(data, objective) : 0;
  return scaling + multipliers + Math.max(start, estimatePrimalBytes(estimate, objective));
}
