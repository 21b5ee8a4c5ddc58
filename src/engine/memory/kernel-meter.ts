// Counts and times the kernel calls of a thread in a profiled run. The times are in shared memory, so that the host can
// read them while the thread computes.
//
// Reading the clock takes longer than a short kernel. So short kernels are sampled at random, and each timed call
// stands for all calls since the previous sample.
import { limits } from '../../base/limits.ts';
import type { Work } from '../wasm/facts.ts';
import type { Cost } from './cost.ts';

type Kernel = (...args: number[]) => number;

/** Cost of a call with these arguments; `result` is its return value. */
export type CostOf = (args: readonly number[], result: number) => Cost;

/** All calls of a kernel on one thread. */
export type KernelTimes = {
  readonly name: string;
  /** True if the kernel comes from the program's own module. */
  readonly own: boolean;
  readonly calls: number;
  readonly ms: number;
  /** Cost of all calls together; undefined if unknown. */
  readonly cost: Work | undefined;
};

/** An instrumented copy of a kernel that counts the work of its calls. It is several times slower. */
export type Counting = {
  readonly call: Kernel;
  /** Work of the last call. */
  readonly work: () => Work;
};

/** Kernels that take longer are timed at every call: reading the clock costs them less than 1 %. */
const shortMs = 0.05;
/** A short kernel's call counts as interrupted if it takes over `brokenMs`, and over `brokenTimes` × the mean. */
const [brokenMs, brokenTimes] = [0.5, 20] as const;
/** Upper limit for the mean number of calls that one timed call stands for. */
const skippedMax = 1000;
/** Maximum overhead, as a fraction of a kernel's time: for computing costs, and for instrumented calls. */
const [costsShare, countingShare] = [0.002, 0.01] as const;
/** Kernels with longer calls are not instrumented: a call would take seconds. */
const countedMs = 200;

type Row = {
  readonly name: string;
  readonly own: boolean;
  readonly slot: number;
  readonly costOf: CostOf | undefined;
  countingOf: (() => Counting | undefined) | undefined;
  counting: Counting | undefined;
  calls: number;
  ms: number;
  /** `left`: calls until the next timed one. `taken`: number of calls that the next timed one stands for. */
  left: number;
  taken: number;
  meanMs: number;
  countingMs: number;
  /** Costs of the calls that were counted. */
  counted: { calls: number; bytes: number; operations: number; loads: number };
};

/** A set of kernels to watch. */
export type Watched = {
  /** True if they are the program's own. */
  readonly own: boolean;
  /** The slot for the time of a kernel, which is the i-th export. */
  readonly slotOf: (name: string, i: number) => number;
  readonly costOf?: (name: string) => CostOf | undefined;
  /** Opens the instrumented copy of a kernel that has no cost function. */
  readonly countingOf?: (name: string) => Counting | undefined;
};

/** Time that reading the clock takes: every measured time includes it. */
function clockMsOf(nowMs: () => number): number {
  let least = Infinity;
  for (let i = 0; i < 64; i++) {
    const from = nowMs();
    least = Math.min(least, nowMs() - from);
  }
  return least;
}

/** Extrapolates the cost of the counted calls to all calls. */
function costOfAll(counted: Row['counted'], calls: number): Work | undefined {
  if (counted.calls === 0) return undefined;
  const each = calls / counted.calls;
  const { bytes, operations, loads } = counted;
  return { bytes: bytes * each, operations: operations * each, loads: loads * each };
}

const newRow = (kernel: Pick<Row, 'name' | 'own' | 'slot' | 'costOf'>): Row => ({
  ...kernel,
  countingOf: undefined,
  counting: undefined,
  calls: 0,
  ms: 0,
  left: 1,
  taken: 1,
  meanMs: 0,
  countingMs: 0,
  counted: { calls: 0, bytes: 0, operations: 0, loads: 0 },
});

function addWork({ counted }: Row, { bytes, operations, loads }: Work): void {
  counted.calls += 1;
  counted.bytes += bytes;
  counted.operations += operations;
  counted.loads += loads;
}

/** True if the next call should be instrumented. The first never is: it measures how long a call takes. */
const isCounted = ({ countingOf, calls, ms, countingMs }: Row): boolean =>
  countingOf !== undefined &&
  calls > 0 &&
  ms < countedMs * calls &&
  countingMs <= countingShare * ms;

const isKernel = (value: unknown): value is Kernel => typeof value === 'function';

export class KernelMeter {
  readonly #slots: Float64Array;
  readonly #nowMs: () => number;
  readonly #clockMs: number;
  readonly #rows = new Map<string, Row>();
  #totalMs = 0;
  #random = 1;

  /** `slots`: the array that accumulates each kernel's time. */
  constructor(slots: Float64Array, nowMs: () => number) {
    this.#slots = slots;
    this.#nowMs = nowMs;
    this.#clockMs = clockMsOf(nowMs);
  }

  /** Wraps kernels to count and time their calls. */
  watch<K extends object>(kernels: K, how: Watched): K {
    // Copying with `...` keeps the object's shape, so V8's calls of the kernels stay fast.
    const watched = { ...kernels } as object as Record<string, unknown>;
    const own = Object.entries(kernels).filter((entry): entry is [string, Kernel] =>
      isKernel(entry[1]),
    );
    own.forEach(([name, kernel], i) => {
      watched[name] = this.#metered(kernel, () => this.#open(name, i, how));
    });
    return watched as typeof kernels;
  }

  /** Total milliseconds in kernels so far. */
  totalMs(): number {
    return this.#totalMs;
  }

  rows(): readonly KernelTimes[] {
    return [...this.#rows.values()]
      .map((row) => {
        const { name, own, ms } = row;
        const calls = row.calls + row.taken - row.left;
        return { name, own, calls, ms, cost: costOfAll(row.counted, calls) };
      })
      .filter(({ calls }) => calls > 0);
  }

  /** Most kernels are never called, so a row is made at the first call. */
  #metered(kernel: Kernel, openRow: () => Row): Kernel {
    let row: Row | undefined;
    return (...args) => {
      row ??= openRow();
      row.left -= 1;
      if (row.left > 0) return kernel(...args);
      return isCounted(row) ? this.#counted(kernel, row, args) : this.#timed(kernel, row, args);
    };
  }

  /** The row of a kernel. Each run opens a new instrumented copy, because an old one uses memory that was freed. */
  #open(name: string, i: number, { own, slotOf, costOf, countingOf }: Watched): Row {
    const key = `${name} ${own}`;
    const row =
      this.#rows.get(key) ?? newRow({ name, own, slot: slotOf(name, i), costOf: costOf?.(name) });
    row.counting = undefined;
    row.countingOf = countingOf && (() => countingOf(name));
    this.#rows.set(key, row);
    return row;
  }

  #timed(kernel: Kernel, row: Row, args: readonly number[]): number {
    const from = this.#nowMs();
    const result = kernel(...args);
    const ms = Math.max(0, this.#nowMs() - from - this.#clockMs);
    // An interruption affects only this call, so it is not multiplied by the calls that the sample stands for.
    const isBroken = ms > brokenMs && ms > brokenTimes * row.meanMs;
    const all = ms + (isBroken ? row.meanMs : ms) * (row.taken - 1);
    row.meanMs += (ms - row.meanMs) / 8;
    this.#addTime(row, all);
    this.#addCost(row, args, result);
    return result;
  }

  /** Calls the instrumented copy. Since that is slower, the call is recorded with the mean time of the others. */
  #counted(kernel: Kernel, row: Row, args: readonly number[]): number {
    const from = this.#nowMs();
    row.counting ??= row.countingOf?.();
    if (row.counting === undefined) row.countingOf = undefined;
    const result = (row.counting?.call ?? kernel)(...args);
    if (row.counting) addWork(row, row.counting.work());
    row.countingMs += this.#nowMs() - from;
    this.#addTime(row, (row.ms / row.calls) * row.taken);
    return result;
  }

  #addTime(row: Row, ms: number): void {
    row.ms += ms;
    this.#slots[row.slot]! += ms;
    this.#totalMs += ms;
    row.calls += row.taken;
    row.taken = this.#skipped(row);
    row.left = row.taken;
  }

  #addCost(row: Row, args: readonly number[], result: number): void {
    if (row.costOf === undefined || row.countingMs > costsShare * row.ms) return;
    const from = this.#nowMs();
    const { bytes, operations, loads = 0, among = 0 } = row.costOf(args, result);
    // Accesses to data in a core's cache cause no delay.
    addWork(row, { bytes, operations, loads: among > limits.cacheBytes ? loads : 0 });
    row.countingMs += this.#nowMs() - from;
  }

  /** Draws the number of calls until the next timed one, at least 1. Shorter kernels are timed less often. */
  #skipped({ meanMs }: Row): number {
    if (meanMs >= shortMs) return 1;
    const most = 2 * Math.min(skippedMax, shortMs / Math.max(meanMs, 1e-6));
    this.#random = (Math.imul(this.#random, 1664525) + 1013904223) >>> 0;
    return 1 + Math.floor((this.#random / 2 ** 32) * most);
  }
}
