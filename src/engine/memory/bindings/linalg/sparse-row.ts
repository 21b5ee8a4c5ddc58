// The build writes this file from assembly/linalg/sparse-row.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const sparse_row_merge = (kernels: Kernels, args: NamedArguments<'sparse_row_merge'>): number =>
  kernels.sparse_row_merge(args.isFloat, args.na, args.aColumns, args.aValues, args.nb, args.bColumns, args.bValues, args.outColumns, args.outValues);
