// The build writes this file from assembly/tables/replicas.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const SUM_NORM_BYTES = 2;
export const HISTORY_NORM_BYTES = 4;
export function countHistoryBytes(recordBytes: number): number {
  return (16 * Math.floor((recordBytes + 4 + 15) / 16));
}
export const replica_pack = (kernels: Kernels, args: NamedArguments<'replica_pack'>): number =>
  kernels.replica_pack(args.first, args.count, args.values, args.accumulators, args.rowBytes, args.order, args.replica, args.base, args.work, args.out);
export const POOL_ROWS = 64;
export const SOURCE_BYTES = 12;
export const replica_sum = (kernels: Kernels, args: NamedArguments<'replica_sum'>): number =>
  kernels.replica_sum(args.count, args.values, args.accumulators, args.rowBytes, args.sources, args.segments, args.work, args.out);
export const replica_merge = (kernels: Kernels, args: NamedArguments<'replica_merge'>): number =>
  kernels.replica_merge(args.first, args.count, args.values, args.accumulators, args.rowBytes, args.hosts, args.sources, args.segments, args.history, args.work, args.out);
export const replica_apply = (kernels: Kernels, args: NamedArguments<'replica_apply'>): number =>
  kernels.replica_apply(args.first, args.count, args.values, args.accumulators, args.rowBytes, args.order, args.replica, args.base, args.history, args.sent, args.merged);
