// Functions that have nothing to do in a browser, which is a single host without threads or `--check`.
import { unchecked, type BoundsChecker } from '../../../engine/runtime/bounds.ts';
import type { Prefetcher } from '../../../engine/runtime/prefetcher.ts';
import type * as ratings from '../../../models/factors/mf/redistribute.ts';
import type * as hashing from '../../../models/store/hashing.ts';
import type * as forest from '../../../models/trees/forest/replicate.ts';

export const createBoundsChecker = (): BoundsChecker => unchecked;

export const createPrefetcher = (): Prefetcher => ({
  prefetch: () => undefined,
  hasArrived: () => true,
});

export const replicateBins: typeof forest.replicateBins = (_session, _data, local) =>
  Promise.resolve(local);
export const replicateRowValues: typeof forest.replicateRowValues = (_session, _data, { at }) =>
  Promise.resolve(at);

export const withWorkerHasher: typeof hashing.withWorkerHasher = (_group, _bytes, use) =>
  use(undefined);

export const isEvaluatedOnThreads = () => false;
export const createGather = () => undefined;
export const createRowOrderer = () => undefined;
export const createWorkerOrder = () => undefined;

export const redistributionPhases = {};
export const redistributeRatings: typeof ratings.redistributeRatings = function* () {};
