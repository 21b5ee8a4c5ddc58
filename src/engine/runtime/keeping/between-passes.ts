// Saves and restores the state of data-parallel runs. The state is consistent between two passes. There all workers of
// a host meet at a barrier, and the first worker saves or restores it.
//
//   one host, or lock-step    rank 0 has the whole state, and takes a snapshot while the others wait
//   several hosts             each has a part, such as the moments of its own gradients; with staleness, updates are
//                             also in flight. So the run "rests": it ends after the pass, is saved, and restarts.
import { assert } from '../../../base/assert.ts';
import type { Parts } from '../../program/pass-state.ts';
import { setupOf, type Stage } from '../context.ts';
import type { Step } from '../loop.ts';
import { openKeeping, tellUnsaved } from './keeping.ts';
import { lastingPlaces, namesFor, repeatValues, targetsOf, unfit } from './places.ts';

const wait = (until: () => boolean): Step => ({ kind: 'wait', why: 'waitingForClocks', until });

type Asked = Pick<Stage, 'plan' | 'program'>;

/** The parts of a program's state, and the number of clocks per pass. Undefined if the state cannot be saved. */
export function keptOf({ plan, program }: Asked) {
  const setup = setupOf(plan);
  const buffers = program.keeps ? program.keeps(setup) : program.own && {};
  const pass = program.passClocks?.(setup);
  const isDense = plan.tables.every(({ layout }) => layout === 'dense');
  if (buffers === undefined || pass === undefined || !isDense) return undefined;
  const lasting = [...lastingPlaces(plan)].map(([name, { bytes }]) => [name, bytes] as const);
  const parts: Parts = { ...Object.fromEntries(lasting), ...buffers };
  const filled = Object.entries(parts).filter(([, bytes]) => bytes > 0);
  return { parts: Object.fromEntries(filled), pass };
}

/** True if saving requires the run to end after a pass and continue as a new run ("to rest"). */
export function rests({ plan, program }: Asked): boolean {
  const { cluster, lockStep, keepEveryMs, scheduled } = plan;
  if (cluster === undefined || keepEveryMs === undefined || scheduled) return false;
  const kept = keptOf({ plan, program });
  if (kept === undefined) return false;
  const places = lastingPlaces(plan);
  return !lockStep || Object.keys(kept.parts).some((name) => places.get(name)?.kind !== 'shared');
}

/** The clock at which a run starts. It is derived from the pass, since clocks per pass can vary with the host count. */
export function firstClock(asked: Asked): number {
  return (asked.plan.resume?.pass ?? 0) * (keptOf(asked)?.pass ?? 0);
}

/** Reads the parts of a large state from their files. */
function* readFiled({ arena, plan, control, file }: Stage): Generator<Step, void> {
  const { resume, cluster } = plan;
  if (resume?.filed === undefined) return;
  const { filed } = resume;
  const names = namesFor(filed, resume, cluster?.rank ?? 0);
  const sizes = Object.fromEntries([...names].map(([name, own]) => [name, filed[own]!]));
  const repeats = resume.hosts !== (cluster?.size ?? 1);
  const targets = targetsOf(plan, sizes, { resume, repeats });
  const parts = targets.map(({ name, from, bytes, at }) => {
    return { name: names.get(name)!, from, bytes, at, whole: sizes[name]! };
  });
  assert(file !== undefined, 'a host without threads has read them before');
  file({ way: 'restore', number: 1, parts });
  yield wait(() => control.filed() > 0);
  for (const target of targets) repeatValues(arena, target);
}

/** Undefined if the run is neither saved nor restored. */
export function openPassKeeping(stage: Stage) {
  const { plan, control, thread } = stage;
  const { keepEveryMs, resume, workers } = plan;
  const kept = keptOf(stage);
  if (kept === undefined && resume !== undefined) throw unfit(resume, plan);
  if (kept === undefined && keepEveryMs !== undefined && thread === 0) {
    tellUnsaved(stage, 'it needs passClocks and keeps, and dense tables');
  }
  if (kept === undefined || (keepEveryMs === undefined && resume === undefined)) return undefined;
  const { parts, pass } = kept;
  const first = firstClock(stage);
  const isResting = rests(stage);
  const keeping = thread === 0 ? openKeeping(stage) : undefined;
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
        yield wait(() => control.met() >= first);
        return;
      }
      yield wait(() => others.every((worker) => control.clock(worker) >= first));
      keeping?.restore();
      yield* readFiled(stage);
      control.setMet(first);
      announce();
    },
    *meet(clock: number): Generator<Step, void> {
      if (isResting || clock % pass !== 0 || clock === first) return;
      yield wait(() => control.minClock() >= clock);
      assert(plan.tables.length === plan.planned, 'programs that are kept create no tables');
      keeping?.passed(() => ({ clock, pass: clock / pass, state: null, parts }));
      if (thread === 0) control.setMet(clock);
      yield wait(() => control.met() >= clock);
    },
  };
}
