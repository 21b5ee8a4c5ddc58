// The build writes this file from assembly/wire/scatter.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const SCATTER_STATE_BYTES = 4372;
export const ScatterSource = {
  bytes: 16,
  fields: {
    first: { type: 'i32', offset: 0 },
    last: { type: 'i32', offset: 4 },
    merges: { type: 'i32', offset: 8 },
    nextSlot: { type: 'i32', offset: 12 },
  },
} as const;
export const ScatterState = {
  bytes: 16,
  fields: {
    merges: { type: 'u32', offset: 0 },
    results: { type: 'u32', offset: 4 },
    position: { type: 'i32', offset: 8 },
    padding: { type: 'i32', offset: 12 },
  },
} as const;
export const scatter_count = (kernels: Kernels, args: NamedArguments<'scatter_count'>): number =>
  kernels.scatter_count(args.first, args.last, args.words, args.stride, args.n, args.marks, args.sources);
export const scatter_plan = (kernels: Kernels, args: NamedArguments<'scatter_plan'>): number =>
  kernels.scatter_plan(args.first, args.last, args.words, args.stride, args.n, args.isCompact, args.marks, args.sources, args.state);
