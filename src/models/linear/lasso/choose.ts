// Chooses the variables that join the working set, by the schedule (src/engine/scheduler).
//
//   dynamic                 the worst violators of optimality first, and only violators
//   static, random, cyclic  the next variables of the schedule, violators or not: for comparison
import { createPrng, type Prng } from '../../../base/prng.ts';
import {
  createSchedule,
  type Schedule,
  type ScheduleKind,
} from '../../../engine/scheduler/schedule.ts';
import { call } from '../../core/parallel/call.ts';
import { columnVectors, listOf, type Lane } from '../solvers/working-set/layout.ts';

export type Ask = {
  readonly lane: Lane;
  readonly l1: number;
  /** Number of variables in `survivors`. */
  readonly survivors: number;
};

export type Chooser = {
  /** Returns at most `want` survivors that are not yet in the working set. */
  violators(ask: Ask, want: number): Int32Array;
  /** Returns at most `most` nonzero variables. Successive calls go through all of them in turn. */
  support(lane: Lane, most: number): Int32Array;
};

/** Size of a phase, for schedules that go over all variables. */
const phaseSize = 64;

function violatorsOf({ lane, l1, survivors }: Ask): {
  readonly variables: Int32Array;
  readonly priorities: Float64Array;
} {
  const list = lane.at('violators');
  const priorities = lane.at('priorities');
  const known = { ...columnVectors(lane), ...listOf(lane, survivors), l1 };
  const count = call(lane, 'lasso_violators', { ...known, out: list, priorities });
  return {
    variables: lane.arena.i32.slice(list / 4, list / 4 + count),
    priorities: lane.arena.f64.slice(priorities / 8, priorities / 8 + count),
  };
}

/** Returns up to `want` variables that violate optimality most. A dynamic schedule picks them among the violators. */
function worst(ask: Ask, want: number, prng: Prng): Int32Array {
  const { variables, priorities } = violatorsOf(ask);
  if (variables.length <= want) return variables;
  const schedule = createSchedule({
    kind: 'dynamic',
    select: 'top',
    variables: variables.length,
    want,
  });
  schedule.setPriorities(priorities);
  const phase = schedule.next(prng);
  return Int32Array.from(phase?.picked ?? [], (k) => variables[k] ?? 0).sort();
}

export function createChooser(kind: ScheduleKind, columns: number, seed: number): Chooser {
  const prng = createPrng(seed, 0);
  let turn = 0;
  let schedule: Schedule | undefined;
  const next = ({ lane }: Ask, want: number): Int32Array => {
    schedule ??= createSchedule({ kind, variables: columns, want: Math.min(phaseSize, columns) });
    const { i32, f64 } = lane.arena;
    const free = (variable: number) =>
      (i32[lane.at('slotOf') / 4 + variable] ?? 0) < 0 &&
      (f64[lane.at('penaltyFactors') / 8 + variable] ?? 0) > 0;
    const picked = new Set<number>();
    // Stop after one pass over all variables: it finds every variable that has no slot.
    for (let tried = 0; picked.size < want && tried < columns;) {
      const phase = schedule.next(prng);
      if (phase === undefined) break;
      tried += phase.picked.length;
      for (const variable of phase.picked) if (free(variable)) picked.add(variable);
      schedule.done(phase.number, new Float64Array(phase.picked.length));
    }
    return Int32Array.from([...picked].slice(0, want)).sort();
  };
  return {
    violators: (ask, want) => {
      if (want <= 0) return new Int32Array(0);
      return kind === 'dynamic' ? worst(ask, want, prng) : next(ask, want);
    },
    support(lane, most) {
      const { arena, kernels, shape } = lane;
      const list = lane.at('violators');
      const count = kernels.lasso_support(shape.columns, lane.at('coefficients'), list);
      const all = arena.i32.slice(list / 4, list / 4 + count);
      if (count <= most) return all;
      const from = turn % count;
      turn = from + most;
      return Int32Array.from({ length: most }, (_, k) => all[(from + k) % count] ?? 0).sort();
    },
  };
}
