// Typed buffers for programs with their own schedule or push. A program declares each buffer once, with its element
// type. Workers, the scheduler and the caller of `run` get them as typed arrays over the host's shared memory.
//
//   const layout = ({ partitions }: Setup<Options>) => ({ losses: f64(partitions), … });
//   type Buffers = ReturnType<typeof layout>;
//   const program = defineTypedProgram({
//     name,
//     buffers: layout,
//     start: (ctx) => …,
//     push(ctx: TypedPushContext<Options, State, Buffers>, { partition }: Work) {
//       ctx.buffers.losses[partition] = …;
//       ctx.shareArray(viewRecord(ctx.buffers.losses, partition, 1));
//     },
//     *steps(ctx: TypedScheduleContext<Options, StepState<Work, void>, Buffers>) { … },
//   });
//   const { losses } = (await run(session, program, request)).buffers;
//
// A layout's keys are the names of the buffers in checkpoints. A buffer that a run does not need has length 0. Code
// that several programs share asks only for its own buffers: `ctx: WithBuffers<ReturnType<typeof ownLayout>>`.
// Each thread makes its views once. `callKernel` takes them as they are; a direct call takes their `byteOffset`.
import { arrayBytes, viewArray } from '../../../engine/memory/arrays.ts';
import type { Parts } from '../../../engine/program/pass-state.ts';
import type {
  Context,
  LocalRows,
  Program,
  PushContext,
  Reads,
  ScheduleContext,
  Setup,
  Sharing,
} from '../../../engine/program/program.ts';
import { stepwise, type Steps, type StepState } from '../../../engine/program/steps.ts';
import type { Arrays, Layout, TypedArray } from './buffers.ts';

/** A context or a finished run. The memory of its buffers is not cleared. */
export type WithBuffers<L extends Layout> = { readonly buffers: Arrays<L> };

export type ArraySharing = {
  /** Sends a view of a buffer, like `share`: from a push to the scheduler, from there to all hosts, or to the host of worker `to`. */
  shareArray(array: TypedArray, to?: number): void;
};

export type TypedContext<Options, L extends Layout> = Context<Options> & WithBuffers<L>;
export type TypedStartContext<Options, L extends Layout> = TypedContext<Options, L> &
  LocalRows & { readonly worker: number };
export type TypedPushContext<Options, State, L extends Layout> = PushContext<Options, State> &
  WithBuffers<L> &
  ArraySharing;
export type TypedScheduleContext<Options, State, L extends Layout> = ScheduleContext<
  Options,
  State
> &
  WithBuffers<L> &
  ArraySharing;

/** The members of `Program` that get typed buffers. `steps` is a schedule written as a generator: see `stepwise`. */
type TypedMembers<O, L extends Layout, W, S, R, P> = {
  buffers(setup: Setup<O>): L;
  start(ctx: TypedStartContext<O, L>): S;
  reads?(ctx: TypedPushContext<O, S, L>, work: W): Reads;
  prefetch?(ctx: TypedPushContext<O, S, L>, work: W): Reads;
  push(ctx: TypedPushContext<O, S, L>, work: W): P;
  steps?(ctx: TypedScheduleContext<O, StepState<W, P>, L>): Steps<W, P>;
  startSchedule?(ctx: TypedContext<O, L>): R;
  schedule?(ctx: TypedScheduleContext<O, R, L>): readonly W[] | undefined;
  pull?(ctx: TypedScheduleContext<O, R, L>, partials: readonly P[]): void;
  conflict?(ctx: TypedScheduleContext<O, R, L>, a: number, b: number): string | undefined;
};

type Definition<O, L extends Layout, W, S, R, P> = TypedMembers<O, L, W, S, R, P> &
  Omit<Program<O, W, S, R, P>, keyof TypedMembers<O, L, W, S, R, P>>;

/** The buffers of a layout, as the engine plans them. */
export const listBuffers = (layout: Layout) =>
  Object.entries(layout).map(([name, { type, length }]) => {
    return { name, bytes: length * arrayBytes(type)! };
  });

/** Views of the buffers of a layout. `buffer` returns the address of one. */
export function viewBuffers<L extends Layout>(
  { arena, buffer }: Pick<Context<unknown>, 'arena' | 'buffer'>,
  layout: L,
): Arrays<L> {
  const views = Object.entries(layout).map(([name, { type, length }]) => {
    return [name, viewArray(arena, type, { at: buffer(name), length })] as const;
  });
  return Object.fromEntries(views) as Arrays<L>;
}

/** The parts of a checkpoint, from views of the leading elements of buffers, under the buffers' names. */
export const toParts = (views: Readonly<Record<string, TypedArray>>): Parts =>
  Object.fromEntries(Object.entries(views).map(([name, view]) => [name, view.byteLength]));

function createArraySharer(
  { hosts, share }: Pick<Setup<unknown> & Sharing, 'hosts' | 'share'>,
  buffers: Arrays<Layout>,
): ArraySharing['shareArray'] {
  const views = Object.entries(buffers);
  return ({ byteOffset: at, byteLength }, to) => {
    if (hosts.length === 1 || byteLength === 0) return;
    const [name, buffer] = views.find(
      ([, view]) => view.byteOffset <= at && at < view.byteOffset + view.byteLength,
    )!;
    share(name, at - buffer.byteOffset, byteLength, to);
  };
}

/** Like `defineProgram`, but `buffers` returns a layout. `run` finds it under the name `bufferLayout`. */
export function defineTypedProgram<O, L extends Layout, W, S, R = unknown, P = unknown>(
  definition: Definition<O, L, W, S, R, P>,
): Program<O, W, S, R, P> & { bufferLayout(setup: Setup<O>): L } {
  const { buffers: layout, steps } = definition;
  const members = { ...definition, ...(steps && stepwise(steps as never)) };
  // The runtime passes the same context at every clock, so these properties are added once.
  const extend = (ctx: Context<O> & Partial<Sharing & ArraySharing & { buffers: Arrays<L> }>) => {
    const buffers = (ctx.buffers ??= viewBuffers(ctx, layout(ctx)));
    if (ctx.share) ctx.shareArray ??= createArraySharer(ctx as Context<O> & Sharing, buffers);
    return ctx as never;
  };
  const { start, reads, prefetch, push, startSchedule, schedule } = members as typeof definition;
  return {
    // `pull` and `conflict` get the context that `schedule` has extended.
    ...(members as unknown as Program<O, W, S, R, P>),
    bufferLayout: layout,
    buffers: (setup) => listBuffers(layout(setup)),
    start: (ctx) => start(extend(ctx)),
    push: (ctx, work) => push(extend(ctx), work),
    ...(reads && { reads: (ctx, work) => reads(extend(ctx), work) }),
    ...(prefetch && { prefetch: (ctx, work) => prefetch(extend(ctx), work) }),
    ...(startSchedule && { startSchedule: (ctx) => startSchedule(extend(ctx)) }),
    ...(schedule && { schedule: (ctx) => schedule(extend(ctx)) }),
  };
}
