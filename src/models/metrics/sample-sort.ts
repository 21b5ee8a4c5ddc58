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

/** A frequent score becomes a splitter. Its rows are sent as one weight, or they would all go to one host. */
function* fillBuckets({ scores, weights }: ScoreList, splitters: Float64Array) {
  const buckets = upTo(splitters.length + 1).map(() => ({
    scores: [] as number[],
    weights: [] as number[],
    tied: [] as ExactSum,
  }));
  yield* forEachRange(scores.length, 8, (first, last) => {
    for (let row = first; row < last; row++) {
      const [score, weight] = [scores[row]!, weights?.[row] ?? 1];
      const host = Number.isNaN(score) ? splitters.length : lowerBound(splitters, score);
      const bucket = buckets[host]!;
      if (score === splitters[host]) addExactly(bucket.tied, weight);
      else {
        bucket.scores.push(score);
        bucket.weights.push(weight);
      }
    }
  });
  return buckets.map((bucket, host) => ({
    scores: new Float64Array(bucket.scores.concat(bucket.tied.map(() => splitters[host]!))),
    weights: new Float64Array(bucket.weights.concat(bucket.tied)),
  }));
}

function* sortOverHosts(
  { hosts, rank, gather, allToAll }: Peers,
  groups: readonly (readonly ScoreList[])[],
) {
  const samples = yield* gather(groups.map(sampleScores));
  const outgoing = upTo(hosts).map((): Record<keyof ScoreList, Float64Array>[] => []);
  for (const [i, lists] of groups.entries()) {
    const splitters = chooseSplitters(
      samples.flatMap((host) => host[i]!),
      hosts,
    );
    for (const list of lists) {
      (yield* fillBuckets(list, splitters)).forEach((bucket, to) => outgoing[to]!.push(bucket));
    }
  }
  const incoming = yield* allToAll(outgoing);
  const ranges = groups.flat().map((_, i) => {
    const join = (name: keyof ScoreList) =>
      concatArrays(
        incoming.map((host) => host[i]![name]),
        Float64Array,
      );
    const [weights, sum] = [join('weights'), [] as ExactSum];
    for (const weight of weights) addExactly(sum, weight);
    return { scores: join('scores'), weights, sum };
  });
  const sums = yield* gather(ranges.map(({ sum }) => sum));
  const sorted: SortedScores[] = [];
  for (const [i, range] of ranges.entries()) {
    const sumFrom = (first: number) => mergeSums(sums.slice(first).map((host) => host[i]!));
    sorted.push({ ...(yield* sortScores(range, sumFrom(rank + 1))), total: roundSum(sumFrom(0)) });
  }
  return groups.map(({ length }) => sorted.splice(0, length));
}

/** Sorts each list over all hosts. Hosts get ascending ranges of scores, the same for all lists of a group. */
export function* sortScoreLists(
  peers: Peers,
  groups: readonly (readonly ScoreList[])[],
): Steps<readonly (readonly SortedScores[])[]> {
  if (peers.hosts > 1) return yield* sortOverHosts(peers, groups);
  const sorted: SortedScores[] = [];
  for (const list of groups.flat()) sorted.push(yield* sortScores(list));
  return groups.map(({ length }) => sorted.splice(0, length));
}
