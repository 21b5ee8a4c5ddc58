// Builds `ctx.kernels` of custom programs: every released kernel, and no other. The stable kernels are the library's own.
// All deprecated ones run in the frozen module (build/kernels/freeze.mjs), so internal kernels are free to change.
import { readPackageFile } from '../../base/package-files.ts';
import type { MeterKernels } from './kernels.ts';
import { userConstants } from './layout.ts';
import type { PublicKernels } from './public-signatures.ts';
import { releasedArities } from './released-kernels.ts';
import type { Kernels } from './signatures.ts';

type Kernel = (...args: number[]) => number;
type KernelMap = Readonly<Record<string, Kernel>>;

let frozenModule: WebAssembly.Module | undefined;

/** Compiles the frozen module, once per process. Threads receive the module itself. */
export function compileFrozenKernels(): WebAssembly.Module {
  frozenModule ??= new WebAssembly.Module(readPackageFile('../wasm/frozen.release.wasm'));
  return frozenModule;
}

/** A program's memory lies above the constants. Kernels return addresses over 2 GiB as negative numbers. */
const isAddress = (value = 0): boolean => value >>> 0 >= userConstants.to;

/**
 * Kernels whose arguments were reordered or replaced, while their number stayed. Each function returns the earlier
 * release that a call was written for, if any: it has a small number where the later signature has an address.
 */
const releaseDetectors: Readonly<Record<string, (args: number[]) => string | undefined>> = {
  logistic_gram([, , stride = 0]) {
    if (isAddress(stride)) return undefined;
    // A stride in rows became a spacing in curvature, which is 0 or fractional.
    return Number.isInteger(stride) && stride > 0 ? '1e4a981' : '2076bdf8';
  },
  softmax_curvature: (args) => (args.length === 16 && !isAddress(args[2]) ? '2076bdf8' : undefined),
  // This argument was a comment character, or −1.
  table_profile: (args) =>
    args.length === 12 && !isAddress(args[4]! + 1) ? '6108e216' : undefined,
};

/** One function for all released signatures of a kernel. Without a match, a call goes to the latest. */
function mergeVersions(name: string, arities: readonly number[], available: KernelMap): Kernel {
  const versions = arities.map((arity) => available[`${name}_${arity}`] ?? available[name]!);
  const detectRelease = releaseDetectors[name];
  if (versions.length === 1 && detectRelease === undefined) return versions[0]!;
  return (...args) => {
    const release = detectRelease?.(args);
    const kernel = release
      ? available[`${name}_${release}`]
      : versions.at(arities.indexOf(args.length));
    return kernel!(...args);
  };
}

const instances = new WeakMap<Kernels, PublicKernels>();

/** The public kernels of a thread. `kernels`: the library's own, over `memory`. */
export function instantiatePublicKernels(
  frozen: WebAssembly.Module,
  { kernels, memory }: { readonly kernels: Kernels; readonly memory: WebAssembly.Memory },
  meter: MeterKernels = (unmetered) => unmetered,
): PublicKernels {
  if (!instances.has(kernels)) {
    const { exports } = new WebAssembly.Instance(frozen, { env: { memory } });
    const available = { ...kernels, ...meter(exports as unknown as Kernels, memory) };
    const entries = Object.entries(releasedArities).map(([name, arities]) => [
      name,
      mergeVersions(name, arities, available),
    ]);
    instances.set(kernels, Object.freeze(Object.fromEntries(entries)) as PublicKernels);
  }
  return instances.get(kernels)!;
}
