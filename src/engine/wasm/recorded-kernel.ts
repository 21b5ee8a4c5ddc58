// Measures a kernel's work with an instrumented copy that records every memory access. Used for kernels whose cost is
// not declared: the package's kernels one by one, and users' kernels in a profiled run.
import { analyzeTrace, type Work } from './trace-analysis.ts';
import type { Module } from './module.ts';
import { mapSites, findReachable } from './sites.ts';
import { clearTrace, readTrace, instrumentModule } from './trace.ts';

type Call = (...args: number[]) => number;

type RecordBuffer = {
  readonly memory: WebAssembly.Memory;
  readonly at: number;
  /** Number of records, a power of 2. */
  readonly records: number;
};

export type RecordedKernel = {
  /** The instrumented kernel: it gives the same results, and is several times slower. */
  readonly call: Call;
  /**
   * Work that the last call did on the data in [from, to). Only the latest records are kept: `share` is the fraction
   * of the call that they cover. `cacheBytes`: see trace-analysis.ts.
   */
  readonly measureWork: (data: {
    readonly from: number;
    readonly to: number;
    readonly cacheBytes?: number;
  }) => { readonly work: Work; readonly share: number };
};

export function createRecordedKernel(
  module: Module,
  name: string,
  buffer: RecordBuffer,
): RecordedKernel {
  const { memory } = buffer;
  const bodies = findReachable(module, module.bodies[module.exports.get(name)!]!);
  const { bytes, events } = instrumentModule(module, mapSites(bodies), {
    ...buffer,
    most: Infinity,
  });
  const instance = new WebAssembly.Instance(new WebAssembly.Module(bytes), { env: { memory } });
  const kernel = instance.exports[name] as Call;
  return {
    call(...args) {
      clearTrace(memory, buffer);
      return kernel(...args);
    },
    measureWork({ from, to, cacheBytes = 0 }) {
      const { total, cells } = readTrace(memory, buffer);
      const data = { name: 'data', at: from, bytes: to - from };
      const { work } = analyzeTrace(events, cells, { regions: [data], from, cacheBytes });
      return { work, share: Math.min(1, buffer.records / total) };
    },
  };
}
