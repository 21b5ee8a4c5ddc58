// The build writes this file from assembly/wire/owners.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const owners_place = (kernels: Kernels, args: NamedArguments<'owners_place'>): number =>
  kernels.owners_place(args.first, args.last, args.words, args.partitions, args.partition, args.marks, args.next, args.positions, args.ids);
