// Pools the lanes of all hosts, so that rank 0 runs a search as if they were its own. A lane has one task at a time.
//
//   rank 0 ── { lane, task } ──▶ host
//   rank 0 ◀── { lane, result } or { lane, fault } ── host
//   rank 0 ── null ──▶ host                                  the end, with or without success
//
// Both ends always wait for a message, so they notice a lost host even in the middle of a long task.
import { setMaxListeners } from 'node:events';
import { collective } from '../../base/collective.ts';
import { fromFault, toFault, type Fault } from '../../base/errors.ts';
import { upTo } from '../../base/lists.ts';
import type { World } from '../../base/world.ts';
import type { Plain } from '../../engine/program/pass-state.ts';
import { fromJson, toJson, type Json } from '../checkpoint/snapshot-codec.ts';

export type LanePool<Task, Result> = {
  readonly count: number;
  /** @throws the first failure of any lane or host, which also cancels all other tasks */
  run(task: Task, lane: number): Promise<Result>;
};

type LocalLanes<Task, Result> = {
  readonly count: number;
  readonly signal: AbortSignal;
  /** Tells apart the pools of a job. Default: 0. */
  readonly number?: number;
  run(task: Task, lane: number, signal: AbortSignal): Promise<Result>;
};

type Request<Task> = { readonly lane: number; readonly task: Task } | null;
type Reply<Result> = { readonly lane: number; readonly result?: Result; readonly fault?: Fault };

/** Ordered messages to and from one other host. Only `receive` reports its loss. */
function openChannel<Sent, Received>(world: World, peer: number, pool = 0) {
  let [sent, received] = [0, 0];
  const transfer = (from: number, to: number, number: number, text = '') =>
    world.allGather(`trials ${pool}.${from}.${to}.${number}`, new TextEncoder().encode(text), {
      from,
      to,
    });
  return {
    send(message: Sent): void {
      const text = JSON.stringify(toJson(message as Plain));
      transfer(world.rank, peer, sent++, text).catch(() => undefined);
    },
    async receive(): Promise<Received> {
      const parts = await transfer(peer, world.rank, received++);
      return fromJson(JSON.parse(new TextDecoder().decode(parts[peer])) as Json) as Received;
    },
  };
}

/** Lanes whose tasks can all be cancelled. */
function makeCancellable<Task, Result>(local: LocalLanes<Task, Result>) {
  const controller = new AbortController();
  const signal = AbortSignal.any([local.signal, controller.signal]);
  setMaxListeners(0, signal, controller.signal);
  return { controller, run: (task: Task, lane: number) => local.run(task, lane, signal) };
}

/** Runs the tasks that rank 0 sends. */
async function serve<Task, Result>(world: World, local: LocalLanes<Task, Result>) {
  const channel = openChannel<Reply<Result>, Request<Task>>(world, 0, local.number);
  const { controller, run } = makeCancellable(local);
  const running = new Map<number, Promise<void>>();
  try {
    for (let request = await channel.receive(); request; request = await channel.receive()) {
      const { task, lane } = request;
      const replied = run(task, lane).then(
        (result) => channel.send({ lane, result }),
        (error: unknown) => channel.send({ lane, fault: toFault(error) }),
      );
      running.set(lane, replied);
    }
  } finally {
    controller.abort();
    await Promise.all(running.values());
  }
}

/** The lanes of another host. Its failure or loss aborts `controller`, which rejects the pending tasks. */
function connect<Task, Result>(
  channel: ReturnType<typeof openChannel<Request<Task>, Reply<Result>>>,
  controller: AbortController,
) {
  const pending = new Map<
    number,
    { resolve(result: Result): void; reject(error: unknown): void }
  >();
  const listen = async () => {
    for (;;) {
      const { lane, result, fault } = await channel.receive();
      if (fault !== undefined) throw fromFault(fault);
      pending.get(lane)!.resolve(result!);
    }
  };
  listen().catch((error: unknown) => controller.abort(error));
  const { signal } = controller;
  signal.addEventListener('abort', () => {
    channel.send(null);
    for (const task of pending.values()) task.reject(signal.reason);
  });
  return (task: Task, lane: number) =>
    new Promise<Result>((resolve, reject) => {
      pending.set(lane, { resolve, reject });
      channel.send({ lane, task });
    });
}

/**
 * All hosts call this. Rank 0 runs `coordinate` and gets its result. Tasks and results are plain data.
 * @throws the same fault on all hosts; ERR_PEER_LOST
 */
export function poolLanes<Task, Result, T>(
  world: World,
  local: LocalLanes<Task, Result>,
  coordinate: (pool: LanePool<Task, Result>) => Promise<T>,
): Promise<T | undefined> {
  return collective(world, 'trials', async (comm) => {
    const counts = await comm.allGather(local.count);
    if (world.rank > 0) return serve(world, local).then(() => undefined);
    const { controller, run: runHere } = makeCancellable(local);
    const lanes = counts.flatMap((count, rank) => {
      const run =
        rank === 0
          ? runHere
          : connect<Task, Result>(openChannel(world, rank, local.number), controller);
      return upTo(count).map((lane) => ({ lane, run }));
    });
    // Spreads a round with few trials over the hosts.
    lanes.sort((a, b) => a.lane - b.lane);
    return coordinate({
      count: lanes.length,
      async run(task, index) {
        controller.signal.throwIfAborted();
        const { lane, run } = lanes[index]!;
        return run(task, lane).catch((error: unknown) => {
          controller.abort(error);
          throw controller.signal.reason;
        });
      },
    }).finally(() => controller.abort());
  });
}
