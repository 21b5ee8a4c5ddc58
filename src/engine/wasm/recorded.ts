// Measures a kernel's work with an instrumented copy that records every memory access. Used for kernels whose cost is
// not declared: the package's kernels one by one, and users' kernels in a profiled run.
import { factsOf, type Work } from './facts.ts';
import type { Module } from './module.ts';
import { placeCode, reachedFrom } from './sites.ts';
import { readTrace, withTrace } from './trace.ts';

type Call = (...args: number[]) => number;

/** The buffer for the records of a call. */
type Room = {
  readonly memory: WebAssembly.Memory;
  readonly at: number;
  /** Number of records, a power of 2. */
  readonly records: number;
};

export type Recorded = {
  /** The instrumented kernel: it gives the same results, and is several times slower. */
  readonly call: Call;
  /**
   * Work that the last call did on the data in [from, to). Only the latest records are kept: `share` is the fraction
   * of the call that they cover. `cacheBytes`: see facts.ts.
   */
  readonly workIn: (data: {
    readonly from: number;
    readonly to: number;
    readonly cacheBytes?: number;
  }) => { readonly work: Work; readonly share: number };
};

/** Instructions that copy or fill memory: only their first byte would be recorded. */
const isBulk = /^memory\.(copy|fill)$/;

/** True if the kernel copies or fills memory in one instruction, whose accesses are not recorded. */
export function copiesInBulk(module: Module, name: string): boolean {
  const bodies = reachedFrom(module, module.bodies[module.exports.get(name)!]!);
  return [...bodies].some(({ code }) => code.some(({ opcode }) => isBulk.test(opcode.name)));
}

export function recordedKernel(module: Module, name: string, room: Room): Recorded {
  const { memory } = room;
  const bodies = reachedFrom(module, module.bodies[module.exports.get(name)!]!);
  const { bytes, events } = withTrace(module, placeCode(bodies), { ...room, most: Infinity });
  const instance = new WebAssembly.Instance(new WebAssembly.Module(bytes), { env: { memory } });
  return {
    call: instance.exports[name] as Call,
    workIn({ from, to, cacheBytes = 0 }) {
      const { made, cells } = readTrace(memory, room);
      const data = { name: 'data', at: from, bytes: to - from };
      const { work } = factsOf(events, cells, { regions: [data], from, cacheBytes });
      return { work, share: Math.min(1, room.records / made) };
    },
  };
}
