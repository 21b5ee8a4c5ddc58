// The build writes this file from assembly/trees/shap.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const TILE_ROWS = 32;
export const shap_prepare = (kernels: Kernels, args: NamedArguments<'shap_prepare'>): number =>
  kernels.shap_prepare(args.count, args.classIndex, args.scale, args.tree, args.words, args.notes, args.numbers, args.splits, args.subtrees);
export function shapWorkBytes(height: number): number {
  return 64 + (height + 1) * 3920;
}
export const shap_add = (kernels: Kernels, args: NamedArguments<'shap_add'>): number =>
  kernels.shap_add(args.count, args.width, args.tree, args.words, args.numbers, args.columns, args.tile, args.rule, args.factors, args.lastSplits, args.values, args.work);
