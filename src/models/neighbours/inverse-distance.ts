// Votes weighted by 1 / distance, for --weights distance. Input and output are those of the kernel near_votes.
import type { Arena } from '../../engine/memory/arena.ts';
import { weighByDistance } from './votes.ts';

type Ballots = Readonly<
  Record<'count' | 'k' | 'most' | 'lists' | 'targets' | 'weights' | 'K' | 'scores', number>
>;

export function addInverseDistanceVotes(
  { f32, i32 }: Arena,
  { count, k, most, lists, targets, weights, K, scores }: Ballots,
): void {
  const width = Math.max(K, 1);
  for (let row = 0; row < count; row++) {
    const [list, out] = [lists / 4 + 2 * k * row, scores / 4 + (width + 1) * row];
    f32.fill(0, out, out + width + 1);
    for (let at = list; at < list + 2 * most && i32[at + 1]! >= 0; at += 2) {
      const point = i32[at + 1]!;
      const weight = weights === 0 ? 1 : f32[weights / 4 + point]!;
      const vote = Math.fround(weighByDistance(f32[at]!, f32[list]!) * weight);
      if (K > 0) f32[out + i32[targets / 4 + point]!]! += vote;
      else f32[out]! += Math.fround(vote * f32[targets / 4 + point]!);
      f32[out + width]! += vote;
    }
  }
}
