// Counts and times the kernel calls of a thread in a profiled run. The times are in shared memory, so that the host can
// read them while the thread computes.
//
// Reading the clock takes longer than a short kernel. So short kernels are sampled at random, and each timed call
// stands for all calls since the previous sample.
import { limits } from '../../base/limits.ts';
import type { Work } from '../wasm/trace-analysis.ts';
import type { Cost } from './cost.ts';

type Kernel = (...args: number[]) => number;

/** Cost of a call with these arguments; `result` is its return value. */
export type CostFunction = (args: readonly number[], result: number) => Cost;

/** All calls of a kernel on one thread. */
export type KernelTimes = {
  readonly name: string;
  /** True if the kernel comes from the program's own module. */
  readonly isCustom: boolean;
  readonly calls: number;
  readonly ms: number;
  /** Cost of all calls together; undefined if unknown. */
  readonly cost: Work | undefined;
};

/** An instrumented copy of a kernel that counts the work of its calls. It is several times slower. */
export type InstrumentedKernel = {
  readonly call: Kernel;
  /** Work of the last call. */
  readonly work: () => Work;
};

/**
 * Called before each sampled call, with the call's number from 1. Returns the number of a later call that must be
 * sampled, or Infinity. The first call is always sampled.
 */
export type SampleListener = (name: string, args: readonly number[], number: number) => number;

/** Kernels that take longer are timed at every call: reading the clock costs them less than 1 %. */
const shortMs = 0.05;
/** A short kernel's call counts as interrupted if it takes over `interruptMs`, and over `interruptFactor` × the mean. */
const [interruptMs, interruptFactor] = [0.5, 20] as const;
/** Upper limit for the mean number of calls that one timed call stands for. */
const skippedMax = 1000;
/** Maximum overhead, as a fraction of a kernel's time: for computing costs, and for instrumented calls. */
const [costsShare, countingShare] = [0.002, 0.01] as const;
/** Kernels with longer calls are not instrumented: a call would take seconds. */
const maxInstrumentedMs = 200;

type KernelStats = {
  readonly name: string;
  readonly isCustom: boolean;
  readonly slot: number;
  readonly computeCost: CostFunction | undefined;
  instrument: (() => InstrumentedKernel | undefined) | undefined;
  instrumented: InstrumentedKernel | undefined;
  calls: number;
  ms: number;
  /** `untilSample`: calls until the next timed one. `interval`: number of calls that the next timed one stands for. */
  untilSample: number;
  interval: number;
  /** The number of the call that the listener has asked for. */
  due: number;
  meanMs: number;
  countingMs: number;
  /** Costs of the calls that were counted. */
  counted: { calls: number; bytes: number; operations: number; loads: number };
};

export type WatchOptions = {
  /** True if they are the program's own. */
  readonly isCustom: boolean;
  /** The slot for the time of a kernel, which is the i-th export. */
  readonly findSlot: (name: string, i: number) => number;
  readonly findCostFunction?: (name: string) => CostFunction | undefined;
  /** Creates the instrumented copy of a kernel that has no cost function. */
  readonly instrument?: (name: string) => InstrumentedKernel | undefined;
  readonly onSample?: SampleListener | undefined;
};

/** Time that reading the clock takes: every measured time includes it. */
function measureClockOverhead(nowMs: () => number): number {
  let minMs = Infinity;
  for (let i = 0; i < 64; i++) {
    const startMs = nowMs();
    minMs = Math.min(minMs, nowMs() - startMs);
  }
  return minMs;
}

/** Extrapolates the cost of the counted calls to all calls. */
function extrapolateCost(counted: KernelStats['counted'], calls: number): Work | undefined {
  if (counted.calls === 0) return undefined;
  const factor = calls / counted.calls;
  const { bytes, operations, loads } = counted;
  return { bytes: bytes * factor, operations: operations * factor, loads: loads * factor };
}

const createStats = (
  kernel: Pick<KernelStats, 'name' | 'isCustom' | 'slot' | 'computeCost'>,
): KernelStats => ({
  ...kernel,
  instrument: undefined,
  instrumented: undefined,
  calls: 0,
  ms: 0,
  untilSample: 1,
  interval: 1,
  due: Infinity,
  meanMs: 0,
  countingMs: 0,
  counted: { calls: 0, bytes: 0, operations: 0, loads: 0 },
});

function addWork({ counted }: KernelStats, { bytes, operations, loads }: Work): void {
  counted.calls += 1;
  counted.bytes += bytes;
  counted.operations += operations;
  counted.loads += loads;
}

/** True if the next call should be instrumented. The first never is: it measures how long a call takes. */
const shouldInstrument = ({ instrument, calls, ms, countingMs }: KernelStats): boolean =>
  instrument !== undefined &&
  calls > 0 &&
  ms < maxInstrumentedMs * calls &&
  countingMs <= countingShare * ms;

const isKernel = (value: unknown): value is Kernel => typeof value === 'function';

export class KernelMeter {
  readonly #slots: Float64Array;
  readonly #nowMs: () => number;
  readonly #clockMs: number;
  readonly #stats = new Map<string, KernelStats>();
  readonly #recent = new Map<KernelStats, number>();
  #totalMs = 0;
  #random = 1;

  /** `slots`: the array that accumulates each kernel's time. */
  constructor(slots: Float64Array, nowMs: () => number) {
    this.#slots = slots;
    this.#nowMs = nowMs;
    this.#clockMs = measureClockOverhead(nowMs);
  }

  /** Wraps kernels to count and time their calls. */
  watch<K extends object>(kernels: K, options: WatchOptions): K {
    // Copying with `...` keeps the object's shape, so V8's calls of the kernels stay fast.
    const watched = { ...kernels } as object as Record<string, unknown>;
    const entries = Object.entries(kernels).filter((entry): entry is [string, Kernel] =>
      isKernel(entry[1]),
    );
    entries.forEach(([name, kernel], i) => {
      watched[name] = this.#wrap(kernel, () => this.#register(name, i, options), options);
    });
    return watched as typeof kernels;
  }

  /** Total milliseconds in kernels so far. */
  totalMs(): number {
    return this.#totalMs;
  }

  /** The kernels that have run since the last call, with their milliseconds since then. */
  takeRecent(): readonly (readonly [name: string, ms: number])[] {
    const recent = Array.from(this.#recent, ([{ name }, ms]) => [name, ms] as const);
    this.#recent.clear();
    return recent;
  }

  rows(): readonly KernelTimes[] {
    return [...this.#stats.values()]
      .map((stats) => {
        const { name, isCustom, ms } = stats;
        const calls = stats.calls + stats.interval - stats.untilSample;
        return { name, isCustom, calls, ms, cost: extrapolateCost(stats.counted, calls) };
      })
      .filter(({ calls }) => calls > 0);
  }

  /** Most kernels are never called, so the entry is created at the first call. */
  #wrap(kernel: Kernel, createEntry: () => KernelStats, { onSample }: WatchOptions): Kernel {
    let stats: KernelStats | undefined;
    return (...args) => {
      stats ??= createEntry();
      stats.untilSample -= 1;
      if (stats.untilSample > 0) return kernel(...args);
      stats.due = onSample?.(stats.name, args, stats.calls + stats.interval) ?? Infinity;
      return shouldInstrument(stats)
        ? this.#callInstrumented(kernel, stats, args)
        : this.#callTimed(kernel, stats, args);
    };
  }

  /** The entry of a kernel. Each run creates a new instrumented copy, because an old one uses memory that was freed. */
  #register(
    name: string,
    i: number,
    { isCustom, findSlot, findCostFunction, instrument }: WatchOptions,
  ): KernelStats {
    const key = `${name} ${isCustom}`;
    const stats =
      this.#stats.get(key) ??
      createStats({
        name,
        isCustom,
        slot: findSlot(name, i),
        computeCost: findCostFunction?.(name),
      });
    stats.instrumented = undefined;
    stats.instrument = instrument && (() => instrument(name));
    this.#stats.set(key, stats);
    return stats;
  }

  #callTimed(kernel: Kernel, stats: KernelStats, args: readonly number[]): number {
    const startMs = this.#nowMs();
    const result = kernel(...args);
    const ms = Math.max(0, this.#nowMs() - startMs - this.#clockMs);
    // An interruption affects only this call, so it is not multiplied by the calls that the sample stands for.
    const isInterrupted = ms > interruptMs && ms > interruptFactor * stats.meanMs;
    const estimatedMs = ms + (isInterrupted ? stats.meanMs : ms) * (stats.interval - 1);
    stats.meanMs += (ms - stats.meanMs) / 8;
    this.#addTime(stats, estimatedMs);
    this.#addCost(stats, args, result);
    return result;
  }

  /** Calls the instrumented copy. Since that is slower, the call is recorded with the mean time of the others. */
  #callInstrumented(kernel: Kernel, stats: KernelStats, args: readonly number[]): number {
    const startMs = this.#nowMs();
    stats.instrumented ??= stats.instrument?.();
    if (stats.instrumented === undefined) stats.instrument = undefined;
    const result = (stats.instrumented?.call ?? kernel)(...args);
    if (stats.instrumented) addWork(stats, stats.instrumented.work());
    stats.countingMs += this.#nowMs() - startMs;
    this.#addTime(stats, (stats.ms / stats.calls) * stats.interval);
    return result;
  }

  #addTime(stats: KernelStats, ms: number): void {
    stats.ms += ms;
    this.#slots[stats.slot]! += ms;
    this.#totalMs += ms;
    this.#recent.set(stats, ms + (this.#recent.get(stats) ?? 0));
    stats.calls += stats.interval;
    stats.interval = Math.min(this.#drawInterval(stats), stats.due - stats.calls);
    stats.untilSample = stats.interval;
  }

  #addCost(stats: KernelStats, args: readonly number[], result: number): void {
    if (stats.computeCost === undefined || stats.countingMs > costsShare * stats.ms) return;
    const startMs = this.#nowMs();
    const { bytes, operations, loads = 0, among = 0 } = stats.computeCost(args, result);
    // Accesses to data in a core's cache cause no delay.
    addWork(stats, { bytes, operations, loads: among > limits.cacheBytes ? loads : 0 });
    stats.countingMs += this.#nowMs() - startMs;
  }

  /** Draws the number of calls until the next timed one, at least 1. Shorter kernels are timed less often. */
  #drawInterval({ meanMs, instrument, counted }: KernelStats): number {
    const isUncounted = instrument !== undefined && counted.calls === 0;
    if (meanMs >= shortMs || isUncounted) return 1;
    const maxInterval = 2 * Math.min(skippedMax, shortMs / Math.max(meanMs, 1e-6));
    this.#random = (Math.imul(this.#random, 1664525) + 1013904223) >>> 0;
    return 1 + Math.floor((this.#random / 2 ** 32) * maxInterval);
  }
}
