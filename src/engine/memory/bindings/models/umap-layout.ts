// The build writes this file from assembly/models/umap-layout.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export function padSteps(count: number): number {
  return (16 * Math.floor((count + 15) / 16));
}
export const umap_draw = (kernels: Kernels, args: NamedArguments<'umap_draw'>): number =>
  kernels.umap_draw(args.first, args.last, args.rows, args.epoch, args.negatives, args.seed, args.starts, args.tails, args.frequencies, args.spare, args.list);
export const umap_step = (kernels: Kernels, args: NamedArguments<'umap_step'>): number =>
  kernels.umap_step(args.count, args.dimensions, args.negatives, args.a, args.b, args.repulsion, args.rate, args.list);
