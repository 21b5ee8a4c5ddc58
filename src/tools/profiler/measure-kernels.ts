// Times the package's kernels one by one, on data sizes from the L1 cache to main memory. Each time is compared with
// the same kernel without SIMD, and with the limits of the machine for that data size.
import { readPackageFile } from '../../base/package-files.ts';
import { kernelArguments } from '../../engine/memory/kernel-arguments.ts';
import type { KernelName } from '../../engine/memory/signatures.ts';
import type { Work } from '../../engine/wasm/facts.ts';
import { readModule, type Module } from '../../engine/wasm/module.ts';
import { copiesInBulk, recordedKernel } from '../../engine/wasm/recorded.ts';
import { repeated } from '../../engine/wasm/repeat.ts';
import { withoutVectors } from '../../engine/wasm/scalar.ts';
import { traceBytes } from '../../engine/wasm/trace.ts';
import { cases } from './cases.ts';
import { Lab } from './kernel-lab.ts';
import { limitOf, scaled, timesAndRates, type Limit } from './roofline.ts';
import { dataSizes } from './sizes.ts';

export type SizeTimes = {
  readonly bytes: number;
  /** Time of a step: an element, a row, a byte of text. */
  readonly ns: number;
  /** Time of the kernel without vectors; undefined for kernels that use none. */
  readonly scalarNs: number | undefined;
  /** Cost of a step, if known, and the share of the machine's limit that it reaches. */
  readonly work: Work | undefined;
  readonly limit: Limit | undefined;
};

export type KernelTimes = {
  readonly name: KernelName;
  readonly per: string;
  readonly sizes: readonly SizeTimes[];
};

type Call = (...args: number[]) => number;

/** A scalar version of the kernel, as a list of one; empty if the kernel uses no SIMD. */
function openScalar(module: Module, name: KernelName, memory: WebAssembly.Memory): readonly Call[] {
  const bytes = withoutVectors(module, name);
  if (bytes === undefined) return [];
  const instance = new WebAssembly.Instance(new WebAssembly.Module(bytes), { env: { memory } });
  return [instance.exports[name] as Call];
}

/** Arguments of a call on about `bytes` bytes of data, and its number of steps. */
function callOn(lab: Lab, name: KernelName, bytes: number) {
  const { bytes: each, args } = cases[name]!;
  const n = Math.max(64, 16 * Math.floor(bytes / each / 16));
  const { steps = n, again, ...named } = args(lab, n);
  const given = kernelArguments[name].map((argument) => named[argument as keyof typeof named]);
  return { given, steps, again };
}

/** Capacity of the trace, in records, when the work of a call is counted. */
const records = 2 ** 20;

/**
 * Minimal work per step, counted with an instrumented copy of the kernel that records every access. The smallest data
 * size is enough, since work per step does not depend on size. Undefined if the trace overflows, or if the kernel makes
 * large bulk copies or fills, which are not recorded.
 */
export function workOf(module: Module, name: KernelName, lab: Lab): Work | undefined {
  if (!cases[name]!.copiesLittle && copiesInBulk(module, name)) return undefined;
  lab.reset();
  const from = lab.room(0);
  const { given, steps } = callOn(lab, name, dataSizes[0]);
  const to = lab.room(traceBytes(records));
  const { call, workIn } = recordedKernel(module, name, { memory: lab.memory, at: to, records });
  call(...given);
  const { work, share } = workIn({ from, to });
  return share < 1 ? undefined : scaled(work, 1 / steps);
}

/** Prepares everything once; the returned function times one kernel at all sizes, with `budgetMs` for each. */
export function openKernelTimer(budgetMs: number): (name: KernelName) => KernelTimes {
  const lab = new Lab();
  const module = readModule(new Uint8Array(readPackageFile('../wasm/kernels.release.wasm')));
  return (name) => {
    const { per, most = Infinity } = cases[name]!;
    const { type } = module.bodies[module.exports.get(name)!]!;
    const work = workOf(module, name, lab);
    const forms = [lab.kernels[name], ...openScalar(module, name, lab.memory)];
    const timeAt = (bytes: number): SizeTimes => {
      lab.reset();
      const { given, steps, again } = callOn(lab, name, bytes);
      const calls = forms.map((form) => ({ run: repeated(form, type, given), again }));
      const { times, rates } = timesAndRates(lab, bytes, { calls, budgetMs });
      const [ns = 0, scalarNs] = times.map((time) => time / steps);
      return { bytes, ns, scalarNs, work, limit: work && limitOf(work, ns, rates) };
    };
    return { name, per, sizes: dataSizes.filter((bytes) => bytes <= most).map(timeAt) };
  };
}
