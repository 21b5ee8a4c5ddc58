// The build writes this file from assembly/tables/replicas.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const replica_pack = (kernels: Kernels, args: NamedArguments<'replica_pack'>): number =>
  kernels.replica_pack(args.first, args.count, args.values, args.accumulators, args.rowBytes, args.order, args.replica, args.base, args.work, args.out);
export const POOL_ROWS = 64;
export const replica_merge = (kernels: Kernels, args: NamedArguments<'replica_merge'>): number =>
  kernels.replica_merge(args.first, args.count, args.values, args.accumulators, args.rowBytes, args.hosts, args.segments, args.history, args.work, args.out);
export const replica_apply = (kernels: Kernels, args: NamedArguments<'replica_apply'>): number =>
  kernels.replica_apply(args.first, args.count, args.values, args.accumulators, args.rowBytes, args.order, args.replica, args.base, args.sent, args.merged);
