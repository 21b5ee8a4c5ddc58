// How the run of `defineCoordinates` or `defineRotation` has ended. The scheduler writes it to a buffer, from which the job
// reads it on every host.
//
//   #record   length, u32 │ MessagePack
import { createValueDecoder, createValueEncoder } from '../../base/message-pack.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { ScheduleContext } from '../../engine/program/program.ts';
import { u8 } from '../core/solver/buffers.ts';
import type { Sums } from './sums.ts';

export type RunRecord = {
  readonly nIter: number;
  /** The sums of the last pass, and of the one before. */
  readonly now: Sums;
  readonly before?: Sums | undefined;
  /** Set by a program that has no sums of losses, and no `stop` rule. */
  readonly objective?: number;
  readonly converged?: boolean;
};

export const recordBuffer = '#record';

/** Has room for two passes' sums with the longest names. */
export const recordLayout = { [recordBuffer]: u8(4096) };

export function writeRunRecord(ctx: ScheduleContext<unknown, unknown>, record: RunRecord): void {
  const [bytes, at] = [createValueEncoder().encode(record), ctx.buffer(recordBuffer)];
  ctx.arena.u32[at / 4] = bytes.length;
  ctx.arena.u8.set(bytes, at + 4);
  ctx.share(recordBuffer, 0, 4 + bytes.length);
}

export const readRunRecord = ({ u8: memory, u32 }: Arena, at: number): RunRecord =>
  createValueDecoder().decode(memory.slice(at + 4, at + 4 + u32[at / 4]!)) as RunRecord;
