// Loads the kernels: chooses a build, compiles it once, and instantiates it for each thread over the shared memory.
// A test checks the exports against the signature table, so no check is needed at run time.
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { hasPackageFile, readPackageFile } from '#node/base/package-files';
import { byteKernels } from './arena.ts';
import type { Kernels } from './signatures.ts';
import { compileWideTiles, linkTiles, usesWideTiles } from './wide-tiles.ts';

export type KernelVariant = 'release' | 'relaxed' | 'debug';
const variantPath = (variant: KernelVariant) => `../wasm/kernels.${variant}.wasm`;

// (module (func (param v128 v128) (result v128) … f32x4.relaxed_madd))
const RELAXED_PROBE = Uint8Array.of(
  ...[0, 97, 115, 109, 1, 0, 0, 0, 1, 6, 1, 96, 1, 123, 1, 123, 3, 2, 1, 0],
  ...[10, 13, 1, 11, 0, 32, 0, 32, 0, 32, 0, 253, 133, 2, 11],
);

/** Other runtimes than Node.js may lack it. */
const hasRelaxedSimd = () => (isProbeValid ??= WebAssembly.validate(RELAXED_PROBE));
let isProbeValid: boolean | undefined;

const foundVariants = new Set<KernelVariant>();

/** Browsers have only the release variant. Every prediction asks, so a file is looked for only until it is found. */
function hasVariant(variant: KernelVariant): boolean {
  if (!foundVariants.has(variant) && hasPackageFile(variantPath(variant)))
    foundVariants.add(variant);
  return foundVariants.has(variant);
}

/**
 * Chooses the kernel variant. Fused multiply-add is faster, but rounds differently on different machines, so a run that
 * promises bit-identical results everywhere sets `reproducible`. `check`: use the build with assertions.
 */
export function chooseVariant({
  reproducible,
  check = false,
}: {
  readonly reproducible: boolean;
  readonly check?: boolean;
}): KernelVariant {
  const requested = process.env['PERPETUUM_KERNELS'];
  if (requested === 'release' || requested === 'debug') return requested;
  if (check && requested === undefined && hasVariant('debug')) return 'debug';
  if (requested === 'relaxed' || (requested === undefined && !reproducible)) {
    return hasRelaxedSimd() && hasVariant('relaxed') ? 'relaxed' : 'release';
  }
  if (requested === undefined) return 'release';
  const rule = 'PERPETUUM_KERNELS must be release, relaxed or debug';
  throw new SystemError('ERR_CONFIG', `${rule}, got "${requested}"`);
}

/** The compiled kernels, and their wide tiles if those are in use. */
export type KernelModule = {
  readonly main: WebAssembly.Module;
  readonly tiles?: WebAssembly.Module | false;
};

/** Compiles the variant's modules. Call once per host; threads receive the modules themselves. */
export function compileKernels(variant: KernelVariant, isWide = usesWideTiles()): KernelModule {
  if (variant === 'relaxed') assert(hasRelaxedSimd(), 'relaxed kernels only where they validate');
  const tiles = isWide && compileWideTiles(variant === 'relaxed' ? variant : 'release');
  return { main: new WebAssembly.Module(readPackageFile(variantPath(variant))), tiles };
}

/** Wraps kernels to count and time them, in a profiled run. */
export type MeterKernels = (kernels: Kernels, memory: WebAssembly.Memory) => Kernels;

type Instance = { readonly module: KernelModule; readonly kernels: Kernels };

const instances = new WeakMap<WebAssembly.Memory, Instance>();

/**
 * The kernels over `memory`. `meter`: see MeterKernels. All callers on a thread share one instance: kernels have no
 * state, and creating an instance takes longer than training a small job.
 */
export function instantiateKernels(
  module: KernelModule,
  memory: WebAssembly.Memory,
  meter?: MeterKernels,
): Kernels {
  let instance = instances.get(memory);
  if (instance?.module !== module) {
    const { exports } = new WebAssembly.Instance(module.main, { env: { memory } });
    instance = { module, kernels: exports as unknown as Kernels };
    instances.set(memory, instance);
    linkTiles(memory, exports['table'] as WebAssembly.Table, module.tiles);
    byteKernels.set(memory, instance.kernels);
  }
  return meter === undefined ? instance.kernels : meter(instance.kernels, memory);
}

/** The kernels that this thread has instantiated over `memory`. */
export function getThreadKernels(memory: WebAssembly.Memory): Kernels {
  const instance = instances.get(memory);
  assert(instance !== undefined, 'the kernels were instantiated');
  return instance.kernels;
}
