// The build writes this file from assembly/tables/cache.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const cache_claim = (kernels: Kernels, args: NamedArguments<'cache_claim'>): number =>
  kernels.cache_claim(args.count, args.slots, args.rows, args.pinned, args.map, args.words, args.gone, args.marks, args.clocks);
