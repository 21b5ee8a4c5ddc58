// The context of a worker's pushes: the program's functions receive the same object at every clock. Its getters
// return the clock, rows, state and random numbers of the current push.
import { trapOwn } from '../../base/renamed-fields.ts';
import type { Collectives } from '../collectives/operations.ts';
import { requireSync } from '../program/module.ts';
import type { PushContext, Signals } from '../program/program.ts';
import type { BoundsChecker } from './bounds.ts';
import { createPushPrng } from '../../base/push-prng.ts';
import { createContext, type ProgramActorContext, type Views } from './context.ts';
import type { TableDirectory } from './created-tables.ts';
import type { ProgramArrays } from './program-arrays.ts';
import { selectSlice, type RowSlice } from '../program/row-slices.ts';
import { createRowAccessors } from './partition-rows.ts';
import { openPartitionState, createStateTrap } from './partition-state.ts';
import { findWorkerPartitions, toGlobalWorker } from './plan.ts';
import type { SharingBuffer } from './sharing.ts';

export type PushSlot = { readonly clock: number; readonly partition: number };

type PushContextHandle = {
  readonly ctx: PushContext<unknown, unknown>;
  /** True once partition 0 has called `ctx.end`. */
  readonly hasEnded: boolean;
  /** Switches `ctx` to the push at `slot`. */
  begin(slot: PushSlot): void;
};

type PushServices = {
  readonly views: Views;
  readonly arrays: ProgramArrays;
  readonly bounds: BoundsChecker;
  readonly createdTables: TableDirectory;
  readonly sharing: SharingBuffer;
  readonly calls: Collectives & Signals;
  readonly flush: () => void;
};

/** Creates the context, and the program's private state of this worker. */
export function createPushContext(
  actor: ProgramActorContext,
  services: PushServices,
): PushContextHandle {
  const { arena, plan, program } = actor;
  const { seed } = plan;
  let current: PushSlot = { clock: 0, partition: 0 };
  let prng = createPushPrng(seed, 0, 0);
  let hasEnded = false;
  let share: RowSlice = { partitions: findWorkerPartitions(plan, actor.thread), part: 0, parts: 1 };
  const getState = openPartitionState(arena, plan);
  const stateTrap = createStateTrap(plan);
  const common = {
    ...createContext(actor, () => current.clock, services.arrays),
    ...createRowAccessors(arena, plan, { share: () => share, getState }),
    worker: toGlobalWorker(plan, actor.thread),
  };
  const state = services.bounds.runChecked('starting', () =>
    requireSync(program.start(common) as unknown, 'start'),
  );
  const parts = program.schedule === undefined ? (program.passClocks?.(common) ?? 1) : 1;
  const hasReplicatedTables = plan.tables.some(({ isInPlace }) => isInPlace);
  const ctx = trapOwn<PushContext<unknown, unknown>>({
    ...common,
    state,
    get local() {
      return plan.scheduled ? stateTrap : getState(current.partition);
    },
    get clock() {
      return current.clock;
    },
    get prng() {
      return prng;
    },
    prngAt: (clock) => createPushPrng(seed, current.partition, clock),
    table: (name: string) => services.views.table(name),
    end: () => void (hasEnded ||= share.partitions.first === 0),
    createTable: (spec) => services.createdTables.create(spec, current.clock),
    share: services.sharing.share,
    send: services.sharing.send,
    pass: services.sharing.pass,
    flush: services.flush,
    ...services.calls,
  });
  return {
    ctx,
    get hasEnded() {
      return hasEnded;
    },
    begin(slot) {
      current = slot;
      prng = createPushPrng(seed, slot.partition, slot.clock);
      if (program.schedule === undefined) share = selectSlice(slot, parts, hasReplicatedTables);
    },
  };
}
