// The build writes this file from assembly/dual/batch.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const HINGE = 0;
export const SQUARED = 1;
export const LOGISTIC = 2;
export const SOFTMAX = 3;
export const CRAMMER_SINGER = 4;
export const dual_select = (kernels: Kernels, args: NamedArguments<'dual_select'>): number =>
  kernels.dual_select(args.first, args.last, args.group, args.hop, args.offset, args.count, args.directory, args.costs, args.width, args.duals, args.skips, args.batch);
