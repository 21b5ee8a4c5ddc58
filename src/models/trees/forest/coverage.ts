// Calibrates the intervals of a forest on its out-of-bag rows. The samples of a row's leaves spread over the noise, but also
// over the slope of the target within the leaves. With little noise, their plain quantiles would cover far too many rows.
import { sumBy } from '../../../base/lists.ts';
import type { World } from '../../../base/world.ts';
import { scanHosts } from '../../core/parallel/host-scan.ts';
import { getNominalTail, noSample } from '../interval.ts';

/** Tails are counted in steps of 1 / this, so that hosts can add up their counts. */
const resolution = 1000;

/** The largest share of the samples below the low bound of `computeBounds` for which that bound is at most `label`. */
function findLargestTail(label: number, samples: readonly number[]): number {
  let [count, below, above] = [0, -Infinity, Infinity];
  for (const sample of samples) {
    if (sample > label) above = Math.min(above, sample);
    else [count, below] = [count + 1, Math.max(below, sample)];
  }
  if (count === 0) return 0;
  return above === Infinity
    ? 1
    : (count + (label - below) / (above - below)) / (samples.length + 1);
}

export function createTailCalibrator() {
  const counts = new Float64Array(resolution / 2 + 1);
  return {
    /** Counts a row, given the samples of its leaves that stem from other rows. */
    add(label: number, given: readonly number[]): void {
      const samples = given.filter((sample) => sample < noSample);
      if (samples.length === 0) return;
      const mirrored = samples.map((sample) => -sample);
      const tail = Math.min(
        0.5,
        findLargestTail(label, samples),
        findLargestTail(-label, mirrored),
      );
      counts[Math.floor(resolution * tail)]! += 1;
    },
    /**
     * The largest tail with which `percent` of the rows are covered. It is at least the nominal one: out-of-bag rows have
     * too few samples to judge a smaller one. All hosts must call this.
     */
    async finish(world: World, percent: number): Promise<number> {
      const { total } = await scanHosts(world, counts.length, (sums) => {
        counts.forEach((count, step) => (sums[step]! += count));
      });
      let allowed = Math.floor((1 - percent / 100) * (sumBy([...total]) + 1));
      const step = total.findIndex((count) => (allowed -= count) <= 0);
      return Math.max(getNominalTail(percent), step / resolution);
    },
  };
}
