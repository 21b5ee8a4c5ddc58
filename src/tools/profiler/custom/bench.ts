// Runs a user's kernel in a Lab's memory: generates its input, traces a call, and checks that two versions of the
// kernel give the same results.
import { SystemError } from '../../../base/errors.ts';
import type { KernelLab } from '../kernel-lab.ts';
import { dataSizes } from '../sizes.ts';
import { readModule, type Body, type Module } from '../../../engine/wasm/module.ts';
import { compareOutcomes, type Comparison, type Outcome } from './compare.ts';
import { isTrap, kernelFault } from './fault.ts';
import {
  analyzeTrace,
  type Access,
  type TraceAnalysis,
} from '../../../engine/wasm/trace-analysis.ts';
import { generateInputs, findSize, type Inputs } from './inputs.ts';
import type { CustomKernel } from './annotations.ts';
import { mapSites, findReachable, type SiteMap } from '../../../engine/wasm/sites.ts';
import { lastEvents, readTrace, traceBytes, instrumentModule } from '../../../engine/wasm/trace.ts';
import type { SourceMapPayload } from 'node:module';

export type Call = (...args: (number | bigint)[]) => number | bigint;

/** Capacity of a trace, in records. A call that overflows it is repeated with less data. */
const records = 2 ** 18;
const tracedBytes = dataSizes[0];

/** Everything that the measurements of one kernel need. */
export type Bench = {
  readonly lab: KernelLab;
  readonly kernel: CustomKernel;
  readonly module: Module;
  readonly body: Body;
  readonly placed: SiteMap;
};

/** Instantiates a module over the memory of a lab. */
export function instantiateInLab(
  bytes: Uint8Array,
  { memory }: KernelLab,
): Readonly<Record<string, Call>> {
  const instance = new WebAssembly.Instance(new WebAssembly.Module(bytes), { env: { memory } });
  return instance.exports as Record<string, Call>;
}

/** @throws ERR_CONFIG when the module does not export the kernel */
export function createBench(
  lab: KernelLab,
  kernel: CustomKernel,
  { bytes, map }: { readonly bytes: Uint8Array; readonly map: SourceMapPayload },
): Bench {
  const module = readModule(bytes);
  const index = module.exports.get(kernel.name);
  if (index === undefined) {
    throw new SystemError('ERR_CONFIG', `the module does not export ${kernel.name}`);
  }
  const body = module.bodies[index]!;
  return { lab, kernel, module, body, placed: mapSites(findReachable(module, body), map) };
}

export type BenchData = Inputs & {
  readonly size: number | undefined;
  /** Memory for the measurement itself. */
  readonly room: number;
};

/**
 * Arguments for about `bytes` bytes of data, and the corresponding size. `scratchBytes`: memory for the measurement
 * itself. It is placed before the arrays, since faulty kernels mostly write past the end of an array.
 */
export function generateData(
  { lab, kernel }: Pick<Bench, 'lab' | 'kernel'>,
  bytes: number,
  scratchBytes = 0,
): BenchData {
  lab.reset();
  const scratch = lab.allocate(scratchBytes);
  const size = findSize(kernel.args, bytes);
  return { ...generateInputs(lab, kernel.args, size ?? 0), size, room: scratch };
}

/** Converts the arguments for i64 parameters to BigInt. */
const toCallArguments = ({ type }: Body, values: readonly number[]) =>
  values.map((value, i) => (type.takes[i] === 'I' ? BigInt(value) : value));

/** The data sizes to measure. If the kernel's data has a fixed size, only that size, rounded up to a power of 2. */
export function listDataSizes(bench: Pick<Bench, 'lab' | 'kernel'>): readonly number[] {
  const { regions, size } = generateData(bench, 0);
  if (size !== undefined) return dataSizes;
  const bytes = regions.reduce((sum, region) => sum + region.bytes, 0);
  return [Math.min(dataSizes[3], Math.max(dataSizes[0], 2 ** Math.ceil(Math.log2(bytes))))];
}

export type Traced = { readonly facts: TraceAnalysis; readonly size: number | undefined };

/**
 * Records the memory accesses of one call. Retries with half the data if the trace overflows.
 * @throws ERR_PROGRAM, naming the source line, if the call fails or does not terminate
 */
export function traceKernel(bench: Bench, bytes: number = tracedBytes): Traced {
  const { lab, module, placed: siteMap, kernel } = bench;
  const doubled = generateData(bench, 2 * bytes).regions;
  const data = generateData(bench, bytes, traceBytes(records));
  const { values, size, room } = data;
  const regions = data.regions.map((region, i) => {
    const isNear = region.bytes <= dataSizes[0] && region.bytes === doubled[i]!.bytes;
    return { ...region, isNear };
  });
  const buffer = { at: room, records };
  const traced = instrumentModule(module, siteMap, buffer);
  const call = instantiateInLab(traced.bytes, lab)[kernel.name]!;
  try {
    call(...toCallArguments(bench.body, values));
  } catch (thrown) {
    const last = lastEvents(lab.memory, buffer).map((event) => traced.events[event]!);
    throw kernelFault(kernel.name, thrown, { lastEvents: last, siteMap });
  }
  const { total, cells } = readTrace(lab.memory, buffer);
  if (total > records && size !== undefined && bytes > 1024) return traceKernel(bench, bytes / 2);
  const from = room + traceBytes(records);
  return { facts: analyzeTrace(traced.events, cells, { regions, from }), size };
}

/**
 * Runs `measure`. If it traps, repeats the call on about `bytes` bytes with tracing, to find the failing line.
 * @throws ERR_PROGRAM
 */
export function withTrapDiagnosis<T>(bench: Bench, bytes: number, measure: () => T): T {
  try {
    return measure();
  } catch (thrown) {
    if (!isTrap(thrown)) throw thrown;
    traceKernel(bench, bytes);
    // The traced kernel ran without a trap, so the trap came from a version that it is compared with.
    const what = `the reference version of ${bench.kernel.name} failed: ${thrown.message}`;
    throw new SystemError('ERR_PROGRAM', what, { cause: thrown });
  }
}

function captureOutcome(bench: Bench, call: Call): Outcome {
  const { lab } = bench;
  const { values, regions } = generateData(bench, tracedBytes);
  const result = Number(call(...toCallArguments(bench.body, values)));
  const memory = new Uint8Array(lab.memory.buffer);
  const arrays = regions.map(({ name, element, at, bytes }) => {
    return { name, element, bytes: memory.slice(at, at + bytes) };
  });
  return { result, arrays };
}

/** Number of values that a call wrote. */
const countWrites = (accesses: readonly Access[]): number =>
  accesses.filter(({ writes }) => writes).reduce((max, { count }) => Math.max(max, count), 1);

/** Compares the kernel's results with the results of a reference implementation. */
export function compareWithReference(
  bench: Bench,
  reference: Call,
  { work, accesses }: TraceAnalysis,
): Comparison {
  const kernelCall = instantiateInLab(bench.module.bytes, bench.lab)[bench.kernel.name]!;
  const terms = work.operations / Math.max(1, countWrites(accesses));
  return compareOutcomes(
    captureOutcome(bench, reference),
    captureOutcome(bench, kernelCall),
    terms,
  );
}
