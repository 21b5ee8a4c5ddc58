// Converts a number of rows, such as --min-samples-leaf, to a weight, whatever the unit of the weights. Whole sample weights are
// numbers of rows. Other weights count in multiples of their mean. Class weights do not count in a leaf: the kernels divide by
// them (assembly/trees/leaf-rows.ts).
import { minBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { listClassWeights } from '../../core/prepare/class-weights.ts';
import { weightOf } from '../../core/prepare/sample-weights.ts';
import { isBootstrapped, type ForestOptions } from './options.ts';
import type { GrowOptions } from './program.ts';

/** A sum of f32 weights may fall short of their exact sum. */
const roundingMargin = 1 - 1e-6;

/** The sample weight that counts as one row. */
function weighRow(data: Samples, { scaleLeaves = true }: ForestOptions): number {
  if (!scaleLeaves) return 1 / (data.weights?.unit ?? 1);
  return data.weights?.areWhole ? 1 : weightOf(data) / data.rows;
}

/** The rows that a drawn row stands for. */
export const countDrawnRows = (data: Samples, options: ForestOptions): number =>
  Math.max(1, weightOf(data) / data.rows / weighRow(data, options));

function weighLightestClass({ classes }: Samples, options: ForestOptions): number {
  const { classWeight, scaleLeaves = true } = options;
  if (typeof classWeight === 'string' || classes.length === 0 || !scaleLeaves) return 1;
  return minBy(listClassWeights(classWeight, classes));
}

/** The weight of a node that counts as `count` rows. Listed class weights count in multiples of the smallest. */
export function weighRows(data: Samples, options: ForestOptions, count: number): number {
  const size = roundingMargin * count * weighLightestClass(data, options);
  return isBootstrapped(options)
    ? size / countDrawnRows(data, options)
    : size * weighRow(data, options);
}

/** `weights`: the address of the binned rows' weights. */
function weighLeaf(
  { f32 }: Arena,
  data: Samples,
  options: ForestOptions & { readonly weights: number },
): number {
  const { minSamplesLeaf = 1, scaleLeaves = true, weights } = options;
  if (isBootstrapped(options) || minSamplesLeaf > 1 || !scaleLeaves)
    return weighRows(data, options, minSamplesLeaf);
  // Any row suffices: half the lightest allows for rounding.
  if (weights === 0) return 1 / 2;
  const all = f32.subarray(weights / 4, weights / 4 + data.rows);
  return all.reduce((min, weight) => (weight > 0 && weight < min ? weight : min), 1) / 2;
}

/** `classWeights`: their address, or 0. */
export function planLeafLimits(
  arena: Arena,
  data: Samples,
  options: ForestOptions & Readonly<Record<'weights' | 'classWeights', number>>,
): Pick<GrowOptions, 'minWeight' | 'leafSize'> {
  const { classWeights, minSamplesLeaf = 1, weighsLeaves = false } = options;
  if (classWeights === 0 || weighsLeaves) return { minWeight: weighLeaf(arena, data, options) };
  const byClass = arena.f32.subarray(classWeights / 4, classWeights / 4 + data.classes.length);
  // The weight only has to tell a leaf from an empty side.
  const minWeight = isBootstrapped(options)
    ? byClass.reduce((min, weight) => Math.min(min, weight)) / 2
    : weighLeaf(arena, data, { ...options, minSamplesLeaf: 1 });
  if (minSamplesLeaf <= 1) return { minWeight };
  const minSize = weighRows(data, { ...options, classWeight: 'none' }, minSamplesLeaf);
  return { minWeight, leafSize: { classWeights, minSize } };
}
