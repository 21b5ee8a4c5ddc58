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

/** Asks for each partition's totals; with the `totals` of all rows, for the counts. `offset` is added to regression scores. */
type HoldoutPhase = { readonly kind: 'holdout'; readonly offset: number; readonly totals?: Totals };
export type HoldoutWork = PartitionTask<HoldoutPhase>;
export type HoldoutReply = readonly Totals[] | undefined;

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
  const [all, isExp] = [ctx.buffers.scores, inferLink(loss) === 'exp'];
  const scores = new Float64Array(Math.max(1, classes));
  return (visit) => {
    const rows = held.get(partition)!;
    for (let i = 0; i < rows.length; i++) {
      if (i % 4096 === 0) ctx.poll();
      const row = rows[i]!;
      // Two classes have one output, the logit of the second.
      scores[0] = 0;
      for (let k = 0; k < outputs; k++)
        scores[scores.length - outputs + k] = all[row * outputs + k]!;
      if (classes === 0) scores[0] = isExp ? Math.exp(offset + scores[0]) : offset + scores[0];
      visit(labels[row]!, scores, weights?.[row] ?? 1);
    }
  };
}

export function evaluateHeldRows(ctx: WorkerContext, work: HoldoutPhase & Range): HoldoutReply {
  const metric = createStopMetric(ctx);
  const partitions = rangeItems(work).map((p) => visitHeldRows(ctx, p, work.offset));
  if (work.totals === undefined) return partitions.map((rows) => metric.total(rows));
  const counts = ctx.array('i32', metric.cells);
  for (const rows of partitions) metric.count(rows, work.totals, counts);
  const [terms, into] = [counts.byteOffset, ctx.buffers.holdoutCounts.byteOffset];
  ctx.allReduce({ type: 'i32', length: metric.cells, terms, into, sparse: true });
  return undefined;
}

/** Computes the early-stopping metric of the trees so far. A larger `signed` is better. */
export function* computeHoldoutMetric(
  ctx: BoostScheduler,
  offset: number,
): ScheduleSteps<HoldoutWork, HoldoutReply, Record<'value' | 'signed', number>> {
  const [metric, name] = [createStopMetric(ctx), ctx.options.stopBy!];
  const run = (phase: HoldoutPhase) => onEveryPartition<HoldoutPhase, HoldoutReply>(ctx, phase);
  const totals = mergeTotals((yield* run({ kind: 'holdout', offset })).flatMap((each) => each!));
  if (metric.cells > 0) yield* run({ kind: 'holdout', offset, totals });
  const value = metric.finish(totals, ctx.buffers.holdoutCounts);
  return { value, signed: signedScore({ [name]: value }, name) };
}
