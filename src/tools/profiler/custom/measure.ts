// Profiles one kernel of a user's module, in a thread of the profiling process. Measures its time at each data size,
// each line's share of that time, and its memory accesses, and checks its results against a reference.
import type { SourceMapPayload } from 'node:module';
import { SystemError } from '../../../base/errors.ts';
import { KernelLab } from '../kernel-lab.ts';
import { watchLoad } from '../load.ts';
import { findCoreBottleneck, findLimit, scaleWork, timesAndRates } from '../roofline.ts';
import type { Cause, InnerWork, Limit } from '../roofline.ts';
import { dataSizes, pickL2Measurement } from '../sizes.ts';
import { createRepeater } from '../../../engine/wasm/repeat.ts';
import { scalarizeKernel } from '../../../engine/wasm/scalar.ts';
import {
  compareWithReference,
  generateData,
  withTrapDiagnosis,
  instantiateInLab,
  createBench,
  listDataSizes,
  traceKernel,
} from './bench.ts';
import type { Bench, Call, Traced } from './bench.ts';
import { findChains, type Chains } from './chains.ts';
import type { Comparison } from './compare.ts';
import {
  countLoopIterations,
  type Access,
  type TraceAnalysis,
  type OutOfBounds,
  type Work,
} from '../../../engine/wasm/trace-analysis.ts';
import { isTrap } from './fault.ts';
import { growthFactor } from './inputs.ts';
import { lineShares, type Share } from './lines.ts';
import type { CustomKernel } from './annotations.ts';

export type CustomKernelTask = {
  readonly kind: 'own';
  readonly kernel: CustomKernel;
  readonly compiled: { readonly bytes: Uint8Array; readonly map: SourceMapPayload };
  /** The reference kernel for checking results: a plain form, or an earlier version. */
  readonly reference?: { readonly bytes: Uint8Array; readonly name: string };
};

export type SizeMeasurement = {
  readonly bytes: number;
  /** Value of the argument that grows with the data. */
  readonly size: number | undefined;
  /** Time of a call. */
  readonly ns: number;
  /** Time of the form without vectors; undefined if the kernel has no vectors. */
  readonly scalarNs: number | undefined;
  readonly referenceNs: number | undefined;
  readonly work: Work;
  readonly limit: Limit;
  /** The largest bottleneck inside the core, as a share of the time. */
  readonly cause: Cause;
};

/** Measurements of a line in a loop. */
export type SiteStats = Share & {
  readonly source: string;
  readonly line: number;
  readonly loop: number | undefined;
  readonly names: readonly string[];
};

export type CustomKernelProfile = {
  readonly sizes: readonly SizeMeasurement[];
  readonly sites: readonly SiteStats[];
  readonly accesses: readonly Access[];
  /** Loop-carried dependencies of each innermost loop, keyed by the loop's code offset. */
  readonly chains: ReadonlyMap<number, Chains>;
  /** Iterations of each loop per call, keyed by the loop's code offset. */
  readonly iterations: ReadonlyMap<number, number>;
  readonly outside: TraceAnalysis['outside'];
  readonly comparison: Comparison | undefined;
  /** Number of processors that other programs used. */
  readonly others: number;
};

/** Time budget for measuring one data size. */
const timesMs = 25;

type Measured = {
  readonly traced: Traced;
  readonly inner: InnerWork;
  readonly reference: Call | undefined;
};

/** Times of the kernel, of its form without vectors, and of its reference, on the same data. */
function measureSize(
  bench: Bench,
  bytes: number,
  { traced, inner, reference }: Measured,
): SizeMeasurement {
  const { lab, kernel, module, body } = bench;
  const { values, size } = generateData(bench, bytes);
  const kernelCall = instantiateInLab(module.bytes, lab)[kernel.name]!;
  const scalar = scalarizeKernel(module, kernel.name);
  const others = [scalar && instantiateInLab(scalar, lab)[kernel.name], reference];
  const calls = [kernelCall, ...others.filter((call) => call !== undefined)].map((call) => {
    return { run: createRepeater(call, body.type, values) };
  });
  const { times, rates } = timesAndRates(lab, bytes, { calls, budgetMs: timesMs });
  const [ns = 0, ...rest] = times;
  const [scalarNs, referenceNs] = others.map((call) => call && rest.shift());
  const isFixed = size === undefined || traced.size === undefined;
  const growth = isFixed ? 1 : growthFactor(kernel.args, traced.size, size);
  const work = scaleWork(traced.facts.work, growth);
  const limit = findLimit(work, ns, rates);
  return {
    bytes,
    size,
    ns,
    scalarNs,
    referenceNs,
    work,
    limit,
    cause: findCoreBottleneck(inner, ns / growth, rates),
  };
}

const listSiteStats = ({ placed }: Bench, shares: readonly Share[]): SiteStats[] =>
  placed.sites.map(({ source, line, loop, code }, i) => {
    return { source, line, loop, ...shares[i]!, names: code.map(({ opcode }) => opcode.name) };
  });

/** The loop-carried dependencies of each innermost loop. */
function findLoopChains({ module, placed }: Bench): Map<number, Chains> {
  const outer = new Set(placed.parentLoops.values());
  const carried = new Map<number, Chains>();
  for (const [body, steps] of placed.steps) {
    for (const loop of placed.parentLoops.keys()) {
      const loopSteps = steps.filter(({ site }) => placed.sites[site]!.loop === loop);
      if (loopSteps.length > 0 && !outer.has(loop))
        carried.set(loop, findChains(module, body, loopSteps));
    }
  }
  return carried;
}

/** Totals the loads and stores of one call, and the latency of its dependency chains. */
function countInnerWork(
  accesses: readonly Access[],
  chains: ReadonlyMap<number, Chains>,
  iterations: ReadonlyMap<number, number>,
): InnerWork {
  const chainLatencies = [...chains].map(
    ([loop, { steps }]) => steps * (iterations.get(loop) ?? 0),
  );
  return {
    accesses: accesses.reduce((sum, { count }) => sum + count, 0),
    serialOps: chainLatencies.reduce((sum, steps) => sum + steps, 0),
  };
}

/** The error for a kernel that accesses memory outside its arrays, and traps on larger data. */
function outOfBoundsError(
  { name }: CustomKernel,
  { region, writes }: OutOfBounds,
  cause: unknown,
): Error {
  const what = `${name} ${writes ? 'writes' : 'reads'} far outside ${region.name}`;
  const next = `specify its length: --set ${region.name}=f32[…]`;
  return new SystemError('ERR_PROGRAM', `${what}, and fails on more data\n${next}`, { cause });
}

/** Profiles a kernel. `startSampler` starts a thread that samples a cell of the memory. */
export function profileCustomKernel(
  { kernel, compiled, reference }: CustomKernelTask,
  startSampler: (memory: WebAssembly.Memory, at: number) => void,
): CustomKernelProfile {
  const othersSince = watchLoad();
  const lab = new KernelLab();
  const bench = createBench(lab, kernel, compiled);
  const plain = reference && instantiateInLab(reference.bytes, lab)[reference.name];
  const traced = traceKernel(bench);
  const { facts } = traced;
  const [chains, iterations] = [findLoopChains(bench), countLoopIterations(facts, bench.placed)];
  const inner = countInnerWork(facts.accesses, chains, iterations);
  const measured = { traced, inner, reference: plain };
  /** Runs `measure` and explains a trap. A known out-of-bounds access counts as the cause: it may trap in any call. */
  const diagnose = <T>(bytes: number, measure: () => T): T => {
    if (facts.outside === undefined) return withTrapDiagnosis(bench, bytes, measure);
    try {
      return measure();
    } catch (thrown) {
      throw isTrap(thrown) ? outOfBoundsError(kernel, facts.outside, thrown) : thrown;
    }
  };
  const sizes = listDataSizes(bench).map((bytes) =>
    diagnose(bytes, () => measureSize(bench, bytes, measured)),
  );
  const { ns, bytes: sampled } = pickL2Measurement(sizes);
  const startAt = (at: number) => startSampler(lab.memory, at);
  const shares = diagnose(sampled, () => lineShares(bench, ns, startAt));
  const [smallest] = dataSizes;
  const comparison = plain && diagnose(smallest, () => compareWithReference(bench, plain, facts));
  return {
    sizes,
    sites: listSiteStats(bench, shares),
    accesses: facts.accesses,
    chains,
    iterations,
    outside: facts.outside,
    comparison,
    others: othersSince(),
  };
}
