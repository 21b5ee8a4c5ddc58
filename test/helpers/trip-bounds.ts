// The most sequential round trips of each growth job on a slow link. The counts are exact, so these are today's: lower them with
// every gain. `npm run bench -- --only growth --jobs NAME --round-trip 50 --rows 32` prints them.
import type { HostCounts } from './host-traffic.ts';

/** The start includes reading a test file, but not joining. A clock is the mean of the main program. */
type Bounds = readonly [start: number, clockOnTwoHosts: number, clock: number, end: number];

const bounds: Readonly<Record<string, Bounds>> = {
  loader: [16, 1.3, 1.5, 6.5],
  'loader-categories': [25, 1.3, 1.5, 6.5],
  'loader-strings': [22, 1.3, 1.5, 6.5],
  holdout: [13.5, 1.3, 1.5, 57],
  logistic: [15, 1.1, 1.4, 6.5],
  'logistic-sparse': [12, 1.1, 1.3, 6.5],
  mlr: [15, 1.1, 1.4, 6.5],
  'mlr-sgd': [15, 0.5, 1.5, 6.5],
  'mlr-sparse': [11.5, 1, 1.5, 10.5],
  'mlr-ssp': [15, 0.5, 1.3, 6.5],
  lasso: [14.5, 1.1, 1.5, 11.5],
  'elastic-net': [15.5, 1.1, 1.4, 11.5],
  svm: [15, 1.1, 1.4, 6.5],
  svr: [15.5, 1.1, 1.4, 11.5],
  boosting: [13, 2.1, 3.4, 6.5],
  'random-forest': [13, 2.1, 2.1, 6.5],
  'extra-trees': [13, 2.1, 2.1, 6.5],
  'decision-tree': [13, 1.3, 1.5, 6.5],
  'isolation-forest': [7, 1.5, 1.5, 0.5],
  'naive-bayes': [12, 1.3, 1.8, 6.5],
  kmeans: [8.5, 1.1, 1.4, 0.5],
  'gaussian-mixture': [8.5, 1.1, 1.5, 0.5],
  pca: [8.5, 1.1, 1.5, 0.5],
  'truncated-svd': [7, 1.1, 1.8, 0.5],
  nmf: [7, 1.1, 1.5, 0.5],
  'sparse-coding': [8, 1.1, 1.5, 0.5],
  dml: [9.5, 1.1, 1.7, 0.5],
  fm: [13, 1, 2, 6.5],
  mf: [13.5, 1.3, 3, 5],
  'mf-als': [13.5, 1.1, 1.3, 5],
  lda: [12.5, 1.1, 1.9, 13],
  medlda: [12.5, 1.1, 1.8, 8.5],
  dnn: [14, 0.2, 1.6, 6.5],
  cnn: [14, 0.2, 1.6, 6.5],
};

/** Describes each count that exceeds its bound. */
export function findExcessTrips(job: string, { size, trips, tripsPerClock }: HostCounts): string[] {
  const [start, clockOnTwoHosts, clock, end] = bounds[job]!;
  // More than 16 hosts get their orders in two hops, and may need a second exchange for a sum.
  const factor = size > 16 ? 2 : 1;
  const counts = [
    ['start', trips.start, start + (size > 16 ? 2 : 0)],
    ['clock', tripsPerClock, size === 2 ? clockOnTwoHosts : factor * clock],
    ['end', trips.end, factor * end],
  ] as const;
  return counts
    .filter(([, count, max]) => count > max)
    .map(([name, count, max]) => `${name}: ${count} round trips on ${size} hosts; at most ${max}`);
}
