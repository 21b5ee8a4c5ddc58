// How the counts of the busiest host may grow when a cluster gets four times the hosts, at a fixed share of the data.
// A cost in proportion to the hosts grows at least fourfold.
import { computeImbalance, type HostCounts, type Phase } from './host-traffic.ts';

/** The largest allowed count, from that of the smaller cluster and the number of added hosts. */
type Limit = (before: number, addedHosts: number) => number;

const times =
  (factor: number, perHost = 0): Limit =>
  (before, addedHosts) =>
    factor * before + perHost * addedHosts;

const kB = 1000;
const busiest = (field: 'messages' | 'bytes', phase: Phase) => (counts: HostCounts) =>
  Math.max(...counts.sum(field, phase));
const memory = (phase: Phase) => (counts: HostCounts) => Math.max(...counts.arenaBytes[phase]);

/** `minHosts`: of the smaller cluster. */
type Bound = { read(counts: HostCounts): number; limit: Limit; minHosts?: number };

const bounds = {
  // A round between runs takes 3, 8, 14 and 30 packets, and brings a few totals of every host.
  loadMessages: { read: busiest('messages', 'load'), limit: times(3) },
  loadBytes: { read: busiest('bytes', 'load'), limit: times(1.2, 10 * kB) },
  loadMemory: { read: memory('load'), limit: times(1.2, 2 * kB) },
  imbalance: { read: (counts) => computeImbalance(counts.sum('bytes', 'train')), limit: () => 1.5 },
  messagesPerClock: { read: (counts) => counts.messagesPerClock, limit: times(2.2) },
  // On four hosts, the sums of sparse rows are still sparse.
  trainBytes: { read: busiest('bytes', 'train'), limit: times(2.2), minHosts: 16 },
  // Each level of an all-to-all has room for a short message of every host, and rank 0 a delta log for every worker.
  trainMemory: { read: memory('train'), limit: times(1.2, 40 * kB) },
  evaluateMessages: { read: busiest('messages', 'evaluate'), limit: times(3) },
  evaluateBytes: { read: busiest('bytes', 'evaluate'), limit: times(1.4, 8 * kB) },
  // Rank 0 sends the result to each host itself, so that losing one does not fail the others.
  saveMessages: { read: busiest('messages', 'save'), limit: times(1, 1) },
  saveBytes: { read: busiest('bytes', 'save'), limit: times(1, 4 * kB) },
} satisfies Record<string, Bound>;

type Exception = { jobs: string; reason: string } & Partial<Record<keyof typeof bounds, Limit>>;

/** The costs that are known to grow. Their limits are a little above today's counts. */
const exceptions: readonly Exception[] = [
  {
    jobs: 'loader-categories loader-strings',
    reason: 'strings take more passes, and hosts get all categories until a column has its maximum',
    loadBytes: times(1.2, 13 * kB),
  },
  {
    jobs: 'loader-categories',
    reason: 'the smallest table is not checked for leaked rows',
    evaluateMessages: times(4),
  },
  {
    jobs: 'loader-categories',
    reason: 'of 64 hosts, only three have a column to search, and receive its sums in each level',
    imbalance: () => 2,
    trainBytes: times(2.3),
  },
  {
    jobs: 'loader-strings',
    reason:
      'the model grows with the categories, and the smallest table is not checked for leaked rows',
    trainBytes: times(3),
    evaluateMessages: times(4),
  },
  {
    jobs: 'logistic mlr mlr-sgd mlr-sparse mlr-ssp lasso elastic-net svm svr',
    reason: 'rank 0 reads a table of up to 50,000 rows again, for the trials of its defaults',
    loadMemory: times(4),
  },
  {
    jobs: 'holdout',
    reason:
      'it has four reports, each with the totals of every host: two folds, both together, and the test file',
    evaluateBytes: times(1.4, 4 * 8 * kB),
  },
  {
    jobs: 'mlr-sparse',
    reason:
      'batches have a fixed size, so there are more of them, and every host gets the rows of each',
    trainBytes: times(3.8),
  },
  {
    jobs: 'fm',
    reason:
      'batches have a fixed size, and a small table sends up to `limits.replicaCheapBytes` after each',
    trainBytes: times(3.3),
  },
  {
    jobs: 'mlr-sparse',
    reason: 'more rows fill more of the columns',
    trainMemory: times(1.35),
  },
  {
    jobs: 'extra-trees decision-tree',
    reason: 'without --max-samples, every tree needs the rows of all hosts',
    trainBytes: times(4),
    trainMemory: times(4),
  },
  {
    jobs: 'dml',
    reason: 'every host has all rows, and room for their projections',
    loadMemory: times(4.2),
    trainMemory: times(2),
  },
  {
    jobs: 'lda',
    reason: 'a pass has a clock for each worker, and each clock has its orders and reports',
    trainBytes: times(2.5),
  },
  {
    jobs: 'lda medlda',
    reason: 'the word table is sized by all of the text, up to `limits.wordsMax`',
    loadMemory: times(4),
    trainMemory: times(4),
  },
  {
    jobs: 'lda',
    reason: 'every host gathers the sparse counts of the topics, which fill up with more text',
    evaluateBytes: times(3),
  },
  {
    jobs: 'lda mf mf-als',
    reason: 'a model up to `limits.partBytes` is one file with one hash, so rank 0 gathers it',
    saveMessages: times(4.2),
    saveBytes: times(4.2),
  },
  {
    jobs: 'medlda',
    reason: "rank 0 gathers that file too; only the other hosts' documents travel",
    // Five rounds, and two broadcasts: of the folder, and of the result.
    saveMessages: times(2.5, 2),
    saveBytes: times(4.5),
  },
];

/** Describes each count of `many` that exceeds its bound. */
export function findExcessGrowth(job: string, few: HostCounts, many: HostCounts): string[] {
  const own = exceptions.filter(({ jobs }) => jobs.split(' ').includes(job));
  return (Object.keys(bounds) as (keyof typeof bounds)[]).flatMap((name) => {
    const { read, limit, minHosts = 0 }: Bound = bounds[name];
    const [before, after] = [read(few), read(many)];
    const max = (own.find((each) => name in each)?.[name] ?? limit)(before, many.size - few.size);
    if (few.size < minHosts || after <= max) return [];
    return [`${name}: ${before} on ${few.size} hosts, ${after} on ${many.size}; at most ${max}`];
  });
}
