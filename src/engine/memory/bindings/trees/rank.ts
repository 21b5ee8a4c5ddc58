// The build writes this file from assembly/trees/rank.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export function rankWorkBytes(top: number, maxGroupRows: number): number {
  return 4 * top + 40 * (maxGroupRows + 1) + 32;
}
export const rank_pairs = (kernels: Kernels, args: NamedArguments<'rank_pairs'>): number =>
  kernels.rank_pairs(args.first, args.last, args.starts, args.top, args.ties, args.labels, args.weights, args.scores, args.seed, args.held, args.pairs, args.sums, args.work);
export const rank_score = (kernels: Kernels, args: NamedArguments<'rank_score'>): number =>
  kernels.rank_score(args.first, args.last, args.starts, args.top, args.ties, args.labels, args.scores, args.stride, args.sums, args.work);
