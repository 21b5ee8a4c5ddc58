// A push in stages, within one clock. A stage begins when the host's workers have finished the one before, and its collectives
// are complete. The leader, a host's first worker, does what a host needs once.
import type { AllToAll, MemoryRange } from '../../../engine/collectives/operations.ts';
import type { PushContext } from '../../../engine/program/program.ts';

type Worker = Pick<
  PushContext<unknown, unknown>,
  'worker' | 'hosts' | 'allToAll' | 'afterCollectives'
>;

type Stage = () => unknown;

export const isLeader = ({ hosts, worker }: Worker) => hosts.some(({ first }) => first === worker);

/** The result of the last stage becomes that of the push. */
export function runInStages(ctx: Worker, [stage, ...later]: readonly Stage[]): unknown {
  const result = stage!();
  if (later.length > 0) ctx.afterCollectives(() => runInStages(ctx, later));
  return result;
}

export const onLeader =
  (ctx: Worker, action: () => unknown): Stage =>
  () => {
    if (isLeader(ctx)) action();
  };

/** Messages of these sizes, one after the other. */
export function layOutMessages(at: number, sizes: readonly number[]): MemoryRange[] {
  let end = at;
  return sizes.map((bytes) => ({ at: (end += bytes) - bytes, bytes }));
}

/** An all-to-all whose messages only the leader knows. Every worker must call it. */
export function exchangeFromLeader(ctx: Worker, plan: () => AllToAll): void {
  const none = ctx.hosts.map(() => ({ at: 0, bytes: 0 }));
  ctx.allToAll(isLeader(ctx) ? plan() : { sends: none, receives: none });
}
