// Early stopping by a metric on the held-out rows, instead of by the loss (--stop-by). Metrics such as AUC are no sums
// over rows, so the workers send the scores of the held-out rows to the scheduler's host in every round:
//
//   piece `holdout`   │ labels │ weights │ scores, `outputs` for each row │        4 bytes each
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { PushContext, ScheduleContext } from '../../../engine/program/program.ts';
import { encodeHoldout, isHeldOut, computeStoppingScore } from '../../core/holdout.ts';
import {
  onEveryPartition,
  type PartitionTask,
  type ScheduleSteps,
} from '../../core/parallel/phases.ts';
import type { BoostOptions } from './worker-group.ts';
import { rowRange, type WorkerState } from './worker.ts';
import { inferLink } from './loss.ts';

/** `starts`: the number of held-out rows before each partition, then of all. Labels and weights are sent only once. */
type HoldoutPhase = {
  readonly kind: 'holdout';
  readonly starts: readonly number[];
  readonly withLabels: boolean;
};
export type HoldoutWork = PartitionTask<HoldoutPhase>;

/** A worker's held-out rows, and memory for what it sends of them. */
export type HeldRows = { readonly rows: readonly number[]; readonly at: number };

type WorkerContext = PushContext<BoostOptions, WorkerState & { held: HeldRows | undefined }>;

function listHeldRows(ctx: WorkerContext, work: HoldoutWork): HeldRows {
  const { seed, held } = ctx.state.draws;
  const { first, last } = rowRange(ctx, work);
  const rows: number[] = [];
  for (let row = first; row < last; row++) if (isHeldOut(seed, row, held)) rows.push(row);
  return { rows, at: ctx.arena.allocate(rows.length * (2 + ctx.options.outputs) * 4) };
}

export function sendHoldout(ctx: WorkerContext, work: HoldoutWork): void {
  const { i32 } = ctx.arena;
  const { directory, weights, outputs } = ctx.options;
  const { rows, at } = (ctx.state.held ??= listHeldRows(ctx, work));
  const [before, total] = [work.starts[work.first]!, work.starts.at(-1)!];
  const sections = [
    { from: directory + 12, stride: 4, width: 1 },
    { from: weights, stride: 1, width: 1 },
    { from: ctx.buffer('scores'), stride: outputs, width: outputs },
  ];
  for (const [section, { from, stride, width }] of sections.entries()) {
    if (section < 2 && !work.withLabels) continue;
    const copy = at + section * rows.length * 4;
    rows.forEach((row, i) => {
      for (let k = 0; k < width; k++)
        i32[copy / 4 + i * width + k] = i32[from / 4 + row * stride + k]!;
    });
    const first = 4 * (section * total + before * width);
    ctx.send(0, { at: copy, bytes: rows.length * width * 4 }, { name: 'holdout', piece: 0, first });
  }
}

type Ctx = ScheduleContext<BoostOptions, unknown>;

function countHeldRows({ options, seed }: Ctx): readonly number[] {
  const limit = encodeHoldout(options);
  let [row, count] = [0, 0];
  return options.bounds.map((end) => {
    for (; row < end; row++) count += Number(isHeldOut(seed, row, limit));
    return count;
  });
}

/** Computes the early-stopping metric of the trees so far, on held-out rows. Larger is better. */
export type HoldoutMetric = (offset: number) => ScheduleSteps<HoldoutWork, unknown, number>;

export function createHoldoutMetric(ctx: Ctx, name: string): HoldoutMetric {
  const { i32, f32 } = ctx.arena;
  const { outputs, loss } = ctx.options;
  const data = ctx.data as Samples;
  const starts = countHeldRows(ctx);
  const count = starts.at(-1)!;
  const at = ctx.pieces('holdout').make(0, count * (2 + outputs) * 4) / 4;
  const truth = (data.classes.length > 0 ? i32 : f32).subarray(at, at + count);
  const isExp = inferLink(loss) === 'exp';
  const inverseLink = (score: number) => (isExp ? Math.exp(score) : score);
  let withLabels = true;
  return function* (offset) {
    yield* onEveryPartition<HoldoutPhase, unknown>(ctx, { kind: 'holdout', starts, withLabels });
    withLabels = false;
    const scores = (i: number) => {
      const first = at + 2 * count + i * outputs;
      const rowScores = f32.subarray(first, first + outputs);
      return data.classes.length > 0 ? rowScores : [inverseLink(offset + rowScores[0]!)];
    };
    return computeStoppingScore(data, truth, {
      name,
      scores,
      weightOf: (i) => f32[at + count + i]!,
    });
  };
}
