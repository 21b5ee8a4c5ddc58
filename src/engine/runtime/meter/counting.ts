// Counts the memory traffic and operations of a program's own kernels, in a profiled run: only the library's kernels
// have declared costs.
import { attempt } from '../../../base/attempt.ts';
import { limits } from '../../../base/limits.ts';
import type { Arena } from '../../memory/arena.ts';
import type { InstrumentedKernel } from '../../memory/kernel-meter.ts';
import { readEmbeddedCode } from '../../wasm/embedded-code.ts';
import { readModule } from '../../wasm/module.ts';
import { createRecordedKernel } from '../../wasm/recorded-kernel.ts';
import { traceBytes } from '../../wasm/trace.ts';

/** Maximum number of memory accesses recorded per call. */
const records = 2 ** 19;

/** Creates instrumented copies of the kernels of `module`. Their data is in the arena. */
export function createInstrumenter(
  module: WebAssembly.Module,
  arena: Arena,
): (name: string) => InstrumentedKernel | undefined {
  let at: number | undefined;
  return (name) => {
    const code = readEmbeddedCode(module);
    if (code === undefined) return undefined;
    // If the arena is full, counting is skipped and the run continues.
    at ??= attempt(() => arena.allocate(traceBytes(records)));
    if (at === undefined) return undefined;
    const { call, measureWork } = createRecordedKernel(readModule(code), name, {
      memory: arena.memory,
      at,
      records,
    });
    const { cacheBytes } = limits;
    return {
      call,
      work() {
        const data = { from: arena.layout.arenaAt, to: arena.mark(), cacheBytes };
        const { work, share } = measureWork(data);
        return {
          bytes: work.bytes / share,
          operations: work.operations / share,
          loads: work.loads / share,
        };
      },
    };
  };
}
