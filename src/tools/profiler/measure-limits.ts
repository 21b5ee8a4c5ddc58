// Measures the machine's limits, first with one thread and then with all. Threads meet at a barrier before every
// probe, so that they run it at the same time.
//
//   thread 0   link │ read … copy │ read … copy
//   thread 1   link │             │ read … copy
//
// Each rate is taken from the fastest of several rounds, because disturbances only make rounds slower.
import { maxBy, minBy } from '../../base/lists.ts';
import { createMemory } from '../../engine/memory/arena.ts';
import { lineBytes, createProbes, type Probes } from './probes.ts';
import type { MachineLimits, Rates } from './rates.ts';

/** The shared memory of a measurement: a first page for synchronization, then `bytes` bytes to read and copy. */
export type ProbeMemory = { readonly memory: WebAssembly.Memory; readonly bytes: number };

type Probe = keyof Rates;
/** Beginning and end of a probe, in nanoseconds of this machine's clock, and its amount of work. */
type Span = { readonly began: number; readonly ended: number; readonly amount: number };
/** Measurements of a thread: a span for each round of each probe. */
type Runs = ReadonlyMap<Probe, readonly Span[]>;
/** Measurements of one thread: `solo` while the other threads waited, `concurrent` while all ran. */
export type Spans = { readonly alone: Runs | undefined; readonly together: Runs };

/** Does the work, and returns its amount. */
type Run = () => number;

const rounds = 3;
const pageBytes = 65536;
const stepBytes = 128;
/**
 * Size of the probed memory: the minimum total, and the bytes per thread. It is only slightly larger than the caches,
 * because allocating it takes longer than probing it.
 */
const [bytesMin, bytesPerThread] = [64 * 2 ** 20, 16 * 2 ** 20];
const chainedLoads = 5_000;

export function createProbeMemory(threads: number): ProbeMemory {
  const bytes = 2 ** Math.ceil(Math.log2(Math.max(bytesMin, threads * bytesPerThread)));
  return { memory: createMemory(pageBytes + bytes), bytes };
}

/** A thread's part of the memory; its size is a multiple of `stepBytes`. */
type Slice = { readonly at: number; readonly bytes: number };

function sliceMemory({ bytes }: ProbeMemory, threads: number): readonly Slice[] {
  const sliceBytes = Math.floor(bytes / threads / stepBytes) * stepBytes;
  return Array.from({ length: threads }, (_, i) => ({
    at: pageBytes + i * sliceBytes,
    bytes: sliceBytes,
  }));
}

/** The probes in running order. The copy comes last, since it overwrites the linked list that `chained` follows. */
function listProbeRuns(probes: Probes, region: ProbeMemory, { at, bytes }: Slice) {
  const { fusedMultiplyAdd } = probes;
  let line = (at - pageBytes) / lineBytes;
  const chained = () => {
    line = probes.chained(chainedLoads, line, pageBytes);
    return chainedLoads;
  };
  return new Map<Probe, Run>([
    ['readBytes', () => probes.read(bytes, at)],
    ['operations', probes.multiplyAdd],
    ...(fusedMultiplyAdd ? [['fusedOperations', fusedMultiplyAdd] as const] : []),
    ['chainedLoads', chained],
    ['randomLoads', () => probes.random(region.bytes, pageBytes)],
    ['copyBytes', () => probes.copy(bytes, at)],
  ]);
}

/** Waits until all `threads` threads have arrived for the n-th time. */
function waitAtBarrier(cell: Int32Array, threads: number, n: number): void {
  const all = threads * n;
  if (Atomics.add(cell, 0, 1) + 1 === all) {
    Atomics.notify(cell, 0);
    return;
  }
  for (let arrived = Atomics.load(cell, 0); arrived < all; arrived = Atomics.load(cell, 0)) {
    Atomics.wait(cell, 0, arrived);
  }
}

const nowNs = () => Number(process.hrtime.bigint());

function runAll(probes: ReadonlyMap<Probe, Run>, before: () => void): Runs {
  const runs = new Map<Probe, Span[]>();
  for (const [probe, run] of probes) {
    const spans = Array.from({ length: rounds }, (): Span => {
      before();
      const began = nowNs();
      const amount = run();
      return { began, ended: nowNs(), amount };
    });
    runs.set(probe, spans);
  }
  return runs;
}

/** The measurements of one thread. */
export function measureSpans(region: ProbeMemory, thread: number, threads: number): Spans {
  const { memory } = region;
  const probes = createProbes(memory);
  const cell = new Int32Array(memory.buffer, 0, 1);
  let barriers = 0;
  const barrier = () => waitAtBarrier(cell, threads, ++barriers);
  const threadSlice = sliceMemory(region, threads)[thread]!;
  const link = (slice: Slice) => {
    probes.link({ from: slice.at - pageBytes, bytes: slice.bytes, of: region.bytes }, pageBytes);
  };
  link(threadSlice);
  barrier();
  const [fullSlice] = sliceMemory(region, 1);
  const solo =
    thread === 0 ? runAll(listProbeRuns(probes, region, fullSlice!), () => undefined) : undefined;
  if (threads === 1) return { alone: solo, together: solo! };
  barrier();
  link(threadSlice);
  return { alone: solo, together: runAll(listProbeRuns(probes, region, threadSlice), barrier) };
}

/** The rate of the best round of all threads together. */
function bestRate(probe: Probe, threads: readonly Runs[]): number | undefined {
  if (!threads.every((runs) => runs.has(probe))) return undefined;
  const rates = Array.from({ length: rounds }, (_, round) => {
    const spans = threads.map((runs) => runs.get(probe)![round]!);
    const began = minBy(spans, (span) => span.began);
    const ended = maxBy(spans, (span) => span.ended);
    return (spans.reduce((sum, { amount }) => sum + amount, 0) / (ended - began)) * 1e9;
  });
  return maxBy(rates);
}

function computeRates(threads: readonly Runs[]): Rates {
  const rate = (probe: Probe) => bestRate(probe, threads)!;
  return {
    readBytes: rate('readBytes'),
    copyBytes: rate('copyBytes'),
    operations: rate('operations'),
    fusedOperations: bestRate('fusedOperations', threads),
    chainedLoads: rate('chainedLoads'),
    randomLoads: rate('randomLoads'),
  };
}

export function summarizeRates(spans: readonly Spans[]): Pick<MachineLimits, 'one' | 'all'> {
  return {
    one: computeRates([spans[0]!.alone!]),
    all: computeRates(spans.map(({ together }) => together)),
  };
}
