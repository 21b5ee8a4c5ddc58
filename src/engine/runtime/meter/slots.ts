// Layout of the kernel times in the memory that a profiled thread shares with its host: the library's kernels in the
// order of their table, then the program's kernels in the order of its module's exports.
import { limits } from '../../../base/limits.ts';
import { kernelArguments } from '../../memory/kernel-arguments.ts';

const builtInSlots = new Map(Object.keys(kernelArguments).map((name, slot) => [name, slot]));

export function findKernelSlot(name: string, customIndex: number | undefined): number {
  if (customIndex === undefined) return builtInSlots.get(name)!;
  return builtInSlots.size + Math.min(customIndex, limits.customKernelSlots - 1);
}

/** Shared memory for the times of one thread, in milliseconds. */
export function createKernelSlots(): SharedArrayBuffer {
  return new SharedArrayBuffer(8 * (builtInSlots.size + limits.customKernelSlots));
}

/** Milliseconds by kernel, of all threads together, the longest first. */
export function sumKernelTimes(
  threads: readonly SharedArrayBuffer[],
  userModule: WebAssembly.Module | undefined,
): readonly { readonly name: string; readonly ms: number }[] {
  const exported = userModule ? WebAssembly.Module.exports(userModule) : [];
  const customNames = exported.filter(({ kind }) => kind === 'function').map(({ name }) => name);
  const views = threads.map((slots) => new Float64Array(slots));
  return [...builtInSlots.keys(), ...customNames.slice(0, limits.customKernelSlots)]
    .map((name, slot) => ({ name, ms: views.reduce((sum, view) => sum + (view[slot] ?? 0), 0) }))
    .filter(({ ms }) => ms > 0)
    .sort((a, b) => b.ms - a.ms);
}
