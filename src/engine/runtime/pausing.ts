// Control words with which a job measures its workers, and pauses a run after a pass to continue it with other shares.
import type { Arena } from '../memory/arena.ts';
import { controlIndex, controlLine } from '../memory/layout.ts';

const pauseCell = controlIndex(controlLine.ending, 4);
const [running, asked, paused] = [0, 1, 2];

const busyCell = (worker: number) => controlIndex(controlLine.state + worker, 15);
const ticksPerMs = 100;

export function openPausing({ i32 }: Arena, workers: number) {
  /** The computing time of the busiest worker since the last call. */
  const takeBusyMs = (): number => {
    let ticks = 0;
    for (let worker = 0; worker < workers; worker++)
      ticks = Math.max(ticks, Atomics.exchange(i32, busyCell(worker), 0));
    return ticks / ticksPerMs;
  };
  /** The time that the clocks of a scheduled run have lost to communication since the last call. Only rank 0 knows it. */
  const takeOverheadMs = () => Atomics.exchange(i32, busyCell(workers), 0) / ticksPerMs;
  const addBusyMs = (worker: number, ms: number) =>
    void Atomics.add(i32, busyCell(worker), Math.round(ms * ticksPerMs));
  return {
    /** A worker adds the time of a clock when the next one begins, so that all hosts count the same clocks. */
    addBusyMs,
    takeBusyMs,
    addOverheadMs: (ms: number) => addBusyMs(workers, ms),
    takeOverheadMs,
    reset(): void {
      takeBusyMs();
      takeOverheadMs();
      Atomics.store(i32, pauseCell, running);
    },
    /** Asks for a pause, or withdraws the request. Only rank 0 acts on it. */
    ask: (pauses: boolean) =>
      void Atomics.compareExchange(
        i32,
        pauseCell,
        pauses ? running : asked,
        pauses ? asked : running,
      ),
    isAsked: () => Atomics.load(i32, pauseCell) === asked,
    markPaused: () => void Atomics.store(i32, pauseCell, paused),
    isPaused: () => Atomics.load(i32, pauseCell) === paused,
  };
}
