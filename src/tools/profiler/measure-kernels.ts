// Times the package's kernels one by one, on data sizes from the L1 cache to main memory. Each time is compared with
// the same kernel without SIMD, and with the limits of the machine for that data size.
import { readPackageFile } from '../../base/package-files.ts';
import { kernelArguments } from '../../engine/memory/kernel-arguments.ts';
import type { KernelName } from '../../engine/memory/signatures.ts';
import { setWideTiles, usesWideTiles } from '../../engine/memory/wide-tiles.ts';
import type { Work } from '../../engine/wasm/trace-analysis.ts';
import { readModule, type Module } from '../../engine/wasm/module.ts';
import { createRecordedKernel } from '../../engine/wasm/recorded-kernel.ts';
import { createRepeater } from '../../engine/wasm/repeat.ts';
import { scalarizeKernel } from '../../engine/wasm/scalar.ts';
import { traceBytes } from '../../engine/wasm/trace.ts';
import { cases } from './cases.ts';
import { KernelLab } from './kernel-lab.ts';
import { findLimit, scaleWork, timesAndRates, type Limit } from './roofline.ts';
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

/** Calls a changed copy of the kernels, which has no wide tiles. */
function runNarrow<T>({ memory }: KernelLab, run: () => T): T {
  setWideTiles(memory, false);
  const result = run();
  setWideTiles(memory, usesWideTiles());
  return result;
}

/** A scalar version of the kernel, as a list of one; empty if the kernel uses no SIMD. */
function instantiateScalar(
  module: Module,
  name: KernelName,
  memory: WebAssembly.Memory,
): readonly Call[] {
  const bytes = scalarizeKernel(module, name);
  if (bytes === undefined) return [];
  const instance = new WebAssembly.Instance(new WebAssembly.Module(bytes), { env: { memory } });
  return [instance.exports[name] as Call];
}

/** Arguments of a call on about `bytes` bytes of data, and its number of steps. */
function prepareCall(lab: KernelLab, name: KernelName, bytes: number) {
  const { bytes: unitBytes, args } = cases[name]!;
  const n = Math.max(64, 16 * Math.floor(bytes / unitBytes / 16));
  const { steps = n, again, ...named } = args(lab, n);
  const values = kernelArguments[name].map((argument) => named[argument as keyof typeof named]);
  return { given: values, steps, again };
}

/** Capacity of the trace, in records, when the work of a call is counted. */
const records = 2 ** 20;

/**
 * Minimal work per step, counted with an instrumented copy of the kernel that records every access. The smallest data
 * size is enough, since work per step does not depend on size. Undefined if the trace overflows.
 */
export function countWork(module: Module, name: KernelName, lab: KernelLab): Work | undefined {
  lab.reset();
  const from = lab.allocate(0);
  const { given, steps } = prepareCall(lab, name, dataSizes[0]);
  const to = lab.allocate(traceBytes(records));
  const { call, measureWork } = createRecordedKernel(module, name, {
    memory: lab.memory,
    at: to,
    records,
  });
  runNarrow(lab, () => call(...given));
  const { work, share } = measureWork({ from, to });
  return share < 1 ? undefined : scaleWork(work, 1 / steps);
}

/** Prepares everything once; the returned function times one kernel at all sizes, with `budgetMs` for each. */
export function createKernelTimer(budgetMs: number): (name: KernelName) => KernelTimes {
  const lab = new KernelLab();
  const module = readModule(new Uint8Array(readPackageFile('../wasm/kernels.release.wasm')));
  return (name) => {
    const { per, most = Infinity } = cases[name]!;
    const { type } = module.bodies[module.exports.get(name)!]!;
    const work = countWork(module, name, lab);
    const forms = [lab.kernels[name], ...instantiateScalar(module, name, lab.memory)];
    const timeSize = (bytes: number): SizeTimes => {
      lab.reset();
      const { given, steps, again } = prepareCall(lab, name, bytes);
      const calls = forms.map((form, isCopy) => {
        const run = createRepeater(form, type, given);
        return { run: isCopy ? (times: number) => runNarrow(lab, () => run(times)) : run, again };
      });
      const { times, rates } = timesAndRates(lab, bytes, { calls, budgetMs });
      const [ns = 0, scalarNs] = times.map((time) => time / steps);
      return { bytes, ns, scalarNs, work, limit: work && findLimit(work, ns, rates) };
    };
    return { name, per, sizes: dataSizes.filter((bytes) => bytes <= most).map(timeSize) };
  };
}
