// The build writes this file from assembly/models/umap-spectral.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const umap_degrees = (kernels: Kernels, args: NamedArguments<'umap_degrees'>): number =>
  kernels.umap_degrees(args.first, args.last, args.starts, args.frequencies, args.scales);
export const umap_normalize = (kernels: Kernels, args: NamedArguments<'umap_normalize'>): number =>
  kernels.umap_normalize(args.first, args.last, args.starts, args.tails, args.frequencies, args.scales, args.entries);
export const umap_multiply = (kernels: Kernels, args: NamedArguments<'umap_multiply'>): number =>
  kernels.umap_multiply(args.count, args.width, args.scale, args.shift, args.keep, args.rows, args.starts, args.tails, args.entries, args.X, args.Z);
export const umap_gram = (kernels: Kernels, args: NamedArguments<'umap_gram'>): number =>
  kernels.umap_gram(args.count, args.width, args.rows, args.X, args.Z, args.G);
export const umap_rotate = (kernels: Kernels, args: NamedArguments<'umap_rotate'>): number =>
  kernels.umap_rotate(args.count, args.width, args.rows, args.X, args.M, args.Z);
