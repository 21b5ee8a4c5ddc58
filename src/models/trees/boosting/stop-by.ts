// Early stopping by a metric on the held-out rows, instead of by the loss (--eval-metric). Each worker evaluates its own
// rows (metrics/mergeable.ts), so no scores travel:
//
//   totals of each partition ──▶ scheduler ──▶ counts, if the metric has any ── all-reduce ──▶ the metric
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import {
  onEveryPartition,
  rangeItems,
  type PartitionTask,
  type ScheduleSteps,
} from '../../core/parallel/phases.ts';
import { signedScore } from '../../metrics/compare.ts';
import { mergeTotals, type ScoreVisitor, type Totals } from '../../metrics/mergeable.ts';
import { readWeight } from '../bins.ts';
import { inferLink } from './loss.ts';
import { rowRange, type WorkerState } from './worker.ts';
import { isHeldOut } from '../../core/holdout/inner-splits.ts';
import { weighsStopMetric } from '../../core/holdout/holdout.ts';
import { createStopMetric, type BoostScheduler, type BoostWorker } from './buffers.ts';
import { concatArrays } from '../../../base/concat.ts';
import { viewOffsets } from '../../core/prepare/row-columns.ts';
import { runToCompletion } from '../../../base/steps.ts';
import { callSupervisor } from '../../../engine/program/internals.ts';
import { getInverseLink } from '../one-row.ts';
import { applyMetric, countRowCells } from './custom-metric.ts';
import { getModuleMetric } from './user-code.ts';
import type { CustomStop } from './worker-group.ts';

/** Asks for each partition's totals; with the `totals` of all rows, for the counts. `offset` is added to regression scores. */
type HoldoutPhase = { readonly kind: 'holdout'; readonly offset: number; readonly totals?: Totals };
export type HoldoutWork = PartitionTask<HoldoutPhase>;
/** For a custom metric, the rows themselves. */
export type HoldoutReply = readonly Totals[] | Float64Array | undefined;

/** The held-out rows of a worker's partitions, by partition. */
export type HeldRows = Map<number, Int32Array>;

type WorkerContext = BoostWorker<WorkerState & { readonly held: HeldRows }>;

/** Leaves out rows of weight 0. */
function listHeldRows(ctx: WorkerContext, partition: number): Int32Array {
  const { first, last } = rowRange(ctx, { first: partition, last: partition + 1 });
  const rows: number[] = [];
  for (let row = first; row < last; row++)
    if (
      isHeldOut(ctx.arena, ctx.state.draws, row) &&
      readWeight(ctx.arena, ctx.options.weights, row) > 0
    )
      rows.push(row);
  return Int32Array.from(rows);
}

function visitHeldRows(ctx: WorkerContext, partition: number, offset: number): ScoreVisitor {
  const { held } = ctx.state;
  if (!held.has(partition)) held.set(partition, listHeldRows(ctx, partition));
  const { i32, f32, f64 } = ctx.arena;
  const { outputs, loss } = ctx.options;
  const data = ctx.data as Samples;
  const classes = data.classes.length;
  const weights = weighsStopMetric(data) ? f64.subarray(data.weights!.at / 8) : undefined;
  const labels = (classes > 0 ? i32 : f32).subarray(ctx.options.labels / 4);
  const [all, inverseLink] = [ctx.buffers.scores, getInverseLink(inferLink(loss))];
  const scores = new Float64Array(Math.max(1, classes));
  return (visit) => {
    const rows = held.get(partition)!;
    for (let i = 0; i < rows.length; i++) {
      if (i % 4096 === 0) ctx.poll();
      const row = rows[i]!;
      // Two classes have one output, the logit of the second.
      scores[0] = 0;
      for (let k = 0; k < outputs; k++)
        scores[scores.length - outputs + k] = inverseLink(offset + all[row * outputs + k]!);
      visit(labels[row]!, scores, weights?.[row] ?? 1);
    }
  };
}

/** The rows for a custom metric. Base margins that were taken from the labels are added back. */
function copyHeldRows(ctx: WorkerContext, work: HoldoutPhase & Range): Float64Array {
  const [data, { held }] = [ctx.data as Samples, ctx.state];
  const visitors = rangeItems(work).map((p) => visitHeldRows(ctx, p, work.offset));
  const rows = concatArrays(
    rangeItems(work).map((p) => held.get(p)!),
    Int32Array,
  );
  const margins = data.hasResidualLabels && viewOffsets(ctx.arena, data);
  const width = countRowCells(data);
  const cells = new Float64Array(width * rows.length);
  let count = 0;
  for (const visit of visitors)
    visit((label, scores, weight) => {
      const at = count * width;
      const margin = margins ? margins[rows[count]!]! : 0;
      cells[at] = label + margin;
      cells[at + 1] = weight;
      cells.set(scores, at + 2);
      cells[at + 2]! += margin;
      count++;
    });
  return cells;
}

export function evaluateHeldRows(ctx: WorkerContext, work: HoldoutPhase & Range): HoldoutReply {
  if (typeof ctx.options.evalMetric === 'object') return copyHeldRows(ctx, work);
  const metric = createStopMetric(ctx);
  const partitions = rangeItems(work).map((p) => visitHeldRows(ctx, p, work.offset));
  if (work.totals === undefined) return partitions.map((rows) => metric.total(rows));
  const counts = ctx.array('i32', metric.cells);
  for (const rows of partitions) metric.count(rows, work.totals, counts);
  const [terms, into] = [counts.byteOffset, ctx.buffers.holdoutCounts.byteOffset];
  ctx.allReduce({ type: 'i32', length: metric.cells, terms, into, sparse: true });
  return undefined;
}

function computeCustomMetric(
  ctx: BoostScheduler,
  { url }: CustomStop,
  parts: readonly Float64Array[],
): number {
  const { customMetric } = ctx.buffers;
  const call = {
    kind: 'metric',
    rows: concatArrays(parts, Float64Array),
    result: customMetric.byteOffset,
  } as const;
  if (url === undefined) callSupervisor(ctx, call);
  else
    runToCompletion(
      applyMetric(
        { arena: ctx.arena, data: ctx.data as Samples, options: ctx.options },
        getModuleMetric(url),
        call,
      ),
    );
  return customMetric[0]!;
}

/** Computes the early-stopping metric of the trees so far. A larger `signed` is better. */
export function* computeHoldoutMetric(
  ctx: BoostScheduler,
  offset: number,
): ScheduleSteps<HoldoutWork, HoldoutReply, Record<'value' | 'signed', number>> {
  const evalMetric = ctx.options.evalMetric!;
  const run = (phase: HoldoutPhase) => onEveryPartition<HoldoutPhase, HoldoutReply>(ctx, phase);
  const replies = yield* run({ kind: 'holdout', offset });
  if (typeof evalMetric === 'object') {
    const value = computeCustomMetric(ctx, evalMetric, replies as readonly Float64Array[]);
    return { value, signed: evalMetric.greaterIsBetter ? value : -value };
  }
  const metric = createStopMetric(ctx);
  const totals = mergeTotals(replies.flatMap((each) => each as readonly Totals[]));
  if (metric.cells > 0) yield* run({ kind: 'holdout', offset, totals });
  const value = metric.finish(totals, ctx.buffers.holdoutCounts);
  return { value, signed: signedScore({ [evalMetric]: value }, evalMetric) };
}
