// Replaces the engine's checkpointing with no-ops: a browser has no folder to save a checkpoint in.
import type { Snapshot } from '../../engine/program/passes.ts';
import type { AnyProgram } from '../../engine/program/program.ts';
import type { RunRequest } from '../../engine/runtime/plan.ts';
import type { JobHost, RunHooks, RunResult } from '../../engine/supervisor/host.ts';

export const createPassCheckpointer = () => undefined;
export const needsPauseToSave = (): boolean => false;
export const describeSavedState = () => undefined;
export const firstClock = (): number => 0;

export const createCheckpointer = () => ({
  isDue: () => false,
  pause: { checkSize: () => undefined },
  checkPasses: () => undefined,
  mayEnd: () => true,
  passed: () => undefined,
  restore: () => undefined,
});

export const createPieceTasks = () => ({
  filed: undefined,
  collect: () => [],
  scatter: () => [],
  dropCopies: () => undefined,
});
export const countShardedBytes = (): number => 0;
export const asPieceTask = () => undefined;
export const runPieceTask = () => undefined;

export const selectRankParts = (snapshot: Snapshot): Snapshot => snapshot;
export const mergeFileParts = selectRankParts;

export const runWithCheckpoints = (
  { host }: { readonly host: JobHost },
  program: AnyProgram,
  request: RunRequest,
  hooks: RunHooks,
): Promise<RunResult> => host.run(program, request, hooks);
