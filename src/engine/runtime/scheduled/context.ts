// The context that `startSchedule`, `schedule` and `pull` receive. One object serves the whole run; its `clock` is the
// clock that is being scheduled or pulled.
import { SystemError } from '../../../base/errors.ts';
import { trapSendHome } from '../../../base/renamed-fields.ts';
import { resumePrng, type Prng } from '../../../base/prng.ts';
import { createPushPrng } from '../../../base/push-prng.ts';
import { withSkipClock, withUserPasses } from '../../program/internals.ts';
import { requireSync } from '../../program/module.ts';
import { withScheduleScope } from '../../program/saved-schedules.ts';
import type { ScheduleContext } from '../../program/program.ts';
import { createBoundsChecker } from '#node/engine/runtime/bounds';
import { createContext, schedulerStream, type ProgramActorContext } from '../context.ts';
import { createCheckpointer } from '#node/engine/runtime/checkpoint/checkpointer';
import { countShardedBytes, createPieceTasks } from '#node/engine/runtime/checkpoint/piece-tasks';
import { createProgramArrays } from '../program-arrays.ts';
import { createSharing, type SharingBuffer } from '../sharing.ts';
import { createSchedulerTables } from './changes.ts';
import type { PushResult } from './mailboxes.ts';
import { createScheduleObserver } from './observer.ts';
import type { PieceSizer, Plain, ShardedState } from '../../program/pass-state.ts';
import { readIteration } from '../../program/progress.ts';

/** Random generators of the clocks in flight: `pull` continues the sequence of `schedule`. */
function createRandomStreams(seed: number) {
  const streams = new Map<number, Prng>();
  return {
    get(clock: number): Prng {
      const existing = streams.get(clock);
      if (existing !== undefined) return existing;
      const created = createPushPrng(seed, schedulerStream, clock);
      streams.set(clock, created);
      return created;
    },
    end: (clock: number) => void streams.delete(clock),
    put: (clock: number, stream: Prng) => void streams.set(clock, stream),
  };
}

type Clocks = {
  now(): number;
  /** The clock that is scheduled next. */
  next(): number;
  /** The oldest clock whose pull has not ended. */
  oldest(): number;
  /** Skips to a later clock, such as the one at which a resumed run continues. */
  jumpTo(clock: number): void;
};

function skipClock(clocks: Clocks, random: ReturnType<typeof createRandomStreams>): void {
  random.end(clocks.now());
  clocks.jumpTo(clocks.now() + 1);
}

type PassServices = {
  readonly random: ReturnType<typeof createRandomStreams>;
  /** Folds the changes of a pass into the tables, so that the saved state has them. */
  foldChanges(): void;
  readonly sharing: SharingBuffer;
};

/** Saves the state of a schedule between two passes, and resumes a schedule from a saved state. */
function createPassTracker(
  actor: ProgramActorContext,
  clocks: Clocks,
  { random, foldChanges, sharing }: PassServices,
) {
  const { control } = actor;
  const checkpointer = createCheckpointer(actor);
  const { scope } = checkpointer;
  const pieceTasks = createPieceTasks(actor, sharing);
  let pass: number | undefined;
  return {
    /** Notes the number of finished passes, which the program reports as `pass`. */
    noteReport: (values: Readonly<Record<string, number>>) =>
      void (pass = readIteration(values) ?? pass),
    isDue: checkpointer.isDue,
    checkPasses: checkpointer.checkPasses,
    userPasses: checkpointer.userPasses,
    /** Calls a function of the program, and notes the schedules that it creates. */
    inScope: <T>(action: () => T): T => (scope ? withScheduleScope(scope, action) : action()),
    isEnding(): boolean {
      if (control.endAsked() === 0 || !checkpointer.mayEnd()) return false;
      control.endEarly();
      return true;
    },
    resume(sizePieces?: PieceSizer): Plain {
      // The saved tables include what the steps before the first pass have added.
      foldChanges();
      const snapshot = checkpointer.restore(
        (name, bytes) => sharing.share(name, 0, bytes),
        sizePieces,
      );
      if (snapshot === undefined) return undefined;
      clocks.jumpTo(snapshot.clock);
      if (snapshot.random) random.put(snapshot.clock, resumePrng(snapshot.random));
      return structuredClone(snapshot.state);
    },
    scatter: pieceTasks.scatter,
    collect(sharded: ShardedState): readonly never[] {
      const { pause, isDue } = checkpointer;
      pause.checkSize(countShardedBytes(sharded));
      return isDue() ? pieceTasks.collect(sharded, pause.isDue()) : [];
    },
    passed(checkpoint: Parameters<ScheduleContext<unknown, unknown>['passed']>[0]): void {
      const clock = clocks.next();
      // In `pull`, the oldest clock has arrived.
      const inFlight = clock - clocks.oldest() - Number(clocks.now() < clock);
      if (inFlight > 0 && actor.plan.keepEveryMs !== undefined) {
        const rule = `a checkpoint would lose the work in flight when passed is called, got ${inFlight} clocks`;
        throw new SystemError(
          'ERR_PROGRAM',
          `${rule}\nschedule nothing until the pass has been pulled, or use walkPasses`,
        );
      }
      checkpointer.passed(() => {
        foldChanges();
        const description = checkpoint();
        if (description === undefined) return undefined;
        const { pieces, ...rest } = description;
        const { filed } = pieceTasks;
        const sharded = filed ? { filed } : { pieces };
        return { clock, pass, random: random.get(clock).state(), ...rest, ...sharded };
      });
      pieceTasks.dropCopies();
    },
  };
}

const getPartial = ({ partial }: PushResult) => partial;

/** Creates the context, and the private state of the program's schedule. */
export function createScheduleContext(actor: ProgramActorContext, clocks: Clocks) {
  const { arena, plan, program } = actor;
  const arrays = createProgramArrays(arena, plan.check);
  const bounds = createBoundsChecker(actor, arrays);
  const sharing = createSharing(actor.arena, plan, 'scheduler');
  const tables = createSchedulerTables(actor, { bounds, sharing });
  const foldLocal = () => tables.foldLocal(clocks.now());
  const foldChanges = () => (bounds.commit(), foldLocal());
  const random = createRandomStreams(plan.seed);
  const passes = createPassTracker(actor, clocks, { random, foldChanges, sharing });
  const observer = createScheduleObserver(actor, () => ctx);
  const context = createContext(actor, clocks.now, arrays);
  let lastReports: readonly PushResult[] = [];
  const start = () => requireSync(program.startSchedule?.(context) as unknown, 'startSchedule');
  const state = passes.inScope(() => bounds.runChecked('starting', start));
  const ctx: ScheduleContext<unknown, unknown> = trapSendHome<ScheduleContext<unknown, unknown>>({
    ...context,
    ...withSkipClock(() => skipClock(clocks, random)),
    ...withUserPasses(passes.userPasses),
    state,
    get clock() {
      return clocks.now();
    },
    get prng() {
      return random.get(clocks.now());
    },
    get ending() {
      return passes.isEnding();
    },
    get saving() {
      return passes.isDue();
    },
    resume: passes.resume,
    scatter: passes.scatter,
    collect: passes.collect,
    passed: passes.passed,
    report(values) {
      passes.noteReport(values);
      context.report(values);
    },
    table: (name: string) => tables.views.table(name),
    share: sharing.share,
    send: sharing.send,
    pass: sharing.pass,
    began: (phase) => observer.began(phase),
    ended: (phase) => observer.ended(phase),
    pushMs: (worker) => lastReports[worker]?.pushMs ?? 0,
  });
  const within = <T>(action: () => T): T =>
    passes.inScope(() => bounds.runChecked('scheduling', action));
  return {
    workers: ctx.workers,
    auditedPairs: () => observer.auditedPairs,
    foldLocal,
    /** Calls the program's `schedule` for the next work items. */
    schedule: () => within(() => requireSync(program.schedule?.(ctx), 'schedule')),
    /** Takes the shared bytes that all hosts must receive before the next work items are sent. */
    shared: () => sharing.take(),
    /** Folds the deltas of the workers that reported, in worker order, and pulls. */
    pull(reports: readonly PushResult[]): void {
      lastReports = reports;
      tables.foldWorkers(reports.length, clocks.now());
      within(() => requireSync(program.pull?.(ctx, reports.map(getPartial)), 'pull'));
      if (clocks.now() === 0) passes.checkPasses();
      random.end(clocks.now());
    },
  };
}
