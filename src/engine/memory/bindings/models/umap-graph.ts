// The build writes this file from assembly/models/umap-graph.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export function padWeights(k: number): number {
  return (4 * Math.floor((k + 3) / 4));
}
export const SIGMA_RANGE = 1000;
export const SIGMA_STEPS = 24;
export const umap_weigh = (kernels: Kernels, args: NamedArguments<'umap_weigh'>): number =>
  kernels.umap_weigh(args.count, args.k, args.stride, args.connectivity, args.target, args.distances, args.weights);
export const umap_unite = (kernels: Kernels, args: NamedArguments<'umap_unite'>): number =>
  kernels.umap_unite(args.first, args.last, args.k, args.stride, args.mix, args.indices, args.weights, args.pairs);
export const umap_link = (kernels: Kernels, args: NamedArguments<'umap_link'>): number =>
  kernels.umap_link(args.first, args.last, args.k, args.stride, args.largest, args.least, args.indices, args.pairs, args.next, args.tails, args.frequencies);
export const umap_visit = (kernels: Kernels, args: NamedArguments<'umap_visit'>): number =>
  kernels.umap_visit(args.first, args.last, args.length, args.starts, args.tails, args.seen, args.queue);
