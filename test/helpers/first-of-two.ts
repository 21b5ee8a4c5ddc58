// The first of two hosts in a run: its plan, tables and control words, without threads.
import { runToCompletion } from '../../src/base/steps.ts';
import { createMemory, openArena } from '../../src/engine/memory/arena.ts';
import { compileKernels } from '../../src/engine/memory/kernels.ts';
import { planLayout } from '../../src/engine/memory/layout.ts';
import type { AnyProgram } from '../../src/engine/program/program.ts';
import type { ProgramActorContext } from '../../src/engine/runtime/context.ts';
import { planRun } from '../../src/engine/runtime/planner.ts';
import { createInlineContext } from '../../src/engine/supervisor/inline.ts';
import { openControl } from '../../src/engine/parameter-server/control.ts';
import { request } from './hosts.ts';

/** The actor context of its mailbox; each host has one worker. */
export function createFirstOfTwo(
  program: AnyProgram,
  run: Parameters<typeof request>[2],
): ProgramActorContext {
  const layout = planLayout(3, 256 * 2 ** 20);
  const arena = openArena(createMemory(layout.bytes), layout, true);
  const sending = {
    bytesPerSecond: undefined,
    early: false,
    order: 'first',
    encoding: 'full',
  } as const;
  const place = { rank: 0, size: 2, run: 1, threads: [1, 1], sending };
  const plan = runToCompletion(planRun(arena, program, request('none', {}, run), 1, place));
  const control = openControl(arena, 1);
  control.reset();
  const host = { arena, control, plan, nowMs: () => 0 };
  return createInlineContext({ program, module: compileKernels('release') }, host, 2);
}
