// A schedule written as a generator: `const partials = yield works`. It reads from top to bottom instead of being a
// state machine over phases; the scheduler still calls `schedule` and `pull`.
import { SystemError } from '../../base/errors.ts';
import type { Dataset, SampleBlock } from '../dataset/dataset.ts';
import type { SampleRow } from '../dataset/rows/samples.ts';
import type { PartitionedRows, PushContext, ScheduleContext } from './program.ts';

/** A schedule written as a generator. It yields work for the workers, and receives their partial results. */
export type Steps<Work, Partial> = Generator<readonly Work[], void, readonly Partial[]>;

/** Stands for work that has been sent. It is plain data, so it may be part of a saved state. */
export type Ticket<Partial> = {
  /** The partial results, once they have been pulled. */
  partials: readonly Partial[] | undefined;
};

/** State of a stepwise schedule: the generator, and its work in flight. */
export type StepState<Work, Partial> = {
  /** The running generator. */
  steps: Steps<Work, Partial> | undefined;
  /** The partial results of the last step. */
  partials: readonly Partial[];
  /** The steps that have not been pulled, the oldest first. */
  readonly inFlight: Ticket<Partial>[];
  /** The step whose results the generator waits for. */
  awaited: Ticket<Partial> | undefined;
  /** Set by `post`: the ticket of the step that is being yielded. */
  posted: Ticket<Partial> | undefined;
};

type StepContext<Work, Partial> = { readonly state: StepState<Work, Partial> };

/** Yielded to wait without new work. */
const noStep: readonly never[] = [];

/**
 * Sends work without waiting for it, in a stepwise schedule. A program's `pipeline` says how many such steps may be in
 * flight besides the newest.
 *
 *     const ticket = yield* post(ctx, works);
 *     …
 *     const partials = yield* waitFor(ctx, ticket);
 */
export function* post<Work, Partial>(
  { state }: StepContext<Work, Partial>,
  works: readonly Work[],
): Generator<readonly Work[], Ticket<Partial>, readonly Partial[]> {
  const ticket = (state.posted = { partials: undefined });
  yield works;
  return ticket;
}

/** Waits for work that `post` has sent, and returns its partial results. */
export function* waitFor<Work, Partial>(
  { state }: StepContext<Work, Partial>,
  ticket: Ticket<Partial>,
): Generator<readonly Work[], readonly Partial[], readonly Partial[]> {
  if (ticket.partials !== undefined) return ticket.partials;
  if (!state.inFlight.includes(ticket)) {
    const rule = 'waitFor takes the ticket that `yield* post(ctx, works)` has returned';
    throw new SystemError('ERR_PROGRAM', `${rule}, not a copy of it`);
  }
  state.awaited = ticket;
  return yield noStep;
}

/** The `startSchedule`, `schedule` and `pull` of a program whose schedule is `steps`. */
export function stepwise<Options, Work, Partial>(
  steps: (ctx: ScheduleContext<Options, StepState<Work, Partial>>) => Steps<Work, Partial>,
) {
  return {
    startSchedule: (): StepState<Work, Partial> => ({
      steps: undefined,
      partials: [],
      inFlight: [],
      awaited: undefined,
      posted: undefined,
    }),
    schedule(ctx: ScheduleContext<Options, StepState<Work, Partial>>) {
      const { state } = ctx;
      // The runtime pulls the oldest step, and asks again.
      if (state.awaited !== undefined) return undefined;
      state.steps ??= steps(ctx);
      const next = state.steps.next(state.partials);
      if (next.done === true || next.value === noStep) return undefined;
      state.inFlight.push(state.posted ?? (state.awaited = { partials: undefined }));
      state.posted = undefined;
      return next.value;
    },
    pull(ctx: ScheduleContext<Options, StepState<Work, Partial>>, partials: readonly Partial[]) {
      const { state } = ctx;
      const ticket = state.inFlight.shift()!;
      ticket.partials = state.partials = partials;
      if (ticket === state.awaited) state.awaited = undefined;
    },
  };
}

type PartitionRows = PartitionedRows<SampleRow, SampleBlock>['partitions'][number];

/** Computes some sums over the rows of a partition. `about`: what the schedule asks, such as a list of variables. */
export type SumFunction<Options, Data = Dataset> = (
  rows: PartitionRows,
  about: never,
  ctx: PushContext<Options, undefined, Data>,
) => ArrayLike<number>;

/** A request for sums, sent to all partitions. A worker replies with `Answers`, one for each of its partitions. */
export type SumRequest = { readonly kind: string; readonly about: unknown };
export type Answers = readonly ArrayLike<number>[];

/** Asks all partitions; returns the sum of their answers, added up in the order of partitions. */
export type Ask<Sums> = <Kind extends keyof Sums & string>(
  kind: Kind,
  about: Sums[Kind] extends (rows: never, about: infer About, ctx: never) => unknown
    ? About
    : never,
) => Generator<readonly SumRequest[], Float64Array, readonly Answers[]>;

function sumElementwise(lists: Answers): Float64Array {
  const total = new Float64Array(lists[0]?.length ?? 0);
  for (const list of lists) total.forEach((_, i) => (total[i]! += list[i]!));
  return total;
}

/**
 * Builds a program whose schedule needs only sums over all rows. `sums` has a function for each kind of sum. The
 * result is bit-identical on any number of threads and hosts.
 *
 *     ...sumwise({
 *       sums: { column: (rows, j: number) => [rows.count, …] },
 *       *steps(ctx, ask) {
 *         const [count, sum] = yield* ask('column', 3);
 *       },
 *     }),
 */
export function sumwise<Options, Sums extends Readonly<Record<string, SumFunction<Options>>>>({
  sums,
  steps,
}: {
  readonly sums: Sums;
  steps(
    ctx: ScheduleContext<Options, StepState<SumRequest, Answers>>,
    ask: Ask<Sums>,
  ): Steps<SumRequest, Answers>;
}) {
  return {
    sharded: true as const,
    start: () => undefined,
    push: (ctx: PushContext<Options, undefined>, { kind, about }: SumRequest): Answers =>
      ctx.rows().partitions.map((rows) => sums[kind]!(rows, about as never, ctx)),
    ...stepwise<Options, SumRequest, Answers>((ctx) =>
      steps(ctx, function* (kind, about) {
        const answers = yield Array.from({ length: ctx.workers }, () => ({ kind, about }));
        return sumElementwise(answers.flat());
      }),
    ),
  };
}
