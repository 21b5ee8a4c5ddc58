// Profiles one kernel of a user's module, in a thread of the profiling process. Measures its time at each data size,
// each line's share of that time, and its memory accesses, and checks its results against a reference.
import type { SourceMapPayload } from 'node:module';
import { SystemError } from '../../../base/errors.ts';
import { Lab } from '../kernel-lab.ts';
import { watchLoad } from '../load.ts';
import { causeOf, limitOf, scaled, timesAndRates } from '../roofline.ts';
import type { Cause, InnerWork, Limit } from '../roofline.ts';
import { dataSizes, inSecondCache } from '../sizes.ts';
import { repeated } from '../../../engine/wasm/repeat.ts';
import { withoutVectors } from '../../../engine/wasm/scalar.ts';
import { compareWith, dataFor, explained, open, openBench, sizesOf, trace } from './bench.ts';
import type { Bench, Call, Traced } from './bench.ts';
import { chainsOf, type Chains } from './chains.ts';
import type { Comparison } from './compare.ts';
import {
  roundsOf,
  type Access,
  type Facts,
  type Outside,
  type Work,
} from '../../../engine/wasm/facts.ts';
import { isTrap } from './fault.ts';
import { growthOf } from './inputs.ts';
import { lineShares, type Share } from './lines.ts';
import type { OwnKernel } from './notes.ts';

export type OwnTask = {
  readonly kind: 'own';
  readonly kernel: OwnKernel;
  readonly compiled: { readonly bytes: Uint8Array; readonly map: SourceMapPayload };
  /** The reference kernel for checking results: a plain form, or an earlier version. */
  readonly reference?: { readonly bytes: Uint8Array; readonly name: string };
};

export type OwnSize = {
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
export type SiteFacts = Share & {
  readonly source: string;
  readonly line: number;
  readonly loop: number | undefined;
  readonly names: readonly string[];
};

export type OwnProfile = {
  readonly sizes: readonly OwnSize[];
  readonly sites: readonly SiteFacts[];
  readonly accesses: readonly Access[];
  /** Loop-carried dependencies of each innermost loop, keyed by the loop's code offset. */
  readonly chains: ReadonlyMap<number, Chains>;
  /** Iterations of each loop per call, keyed by the loop's code offset. */
  readonly rounds: ReadonlyMap<number, number>;
  readonly outside: Facts['outside'];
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
function timeAt(bench: Bench, bytes: number, { traced, inner, reference }: Measured): OwnSize {
  const { lab, kernel, module, body } = bench;
  const { values, size } = dataFor(bench, bytes);
  const own = open(module.bytes, lab)[kernel.name]!;
  const scalar = withoutVectors(module, kernel.name);
  const others = [scalar && open(scalar, lab)[kernel.name], reference];
  const calls = [own, ...others.filter((call) => call !== undefined)].map((call) => {
    return { run: repeated(call, body.type, values) };
  });
  const { times, rates } = timesAndRates(lab, bytes, { calls, budgetMs: timesMs });
  const [ns = 0, ...rest] = times;
  const [scalarNs, referenceNs] = others.map((call) => call && rest.shift());
  const isFixed = size === undefined || traced.size === undefined;
  const grown = isFixed ? 1 : growthOf(kernel.args, traced.size, size);
  const work = scaled(traced.facts.work, grown);
  const limit = limitOf(work, ns, rates);
  return {
    bytes,
    size,
    ns,
    scalarNs,
    referenceNs,
    work,
    limit,
    cause: causeOf(inner, ns / grown, rates),
  };
}

const sitesOf = ({ placed }: Bench, shares: readonly Share[]): SiteFacts[] =>
  placed.sites.map(({ source, line, loop, code }, i) => {
    return { source, line, loop, ...shares[i]!, names: code.map(({ opcode }) => opcode.name) };
  });

/** The loop-carried dependencies of each innermost loop. */
function chainsIn({ module, placed }: Bench): Map<number, Chains> {
  const outer = new Set(placed.around.values());
  const carried = new Map<number, Chains>();
  for (const [body, steps] of placed.steps) {
    for (const loop of placed.around.keys()) {
      const own = steps.filter(({ site }) => placed.sites[site]!.loop === loop);
      if (own.length > 0 && !outer.has(loop)) carried.set(loop, chainsOf(module, body, own));
    }
  }
  return carried;
}

/** Totals the loads and stores of one call, and the latency of its dependency chains. */
function innerWorkOf(
  accesses: readonly Access[],
  chains: ReadonlyMap<number, Chains>,
  rounds: ReadonlyMap<number, number>,
): InnerWork {
  const inTurn = [...chains].map(([loop, { steps }]) => steps * (rounds.get(loop) ?? 0));
  return {
    accesses: accesses.reduce((sum, { count }) => sum + count, 0),
    inTurn: inTurn.reduce((sum, steps) => sum + steps, 0),
  };
}

/** The error for a kernel that accesses memory outside its arrays, and traps on larger data. */
function outsideFault({ name }: OwnKernel, { region, writes }: Outside, cause: unknown): Error {
  const what = `${name} ${writes ? 'writes' : 'reads'} far outside of ${region.name}`;
  const next = `say how long it is: --set ${region.name}=f32[…]`;
  return new SystemError('ERR_PROGRAM', `${what}, and fails on more data\n${next}`, { cause });
}

/** Profiles a kernel. `startSampler` starts a thread that samples a cell of the memory. */
export function profileOwn(
  { kernel, compiled, reference }: OwnTask,
  startSampler: (memory: WebAssembly.Memory, at: number) => void,
): OwnProfile {
  const othersSince = watchLoad();
  const lab = new Lab();
  const bench = openBench(lab, kernel, compiled);
  const plain = reference && open(reference.bytes, lab)[reference.name];
  const traced = trace(bench);
  const { facts } = traced;
  const [chains, rounds] = [chainsIn(bench), roundsOf(facts, bench.placed)];
  const inner = innerWorkOf(facts.accesses, chains, rounds);
  const measured = { traced, inner, reference: plain };
  /** Runs `measure` and explains a trap. A known out-of-bounds access counts as the cause: it may trap in any call. */
  const told = <T>(bytes: number, measure: () => T): T => {
    if (facts.outside === undefined) return explained(bench, bytes, measure);
    try {
      return measure();
    } catch (thrown) {
      throw isTrap(thrown) ? outsideFault(kernel, facts.outside, thrown) : thrown;
    }
  };
  const sizes = sizesOf(bench).map((bytes) => told(bytes, () => timeAt(bench, bytes, measured)));
  const { ns, bytes: sampled } = inSecondCache(sizes);
  const startAt = (at: number) => startSampler(lab.memory, at);
  const shares = told(sampled, () => lineShares(bench, ns, startAt));
  const [smallest] = dataSizes;
  const comparison = plain && told(smallest, () => compareWith(bench, plain, facts));
  return {
    sizes,
    sites: sitesOf(bench, shares),
    accesses: facts.accesses,
    chains,
    rounds,
    outside: facts.outside,
    comparison,
    others: othersSince(),
  };
}
