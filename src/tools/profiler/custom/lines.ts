// Splits a kernel's time by source line, by sampling two instrumented copies of it (markers.ts):
//
//   loops   has marks only where loops begin and end, so loops run at full speed; gives each loop's share
//   lines   has a mark at every line; gives each line's share of its loop
//
// A line's share of its loop's time is only an estimate: processors overlap several lines, the marks add overhead to
// short lines, and compilers move divisions and square roots to other lines. So the share is reported as a range
// that covers three estimates: by samples, by instruction count and by arithmetic instructions.
import { maxBy, minBy } from '../../../base/lists.ts';
import { isSlow } from '../../../engine/wasm/opcodes.ts';
import { createRepeater } from '../../../engine/wasm/repeat.ts';
import { instantiateInLab, type Bench, type Input } from './bench.ts';
import { listSiteLoops, addLoopMarkers, addLineMarkers } from './markers.ts';
import { samplerBytes, sampleWhile, type Samples } from './sampler.ts';
import type { Site } from '../../../engine/wasm/sites.ts';

export type Share = {
  readonly share: number;
  /** Lower and upper bound on the share. */
  readonly between: readonly [least: number, most: number];
  /** True if the share may be wrong by more than 5 percentage points. */
  readonly isEstimate: boolean;
};

const batchNs = 1e6;

/** Calls shorter than this overlap in the processor's pipeline, which makes the samples unreliable. */
const overlappingNs = 1000;

/** Starts a thread that samples the cells at `at`. */
export type StartSampler = (at: number) => void;

/** The input to sample, and the time of a call with it. */
type Sampled = { readonly input: Input; readonly callNs: number };

function sampleCopy(
  bench: Bench,
  copy: Sampled & { readonly mark: typeof addLineMarkers; readonly sites: number },
  startSampler: StartSampler,
): Samples {
  const { lab, kernel, module, placed } = bench;
  const { mark, sites, input, callNs } = copy;
  const { values, room: at, again } = input.load(samplerBytes(sites));
  const marked = instantiateInLab({ bytes: mark(module, placed, at), name: kernel.name }, lab);
  const call = createRepeater(marked, bench.body.type, values);
  const calls = Math.max(1, Math.ceil(batchNs / callNs));
  return sampleWhile(lab.memory, at, {
    sites,
    start: () => startSampler(at),
    run(unsampled) {
      if (again === undefined) return call(calls);
      for (let i = 0; i < calls; i++) {
        unsampled(again);
        call(1);
      }
    },
  });
}

/** A division or square root costs as much as this many other instructions. */
const slowCost = 10;
const siteCost = ({ code }: Site): number =>
  code.reduce((sum, { opcode: { name } }) => sum + (isSlow(name) ? slowCost : 1), 0);

const sum = (values: readonly number[]): number => values.reduce((total, one) => total + one, 0);

/** If a loop takes less than this share of the time, the shares of its lines cannot be far off. */
const smallShare = 0.08;

const isArithmetic = (name: string) =>
  /^f\d+(x\d+)?\.(add|sub|mul|div|sqrt|min|max|relaxed_)/.test(name);

const normalize = (weights: readonly number[]): readonly number[] =>
  weights.map((weight) => weight / Math.max(1, sum(weights)));

/**
 * Three estimates of how a loop's time divides among its sites: by samples, by instruction count, and by arithmetic
 * instructions alone (the processor runs the others in parallel). Each sums to 1. `best` is the likeliest estimate.
 */
function splitLoopTime(sites: readonly Site[], counts: readonly number[]) {
  const byCost = normalize(sites.map(siteCost));
  const bySamples = sum(counts) === 0 ? byCost : normalize(counts);
  const arithmetic = sites.map((site) =>
    siteCost({ ...site, code: site.code.filter(({ opcode }) => isArithmetic(opcode.name)) }),
  );
  const byArithmetic = sum(arithmetic) === 0 ? byCost : normalize(arithmetic);
  const isMoved = sites.some(({ code }) => code.some(({ opcode }) => isSlow(opcode.name)));
  return { all: [byCost, bySamples, byArithmetic], best: isMoved ? byCost : bySamples };
}

/** Three standard errors (99.7 % confidence) of a share that is estimated from `samples` samples. */
const samplingError = (share: number, samples: number) =>
  3 * Math.sqrt((share * (1 - share)) / samples);

/** Each site's share of the kernel's time. `loops`: each site's loop number. Pure. */
export function computeSiteShares(
  sites: readonly Site[],
  loops: readonly number[],
  { byLoop, byLine }: { readonly byLoop: Samples; readonly byLine: Samples },
): readonly Share[] {
  const all = Math.max(1, sum(byLoop.counts));
  const shares = sites.map((): Share => ({ share: 0, between: [0, 0], isEstimate: false }));
  for (const loop of new Set(loops)) {
    const loopSites = loops.flatMap((each, site) => (each === loop ? [site] : []));
    const counts = loopSites.map((site) => byLine.counts[site]!);
    const share = byLoop.counts[loop]! / all;
    const isEstimate = share >= smallShare && (loopSites.length > 1 || !byLoop.isReliable);
    const error = samplingError(share, all);
    const { all: parts, best } = splitLoopTime(
      loopSites.map((site) => sites[site]!),
      counts,
    );
    loopSites.forEach((site, i) => {
      const estimates = parts.map((part) => share * part[i]!);
      const lower = Math.max(0, minBy(estimates) - error);
      const upper = Math.min(1, maxBy(estimates) + error);
      shares[site] = { share: share * best[i]!, between: [lower, upper], isEstimate };
    });
  }
  return shares;
}

/** Each site's share of the kernel's time, by sampling. */
export function lineShares(
  bench: Bench,
  sampled: Sampled,
  startSampler: StartSampler,
): readonly Share[] {
  const { sites, parentLoops } = bench.placed;
  const loops = { mark: addLoopMarkers, sites: parentLoops.size + 1, ...sampled };
  const byLoop = sampleCopy(bench, loops, startSampler);
  const lines = { mark: addLineMarkers, sites: sites.length, ...sampled };
  const byLine = sampleCopy(bench, lines, startSampler);
  const isReliable = byLoop.isReliable && sampled.callNs >= overlappingNs;
  return computeSiteShares(sites, listSiteLoops(bench.placed), {
    byLoop: { ...byLoop, isReliable },
    byLine,
  });
}
