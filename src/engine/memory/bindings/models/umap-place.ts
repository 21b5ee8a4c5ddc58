// The build writes this file from assembly/models/umap-place.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const PLACE_STEPS = 20;
export const PLACE_SMOOTHING = 0.001;
export const COPY_SHARE = 0.000001;
export const umap_place = (kernels: Kernels, args: NamedArguments<'umap_place'>): number =>
  kernels.umap_place(args.count, args.k, args.dimensions, args.a, args.b, args.distances, args.indices, args.weights, args.embedding, args.sums, args.out);
