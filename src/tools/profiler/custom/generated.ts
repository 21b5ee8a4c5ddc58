// The workload of a kernel without a capture: data in several sizes, generated from the description of its arguments.
import { SystemError } from '../../../base/errors.ts';
import { once } from '../../../base/once.ts';
import {
  analyzeTrace,
  type OutOfBounds,
  type TraceAnalysis,
} from '../../../engine/wasm/trace-analysis.ts';
import { traceBytes } from '../../../engine/wasm/trace.ts';
import { dataSizes, pickL2Measurement, roundDataSize } from '../sizes.ts';
import { countTerms, getVersion, instantiateInLab, recordCall } from './bench.ts';
import type { Bench, Input, Version, Workload } from './bench.ts';
import { compareOutcomes, type Outcome } from './compare.ts';
import { describeInput } from './fault.ts';
import { findSize, generateInputs, growthFactor } from './inputs.ts';

/** Capacity of a trace, in records. A call that overflows it is repeated with less data. */
const records = 2 ** 18;
const tracedBytes = dataSizes[0];

/**
 * Arguments for about `bytes` bytes of data, and the corresponding size. `scratchBytes`: memory for the measurement
 * itself. It is placed before the arrays, since faulty kernels mostly write past the end of an array.
 */
function generateData({ lab, kernel, body }: Bench, bytes: number, scratchBytes = 0) {
  lab.reset();
  const room = lab.allocate(scratchBytes);
  const size = findSize(kernel.args, bytes);
  const { values, regions } = generateInputs(lab, kernel.args, size ?? 0);
  const typed = values.map((value, i) => (body.type.takes[i] === 'I' ? BigInt(value) : value));
  return { values: typed, regions, size, room };
}

/** The data sizes to measure. If the kernel's data has a fixed size, only that size. */
function listDataSizes(bench: Bench): readonly number[] {
  const { regions, size } = generateData(bench, 0);
  if (size !== undefined) return dataSizes;
  return [roundDataSize(regions.reduce((sum, region) => sum + region.bytes, 0))];
}

/** Traces a call on about `bytes` bytes. Retries with half the data if the trace overflows. */
function traceKernel(
  bench: Bench,
  bytes: number,
): { readonly facts: TraceAnalysis; readonly size: number | undefined } {
  const doubled = generateData(bench, 2 * bytes).regions;
  const data = generateData(bench, bytes, traceBytes(records));
  const { size, room } = data;
  const regions = data.regions.map((region, i) => {
    const isNear = region.bytes <= dataSizes[0] && region.bytes === doubled[i]!.bytes;
    return { ...region, isNear };
  });
  const { events, total, cells } = recordCall(bench, data, records);
  if (total > records && size !== undefined && bytes > 1024) return traceKernel(bench, bytes / 2);
  const from = room + traceBytes(records);
  return { facts: analyzeTrace(events, cells, { regions, from }), size };
}

/** The error for a kernel that accesses memory outside its arrays, and traps on larger data. */
function outOfBoundsError({ kernel }: Bench, { region, writes }: OutOfBounds, cause: Error): Error {
  const what = `${kernel.name} ${writes ? 'writes' : 'reads'} far outside ${region.name}, and fails on more data`;
  const next = `specify its length: --set ${region.name}=f32[…]`;
  return new SystemError('ERR_PROGRAM', `${what}\n${next}\n${describeInput(kernel)}`, { cause });
}

function computeOutcome(bench: Bench, version: Version): Outcome {
  const { lab } = bench;
  const { values, regions } = generateData(bench, tracedBytes);
  const result = Number(instantiateInLab(version, lab)(...values));
  const memory = new Uint8Array(lab.memory.buffer);
  const arrays = regions.map(({ name, element, at, bytes }) => {
    return { element, bytes: memory.slice(at, at + bytes), locate: (i: number) => `${name}[${i}]` };
  });
  return { result, arrays };
}

export function createGeneratedWorkload(bench: Bench): Workload {
  const { args } = bench.kernel;
  const getTrace = once(() => traceKernel(bench, tracedBytes));
  const createInput = (bytes: number): Input => {
    const size = findSize(args, bytes);
    return {
      label: { bytes, size },
      load(scratchBytes) {
        const { accesses } = getTrace().facts;
        const { values, regions, room } = generateData(bench, bytes, scratchBytes);
        const written = regions
          .filter(({ name }) => accesses.some(({ writes, region }) => writes && region === name))
          .map((region) => [region.at, region.bytes] as const);
        return { values, room, written };
      },
      trace() {
        const { facts, size: tracedSize } = getTrace();
        const isFixed = size === undefined || tracedSize === undefined;
        return { facts, growth: isFixed ? 1 : growthFactor(args, tracedSize, size) };
      },
      diagnose(trap) {
        // A known out-of-bounds access counts as the cause: it may trap in any call.
        const { outside } = getTrace().facts;
        if (outside !== undefined) throw outOfBoundsError(bench, outside, trap);
        traceKernel(bench, bytes);
      },
    };
  };
  const inputs = listDataSizes(bench).map(createInput);
  return {
    inputs,
    main: pickL2Measurement(inputs),
    compare(reference) {
      const terms = countTerms(getTrace().facts);
      const expected = computeOutcome(bench, reference);
      return compareOutcomes(expected, computeOutcome(bench, getVersion(bench)), terms);
    },
  };
}
