// Early stopping by a metric on the held-out rows, instead of by the loss (--stop-by).
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Context } from '../../../engine/program/program.ts';
import { truthOf } from '../../core/evaluate.ts';
import { heldLimit, isHeldOut, worthAt } from '../../core/held-out.ts';
import type { BoostOptions } from './team.ts';
import { linkOf } from './loss.ts';

type Ctx = Pick<Context<BoostOptions>, 'arena' | 'buffer' | 'data' | 'options' | 'seed'>;

/** Returns a function that computes the metric for the scores so far: the larger, the better. */
export function openMetric(ctx: Ctx, name: string): (offset: number) => number {
  const { arena, options, seed } = ctx;
  const data = ctx.data as Samples;
  const all = truthOf(arena, data);
  const limit = heldLimit(options);
  const rows = Int32Array.from(all.keys()).filter((row) => isHeldOut(seed, row, limit));
  const truth = all.slice(0, rows.length);
  rows.forEach((row, i) => (truth[i] = all[row]!));
  const isExp = linkOf(options.loss) === 'exp';
  const numberOf = (score: number) => (isExp ? Math.exp(score) : score);
  return (offset) => {
    const first = ctx.buffer('scores') / 4;
    const scores = (i: number) => {
      const at = first + rows[i]! * options.outputs;
      const own = arena.f32.subarray(at, at + options.outputs);
      return data.classes.length > 0 ? own : [numberOf(offset + own[0]!)];
    };
    const weightOf = (i: number) => arena.f32[options.weights / 4 + rows[i]!]!;
    return worthAt(data, truth, { name, scores, weightOf });
  };
}
