// The roofline model (Williams et al. 2009). A kernel's bytes, operations and random loads each give a lower bound on
// its time; the largest bound is reported as a share of the measured time. Bottlenecks inside a core (load and store
// instructions, latency) are rated the same way. They explain kernels that are far from every limit of the machine.
import type { Work } from '../../engine/wasm/trace-analysis.ts';
import type { KernelLab } from './kernel-lab.ts';
import { timeCalls, type Timed } from './time.ts';

/** A lower bound on the time, as a share of the measured time. At 1 the kernel cannot get any faster. */
type Share<Name> = { readonly share: number; readonly by: Name };
export type Limit = Share<'bandwidth' | 'arithmetic' | 'random access'>;
export type Cause = Share<'loads and stores' | 'latency'>;

/** Work inside a core: either per call, or per nanosecond as a rate. */
export type InnerWork = {
  /** Instructions that load or store, of whatever width. */
  readonly accesses: number;
  /** Arithmetic operations in a dependency chain. */
  readonly serialOps: number;
};

/** Rates of the machine per nanosecond. */
type Rates = Work & InnerWork;

const longest = <Name>(shares: readonly Share<Name>[]): Share<Name> =>
  shares.reduce((max, one) => (one.share > max.share ? one : max));

export const findLimit = (work: Work, ns: number, rates: Work): Limit =>
  longest([
    { by: 'bandwidth', share: work.bytes / rates.bytes / ns },
    { by: 'arithmetic', share: work.operations / rates.operations / ns },
    { by: 'random access', share: work.loads / rates.loads / ns },
  ]);

export const findCoreBottleneck = (work: InnerWork, ns: number, rates: InnerWork): Cause =>
  longest([
    { by: 'loads and stores', share: work.accesses / rates.accesses / ns },
    { by: 'latency', share: work.serialOps / rates.serialOps / ns },
  ]);

export const scaleWork = ({ bytes, operations, loads }: Work, factor: number): Work => ({
  bytes: factor * bytes,
  operations: factor * operations,
  loads: factor * loads,
});

const vectorBytes = 16;
/** A data size that fits into the L1 cache. */
const nearBytes = 8192;

/**
 * Measures each call's time in ns, and the machine's rates on `bytes` bytes of data (a power of 2). The data may fit
 * into a cache. Calls and probes are timed alternately, so that background load affects both alike.
 */
export function timesAndRates(
  lab: KernelLab,
  bytes: number,
  { calls, budgetMs }: { readonly calls: readonly Timed[]; readonly budgetMs: number },
): { readonly times: readonly number[]; readonly rates: Rates } {
  const { read, copy, random, addSerially, multiplyAdd, fusedMultiplyAdd } = lab.probes;
  const at = lab.allocate(bytes);
  const probes = [
    () => read(bytes, at),
    () => copy(bytes, at),
    () => random(bytes, at),
    fusedMultiplyAdd ?? multiplyAdd,
    () => read(nearBytes, at) / vectorBytes,
    addSerially,
  ];
  const timedProbes = probes.map((probe): Timed => ({
    run(times) {
      for (let i = 0; i < times; i++) probe();
    },
  }));
  const all = timeCalls([...timedProbes, ...calls], budgetMs);
  const [reading = 0, copying = 0, loads = 0, operations = 0, accesses = 0, serialOps = 0] =
    probes.map((probe, i) => probe() / all[i]!);
  const rates = { bytes: Math.max(reading, copying), loads, operations, accesses, serialOps };
  return { times: all.slice(probes.length), rates };
}
