// Decides whether two writes of workers are ordered, by vector clocks (Fidge 1988, Mattern 1989). Pure.
//
// A write precedes another if its clock was pulled before the other's was scheduled, if a barrier lies between them, or
// if a chain of signals leads from the one worker to the other.
import { minBy } from '../../base/lists.ts';

/** When a worker has written. `epoch`: the number of signals that it had sent before. */
export type Stamp = {
  readonly worker: number;
  readonly clock: number;
  readonly stage: number;
  readonly epoch: number;
};

type WorkerState = {
  clock: number;
  stage: number;
  /** By worker: how many of its signals precede what this one does now. */
  readonly known: number[];
  /** The `known` of the senders of signals that this worker has not consumed. */
  readonly signals: number[][];
};

export function createWriteOrder(workers: number) {
  const states = Array.from({ length: workers }, (): WorkerState => {
    return { clock: 0, stage: 0, known: new Array<number>(workers).fill(0), signals: [] };
  });
  /** For each clock in flight of a scheduled run: the oldest that was in flight with it. */
  const oldestByClock = new Map<number, number>();
  return {
    schedule: (clock: number) =>
      void oldestByClock.set(clock, Math.min(clock, minBy(oldestByClock.keys()))),
    pull: (clock: number) => void oldestByClock.delete(clock),
    begin: (worker: number, clock: number, stage: number) =>
      void Object.assign(states[worker]!, { clock, stage }),
    passBarrier: (worker: number) => void (states[worker]!.stage += 1),
    signal(worker: number, to: number): void {
      const { known } = states[worker]!;
      known[worker]! += 1;
      states[to]?.signals.push([...known]);
    },
    receive(worker: number): void {
      const { known, signals } = states[worker]!;
      signals.shift()?.forEach((count, other) => (known[other] = Math.max(known[other]!, count)));
    },
    stamp(worker: number): Stamp {
      const { clock, stage, known } = states[worker]!;
      return { worker, clock, stage, epoch: known[worker]! };
    },
    /** True if `earlier` has ended before what `worker` does now, on any timing. */
    precedes(earlier: Stamp, worker: number): boolean {
      const { clock, stage, known } = states[worker]!;
      return (
        earlier.worker === worker ||
        earlier.clock < (oldestByClock.get(clock) ?? clock) ||
        (earlier.clock === clock && earlier.stage < stage) ||
        earlier.epoch < known[earlier.worker]!
      );
    },
  };
}
