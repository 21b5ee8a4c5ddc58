// The schedules of a user's program. They make themselves known to the run whose scheduler creates them, so that a
// checkpoint cannot miss one. The runtime calls that scheduler's functions inside `withScheduleScope`.
import {
  createSchedule as createPureSchedule,
  type Schedule,
  type ScheduleOptions,
} from '../scheduler/schedule.ts';
import {
  createCoordinator as createPureCoordinator,
  type Coordinator,
} from '../scheduler/shards.ts';

export type ScheduleScope = {
  /** Creates the schedule that the program has asked for. */
  create(options: ScheduleOptions): Schedule;
  onCoordinator(): void;
};

// A registered symbol, since a user's module may import another copy of the library than the thread that runs it.
const scopeKey = Symbol.for('perpetuum.scheduleScope');
const holder = globalThis as { [scopeKey]?: ScheduleScope | undefined };

export function withScheduleScope<T>(scope: ScheduleScope, action: () => T): T {
  const outer = holder[scopeKey];
  holder[scopeKey] = scope;
  try {
    return action();
  } finally {
    holder[scopeKey] = outer;
  }
}

/** Runs a part of a scheduler, whose new schedules come from `intercept`. It may call `create` with other options. */
export function interceptSchedules<T>(
  intercept: (options: ScheduleOptions, create: ScheduleScope['create']) => Schedule,
  action: () => T,
): T {
  const outer = holder[scopeKey]!;
  return withScheduleScope(
    { ...outer, create: (options) => intercept(options, outer.create) },
    action,
  );
}

/**
 * Creates a priority schedule that updates only weakly correlated variables at the same time. Checkpoints include it, if
 * it is created before `walkPasses` begins.
 */
export const createSchedule = (options: ScheduleOptions): Schedule =>
  holder[scopeKey]?.create(options) ?? createPureSchedule(options);

/** Creates the coordinator of a sharded schedule, which merges the proposals of the shards. */
export function createCoordinator(options: ScheduleOptions): Coordinator {
  holder[scopeKey]?.onCoordinator();
  return createPureCoordinator(options);
}
