// Adapts scoring.ts to the program that scores trees, whose buffers are not typed.
import type { Context } from '../../../engine/program/program.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import type { Session } from '../model.ts';
import { listBuffers, viewBuffers } from '../solver/typed-program.ts';
import * as typed from './scoring.ts';

export const scoringBuffers = (rows: number, K: number, partitions: number) =>
  listBuffers(typed.scoringBuffers(rows, K, partitions));

type Arguments = Parameters<typeof typed.predictFromScores>;

export function predictFromScores(
  ctx: Context<unknown>,
  rows: Arguments[1],
  options: Arguments[2],
): void {
  // Only the addresses of the buffers are used.
  const buffers = viewBuffers(ctx, typed.scoringBuffers(0, 0, 0));
  typed.predictFromScores({ kernels: ctx.kernels, buffers }, rows, options);
}

export function readClassPredictions(
  { host: { arena } }: Session,
  { plan }: RunResult,
  rows: number,
  classes: readonly string[],
) {
  const layout = typed.scoringBuffers(rows, classes.length, 0);
  const buffers = viewBuffers({ arena, buffer: (name) => plan.buffers[name]! }, layout);
  return typed.readClassPredictions({ buffers }, classes);
}
