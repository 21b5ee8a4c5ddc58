// The build writes this file from assembly/parse/images.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const image_add = (kernels: Kernels, args: NamedArguments<'image_add'>): number =>
  kernels.image_add(args.width, args.height, args.first, args.rows, args.toWidth, args.toHeight, args.pixels, args.line, args.sums);
export const image_add_wide = (kernels: Kernels, args: NamedArguments<'image_add_wide'>): number =>
  kernels.image_add_wide(args.width, args.height, args.first, args.rows, args.toWidth, args.toHeight, args.pixels, args.line, args.sums);
