// The build writes this file from assembly/wire/owners.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const owners_claim = (kernels: Kernels, args: NamedArguments<'owners_claim'>): number =>
  kernels.owners_claim(args.first, args.last, args.partitions, args.partition, args.bitmap, args.used, args.before, args.table);
export const owners_place = (kernels: Kernels, args: NamedArguments<'owners_place'>): number =>
  kernels.owners_place(args.first, args.last, args.firstOwned, args.owned, args.bitmap, args.used, args.before, args.table, args.sorted, args.sortedBefore, args.positions, args.ids);
