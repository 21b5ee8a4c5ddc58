// Saves and restores the state of data-parallel runs. The state is consistent between two passes. There all workers of
// a host meet at a barrier, and the first worker saves or restores it.
//
//   one host, or lock-step    rank 0 has the whole state, and takes a snapshot while the others wait
//   several hosts             each has a part, such as the moments of its own gradients; with staleness, updates are
//                             also in flight. So the run pauses: it ends after the pass, is saved, and restarts.
import { assert } from '../../../base/assert.ts';
import type { Parts } from '../../program/pass-state.ts';
import type { Snapshot } from '../../program/passes.ts';
import { createSetup, type ProgramActorContext } from '../context.ts';
import type { Step } from '../loop.ts';
import { createCheckpointer, warnNotSaved } from './checkpointer.ts';
import {
  copyParts,
  listStateRegions,
  listPersistentRegions,
  resolvePartNames,
  repeatValues,
  listRestoreTargets,
  snapshotMismatchError,
} from './regions.ts';

const wait = (isReady: () => boolean): Step => ({
  kind: 'wait',
  activity: 'waitingForClocks',
  isReady,
});

type PlannedProgram = Pick<ProgramActorContext, 'plan' | 'program'>;

/** The parts of a program's state, and the number of clocks per pass. Undefined if the state cannot be saved. */
export function describeSavedState({ plan, program }: PlannedProgram) {
  const setup = createSetup(plan);
  const buffers = program.checkpoint ? program.checkpoint(setup) : program.local && {};
  const pass = program.passClocks?.(setup);
  const isDense = plan.tables.every(({ layout }) => layout === 'dense');
  if (buffers === undefined || pass === undefined || !isDense) return undefined;
  const persistent = [...listPersistentRegions(plan)].map(
    ([name, { bytes }]) => [name, bytes] as const,
  );
  const parts: Parts = { ...Object.fromEntries(persistent), ...buffers };
  const filled = Object.entries(parts).filter(([, bytes]) => bytes > 0);
  return { parts: Object.fromEntries(filled), pass };
}

/** True if saving requires the run to end after a pass and continue as a new run. */
export function needsPauseToSave({ plan, program }: PlannedProgram): boolean {
  const { cluster, lockStep, keepEveryMs, scheduled } = plan;
  if (cluster === undefined || keepEveryMs === undefined || scheduled) return false;
  const saved = describeSavedState({ plan, program });
  if (saved === undefined) return false;
  const regions = listPersistentRegions(plan);
  return !lockStep || Object.keys(saved.parts).some((name) => regions.get(name)?.kind !== 'shared');
}

/** This host's state of a data-parallel run that has paused after `clocks` clocks. */
export function copyLocalState(
  arena: ProgramActorContext['arena'],
  run: PlannedProgram,
  clocks: number,
  allocate = (_name: string, bytes: number): Uint8Array =>
    new Uint8Array(new SharedArrayBuffer(bytes)),
): Snapshot {
  const { plan } = run;
  const { parts, pass } = describeSavedState(run)!;
  const last = Math.floor(clocks / pass);
  return {
    clock: last * pass,
    pass: last,
    partitions: plan.partitions,
    hosts: plan.cluster!.size,
    state: null,
    parts: copyParts(arena, listStateRegions(plan), parts, allocate),
  };
}

/** The clock at which a run starts. It is derived from the pass, since clocks per pass can vary with the host count. */
export function firstClock(planned: PlannedProgram): number {
  return (planned.plan.resume?.pass ?? 0) * (describeSavedState(planned)?.pass ?? 0);
}

/** Reads the parts of a large state from their files. */
function* restoreFromFiles({
  arena,
  plan,
  control,
  file,
}: ProgramActorContext): Generator<Step, void> {
  const { resume, cluster } = plan;
  if (resume?.filed === undefined) return;
  const { filed } = resume;
  const names = resolvePartNames(filed, resume, cluster?.rank ?? 0);
  const sizes = Object.fromEntries(
    [...names].map(([name, storedName]) => [name, filed[storedName]!]),
  );
  const repeats = resume.hosts !== (cluster?.size ?? 1);
  const targets = listRestoreTargets(plan, sizes, { resume, repeats });
  const parts = targets.map(({ name, from, bytes, at }) => {
    return { name: names.get(name)!, from, bytes, at, whole: sizes[name]! };
  });
  assert(file !== undefined, 'a host without threads has read them before');
  file({ way: 'restore', number: 1, parts });
  yield wait(() => control.filed() > 0);
  for (const target of targets) repeatValues(arena, target);
}

/** Undefined if the run is neither saved nor restored. */
export function createPassCheckpointer(actor: ProgramActorContext) {
  const { plan, control, thread } = actor;
  const { keepEveryMs, resume, workers } = plan;
  const saved = describeSavedState(actor);
  if (saved === undefined && resume !== undefined) throw snapshotMismatchError(resume, plan);
  if (saved === undefined && keepEveryMs !== undefined && thread === 0) {
    warnNotSaved(actor, 'it needs passClocks and checkpoint, and dense tables');
  }
  if (saved === undefined || (keepEveryMs === undefined && resume === undefined)) return undefined;
  const { parts, pass } = saved;
  const first = firstClock(actor);
  const pausesToSave = needsPauseToSave(actor);
  const checkpointer = thread === 0 ? createCheckpointer(actor) : undefined;
  const announce = () => {
    control.setPushed(thread, first);
    control.setClock(thread, first);
  };
  const others = Array.from({ length: workers - 1 }, (_, i) => i + 1);
  return {
    /**
     * Restores the state. The first worker announces its clock only afterwards, because other hosts start to send
     * updates as soon as all workers have announced theirs.
     */
    *restore(): Generator<Step, void> {
      if (thread > 0) {
        announce();
        control.wakeThread(0);
        yield wait(() => control.met() >= first);
        return;
      }
      yield wait(() => others.every((worker) => control.clock(worker) >= first));
      if (control.isHeld()) yield wait(() => !control.isHeld());
      checkpointer?.restore();
      yield* restoreFromFiles(actor);
      control.setMet(first);
      announce();
    },
    *barrier(clock: number): Generator<Step, void> {
      if (pausesToSave || clock % pass !== 0 || clock === first) return;
      yield wait(() => control.minClock() >= clock);
      assert(plan.tables.length === plan.planned, 'programs that are kept create no tables');
      checkpointer?.passed(() => ({ clock, pass: clock / pass, state: null, parts }));
      if (control.isHeld()) yield wait(() => !control.isHeld());
      if (thread === 0) control.setMet(clock);
      yield wait(() => control.met() >= clock);
    },
  };
}
