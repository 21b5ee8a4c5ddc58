// The build writes this file from assembly/models/fm-update.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const fm_split = (kernels: Kernels, args: NamedArguments<'fm_split'>): number =>
  kernels.fm_split(args.rows, args.rowStart, args.feature, args.value, args.map, args.frequent, args.frequentValues, args.rare, args.rareValues, args.ends, args.work);
export function updateWorkBytes(outputs: number, nComponents: number): number {
  return 4 * (outputs + (outputs + 1) * (nComponents + 3));
}
export const fm_update = (kernels: Kernels, args: NamedArguments<'fm_update'>): number =>
  kernels.fm_update(args.rows, args.nComponents, args.classes, args.mean, args.deviation, args.seed, args.held, args.rate, args.interceptRate, args.outlierSquare, args.frequent, args.frequentValues, args.rare, args.rareValues, args.ends, args.target, args.weight, args.intercept, args.totals, args.work);
