// Replaces the engine's checkpointing with no-ops: a browser has no folder to save a checkpoint in.
import type * as passes from '../../../engine/runtime/checkpoint/between-passes.ts';
import type * as checkpointer from '../../../engine/runtime/checkpoint/checkpointer.ts';
import type * as pieces from '../../../engine/runtime/checkpoint/piece-tasks.ts';
import type * as barrier from '../../../engine/supervisor/checkpoint-barrier.ts';
import type * as fm from '../../../models/factors/fm/migrate.ts';
import type * as pca from '../../../models/factors/pca/lanczos/migrate.ts';
import { stubModule } from './create.ts';

export const findEarlierReading = (): undefined => undefined;
export const createPassCheckpointer: typeof passes.createPassCheckpointer = () => undefined;
export const needsPauseToSave: typeof passes.needsPauseToSave = () => false;
export const describeSavedState: typeof passes.describeSavedState = () => undefined;
export const firstClock: typeof passes.firstClock = () => 0;

export const createCheckpointer: typeof checkpointer.createCheckpointer = () => ({
  isDue: () => false,
  pause: {
    isDue: () => false,
    isPaused: () => false,
    checkSize: () => undefined,
    endPass: () => undefined,
  },
  scope: undefined,
  userPasses: undefined,
  checkPasses: () => undefined,
  mayEnd: () => true,
  passed: () => undefined,
  restore: () => undefined,
});

export const createPieceTasks: typeof pieces.createPieceTasks = () => ({
  filed: undefined,
  collect: () => [],
  scatter: () => [],
  dropCopies: () => undefined,
});
export const countShardedBytes: typeof pieces.countShardedBytes = () => 0;
export const asPieceTask: typeof pieces.asPieceTask = () => undefined;
export const { runPieceTask } = stubModule<typeof pieces>();

export const { selectRankParts, mergeFileParts } = stubModule<typeof barrier>();
export const runWithCheckpoints: typeof barrier.runWithCheckpoints = (
  { host },
  program,
  request,
  hooks,
) => host.run(program, request, hooks);

export const migrateFmCheckpoint: typeof fm.migrateFmCheckpoint = (session) =>
  Promise.resolve(session);
export const migratePcaCheckpoint: typeof pca.migratePcaCheckpoint = () =>
  Promise.resolve(undefined);
