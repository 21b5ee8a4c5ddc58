// Sorts lists of scores on any number of hosts.
import { sortBySamples } from '#node/models/metrics/sample-sort';
import type { Steps } from '../../base/steps.ts';
import type { Peers } from '../splits/peers.ts';
import { sortScores, type ScoreList, type SortedScores } from './sorted-scores.ts';

/** Hosts get ascending ranges of scores, the same for all lists of a group. */
export function* sortScoreLists(
  peers: Peers,
  groups: readonly (readonly ScoreList[])[],
): Steps<readonly (readonly SortedScores[])[]> {
  const sorted = peers.hosts > 1 ? yield* sortBySamples(peers, groups) : [];
  if (peers.hosts === 1) for (const list of groups.flat()) sorted.push(yield* sortScores(list));
  return groups.map(({ length }) => sorted.splice(0, length));
}
