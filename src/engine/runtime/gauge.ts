// Counters in shared memory that a thread updates and the supervisor reads, because a thread cannot answer calls while
// it computes. Only watched runs have gauges.
//
//   cell 0   milliseconds spent in completed waits
//        1   1: the supervisor wants a sample of the rows that the next push changes
//        2   rows in the sample
//       16   lagCells counters: reads by the number of clocks they lagged; the last counts all longer lags
//            the sample: table and row, in pairs
import type { Arena } from '../memory/arena.ts';
import type { DeltaLog } from '../parameter-server/delta-log.ts';
import { recordKind } from '../parameter-server/delta-log.ts';
import type { TablePlan } from '../parameter-server/types.ts';

const [waitedCell, requestCell, countCell, lagsCell] = [0, 1, 2, 16] as const;
const lagCells = 32;
const sampleCell = lagsCell + lagCells;
/** Maximum number of rows in a sample; a push that changes more rows is sampled evenly. */
const sampleRows = 256;
/** Maximum number of log records examined for a sample: a push may change rows one by one. */
const sampleRecords = 4096;
const gaugeBytes = Math.ceil((sampleCell + 2 * sampleRows) / 16) * 64;

/** Allocates the gauges of `threads` threads; returns their address. */
export function allocateGauges(arena: Arena, threads: number): number {
  const at = arena.allocate(threads * gaugeBytes);
  arena.clear(at, threads * gaugeBytes);
  return at;
}

export type Gauge = ReturnType<typeof openGauge>;

type RowRun = {
  readonly at: number;
  readonly rows: Int32Array | undefined;
  readonly count: number;
};

/** The rows that a log changes, as one range or list per log record. */
function listRowRuns(log: DeltaLog, tables: readonly TablePlan[], i32: Int32Array) {
  const runs: (RowRun & { readonly table: number })[] = [];
  let total = 0;
  for (const { table, kind, first, count, keys } of log.records(tables)) {
    const listed = kind === recordKind.rows;
    const rows = listed ? i32.subarray(keys / 4, keys / 4 + count) : undefined;
    const changed = listed || kind === recordKind.range ? count : 1;
    runs.push({ table, at: first, rows, count: changed });
    total += changed;
    if (runs.length >= sampleRecords) break;
  }
  return { runs, total };
}

/** The gauge of one thread, written by that thread alone. */
export function openGauge({ i32 }: Arena, gaugesAt: number, thread: number) {
  const at = (gaugesAt + thread * gaugeBytes) / 4;
  let waited = 0;
  let samples = 0;
  return {
    waited(ms: number): void {
      waited += ms;
      Atomics.store(i32, at + waitedCell, waited);
    },
    /** Counts a read that lagged by `clocks` clocks. */
    lag(clocks: number): void {
      i32[at + lagsCell + Math.min(lagCells - 1, clocks)]! += 1;
    },
    /** Samples the rows that a push has changed, if the supervisor wants a sample. */
    pushed(log: DeltaLog, tables: readonly TablePlan[]): void {
      if (Atomics.load(i32, at + requestCell) === 0) return;
      const { runs, total } = listRowRuns(log, tables, i32);
      const count = Math.min(sampleRows, total);
      // Sample the changes at even intervals. The offset advances by the golden ratio, so that every row gets its turn.
      samples += 1;
      const offset = (samples * 0.618_034) % 1;
      let [run, before] = [0, 0];
      for (let n = 0; n < count; n++) {
        const position = Math.floor(((n + offset) * total) / count);
        while (position >= before + runs[run]!.count) before += runs[run++]!.count;
        const { table, at: first, rows } = runs[run]!;
        const row = rows?.[position - before] ?? first + position - before;
        i32.set([table, row], at + sampleCell + 2 * n);
      }
      Atomics.store(i32, at + countCell, count);
      Atomics.store(i32, at + requestCell, 0);
    },
  };
}

export type GaugeReading = {
  readonly waitedMs: number;
  readonly lags: readonly number[];
  /** Pairs of table and row; empty if the thread has not pushed since the last reading. */
  readonly changedRows: Int32Array;
};

/** Reads a thread's gauge, and requests the next sample. */
export function readGauge({ i32 }: Arena, gaugesAt: number, thread: number): GaugeReading {
  const at = (gaugesAt + thread * gaugeBytes) / 4;
  const isFresh = Atomics.load(i32, at + requestCell) === 0;
  const count = isFresh ? Atomics.load(i32, at + countCell) : 0;
  const changedRows = i32.slice(at + sampleCell, at + sampleCell + 2 * count);
  if (isFresh) {
    Atomics.store(i32, at + countCell, 0);
    Atomics.store(i32, at + requestCell, 1);
  }
  return {
    waitedMs: Atomics.load(i32, at + waitedCell),
    lags: Array.from(i32.subarray(at + lagsCell, at + lagsCell + lagCells)),
    changedRows,
  };
}
