// Takes a snapshot of a run's state between two passes when a checkpoint is due, and restores it in another run.
//
// Between two passes the whole state is plain data: tables, buffers that the program names, and a plain object.
// Scheduled programs declare it with `walkPasses` (src/engine/program/passes.ts), others with `checkpoint`. Workers' private
// memory, addresses and random generators never outlive a pass, and every process repeats the setup before the passes.
// So a run can resume in another process, on another number of threads, with bit-identical results.
import { openPausing } from '../pausing.ts';
import type { Snapshot } from '../../program/passes.ts';
import type { ProgramActorContext } from '../context.ts';
import { isFollower } from '../plan.ts';
import { partitionStateBuffer, stateBytes } from '../partition-state.ts';
import {
  checkParts,
  copyParts,
  listStateRegions,
  repeatValues,
  listRestoreTargets,
  reducerPartName,
} from './regions.ts';
import { copyPieces, restorePieces } from './sharded.ts';
import { createUserState } from './user-state.ts';
import type { UserPasses } from '../../program/internals.ts';
import { walksPasses } from '../../program/pass-state.ts';
import type { PieceSizes, PieceSizer, Parts } from '../../program/pass-state.ts';

/** Warns that checkpoints cannot save a user's program, and says what the program lacks. */
export function warnNotSaved({ plan, events }: ProgramActorContext, remedy: string): void {
  if ('builtIn' in plan.program || (plan.cluster?.rank ?? 0) > 0) return;
  const line = `checkpoints are not supported by this program: ${remedy}`;
  events.offer({ kind: 'log', line });
}

/** The program's description of its state after a pass. */
type StateDescription = Pick<Snapshot, 'clock' | 'pass' | 'random' | 'state' | 'filed'> & {
  readonly parts: Parts;
  readonly pieces?: PieceSizes | undefined;
};

type PartCallback = (name: string, bytes: number) => void;

function restoreParts(
  { arena, plan }: ProgramActorContext,
  {
    resume,
    pieces,
    onPart,
  }: { resume: Snapshot; pieces: PieceSizes; onPart: PartCallback | undefined },
): void {
  const { parts } = restorePieces(arena, plan, { resume, pieces });
  const sizes = Object.fromEntries(
    Object.entries(parts).map(([name, { length }]) => [name, length]),
  );
  // A scheduled run has all its state on rank 0, and the sizes of the parts do not depend on the number of hosts.
  const repeats = !plan.scheduled && resume.hosts !== (plan.cluster?.size ?? 1);
  for (const target of listRestoreTargets(plan, sizes, { resume, repeats })) {
    const { name, from, bytes, at, filled } = target;
    arena.u8.set(parts[name]!.subarray(from, from + bytes), at);
    repeatValues(arena, target);
    // Other hosts have no use for the state of reducers: in a scheduled run, rank 0 folds.
    if (!plan.tables.some((table) => reducerPartName(table) === name)) onPart?.(name, filled);
  }
}

/** Decides once in each pass whether a scheduled run pauses after it. */
function createPauseGate(actor: ProgramActorContext) {
  const { arena, plan, control } = actor;
  const pausing = openPausing(arena, plan.workers);
  const { readPauseBytes = () => (pausing.isAsked() ? plan.pauseBytesMax : undefined) } = actor;
  let mayPause = plan.scheduled && plan.pauseBytesMax !== undefined && !plan.ownState;
  let due: boolean | undefined;
  let bytesMax: number | undefined;
  const decide = () =>
    mayPause && control.endAsked() === 0 && (bytesMax = readPauseBytes()) !== undefined;
  return {
    isDue: () => (due ??= decide()),
    isPaused: () => mayPause && pausing.isPaused(),
    /** Rules out pauses if rank 0 cannot collect a sharded state of this size. */
    checkSize(bytes: number): void {
      if ((due ??= decide()) && bytes > bytesMax!) mayPause = due = false;
    },
    endPass(hasState: boolean): void {
      if (hasState && due === true) pausing.markPaused();
      due = undefined;
    },
  };
}

type UserState = ReturnType<typeof createUserState>;

/** Returns a function that copies all that a run needs to resume. */
function createSnapshotTaker({ arena, plan }: ProgramActorContext, user: UserState | undefined) {
  const regions = listStateRegions(plan);
  /** Scheduled runs always save the partitions' state. In other runs it is already among the program's parts. */
  const partitionParts: Parts =
    plan.scheduled && plan.ownState ? { [partitionStateBuffer]: stateBytes(plan.ownState) } : {};
  return ({ state, parts: named, pieces = {}, ...rest }: StateDescription): Snapshot => {
    const parts = {
      ...copyParts(arena, regions, { ...named, ...partitionParts, ...user?.denseParts }),
      ...copyPieces(arena, plan, pieces),
    };
    const content = user?.save({ state, parts }) ?? { state, parts };
    const hosts = plan.cluster?.size ?? 1;
    return {
      ...rest,
      partitions: plan.partitions,
      hosts,
      ...content,
      state: structuredClone(content.state),
    };
  };
}

/** Refuses, before its first pass, a user's program whose checkpoints could not be resumed. */
function createUserPasses(
  actor: ProgramActorContext,
  user: UserState,
  isEnabled: boolean,
): UserPasses {
  const { plan, control, program } = actor;
  return {
    endsOnRequest: program.canStopEarly === undefined,
    begin({ state, listParts, gathers }) {
      control.allowEnd();
      if (!isEnabled) return;
      if (listParts === undefined)
        warnNotSaved(actor, 'its walkPasses needs checkpoint: () => ({})');
      const parts = listParts?.();
      if (parts === undefined) return;
      checkParts(listStateRegions(plan), parts);
      user.check(state, { parts, gathers });
    },
  };
}

export function createCheckpointer(actor: ProgramActorContext) {
  const { plan, control, nowMs, keep } = actor;
  const { keepEveryMs } = plan;
  const user = plan.scheduled && 'url' in plan.program ? createUserState(actor) : undefined;
  const takeSnapshot = createSnapshotTaker(actor, user);
  let lastSavedMs = nowMs() - (plan.keptAgoMs ?? 0);
  const isEnabled = keep !== undefined && keepEveryMs !== undefined;
  /** True once the program is known to run in passes, so that it has a state to save. */
  let inPasses = false;
  /** True once the final state has been taken, after a request to end the run. */
  let isLast = false;
  /** Cached result of `isDue` for the current pass. */
  let due: boolean | undefined;

  const pause = createPauseGate(actor);
  const isDue = (): boolean => {
    const isRequested = control.endAsked() !== 0 || control.stateAsked();
    const isTime = isRequested || nowMs() - lastSavedMs >= (keepEveryMs ?? 0);
    return pause.isDue() || (due ??= isEnabled && !isLast && isTime);
  };

  return {
    isDue,
    pause,
    scope: user?.scope,
    userPasses: user && createUserPasses(actor, user, isEnabled),
    /** To be called after the first pull. */
    checkPasses(): void {
      if (!isEnabled || inPasses || walksPasses(actor.program)) return;
      warnNotSaved(actor, 'its schedule needs passes, by stepwise and walkPasses');
    },
    /** A requested end is delayed until the state of the current pass is taken. */
    mayEnd: () => !isEnabled || !inPasses || isLast,
    /** Passes a snapshot to `keep` if one is due or the run was asked to end. */
    passed(describe: () => StateDescription | undefined): void {
      const shouldSave = isDue() && !pause.isPaused();
      due = undefined;
      if (shouldSave) isLast = control.endAsked() !== 0;
      const description = shouldSave ? describe() : undefined;
      pause.endPass(description !== undefined);
      if (keep === undefined || description === undefined || isFollower(plan)) return;
      control.stateTaken();
      const snapshot = takeSnapshot(description);
      keep(isEnabled && control.beginHold() ? { ...snapshot, isHeld: true } : snapshot);
      lastSavedMs = nowMs();
    },
    /** Restores the saved parts. `onPart` is called for every part except sharded state. */
    restore(onPart?: PartCallback, sizePieces?: PieceSizer): Snapshot | undefined {
      inPasses = true;
      const resume = user ? user.restore(plan.resume) : plan.resume;
      if (resume === undefined) return undefined;
      restoreParts(actor, { resume, pieces: sizePieces?.(resume.state) ?? {}, onPart });
      return resume;
    },
  };
}
