// Counts the memory traffic and operations of a program's own kernels, in a profiled run: only the library's kernels
// have declared costs.
import { attempt } from '../../../base/attempt.ts';
import { limits } from '../../../base/limits.ts';
import type { Arena } from '../../memory/arena.ts';
import type { Counting } from '../../memory/kernel-meter.ts';
import { codeOf } from '../../wasm/kept-code.ts';
import { readModule } from '../../wasm/module.ts';
import { copiesInBulk, recordedKernel } from '../../wasm/recorded.ts';
import { traceBytes } from '../../wasm/trace.ts';

/** Maximum number of memory accesses recorded per call. */
const records = 2 ** 19;

/** Opens instrumented copies of the kernels of `module`. Their data is in the arena. */
export function openCounting(
  module: WebAssembly.Module,
  arena: Arena,
): (name: string) => Counting | undefined {
  let at: number | undefined;
  return (name) => {
    const code = codeOf(module);
    if (code === undefined) return undefined;
    const read = readModule(code);
    if (copiesInBulk(read, name)) return undefined;
    // If the arena is full, counting is skipped and the run continues.
    at ??= attempt(() => arena.allocate(traceBytes(records)));
    if (at === undefined) return undefined;
    const { call, workIn } = recordedKernel(read, name, { memory: arena.memory, at, records });
    const { cacheBytes } = limits;
    return {
      call,
      work() {
        const data = { from: arena.layout.arenaAt, to: arena.mark(), cacheBytes };
        const { work, share } = workIn(data);
        return {
          bytes: work.bytes / share,
          operations: work.operations / share,
          loads: work.loads / share,
        };
      },
    };
  };
}
