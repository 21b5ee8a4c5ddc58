// The build writes this file from assembly/wire/scatter.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const scatter_count = (kernels: Kernels, args: NamedArguments<'scatter_count'>): number =>
  kernels.scatter_count(args.first, args.last, args.words, args.stride, args.n, args.marks, args.owned, args.sources);
export const scatter_plan = (kernels: Kernels, args: NamedArguments<'scatter_plan'>): number =>
  kernels.scatter_plan(args.first, args.last, args.words, args.stride, args.n, args.isCompact, args.marks, args.owned, args.sources, args.state);
