// Early stopping by a metric on the held-out rows, instead of by the loss (--stop-by).
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Context } from '../../../engine/program/program.ts';
import { readLabels } from '../../core/evaluate.ts';
import { encodeHoldout, isHeldOut, computeStoppingScore } from '../../core/holdout.ts';
import type { BoostOptions } from './worker-group.ts';
import { inferLink } from './loss.ts';

type Ctx = Pick<Context<BoostOptions>, 'arena' | 'buffer' | 'data' | 'options' | 'seed'>;

/** Returns a function that computes the metric for the scores so far: the larger, the better. */
export function createHoldoutMetric(ctx: Ctx, name: string): (offset: number) => number {
  const { arena, options, seed } = ctx;
  const data = ctx.data as Samples;
  const labels = readLabels(arena, data);
  const limit = encodeHoldout(options);
  const rows = Int32Array.from(labels.keys()).filter((row) => isHeldOut(seed, row, limit));
  const truth = labels.slice(0, rows.length);
  rows.forEach((row, i) => (truth[i] = labels[row]!));
  const isExp = inferLink(options.loss) === 'exp';
  const inverseLink = (score: number) => (isExp ? Math.exp(score) : score);
  return (offset) => {
    const first = ctx.buffer('scores') / 4;
    const scores = (i: number) => {
      const at = first + rows[i]! * options.outputs;
      const rowScores = arena.f32.subarray(at, at + options.outputs);
      return data.classes.length > 0 ? rowScores : [inverseLink(offset + rowScores[0]!)];
    };
    const weightOf = (i: number) => arena.f32[options.weights / 4 + rows[i]!]!;
    return computeStoppingScore(data, truth, { name, scores, weightOf });
  };
}
