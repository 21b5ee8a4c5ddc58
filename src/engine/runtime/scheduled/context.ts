// The context that `startSchedule`, `schedule` and `pull` receive. One object serves the whole run; its `clock` is the
// clock that is being scheduled or pulled.
import { resumePrng, type Prng } from '../../../base/prng.ts';
import { pushPrng } from '../../../base/push-prng.ts';
import { atOnce } from '../../program/module.ts';
import type { ScheduleContext } from '../../program/program.ts';
import { openBounds } from '../bounds.ts';
import { makeContext, schedulerStream, type Stage } from '../context.ts';
import { openKeeping } from '../keeping/keeping.ts';
import { openPieceWorks } from '../keeping/piece-works.ts';
import { openOwnArrays } from '../own-arrays.ts';
import { openSharing, type OpenSharing } from '../sharing.ts';
import { openChanges } from './changes.ts';
import type { Heard } from './mailboxes.ts';
import { openWatch } from './watch.ts';
import type { PiecesOf, Plain } from '../../program/pass-state.ts';

/** Random generators of the clocks in flight: `pull` continues the sequence of `schedule`. */
function openRandomness(seed: number) {
  const streams = new Map<number, Prng>();
  return {
    of(clock: number): Prng {
      const known = streams.get(clock);
      if (known !== undefined) return known;
      const made = pushPrng(seed, schedulerStream, clock);
      streams.set(clock, made);
      return made;
    },
    end: (clock: number) => void streams.delete(clock),
    put: (clock: number, stream: Prng) => void streams.set(clock, stream),
  };
}

type Clocks = {
  now(): number;
  /** Skips to the clock at which a resumed run continues. */
  jumpTo(clock: number): void;
};

type Tools = {
  readonly randomness: ReturnType<typeof openRandomness>;
  /** Folds the changes of a pass into the tables, so that the saved state has them. */
  settle(): void;
  readonly sharing: OpenSharing;
};

/** Saves the state of a schedule between two passes, and resumes a schedule from a saved state. */
function openPasses(stage: Stage, clocks: Clocks, { randomness, settle, sharing }: Tools) {
  const { control } = stage;
  const keeping = openKeeping(stage);
  const works = openPieceWorks(stage, sharing);
  let pass: number | undefined;
  return {
    /** Notes the number of finished passes, which the program reports as `pass`. */
    noteReport: (values: Readonly<Record<string, number>>) => void (pass = values['pass'] ?? pass),
    isDue: keeping.isDue,
    checkPasses: keeping.checkPasses,
    isEnding(): boolean {
      if (control.endAsked() === 0 || !keeping.mayEnd()) return false;
      control.endEarly();
      return true;
    },
    resume(piecesOf?: PiecesOf): Plain {
      const kept = keeping.restore((name, bytes) => sharing.share(name, 0, bytes), piecesOf);
      if (kept === undefined) return undefined;
      clocks.jumpTo(kept.clock);
      if (kept.random) randomness.put(kept.clock, resumePrng(kept.random));
      return structuredClone(kept.state);
    },
    sendHome: works.sendHome,
    collect: works.collect,
    passed(keeps: Parameters<ScheduleContext<unknown, unknown>['passed']>[0]): void {
      const clock = clocks.now();
      keeping.passed(() => {
        settle();
        const kept = keeps();
        if (kept === undefined) return undefined;
        const { pieces, ...own } = kept;
        const { filed } = works;
        const spread = filed ? { filed } : { pieces };
        return { clock, pass, random: randomness.of(clock).state(), ...own, ...spread };
      });
      works.forget();
    },
  };
}

/** Opens the context, and creates the private state of the program's schedule. */
export function openScheduleContext(stage: Stage, clocks: Clocks) {
  const { arena, plan, program } = stage;
  const arrays = openOwnArrays(arena, plan.check);
  const bounds = openBounds(stage, arrays);
  const sharing = openSharing(stage.arena, plan, 'scheduler');
  const changes = openChanges(stage, { bounds, sharing });
  const foldOwn = () => changes.foldOwn(clocks.now());
  const settle = () => {
    bounds.settle();
    foldOwn();
  };
  const randomness = openRandomness(plan.seed);
  const passes = openPasses(stage, clocks, { randomness, settle, sharing });
  const watch = openWatch(stage, () => ctx);
  const context = makeContext(stage, clocks.now, arrays);
  let heard: readonly Heard[] = [];
  const state = bounds.within('starting', () =>
    atOnce(program.startSchedule?.(context) as unknown, 'startSchedule'),
  );
  const ctx: ScheduleContext<unknown, unknown> = {
    ...context,
    state,
    get clock() {
      return clocks.now();
    },
    get prng() {
      return randomness.of(clocks.now());
    },
    get ending() {
      return passes.isEnding();
    },
    get saving() {
      return passes.isDue();
    },
    resume: passes.resume,
    sendHome: passes.sendHome,
    collect: passes.collect,
    passed: passes.passed,
    report(values) {
      passes.noteReport(values);
      context.report(values);
    },
    table: (name: string) => changes.views.table(name),
    share: sharing.share,
    send: sharing.send,
    pass: sharing.pass,
    began: (phase) => watch.began(phase),
    ended: (phase) => watch.ended(phase),
    pushMs: (worker) => heard[worker]?.pushMs ?? 0,
  };
  const within = <T>(act: () => T): T => bounds.within('scheduling', act);
  return {
    workers: ctx.workers,
    auditedPairs: () => watch.auditedPairs,
    foldOwn,
    /** Calls the program's `schedule` for the next work items. */
    schedule: () => within(() => atOnce(program.schedule?.(ctx), 'schedule')),
    /** Takes the shared bytes that all hosts must receive before the next work items are sent. */
    shared: () => sharing.take(),
    /** Folds the deltas of the workers that reported, in worker order, and pulls. */
    pull(reports: readonly Heard[]): void {
      heard = reports;
      changes.foldWorkers(reports.length, clocks.now());
      const partials = reports.map(({ partial }) => partial);
      within(() => atOnce(program.pull?.(ctx, partials), 'pull'));
      if (clocks.now() === 0) passes.checkPasses();
      randomness.end(clocks.now());
    },
  };
}
