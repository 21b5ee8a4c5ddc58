// Sorts the scores of several hosts by a sample sort, so each host receives about its share of the rows:
//
//   all-gather samples ─▶ splitters ─▶ all-to-all of the buckets ─▶ all-gather their weights ─▶ sort locally
import { concatArrays } from '../../base/concat.ts';
import { lowerBound, sumBy, upTo } from '../../base/lists.ts';
import { forEachRange, type Steps } from '../../base/steps.ts';
import { addExactly, mergeSums, roundSum, type ExactSum } from '../../base/exact-sum.ts';
import { sortScores, type ScoreList, type SortedScores } from './sorted-scores.ts';
import type { Peers } from '../splits/peers.ts';

/** Scores that each host samples. Buckets then deviate from their mean size by about a sixth. */
const samplesPerHost = 32;

function sampleScores(lists: readonly ScoreList[]): number[] {
  const step = sumBy(lists, ({ scores }) => scores.length) / samplesPerHost;
  return lists.flatMap(({ scores }) =>
    upTo(Math.round(scores.length / step) || 0).map((i) => scores[Math.floor(i * step)]!),
  );
}

/** The largest score of each host but the last. */
function chooseSplitters(samples: readonly number[], hosts: number): Float64Array {
  const sorted = Float64Array.from(samples.filter((score) => !Number.isNaN(score))).sort();
  return Float64Array.from(
    upTo(hosts - 1),
    (i) => sorted[Math.floor(((i + 1) * sorted.length) / hosts)] ?? 0,
  );
}

/** The rows for one host. `tied`: the weight of those whose score is its splitter, which are not listed. */
type Bucket = ScoreList & { readonly tied: ExactSum };

/** A frequent score becomes a splitter. Its rows are sent as one weight, or they would all go to one host. */
function* fillBuckets({ scores, weights }: ScoreList, splitters: Float64Array): Steps<Bucket[]> {
  const [owners, sizes] = [new Int32Array(scores.length), new Int32Array(splitters.length + 1)];
  const ties = Array.from(sizes, (): ExactSum => []);
  yield* forEachRange(scores.length, 4, (first, last) => {
    for (let row = first; row < last; row++) {
      const score = scores[row]!;
      const host = Number.isNaN(score) ? splitters.length : lowerBound(splitters, score);
      const isTied = host < splitters.length && score === splitters[host];
      if (isTied) addExactly(ties[host]!, weights?.[row] ?? 1);
      else sizes[host]! += 1;
      owners[row] = isTied ? -1 : host;
    }
  });
  const buckets = ties.map((tied, host) => {
    const size = sizes[host]!;
    return { scores: new Float64Array(size), weights: weights && new Float64Array(size), tied };
  });
  sizes.fill(0);
  yield* forEachRange(scores.length, 2, (first, last) => {
    for (let row = first; row < last; row++) {
      const host = owners[row]!;
      if (host < 0) continue;
      const at = sizes[host]!++;
      buckets[host]!.scores[at] = scores[row]!;
      if (weights) buckets[host]!.weights![at] = weights[row]!;
    }
  });
  return buckets;
}

/** The range of a host, and its weight. The splitter is listed once for each term of `tied`, so without weights once at most. */
function* joinBuckets(buckets: readonly Bucket[], splitter: number) {
  const tied = mergeSums(buckets.map((bucket) => bucket.tied));
  const join = (parts: readonly Float64Array[], last: readonly number[]) =>
    concatArrays([...parts, new Float64Array(last)], Float64Array);
  const scores = join(
    buckets.map((bucket) => bucket.scores),
    tied.map(() => splitter),
  );
  if (buckets.every((bucket) => bucket.weights === undefined))
    return { scores, sum: mergeSums([[scores.length - tied.length], tied]) };
  // A host without rows may know of no weights.
  const weights = join(
    buckets.flatMap((bucket) => bucket.weights ?? []),
    tied,
  );
  const sum: ExactSum = [];
  yield* forEachRange(weights.length, 4, (first, last) => {
    for (let row = first; row < last; row++) addExactly(sum, weights[row]!);
  });
  return { scores, weights, sum };
}

/** `above`: the weight of the later ranges. */
function* sortRange(range: ScoreList & { readonly sum: ExactSum }, above: ExactSum) {
  const sorted = yield* sortScores(range, above);
  if (range.weights !== undefined) return sorted;
  // Every row counts once, but the last may stand for several.
  const [{ length }, own, later] = [range.scores, roundSum(range.sum), roundSum(above)];
  return { ...sorted, sumFrom: (index: number) => later + (index < length ? own - index : 0) };
}

/** Sorts each list over all hosts. Hosts get ascending ranges of scores, the same for all lists of a group. */
export function* sortBySamples(
  { hosts, rank, gather, allToAll }: Peers,
  groups: readonly (readonly ScoreList[])[],
): Steps<SortedScores[]> {
  const samples = yield* gather(groups.map(sampleScores));
  const [outgoing, ownSplitters] = [upTo(hosts).map((): Bucket[] => []), [] as number[]];
  for (const [i, lists] of groups.entries()) {
    const splitters = chooseSplitters(
      samples.flatMap((host) => host[i]!),
      hosts,
    );
    for (const list of lists) {
      (yield* fillBuckets(list, splitters)).forEach((bucket, to) => outgoing[to]!.push(bucket));
      ownSplitters.push(splitters[rank] ?? NaN);
    }
  }
  const incoming = yield* allToAll(outgoing);
  const ranges = [];
  for (const [i, splitter] of ownSplitters.entries()) {
    const buckets = incoming.map((host) => host[i]!);
    ranges.push(yield* joinBuckets(buckets, splitter));
  }
  const sums = yield* gather(ranges.map(({ sum }) => sum));
  const sorted: SortedScores[] = [];
  for (const [i, range] of ranges.entries()) {
    const sumFrom = (first: number) => mergeSums(sums.slice(first).map((host) => host[i]!));
    sorted.push({ ...(yield* sortRange(range, sumFrom(rank + 1))), total: roundSum(sumFrom(0)) });
  }
  return sorted;
}
