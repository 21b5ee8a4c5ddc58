// What the library's own layers need from a program or its context, beyond the public types.
import type { Link } from '../../base/link.ts';
import type { Kernels } from '../memory/signatures.ts';
import type { TableSpec } from '../parameter-server/types.ts';
import type { Parts, Plain } from './pass-state.ts';
import type { Context } from './program.ts';

// A registered symbol, since a user's module may import another copy of the library than the thread that runs it.
const kernelsKey = Symbol.for('perpetuum.kernels');

export const withInternalKernels = (kernels: Kernels): object => ({ [kernelsKey]: kernels });

/** All kernels. In a custom program, `ctx.kernels` has only the stable ones. */
export const getInternalKernels = (ctx: Pick<Context<unknown>, 'kernels'>): Kernels =>
  Reflect.get(ctx, kernelsKey) as Kernels;

const linkKey = Symbol.for('perpetuum.link');

export const withLink = (link: Link = {}): object => ({ [linkKey]: link });

/** The link between the hosts of the run. It may decide how something is computed, never what. */
export const getLink = (ctx: object): Link => (Reflect.get(ctx, linkKey) ?? {}) as Link;

const replicableKey = Symbol.for('perpetuum.replicable');

/**
 * Declares that every host can run a copy of the schedule. The program has no tables and no pipeline,
 * and its schedule reads only what all hosts have: the options, the replies, and the bytes that pushes have shared, summed or all-reduced.
 * A clock with work for fewer than all workers computes only on such bytes, and every host repeats it on its own first workers.
 */
export const withReplicableSchedule = (isReplicable: (setup: never) => boolean): object => ({
  [replicableKey]: isReplicable,
});

export const hasReplicableSchedule = (program: object, setup: object): boolean =>
  (Reflect.get(program, replicableKey) as ((setup: object) => boolean) | undefined)?.(setup) ===
  true;

/** True if every host runs a copy of this run's schedule. */
export const isScheduleReplicated = (ctx: object): boolean =>
  Reflect.get(getLink(ctx), 'replicatesSchedule') === true;

const skipClockKey = Symbol.for('perpetuum.skipClock');

export const withSkipClock = (skip: () => void): object => ({ [skipClockKey]: skip });

/** Ends the clock of a schedule that has done its work itself, and begins the next. Nothing may be in flight. */
export const skipClock = (ctx: Context<unknown>): void =>
  (Reflect.get(ctx, skipClockKey) as () => void)();

const freeArraysKey = Symbol.for('perpetuum.freeArrays');

export const withFreeArrays = (free: () => void): object => ({ [freeArraysKey]: free });

/** Frees a worker's `array`s, as a new push does. For work that its thread does without one. */
export const freeArrays = (ctx: object): void => (Reflect.get(ctx, freeArraysKey) as () => void)();

/** What a run does for `walkPasses` in a user's program. */
export type UserPasses = {
  /** True if `walkPasses` ends the run on request, since the program does not. */
  readonly endsOnRequest: boolean;
  /** Called before the first pass, with what a checkpoint would hold. @throws ERR_PROGRAM if it could not be resumed */
  begin(first: {
    readonly state: Plain;
    readonly listParts: (() => Parts | undefined) | undefined;
    readonly gathers: boolean;
  }): void;
};

const userPassesKey = Symbol.for('perpetuum.userPasses');

export const withUserPasses = (passes: UserPasses | undefined): object => ({
  [userPassesKey]: passes,
});

/** Undefined in a built-in program. */
export const getUserPasses = (ctx: object): UserPasses | undefined =>
  Reflect.get(ctx, userPassesKey) as UserPasses | undefined;

/** Of a table with access `rows`: about how many rows all hosts change in a clock, and how many of these a host never reads. */
export type RowTraffic = Readonly<Record<'changed' | 'unread', number>>;

const rowTrafficKey = Symbol.for('perpetuum.rowTraffic');

export const withRowTraffic = (traffic: RowTraffic | undefined): object => ({
  [rowTrafficKey]: traffic,
});

/** Unless the program knows better, every row may change, and no host may need it. */
export const getRowTraffic = (spec: TableSpec): RowTraffic =>
  (Reflect.get(spec, rowTrafficKey) as RowTraffic | undefined) ?? {
    changed: spec.rows,
    unread: spec.access === 'rows' ? spec.rows : 0,
  };

const supervisorCallKey = Symbol.for('perpetuum.callSupervisor');

export const withSupervisorCall = (call: ((request: unknown) => void) | undefined): object => ({
  [supervisorCallKey]: call,
});

/**
 * Has the run's `onCall` handle a request on the host's main thread, and waits for it. Results go through the shared memory.
 * This is for a caller's closures, which no other thread can have. The main thread waits for no actor, so it cannot deadlock.
 */
export const callSupervisor = (ctx: object, request: unknown): void =>
  (Reflect.get(ctx, supervisorCallKey) as (request: unknown) => void)(request);

const barrierKey = Symbol.for('perpetuum.barrier');

export const withBarrier = (wait: () => boolean): object => ({ [barrierKey]: wait });

/**
 * For a function of `afterCollectives`: waits until all workers of the clock have called this, which is cheaper than
 * another stage. If it returns false, as it does in a simulation, no worker has waited, and the caller must begin that stage.
 */
export const tryBarrier = (ctx: object): boolean =>
  (Reflect.get(ctx, barrierKey) as () => boolean)();
