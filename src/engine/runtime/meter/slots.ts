// Layout of the kernel times in the memory that a profiled thread shares with its host: the library's kernels in the
// order of their table, then the program's kernels in the order of its module's exports.
import { limits } from '../../../base/limits.ts';
import { kernelArguments } from '../../memory/kernel-arguments.ts';

const ours = new Map(Object.keys(kernelArguments).map((name, slot) => [name, slot]));

export function slotOf(name: string, own: number | undefined): number {
  if (own === undefined) return ours.get(name) ?? 0;
  return ours.size + Math.min(own, limits.ownKernelSlots - 1);
}

/** Shared memory for the times of one thread, in milliseconds. */
export function makeSlots(): SharedArrayBuffer {
  return new SharedArrayBuffer(8 * (ours.size + limits.ownKernelSlots));
}

/** Milliseconds by kernel, of all threads together, the longest first. */
export function kernelTimes(
  threads: readonly SharedArrayBuffer[],
  userModule: WebAssembly.Module | undefined,
): readonly { readonly name: string; readonly ms: number }[] {
  const exported = userModule ? WebAssembly.Module.exports(userModule) : [];
  const own = exported.filter(({ kind }) => kind === 'function').map(({ name }) => name);
  const views = threads.map((slots) => new Float64Array(slots));
  return [...ours.keys(), ...own.slice(0, limits.ownKernelSlots)]
    .map((name, slot) => ({ name, ms: views.reduce((sum, view) => sum + (view[slot] ?? 0), 0) }))
    .filter(({ ms }) => ms > 0)
    .sort((a, b) => b.ms - a.ms);
}
