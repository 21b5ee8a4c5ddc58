// Lets float32 trees decide as float64 ones do, such as LightGBM's. A tree only compares a value with thresholds, so each
// threshold gets a float32 of its own, its cut, and a value becomes the nearest float32 on the same side of every cut.
//
//   thresholds   20240114.5   20240115.5          values   20240114   20240115   20240116   Infinity
//   cuts         20240114     20240116            become   20240114   20240116   20240118   3e38
import { floorToFloat, nextFloat } from '../../base/floats.ts';
import type { FeatureColumn, Schema } from '../../engine/dataset/schema.ts';

/** What larger values become. It leaves room for cuts above it. */
export const LARGEST_VALUE = Math.fround(3e38);

export type Rounder = (value: number) => number;

const clamp = (x: number) => Math.max(-LARGEST_VALUE, Math.min(LARGEST_VALUE, x));

/** Each ascending threshold, rounded down; or the next float32, if an earlier one has taken that. */
export function computeCuts(thresholds: readonly number[]): number[] {
  let cut = -Infinity;
  return thresholds.map((x) => (cut = Math.max(floorToFloat(clamp(x)), nextFloat(cut, 1))));
}

/** Returns a function whose result is at most `cuts[i]` exactly if its argument is at most `thresholds[i]`. NaN stays. */
export function createRounder(
  thresholds: readonly number[],
  cuts = computeCuts(thresholds),
): Rounder {
  const ends = Float64Array.from([...thresholds, Infinity]);
  const lows = Float32Array.from([-LARGEST_VALUE, ...cuts.map((cut) => nextFloat(cut, 1))]);
  const highs = Float32Array.from([...cuts, Math.max(LARGEST_VALUE, lows.at(-1)!)]);
  return (value) => {
    // A binary search without branches, which would be mispredicted.
    let at = 0;
    for (let count = ends.length, half; (half = count >> 1) > 0; count -= half)
      at += half & -Number(ends[at + half - 1]! < value);
    const rounded = Math.fround(value);
    return rounded < lows[at]! ? lows[at]! : rounded > highs[at]! ? highs[at]! : rounded;
  };
}

export const getThresholds = (feature: FeatureColumn) =>
  feature.kind === 'number' ? feature.thresholds : undefined;

export const hasThresholds = (schema: Schema | undefined): boolean =>
  schema?.features.some(getThresholds) === true;

const roundersBySchema = new WeakMap<Schema, (Rounder | undefined)[]>();

/** The rounders of a matrix by column, which also know the codes for missing values; undefined if no column has thresholds. */
export function getRounders(schema: Schema | undefined): (Rounder | undefined)[] | undefined {
  if (schema === undefined) return undefined;
  if (!roundersBySchema.has(schema)) {
    const rounders: Rounder[] = [];
    const codes = schema.missingValues?.map(Number);
    for (const feature of schema.features.filter(getThresholds)) {
      const round = createRounder(getThresholds(feature)!);
      rounders[feature.to] = codes ? (x) => (codes.includes(x) ? NaN : round(x)) : round;
    }
    roundersBySchema.set(schema, rounders);
  }
  const rounders = roundersBySchema.get(schema)!;
  return rounders.length > 0 ? rounders : undefined;
}
