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
import { callKernel } from '../../core/solver/buffers.ts';
import { survivorVectors, type Driver } from '../solvers/working-set/layout.ts';

export type SelectionInput = {
  readonly ctx: Driver;
  readonly l1: number;
  /** Number of variables in `survivors`. */
  readonly survivors: number;
};

export type VariableSelector = {
  /** Returns at most `limit` survivors that are not yet in the working set. */
  violators(input: SelectionInput, limit: number): Int32Array;
};

/** Size of a phase, for schedules that go over all variables. */
const phaseSize = 64;

function findViolators({ ctx, l1, survivors }: SelectionInput): {
  readonly variables: Int32Array;
  readonly priorities: Float64Array;
} {
  const { violators: out, priorities } = ctx.buffers;
  const count = callKernel(
    ctx,
    'lasso_violators',
    { l1, out, priorities },
    survivorVectors(ctx, survivors),
  );
  return { variables: out.slice(0, count), priorities: priorities.slice(0, count) };
}

/** Returns up to `limit` variables that violate optimality most. A dynamic schedule picks them among the violators. */
function pickWorstViolators(input: SelectionInput, limit: number, prng: Prng): Int32Array {
  const { variables, priorities } = findViolators(input);
  if (variables.length <= limit) return variables;
  const schedule = createSchedule({
    kind: 'dynamic',
    select: 'top',
    variables: variables.length,
    phaseSize: limit,
  });
  schedule.setPriorities(priorities);
  const phase = schedule.next(prng);
  return Int32Array.from(phase?.picked ?? [], (k) => variables[k] ?? 0).sort();
}

export function createVariableSelector(
  kind: ScheduleKind,
  columns: number,
  seed: number,
): VariableSelector {
  const prng = createPrng(seed, 0);
  let schedule: Schedule | undefined;
  const pickScheduled = ({ ctx }: SelectionInput, limit: number): Int32Array => {
    schedule ??= createSchedule({
      kind,
      variables: columns,
      phaseSize: Math.min(phaseSize, columns),
    });
    const isCandidate = (variable: number) =>
      (ctx.buffers.slotOf[variable] ?? 0) < 0 && (ctx.buffers.penaltyFactors[variable] ?? 0) > 0;
    const picked = new Set<number>();
    // Stop after one pass over all variables: it finds every variable that has no slot.
    for (let tried = 0; picked.size < limit && tried < columns;) {
      const phase = schedule.next(prng);
      if (phase === undefined) break;
      tried += phase.picked.length;
      for (const variable of phase.picked) if (isCandidate(variable)) picked.add(variable);
      schedule.done(phase.number, new Float64Array(phase.picked.length));
    }
    return Int32Array.from([...picked].slice(0, limit)).sort();
  };
  return {
    violators: (input, limit) => {
      if (limit <= 0) return new Int32Array(0);
      return kind === 'dynamic'
        ? pickWorstViolators(input, limit, prng)
        : pickScheduled(input, limit);
    },
  };
}
