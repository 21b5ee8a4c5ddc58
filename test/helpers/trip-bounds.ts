// The most sequential round trips of each growth job on a slow link. The counts are exact, so these are today's: lower them with
// every gain. `npm run bench -- --only growth --jobs NAME --round-trip 50 --rows 32` prints them.
import type { HostCounts } from './host-traffic.ts';

/** The start includes reading a test file, but not joining. A clock is the mean of the main program, rounded up. */
type Bounds = readonly [start: number, clock: number, end: number];

const sizes = [2, 16, 64];

/** By job, for each of the `sizes`. */
// prettier-ignore
const bounds: Readonly<Record<string, readonly Bounds[]>> = {
  loader: [[14, 0.5, 6.5], [14.5, 0.5, 6.5], [15.5, 0.5, 6.5]],
  'loader-categories': [[21, 0.59, 6.5], [23, 0.59, 6.5], [24, 0.59, 6.5]],
  'loader-strings': [[18, 0.59, 6.5], [20, 0.59, 6.5], [24, 0.59, 6.5]],
  holdout: [[10.5, 0.5, 52], [11, 0.5, 53], [11, 0.5, 53]],
  logistic: [[11.5, 0.5, 6.5], [12.5, 0.5, 6.5], [12.5, 0.5, 6.5]],
  'logistic-sparse': [[9.5, 0.5, 6.5], [9.5, 0.64, 6.5], [9.5, 0.66, 6.5]],
  mlr: [[11.5, 0.5, 6.5], [12.5, 0.5, 6.5], [12.5, 0.5, 6.5]],
  'mlr-sgd': [[11.5, 0.5, 6.5], [12.5, 1.5, 6.5], [12.5, 2.25, 6.5]],
  'mlr-sparse': [[9, 1, 10.5], [9, 1.5, 6.5], [9, 2.25, 6.5]],
  'mlr-ssp': [[11.5, 0.5, 6.5], [12.5, 1.25, 6.5], [12.5, 1.6, 6.5]],
  lasso: [[11, 0.5, 11.5], [12, 0.5, 11.5], [12, 0.5, 11.5]],
  'elastic-net': [[12, 0.5, 11.5], [13, 0.5, 11.5], [13, 0.5, 11.5]],
  svm: [[11.5, 0.5, 6.5], [12.5, 0.5, 6.5], [12.5, 0.5, 6.5]],
  svr: [[12, 0.5, 11.5], [13, 0.5, 11.5], [13, 0.5, 11.5]],
  boosting: [[10, 1.58, 6.5], [10, 2.79, 6.5], [10, 2.79, 6.5]],
  'random-forest': [[10, 1.25, 6.5], [10, 1.25, 6.5], [10, 0.59, 6.5]],
  'extra-trees': [[10, 1.25, 6.5], [10, 1.25, 6.5], [10, 0.59, 6.5]],
  'decision-tree': [[10, 0.67, 6.5], [10, 0.67, 6.5], [10, 0.67, 6.5]],
  'isolation-forest': [[4.5, 0.8, 0.5], [4.5, 0.8, 0.5], [4.5, 0.8, 0.5]],
  'naive-bayes': [[9.5, 0.5, 6.5], [9.5, 0.75, 6.5], [9.5, 0.75, 6.5]],
  kmeans: [[5.5, 0.5, 0.5], [6, 0.5, 0.5], [6, 0.71, 0.5]],
  'gaussian-mixture': [[5.5, 0.5, 0.5], [6, 0.5, 0.5], [6, 0.5, 0.5]],
  pca: [[5.5, 0.5, 0.5], [6, 0.5, 0.5], [6, 0.5, 0.5]],
  'truncated-svd': [[4.5, 0.5, 0.5], [4.5, 0.75, 0.5], [4.5, 0.75, 0.5]],
  nmf: [[4.5, 0.5, 0.5], [4.5, 0.5, 0.5], [4.5, 0.5, 0.5]],
  'sparse-coding': [[5, 0.5, 0.5], [5.5, 0.5, 0.5], [5.5, 0.5, 0.5]],
  dml: [[8, 0.5, 0.5], [8, 0.5, 0.5], [8, 0.8, 0.5]],
  fm: [[10, 1, 6.5], [10, 1, 6.5], [10, 2, 6.5]],
  mf: [[9, 0.79, 5], [10.5, 1.84, 5], [9.5, 2.93, 5]],
  'mf-als': [[9, 0.5, 5], [10.5, 0.5, 5], [9.5, 0.5, 5]],
  lda: [[9, 0.5, 12.5], [9, 0.5, 13], [9, 0.5, 13]],
  medlda: [[9, 0.52, 8.5], [9, 0.51, 8.5], [9, 0.51, 8.5]],
  dnn: [[10.5, 0.15, 6.5], [11, 1.53, 6.5], [11, 2.3, 6.5]],
  cnn: [[10.5, 0.15, 6.5], [11, 1.53, 6.5], [11, 2.3, 6.5]],
};

/** Describes each count that exceeds its bound. */
export function findExcessTrips(job: string, { size, trips, tripsPerClock }: HostCounts): string[] {
  const [start, clock, end] = bounds[job]![sizes.indexOf(size)]!;
  const counts = [
    ['start', trips.start, start],
    ['clock', tripsPerClock, clock],
    ['end', trips.end, end],
  ] as const;
  return counts
    .filter(([, count, max]) => count > max)
    .map(([name, count, max]) => `${name}: ${count} round trips on ${size} hosts; at most ${max}`);
}
