// Replaces src/engine/runtime/keeping and src/engine/supervisor/rests.ts in a browser with no-ops: there is no folder to save a run's
// state in or to resume from.
import type { Kept } from '../../engine/program/passes.ts';
import type { AnyProgram } from '../../engine/program/program.ts';
import type { RunRequest } from '../../engine/runtime/plan.ts';
import type { JobHost, RunHooks, RunResult } from '../../engine/supervisor/host.ts';

export const openPassKeeping = () => undefined;
export const rests = (): boolean => false;
export const firstClock = (): number => 0;

export const openKeeping = () => ({
  isDue: () => false,
  checkPasses: () => undefined,
  mayEnd: () => true,
  passed: () => undefined,
  restore: () => undefined,
});

export const openPieceWorks = () => ({
  filed: undefined,
  collect: () => [],
  sendHome: () => [],
  forget: () => undefined,
});
export const pieceWorkIn = () => undefined;
export const doPieceWork = () => undefined;

export const shareOf = (kept: Kept): Kept => kept;
export const withFiles = shareOf;

export const runWithRests = (
  { host }: { readonly host: JobHost },
  program: AnyProgram,
  request: RunRequest,
  hooks: RunHooks,
): Promise<RunResult> => host.run(program, request, hooks);
