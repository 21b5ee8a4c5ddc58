// Profiles one kernel of a user's module, in a thread of the profiling process. Measures its time at each data size,
// each line's share of that time, and its memory accesses, and checks its results against a reference.
import { createRepeater } from '../../../engine/wasm/repeat.ts';
import { scalarizeKernel } from '../../../engine/wasm/scalar.ts';
import { countLoopIterations } from '../../../engine/wasm/trace-analysis.ts';
import type { Access, TraceAnalysis, Work } from '../../../engine/wasm/trace-analysis.ts';
import { watchLoad } from '../load.ts';
import { findCoreBottleneck, findLimit, scaleWork, timesAndRates } from '../roofline.ts';
import type { Cause, InnerWork, Limit } from '../roofline.ts';
import { findUncapturedLine, getVersion, instantiateInLab, withTrapDiagnosis } from './bench.ts';
import type { Bench, BenchTask, Input, InputLabel } from './bench.ts';
import { findChains, type Chains } from './chains.ts';
import type { Comparison } from './compare.ts';
import { lineShares, type Share } from './lines.ts';
import { openWorkload } from './workload.ts';

export type CustomKernelTask = BenchTask & { readonly kind: 'own' };

export type SizeMeasurement = InputLabel & {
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
  /** The one of `sizes` whose input the sites were measured on. */
  readonly main: SizeMeasurement;
  readonly sites: readonly SiteStats[];
  readonly accesses: readonly Access[];
  /** Loop-carried dependencies of each innermost loop, keyed by the loop's code offset. */
  readonly chains: ReadonlyMap<number, Chains>;
  /** Iterations of each loop per call, keyed by the loop's code offset. */
  readonly iterations: ReadonlyMap<number, number>;
  readonly outside: TraceAnalysis['outside'];
  /** The first line at which a replayed call accesses memory that was not captured. */
  readonly uncapturedLine: number | undefined;
  readonly comparison: Comparison | undefined;
  /** Number of processors that other programs used. */
  readonly others: number;
};

/** Time budget for measuring one data size. */
const timesMs = 25;

/** Times of the kernel, of its form without vectors, and of its reference, on the same data. */
function measureSize(
  bench: Bench,
  input: Input,
  chains: ReadonlyMap<number, Chains>,
): SizeMeasurement {
  const { lab, kernel, module, body, reference } = bench;
  const { facts, growth } = input.trace();
  const { values, again } = input.load();
  const scalarBytes = scalarizeKernel(module, kernel.name);
  const scalar = scalarBytes && { bytes: scalarBytes, name: kernel.name };
  // The kernel comes last, so that its constants are those in the memory.
  const versions = [reference, scalar, getVersion(bench)];
  const calls = versions
    .filter((version) => version !== undefined)
    .map((version) => {
      return { run: createRepeater(instantiateInLab(version, lab), body.type, values), again };
    });
  const { times, rates } = timesAndRates(lab, input.label.bytes, { calls, budgetMs: timesMs });
  const remaining = [...times];
  const [referenceNs, scalarNs, ns = 0] = versions.map((version) => version && remaining.shift());
  const work = scaleWork(facts.work, growth);
  const inner = countInnerWork(facts.accesses, chains, countLoopIterations(facts, bench.placed));
  const limit = findLimit(work, ns, rates);
  const cause = findCoreBottleneck(inner, ns / growth, rates);
  return { ...input.label, ns, scalarNs, referenceNs, work, limit, cause };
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

/** Profiles a kernel. `startSampler` starts a thread that samples a cell of the memory. */
export function profileCustomKernel(
  task: CustomKernelTask,
  startSampler: (memory: WebAssembly.Memory, at: number) => void,
): CustomKernelProfile {
  const othersSince = watchLoad();
  const { bench, inputs, main: input, compare } = openWorkload(task);
  const { lab, placed, reference } = bench;
  const { facts } = input.trace();
  const chains = findLoopChains(bench);
  const sizes = inputs.map((each) =>
    withTrapDiagnosis(bench, each, () => measureSize(bench, each, chains)),
  );
  const main = sizes[inputs.indexOf(input)]!;
  const shares = withTrapDiagnosis(bench, input, () =>
    lineShares(bench, { input, callNs: main.ns }, (at) => startSampler(lab.memory, at)),
  );
  return {
    sizes,
    main,
    sites: listSiteStats(bench, shares),
    accesses: facts.accesses,
    chains,
    iterations: countLoopIterations(facts, placed),
    outside: facts.outside,
    uncapturedLine: findUncapturedLine(bench, inputs),
    comparison: reference && withTrapDiagnosis(bench, inputs[0]!, () => compare(reference)),
    others: othersSince(),
  };
}
