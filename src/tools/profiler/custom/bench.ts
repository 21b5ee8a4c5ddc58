// Runs a user's kernel in a lab's memory, on the inputs of a workload: generated.ts or replay.ts.
import type { SourceMapPayload } from 'node:module';
import { maxBy } from '../../../base/lists.ts';
import { SystemError } from '../../../base/errors.ts';
import { readModule, type Body, type Module } from '../../../engine/wasm/module.ts';
import { mapSites, findReachable, type SiteMap } from '../../../engine/wasm/sites.ts';
import type { TraceAnalysis } from '../../../engine/wasm/trace-analysis.ts';
import { lastEvents, readTrace, instrumentModule } from '../../../engine/wasm/trace.ts';
import type { KernelLab } from '../kernel-lab.ts';
import type { CustomKernel } from './annotations.ts';
import type { Comparison } from './compare.ts';
import { describeInput, isTrap, kernelFault } from './fault.ts';

export type Call = (...args: (number | bigint)[]) => number | bigint;

/** A kernel of a module. */
export type Version = { readonly bytes: Uint8Array; readonly name: string };

/** Everything that the measurements of one kernel need. */
export type Bench = {
  readonly lab: KernelLab;
  readonly kernel: CustomKernel;
  readonly module: Module;
  readonly body: Body;
  readonly placed: SiteMap;
  /** The version that results and times are compared with: a plain form, or an earlier version. */
  readonly reference: Version | undefined;
};

/** The arguments of a call whose data is in the lab. */
export type BenchData = {
  readonly values: readonly (number | bigint)[];
  /** Memory for the measurement itself. */
  readonly room: number;
  /** Memory that a call may change, and that a comparison restores between its samples. */
  readonly written: readonly (readonly [at: number, bytes: number])[];
  /** Restores the data, if that must be done before every call. */
  readonly again?: (() => void) | undefined;
};

/** A traced call. The input's call does `growth` times its work. */
export type Traced = {
  readonly facts: TraceAnalysis;
  readonly growth: number;
  /** The first site at which a replayed call accesses memory that was not captured. */
  readonly uncapturedSite?: number | undefined;
};

/** What identifies an input in a table of times. */
export type InputLabel = {
  /** Size of the data, as a power of 2. */
  readonly bytes: number;
  /** Value of the argument that grows with generated data. */
  readonly size: number | undefined;
  /** The number of a captured call. */
  readonly call?: number;
};

export type Input = {
  readonly label: InputLabel;
  /** Writes the data to the lab. `scratchBytes`: the size of `room`. */
  load(scratchBytes?: number): BenchData;
  /** @throws ERR_PROGRAM, naming the source line, if the call fails or does not terminate */
  trace(): Traced;
  /** Repeats a call that has trapped. @throws ERR_PROGRAM with the cause, unless the kernel now succeeds */
  diagnose(trap: Error): void;
};

export type Workload = {
  readonly inputs: readonly Input[];
  /** The input for line timings and hints. */
  readonly main: Input;
  /** Compares the kernel's results with those of the reference. */
  compare(reference: Version): Comparison;
};

/** Instantiates a version in a lab. This overwrites the constants of other modules. */
export function instantiateInLab({ bytes, name }: Version, { memory }: KernelLab): Call {
  const instance = new WebAssembly.Instance(new WebAssembly.Module(bytes), { env: { memory } });
  return instance.exports[name] as Call;
}

/** The version that is measured. */
export const getVersion = ({ module, kernel }: Bench): Version => ({
  bytes: module.bytes,
  name: kernel.name,
});

export type BenchTask = {
  readonly kernel: CustomKernel;
  readonly compiled: { readonly bytes: Uint8Array; readonly map: SourceMapPayload };
  readonly reference?: Version | undefined;
};

/** @throws ERR_CONFIG when the module does not export the kernel */
export function createBench(lab: KernelLab, { kernel, compiled, reference }: BenchTask): Bench {
  const module = readModule(compiled.bytes);
  const index = module.exports.get(kernel.name);
  if (index === undefined) {
    throw new SystemError('ERR_CONFIG', `the module does not export ${kernel.name}`);
  }
  const body = module.bodies[index]!;
  const placed = mapSites(findReachable(module, body), compiled.map);
  return { lab, kernel, module, body, placed, reference };
}

/**
 * Records the memory accesses of one call in its `room`. Returns the last `records` of them, and their total number.
 * @throws ERR_PROGRAM, naming the source line, if the call fails or does not terminate
 */
export function recordCall(
  { lab, module, placed: siteMap, kernel }: Bench,
  { values, room }: Pick<BenchData, 'values' | 'room'>,
  records: number,
) {
  const buffer = { at: room, records };
  const { bytes, events } = instrumentModule(module, siteMap, buffer);
  try {
    instantiateInLab({ bytes, name: kernel.name }, lab)(...values);
  } catch (thrown) {
    const last = lastEvents(lab.memory, buffer).map((event) => events[event]!);
    throw kernelFault(kernel, thrown, { lastEvents: last, siteMap });
  }
  return { events, ...readTrace(lab.memory, buffer) };
}

/** Runs `measure`, which calls the kernel on `input`, and explains a trap. @throws ERR_PROGRAM */
export function withTrapDiagnosis<T>({ kernel }: Bench, input: Input, measure: () => T): T {
  try {
    return measure();
  } catch (thrown) {
    if (!isTrap(thrown)) throw thrown;
    input.diagnose(thrown);
    // The traced kernel ran without a trap, so the trap came from a version that it is compared with.
    const what = `the reference version of ${kernel.name} failed: ${thrown.message}`;
    throw new SystemError('ERR_PROGRAM', `${what}\n${describeInput(kernel)}`, { cause: thrown });
  }
}

/** Mean number of operations for each value that a traced call wrote. */
export function countTerms({ work, accesses }: TraceAnalysis): number {
  const counts = accesses.filter(({ writes }) => writes).map(({ count }) => count);
  return work.operations / Math.max(1, maxBy(counts));
}

/** The first line at which the call of any input accesses memory that was not captured. */
export function findUncapturedLine(
  { placed }: Bench,
  inputs: readonly Input[],
): number | undefined {
  const site = inputs.map((input) => input.trace().uncapturedSite).find((one) => one !== undefined);
  return site === undefined ? undefined : placed.sites[site]!.line;
}
