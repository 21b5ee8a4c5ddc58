// Programs whose data is cut into parts, each on one host. The schedule runs phases, which workers carry out item by
// item: parts, chunks of the data, or blocks of a grid.
//
//   yield* run('build', onParts(ctx, grid));                  every part, on its host
//   yield* run('sort', everywhere(ctx, chunks), { side });    every chunk, on every host
//
// Block (a, b) of a G × G grid has the number a·G + b. Stratum t is the blocks (a, (a + t) mod G): no two share a row
// part or a column part, so they may be updated at the same time, in any order, by any workers, with the same result.
import { rangeOf, type Range } from '../../../base/ranges.ts';
import type { PushContext, ScheduleContext, Setup } from '../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../engine/program/steps.ts';
import { balance, ranges } from '../../../engine/scheduler/rotation.ts';
import type { Given } from './map-rows.ts';
import type { Stepping } from './phases.ts';

type Cast = Pick<Setup<unknown>, 'hosts' | 'workers'>;

/** The items of each worker, on all hosts. */
export type Shares = readonly (readonly number[])[];

export const itemsOf = ({ first, last }: Range): readonly number[] =>
  Array.from({ length: last - first }, (_, i) => first + i);

/** The range of parts that a host has. It may be empty. */
export function hostParts({ hosts, workers }: Cast, parts: number, host: number): Range {
  const { first, last } = hosts[host]!;
  return { first: rangeOf(parts, workers, first).first, last: rangeOf(parts, workers, last).first };
}

export const hostOfWorker = ({ hosts }: Pick<Cast, 'hosts'>, worker: number): number =>
  hosts.findIndex(({ last }) => worker < last);

/** The first worker of the host that owns `part`. */
export const workerNear = (cast: Cast, parts: number, part: number): number =>
  cast.hosts.find((_, host) => part < hostParts(cast, parts, host).last)!.first;

/** Every part, on its host. */
export const onParts = ({ workers }: Cast, parts: number): Shares =>
  ranges(parts, workers).map(itemsOf);

/** `count` items, all of them on every host. */
export const everywhere = ({ hosts }: Cast, count: number): Shares =>
  hosts.flatMap(({ first, last }) => ranges(count, last - first).map(itemsOf));

/** Gives each host's first worker one item: the host's number. With `only`, just on that host. */
export const onHosts = ({ hosts }: Cast, only?: number): Shares =>
  hosts.flatMap(({ first, last }, host) => {
    const own = only === undefined || only === host ? [host] : [];
    return Array.from({ length: last - first }, (_, worker) => (worker === 0 ? own : []));
  });

/** Items of each host, distributed over its workers by their costs. */
export const balanced = (
  { hosts }: Cast,
  itemsHere: (host: number) => readonly number[],
  cost: (item: number) => number = () => 1,
): Shares => hosts.flatMap(({ first, last }, host) => balance(itemsHere(host), last - first, cost));

/** The blocks of stratum t, on the hosts of their row parts. */
export const onStratum = (
  cast: Cast,
  { grid, t }: Readonly<Record<'grid' | 't', number>>,
  cost: (block: number) => number,
): Shares =>
  balanced(
    cast,
    (host) => itemsOf(hostParts(cast, grid, host)).map((row) => row * grid + ((row + t) % grid)),
    cost,
  );

/** Says why two blocks must not run at once, if they conflict. `rows`, `columns`: the axis names for the message. */
export function blockConflict(
  [a, b]: readonly [number, number],
  {
    grid,
    rows,
    columns,
  }: { readonly grid: number; readonly rows: string; readonly columns: string },
): string | undefined {
  const row = Math.floor(a / grid);
  if (row === Math.floor(b / grid)) return `they are blocks that share ${rows} part ${row}`;
  const column = a % grid;
  return column === b % grid ? `they are blocks that share ${columns} part ${column}` : undefined;
}

/** Work of a push: a phase for some items. */
export type Task = {
  readonly phase: string;
  readonly items: readonly number[];
  readonly given: unknown;
};
export type Scheduler<Options, Answer = void> = ScheduleContext<
  Options,
  StepState<Task, readonly Answer[]>
>;
export type Walk<T, Answer = void> = Stepping<Task, readonly Answer[], T>;

/** Runs a phase; returns its answers for all items. */
export function* runPhase<Answer>(
  phase: string,
  shares: Shares,
  given?: unknown,
): Walk<readonly Answer[], Answer> {
  const answers = yield shares.map((items) => ({ phase, items, given }));
  return answers.flat();
}

/** `runPhase`, typed with the names and arguments of a program's phases. */
export type Run<Phases, Answer = void> = <Name extends keyof Phases & string>(
  phase: Name,
  shares: Shares,
  ...given: unknown extends Given<Phases[Name]> ? [] : [Given<Phases[Name]>]
) => Walk<readonly Answer[], Answer>;

/** Reports items as in flight, for watchers, while a phase runs. */
export function* inFlight<T, Answer>(
  ctx: Pick<ScheduleContext<unknown, unknown>, 'clock' | 'began' | 'ended'>,
  items: Shares,
  walk: Walk<T, Answer>,
): Walk<T, Answer> {
  const number = ctx.clock;
  ctx.began({ number, picked: items.flat() });
  const found = yield* walk;
  ctx.ended(number);
  return found;
}

/** Builds the functions of a program from its phases and its schedule. */
export const phased = <Options, State, Answer = void>(
  phases: Readonly<
    Record<string, (ctx: PushContext<Options, State>, item: number, given: never) => Answer>
  >,
  steps: (ctx: Scheduler<Options, Answer>) => Walk<void, Answer>,
) => ({
  endsEarly: true,
  tables: () => [],
  deltaBytes: () => 0,
  push: (ctx: PushContext<Options, State>, { phase, items, given }: Task): readonly Answer[] =>
    items.map((item) => {
      ctx.poll();
      return phases[phase]!(ctx, item, given as never);
    }),
  ...stepwise<Options, Task, readonly Answer[]>(steps),
});
