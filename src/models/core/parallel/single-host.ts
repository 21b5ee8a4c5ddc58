// The rule for `choosePartitions` that decides whether rank 0 trains alone. A model supplies only the cost of a step.
//
//   alone if   steps × (communication − computation saved by the other hosts) > reading the data again
//
// Costs come from sizes, and from the round trip that the hosts have agreed on. So all of them decide alike.
import { estimateMs, fastLink, type LinkedHosts } from '../../../base/link.ts';
import type { Corpus, Dataset, Samples } from '../../../engine/dataset/dataset.ts';
import { countEntries } from '../train/run.ts';

export type StepCost = {
  /** Steps of a typical training. */
  readonly steps: number;
  /** Time of a step on one thread. */
  readonly computeNs: number;
  /** A step's waits for other hosts and their threads, in round trips of a fast link. */
  readonly roundTrips: number;
  /** Those of them that are spent on the link, and so grow with its delay. Default: all. */
  readonly linkTrips?: number;
  /** Bytes that each of two hosts sends in a step. */
  readonly bytes: number;
  /** Computation of the distributed method over that of the single-host method. Default: 1. */
  readonly workFactor?: number;
};

const reload = { fixedNs: 50e6, entryNs: 20 } as const;

/** 1 partition if rank 0 is faster alone; otherwise undefined. */
export function preferSingleHost(data: Dataset, hosts: LinkedHosts, cost: StepCost): 1 | undefined {
  const { steps, computeNs, roundTrips, linkTrips = roundTrips, bytes, workFactor = 1 } = cost;
  const sentBytes = 2 * (1 - 1 / hosts.size) * bytes;
  const linkMs = estimateMs(hosts, { hops: 2 * linkTrips, bytes: sentBytes });
  const communicationNs = 1e6 * (roundTrips * fastLink.roundTripMs + linkMs);
  const savedNs = computeNs * (1 - workFactor / hosts.size);
  const reloadNs = reload.fixedNs + reload.entryNs * countEntries(data);
  return hosts.size > 1 && steps * (communicationNs - savedNs) > reloadNs ? 1 : undefined;
}

/** For topic models. A step is an epoch of 16 strata, whose sparse counts take negligible bandwidth. */
export const chooseCorpusPartitions = (data: Corpus, _: unknown, hosts: LinkedHosts) =>
  preferSingleHost(data, hosts, {
    steps: 100,
    computeNs: 100 * data.tokens,
    roundTrips: 32,
    linkTrips: 1 + hosts.size,
    bytes: 0,
  });

/**
 * For k-means, PCA and others whose steps sum a matrix over a batch of rows. Computation and traffic both grow with the
 * number of components, so the costs are those of a typical eight.
 */
export function chooseRowPartitions(
  data: Samples,
  { batchSize }: Readonly<Record<string, unknown>>,
  hosts: LinkedHosts,
) {
  const batches =
    typeof batchSize === 'number' && batchSize > 0 ? Math.ceil(data.rows / batchSize) : 1;
  return preferSingleHost(data, hosts, {
    steps: 10 * batches,
    computeNs: (4 * countEntries(data)) / batches,
    roundTrips: 4,
    bytes: 32 * data.columns,
  });
}

/**
 * Partitions of the rows; undefined for the default. Each clears and adds a vector in every product, which should take
 * little time beside its rows. `denseEntries`: so many dense entries cost as much as a sparse one.
 */
export function countSumPartitions(data: Samples, denseEntries: number): number | undefined {
  const entries = countEntries(data) / (data.storage === 'csr' ? 1 : denseEntries);
  const affordable = Math.max(2 ** 16, entries) / (4 * data.columns);
  return affordable >= 16 ? undefined : 2 ** Math.max(1, Math.floor(Math.log2(affordable)));
}
