// The cost of a kernel call, as a function of its arguments. A profile compares it with the limits of the machine. For
// kernels without an entry here, it lists only the time.
//
//   f32_dot: ({ n }) => ({ bytes: 8 * n, operations: 2 * n })
//
// A cost is the minimum that the result requires, not the work that the code does: every value is read once, as if
// caches were large enough. Costs that depend on the data, such as nonzeros, are counted by reading that data.
import { softmaxCosts } from './costs/classes.ts';
import { clusterCosts } from './costs/clusters.ts';
import { dualCosts } from './costs/dual.ts';
import { factorCosts } from './costs/factors.ts';
import { linalgCosts } from './costs/linalg.ts';
import { linearCosts } from './costs/linear.ts';
import { primalCosts } from './costs/primal.ts';
import { parseCosts } from './costs/parse.ts';
import { topicCosts } from './costs/topics.ts';
import { readAddress } from './address.ts';
import type { CostFunction } from './kernel-meter.ts';
import { kernelArguments } from './kernel-arguments.ts';
import type { Cost, MemoryReader } from './cost.ts';
import type { KernelName } from './signatures.ts';

type AnyCost = (args: Readonly<Record<string, number>>, data: MemoryReader) => Cost;

const costs = {
  ...linalgCosts,
  ...linearCosts,
  ...dualCosts,
  ...softmaxCosts,
  ...primalCosts,
  ...clusterCosts,
  ...factorCosts,
  ...topicCosts,
  ...parseCosts,
} as Readonly<Partial<Record<string, AnyCost>>>;

/** Costs of the package's kernels, over the memory that they work in. */
export function createCostLookup(
  memory: WebAssembly.Memory,
): (name: string) => CostFunction | undefined {
  const { buffer } = memory;
  const [u8, i32, f32] = [new Uint8Array(buffer), new Int32Array(buffer), new Float32Array(buffer)];
  const u32 = new Uint32Array(buffer);
  const data: MemoryReader = {
    u8: (at) => u8[at] ?? 0,
    i32: (at) => i32[at / 4] ?? 0,
    f32: (at) => f32[at / 4] ?? 0,
    address: (at) => readAddress({ u32 }, at),
  };
  return (name) => {
    const cost = costs[name];
    const names: readonly string[] = kernelArguments[name as KernelName] ?? [];
    if (cost === undefined) return undefined;
    return (args, result) => {
      const named = Object.fromEntries(names.map((argument, i) => [argument, args[i] ?? 0]));
      return cost({ ...named, result }, data);
    };
  };
}
