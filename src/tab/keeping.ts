// Replaces src/runtime/keeping and src/supervisor/rests.ts in a browser with no-ops: there is no folder to save a run's
// state in or to resume from.
import type { Kept } from '../program/passes.ts';
import type { AnyProgram } from '../program/program.ts';
import type { RunRequest } from '../runtime/plan.ts';
import type { JobHost, RunHooks, RunResult } from '../supervisor/host.ts';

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
