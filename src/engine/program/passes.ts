// Schedules that run in passes and can be checkpointed. Between two passes, a run's whole state is `State` (plain
// data) plus a prefix of some buffers. It can be saved after any pass. The run can then resume in another process,
// with another number of threads, and still produce the same model.
import { refuseRenamedFields } from '../../base/renamed-fields.ts';
import type { PrngState } from '../../base/prng.ts';
import { getUserPasses, skipClock } from './internals.ts';
import type { ScheduleContext } from './program.ts';
import { waitFor, type StepState } from './steps.ts';
import type { Plain, Parts, ShardedState } from './pass-state.ts';

/** Saved state of a run after a pass. */
export type Snapshot = {
  /** Clock at which the next pass begins. */
  readonly clock: number;
  /** The last pass that the program has reported, if any. */
  readonly pass?: number | undefined;
  /** Number of partitions; it can decide the order in which sums are added up. */
  readonly partitions: number;
  readonly hosts: number;
  /** State of the schedule's random generator at `clock`. It is saved because the pass may have advanced it. */
  readonly random?: PrngState | undefined;
  readonly state: Plain;
  readonly parts: Readonly<Record<string, Uint8Array>>;
  /** Sizes in bytes of the parts that are stored in separate files; absent if `parts` has all. */
  readonly filed?: Readonly<Record<string, number>> | undefined;
  /** The run waits after this snapshot, so that it can move to other hosts without losing a pass. Never stored. */
  readonly isHeld?: boolean | undefined;
};

/** One host's slice of a state part: `bytes` bytes from offset `from`, at address `at`. `whole`: the part's size. */
export type LocalSlice = {
  readonly name: string;
  readonly from: number;
  readonly bytes: number;
  readonly whole: number;
  readonly at: number;
};

/** A request to each host to write its parts to files, or to read them back. The run waits until that is done. */
export type FileRequest = {
  readonly way: 'save' | 'restore';
  /** Sequence number of the request within the run, from 1. */
  readonly number: number;
  readonly parts: readonly LocalSlice[];
};

type PassSteps<Work, Answer, T> = Generator<readonly Work[], T, readonly Answer[]>;

/** A scheduled algorithm as a sequence of passes, between which checkpoints can be saved. */
export type Passes<Work, Answer, State> = {
  /** The state before the first pass. */
  begin(): PassSteps<Work, Answer, State> | Generator<never, State, unknown>;
  /** Converts a state that an earlier version may have saved. All parts of the state are on this host. */
  restored?(state: State): void;
  /** Carries out a pass, which changes the state. Returns whether it was the last one. */
  // With `NoInfer`, TypeScript gives a `yield` in it the type of the answers.
  readonly pass: NoInfer<(state: State) => PassSteps<Work, Answer, boolean>>;
  /** The buffers to save; `{}` if there are none. Tables are always saved. Undefined if the state after this pass is too large to save. */
  checkpoint?(state: State): Parts | undefined;
  /** The sharded state to save: either fixed, or a function of the state. */
  readonly sharded?: ShardedState | ((state: State) => ShardedState | undefined);
  /**
   * Called before saving, in a run on several hosts: shares the per-row parts that only their own hosts hold. It has one
   * clock after each pass. With more steps, `ctx.prng` would depend on when checkpoints are saved.
   */
  gather?(state: State): PassSteps<Work, Answer, unknown>;
};

/**
 * Runs all passes, or the remaining ones if the run resumes from a saved state, and returns the final state. Call it
 * inside a stepwise schedule. Steps before it, such as reading rows, run again in a resumed process. On SIGTERM and at the
 * deadline it returns after the current pass, unless the program has `canStopEarly`.
 *
 *     ...stepwise(function* (ctx) {
 *       yield* openRows(ctx);
 *       const state = yield* walkPasses(ctx, { begin, pass, checkpoint });
 *       writeResults(ctx, state);
 *     })
 */
export function* walkPasses<Options, Work, Answer, State extends Plain>(
  ctx: ScheduleContext<Options, StepState<Work, Answer>>,
  passes: Passes<Work, Answer, State>,
): PassSteps<Work, Answer, State> {
  refuseRenamedFields('walkPasses', passes, {
    fields: ['checkpoint', 'sharded'],
    code: 'ERR_PROGRAM',
  });
  const { begin, restored, pass, checkpoint, gather, sharded: declared } = passes;
  const resolveSharded = (state: State) =>
    typeof declared === 'function' ? declared(state) : declared;
  const user = getUserPasses(ctx);
  /** A user's random numbers may depend on the clock, so steps that only checkpoints need have theirs in every run. */
  function* reserve(clocks: number, steps?: PassSteps<Work, Answer, unknown> | false) {
    const next = ctx.clock + clocks;
    if (steps) yield* steps;
    while (user !== undefined && ctx.clock < next) skipClock(ctx);
  }
  const pieceClocks = Number(declared !== undefined);
  yield* drain(ctx);
  const resumed = ctx.resume((state) => resolveSharded(state as State)?.sizes) as State | undefined;
  if (resumed !== undefined) {
    restored?.(resumed);
    const sharded = resolveSharded(resumed);
    yield* reserve(pieceClocks, sharded && yieldIfAny(ctx.scatter(sharded)));
  }
  const state = resumed ?? (yield* begin());
  const listParts = checkpoint && (() => checkpoint(state));
  user?.begin({ state, listParts, gathers: gather !== undefined });
  while (!(yield* pass(state))) {
    // After every pass, so that the order of pushes and pulls does not depend on when states are saved.
    yield* drain(ctx);
    const isSaved = ctx.saving && checkpoint?.(state) !== undefined;
    if (gather) yield* reserve(1, isSaved && ctx.hosts.length > 1 && gather(state));
    const sharded = isSaved && resolveSharded(state);
    yield* reserve(pieceClocks, sharded && yieldIfAny(ctx.collect(sharded)));
    ctx.passed(() => {
      const [parts, pieces] = [checkpoint?.(state), resolveSharded(state)?.sizes];
      return parts && { state, parts, ...(pieces && { pieces }) };
    });
    if (user?.endsOnRequest === true && ctx.ending) break;
    yield* reserve(pieceClocks);
  }
  yield* drain(ctx);
  return state;
}

/** Waits until all posted work has been pulled. */
function* drain<Work, Answer>(ctx: {
  readonly state: StepState<Work, Answer>;
}): PassSteps<Work, Answer, void> {
  const newest = ctx.state.inFlight.at(-1);
  if (newest !== undefined) yield* waitFor(ctx, newest);
}

/** Yields the runtime's own work items as one step, unless there are none. */
function* yieldIfAny(works: readonly never[]): Generator<readonly never[], void> {
  if (works.length > 0) yield works;
}
