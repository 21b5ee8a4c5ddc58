// The build writes this file from assembly/tables/edits.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const rows_add_adaptive = (kernels: Kernels, args: NamedArguments<'rows_add_adaptive'>): number =>
  kernels.rows_add_adaptive(args.clock, args.values, args.accumulators, args.count, args.rowBytes, args.rows, args.deltas, args.base, args.states);
