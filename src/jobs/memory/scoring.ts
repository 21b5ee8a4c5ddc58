// Decides whether rows to be scored go to memory or disk, and how much memory their rankings may take.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { formatBytes } from '../../base/format.ts';
import { sumBy } from '../../base/lists.ts';
import type { SpillPolicy, SizeEstimate } from '../../data/load/spill-policy.ts';
import type { Session, TrainedModel, LooseModel } from '../../models/core/model.ts';
import { hasReport } from '../../models/core/evaluate/evaluate.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import type { EvaluateJob, PredictJob, RecommendJob } from '../job.ts';
import { canReadFromDisk, spillBeyond } from './disk.ts';
import {
  estimateRowBytes,
  computeMemoryBudget,
  computePrescanThreshold,
  uselessOptionError,
} from './budget.ts';

/** Bytes per row for a page's curves: sorted errors for numbers, one step per distinct score for classes. */
const chartBytes = { numbers: 48, classes: 90 } as const;

/** Bytes that an evaluation needs to keep the labels and predictions of all rows until it compares them. */
function estimateEvaluationBytes(sizes: SizeEstimate, hasCharts: boolean): number {
  if (sizes.kind === 'ratings') return 0;
  if (sizes.labels !== 'number') return 4 * sizes.rows;
  return (16 + (hasCharts ? chartBytes.numbers : 0)) * sizes.rows;
}

/** @throws ERR_LIMIT if an evaluation needs more than `capacity` bytes, even with its rows on disk */
function checkEvaluationFits(sizes: SizeEstimate, capacity: number, hasCharts: boolean): void {
  const need = estimateRowBytes(sizes).others + estimateEvaluationBytes(sizes, hasCharts);
  if (need <= capacity) return;
  const rule = `evaluate would need at least ${formatBytes(need)} of memory, and has ${formatBytes(capacity)}`;
  const reason = 'it compares the predictions and labels of all rows in memory';
  const remedy = hasCharts
    ? msg`remove --page, or evaluate a subset of the rows`
    : 'evaluate a subset of the rows';
  throw new SystemError('ERR_LIMIT', msg`${rule}: ${reason}\n${remedy}`);
}

/** Bytes left for rankings after the rows have been read. */
export function computeRankingBudget(
  host: JobHost,
  job: Pick<EvaluateJob, 'memory' | 'page'>,
  rows: number,
): number {
  const used = host.arena.mark() - host.arena.layout.arenaAt;
  const others = 4 + (job.page === undefined ? 0 : chartBytes.classes);
  return computeMemoryBudget(host, job).allowed - used - others * rows;
}

type ScoringContext = {
  readonly model: Pick<
    LooseModel,
    'name' | 'input' | 'purpose' | 'mustNotSpill' | 'groupBy' | 'labels' | 'labelsBy'
  >;
  readonly trained: Pick<TrainedModel, 'facts'>;
  readonly host: JobHost;
  /** Its hosts share the rows. */
  readonly session?: Pick<Session, 'world'>;
  readonly job: Pick<PredictJob | EvaluateJob | RecommendJob, 'command' | 'memory'> &
    Partial<Pick<EvaluateJob, 'page'>>;
};

/**
 * Decides whether rows to be scored go to memory or disk; half of the memory is reserved for their predictions.
 * Undefined if all rows must be in memory. @throws ERR_CONFIG if --memory cannot be honoured
 */
export function createScoringSpillPolicy({
  model,
  trained,
  host,
  session,
  job,
}: ScoringContext): SpillPolicy | undefined {
  const { memory, command } = job;
  const { facts } = trained;
  const { input, purpose } = model;
  // Predictions, and reports on them, need only some rows at a time in memory.
  const isBatched =
    input === 'samples' &&
    (command === 'predict' || (purpose === 'column' && hasReport(model, facts, { kind: input })));
  if (isBatched || canReadFromDisk(model, facts)) {
    const minBytes = computePrescanThreshold(host, job);
    const { allowed, budgetBytes } = computeMemoryBudget(host, job);
    const { rank, threads } = session?.world ?? { rank: 0, threads: [1] };
    const share = threads[rank]! / sumBy(threads);
    // Sizes are those of all hosts' rows.
    const isEvaluation = isBatched && command === 'evaluate';
    const check = (sizes: SizeEstimate) =>
      checkEvaluationFits(sizes, allowed / share, job.page !== undefined);
    return spillBeyond(minBytes, budgetBytes / share / 2, isEvaluation ? check : undefined);
  }
  if (memory !== undefined)
    throw uselessOptionError(
      msg`--memory`,
      `to ${command} with this ${model.name} model, all data has to be in memory`,
    );
  return undefined;
}
