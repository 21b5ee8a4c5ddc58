// Decides whether rows to be scored go to memory or disk, and how much memory their rankings may take.
import { SystemError } from '../../base/errors.ts';
import { bytesText } from '../../base/format.ts';
import type { Housing, Sketch } from '../../data/load/housing.ts';
import type { TrainedModel, LooseModel } from '../../models/core/model.ts';
import { hasReport } from '../../models/core/evaluate.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import type { EvaluateJob, PredictJob, RecommendJob } from '../job.ts';
import { canReadFromDisk, spillBeyond } from './disk.ts';
import { rowBytes, roomOf, measuredFrom, uselessOptionError } from './room.ts';

/** Bytes per row for a page's curves: sorted errors for numbers, one step per distinct score for classes. */
const drawnBytes = { numbers: 48, classes: 90 } as const;

/** Bytes that an evaluation needs to keep the labels and predictions of all rows until it compares them. */
function comparedBytes(sketch: Sketch, isDrawn: boolean): number {
  if (sketch.kind === 'ratings') return 0;
  if (sketch.labels !== 'number') return 4 * sketch.rows;
  return (16 + (isDrawn ? drawnBytes.numbers : 0)) * sketch.rows;
}

/** @throws ERR_LIMIT if an evaluation needs more than `room` bytes, even with its rows on disk */
function checkCompared(sketch: Sketch, room: number, isDrawn: boolean): void {
  const need = rowBytes(sketch).others + comparedBytes(sketch, isDrawn);
  if (need <= room) return;
  const rule = `evaluate would need at least ${bytesText(need)} of memory, and has ${bytesText(room)}`;
  const why = 'it compares the predictions and labels of all rows in memory';
  const remedy = isDrawn
    ? 'leave --page out, or evaluate some of the rows'
    : 'evaluate some of the rows';
  throw new SystemError('ERR_LIMIT', `${rule}: ${why}\n${remedy}`);
}

/** Bytes left for rankings after the rows have been read. */
export function rankingRoom(
  host: JobHost,
  job: Pick<EvaluateJob, 'memory' | 'page'>,
  rows: number,
): number {
  const used = host.arena.mark() - host.arena.layout.arenaAt;
  const others = 4 + (job.page === undefined ? 0 : drawnBytes.classes);
  return roomOf(host, job).allowed - used - others * rows;
}

type Scoring = {
  readonly model: Pick<
    LooseModel,
    'name' | 'input' | 'purpose' | 'mustNotSpill' | 'groupBy' | 'labels' | 'labelsBy'
  >;
  readonly trained: Pick<TrainedModel, 'facts'>;
  readonly host: JobHost;
  readonly job: Pick<PredictJob | EvaluateJob | RecommendJob, 'command' | 'memory'> &
    Partial<Pick<EvaluateJob, 'page'>>;
};

/**
 * Decides whether rows to be scored go to memory or disk; half of the memory is reserved for their predictions.
 * Undefined if all rows must be in memory. @throws ERR_CONFIG if --memory cannot be honoured
 */
export function scoredHousing({ model, trained, host, job }: Scoring): Housing | undefined {
  const { memory, command } = job;
  const { facts } = trained;
  const { input, purpose } = model;
  // Predictions, and reports on them, need only some rows at a time in memory.
  const isInParts =
    input === 'samples' &&
    (command === 'predict' || (purpose === 'column' && hasReport(model, facts, { kind: input })));
  if (isInParts || canReadFromDisk(model, facts)) {
    const leastBytes = measuredFrom(host, job);
    const { allowed, room } = roomOf(host, job);
    const isCompared = isInParts && command === 'evaluate';
    const check = (sketch: Sketch) => checkCompared(sketch, allowed, job.page !== undefined);
    return spillBeyond(leastBytes, room / 2, isCompared ? check : undefined);
  }
  if (memory !== undefined)
    throw uselessOptionError(
      '--memory',
      `to ${command} with this ${model.name} model, all data has to be in memory`,
    );
  return undefined;
}
