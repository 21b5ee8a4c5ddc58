// The context of a worker's pushes: the program's functions receive the same object at every clock. Its getters
// return the clock, rows, state and random numbers of the current push.
import { atOnce } from '../program/module.ts';
import type { PushContext } from '../program/program.ts';
import type { Bounds } from './bounds.ts';
import { pushPrng } from '../../base/push-prng.ts';
import { makeContext, type Stage, type Views } from './context.ts';
import type { CreatedTables } from './created-tables.ts';
import type { OwnArrays } from './own-arrays.ts';
import { openOwnRows, type Share } from './own-rows.ts';
import { openOwnState, stateOfNone } from './own-state.ts';
import { partitionsOf, runWorker } from './plan.ts';
import type { OpenSharing } from './sharing.ts';

export type Turn = { readonly clock: number; readonly partition: number };

type OpenPushContext = {
  readonly ctx: PushContext<unknown, unknown>;
  /** True once partition 0 has called `ctx.end`. */
  readonly hasEnded: boolean;
  /** Switches `ctx` to the push at `turn`. */
  begin(turn: Turn): void;
};

type Tools = {
  readonly views: Views;
  readonly arrays: OwnArrays;
  readonly bounds: Bounds;
  readonly created: CreatedTables;
  readonly sharing: OpenSharing;
};

/** Opens the context, and creates the program's private state of this worker. */
export function openPushContext(stage: Stage, tools: Tools): OpenPushContext {
  const { arena, plan, program } = stage;
  const { seed } = plan;
  let now: Turn = { clock: 0, partition: 0 };
  let prng = pushPrng(seed, 0, 0);
  let hasEnded = false;
  let share: Share = { partitions: partitionsOf(plan, stage.thread), part: 0, parts: 1 };
  const stateOf = openOwnState(arena, plan);
  const ofNone = stateOfNone(plan);
  const common = {
    ...makeContext(stage, () => now.clock, tools.arrays),
    ...openOwnRows(arena, plan, { share: () => share, stateOf }),
    worker: runWorker(plan, stage.thread),
  };
  const state = tools.bounds.within('starting', () =>
    atOnce(program.start(common) as unknown, 'start'),
  );
  const parts = program.schedule === undefined ? (program.passClocks?.(common) ?? 1) : 1;
  const ctx: PushContext<unknown, unknown> = {
    ...common,
    state,
    get own() {
      return plan.scheduled ? ofNone : stateOf(now.partition);
    },
    get clock() {
      return now.clock;
    },
    get prng() {
      return prng;
    },
    prngAt: (clock) => pushPrng(seed, now.partition, clock),
    table: (name: string) => tools.views.table(name),
    end: () => void (hasEnded ||= share.partitions.first === 0),
    createTable: (spec) => tools.created.create(spec, now.clock),
    share: tools.sharing.share,
    send: tools.sharing.send,
    pass: tools.sharing.pass,
  };
  return {
    ctx,
    get hasEnded() {
      return hasEnded;
    },
    begin(turn) {
      now = turn;
      prng = pushPrng(seed, turn.partition, turn.clock);
      if (program.schedule !== undefined) return;
      const partitions = { first: turn.partition, last: turn.partition + 1 };
      share = { partitions, part: turn.clock % parts, parts };
    },
  };
}
