// The build writes this file from assembly/tables/batch.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const batch_append_dense = (kernels: Kernels, args: NamedArguments<'batch_append_dense'>): number =>
  kernels.batch_append_dense(args.isBytes, args.rows, args.columns, args.stride, args.scale, args.x, args.starts, args.index, args.value);
