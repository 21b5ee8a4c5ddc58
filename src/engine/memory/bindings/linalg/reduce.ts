// The build writes this file from assembly/linalg/reduce.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const rows_add_revised = (kernels: Kernels, args: NamedArguments<'rows_add_revised'>): number =>
  kernels.rows_add_revised(args.alpha, args.clock, args.stateBytes, args.count, args.rowBytes, args.rows, args.deltas, args.base, args.states);
