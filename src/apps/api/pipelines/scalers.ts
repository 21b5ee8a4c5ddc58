// StandardScaler, MinMaxScaler and RobustScaler. They work in float64 on the calling thread.
import { configError } from '../../../base/errors.ts';
import { areEqualButForRounding, subtractWithoutNoise } from '../../../base/rounding-noise.ts';
import {
  interpolateQuantile,
  sortWeightedInSteps,
  type OrderStatistics,
} from '../../../base/weighted-quantile.ts';
import type { UnsupervisedEstimator } from '../estimators/estimator-types.ts';
import { definePlainEstimator } from '../estimators/plain-estimator.ts';
import { withFeatureRows, type FeatureRows } from '../inputs/dense-rows.ts';
import type { WeightOptions } from '../inputs/row-values.ts';
import type { AnyData } from '../inputs/rows.ts';
import type { OptionKeys } from '../options/resolve-options.ts';
import {
  ScalerModel,
  type ColumnMap,
  type ColumnStatistics,
  type ScalerState,
} from './scaler-model.ts';
import { cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';

/** Options of `StandardScaler`. */
export type StandardScalerOptions = {
  /** Subtracts the mean. Default: true. */
  readonly withMean?: boolean;
  /** Divides by the standard deviation. Default: true. */
  readonly withStd?: boolean;
};

/** Options of `MinMaxScaler`. */
export type MinMaxScalerOptions = {
  /** What the minimum and the maximum of a column become. Default: `[0, 1]`. */
  readonly featureRange?: readonly [min: number, max: number];
};

/** Options of `RobustScaler`. */
export type RobustScalerOptions = {
  /** Subtracts the median. Default: true. */
  readonly withCentering?: boolean;
  /** Divides by the range between two quantiles. Default: true. */
  readonly withScaling?: boolean;
  /** These quantiles, in percent. Default: `[25, 75]`. */
  readonly quantileRange?: readonly [low: number, high: number];
};

/** An estimator that scales each column of a dense matrix, or of a table of numbers. */
export interface Scaler<Params> extends UnsupervisedEstimator<Params, ScalerModel> {
  /** Fits the scaler, and returns the scaled rows. To keep the model, call `fit`. */
  fitTransform(X: AnyData, y?: unknown, options?: WeightOptions): Promise<number[][]>;
}

type Column = { readonly cells: Float64Array; readonly weights: Float64Array | undefined };

/** Skips missing values and rows of weight 0. */
function* readColumn(
  { values, width, weights: given }: FeatureRows,
  column: number,
): Steps<Column> {
  const [cells, weights] = [new Float64Array(values.length / width), given?.slice()];
  let count = 0;
  yield* forEachInSteps(cells.length, cellCost, (row) => {
    const value = values[row * width + column]!;
    if (Number.isNaN(value) || given?.[row] === 0) return;
    if (weights) weights[count] = given![row]!;
    cells[count++] = value;
  });
  return { cells: cells.subarray(0, count), weights: weights?.subarray(0, count) };
}

/** The statistics of all columns, without missing values and rows of weight 0. Each pass reads the rows in their order. */
function* describeColumns({ values, width, weights }: FeatureRows): Steps<ColumnStatistics[]> {
  const create = (initial: number) => new Float64Array(width).fill(initial);
  const [least, most, totals] = [create(Infinity), create(-Infinity), create(0)];
  const [sums, squares] = [create(0), create(0)];
  const forEachRow = (visit: (at: number, weight: number) => void) =>
    forEachInSteps(values.length / width, 2 * width, (row) => {
      if (weights?.[row] !== 0) visit(row * width, weights?.[row] ?? 1);
    });
  yield* forEachRow((at, weight) => {
    for (let j = 0; j < width; j++) {
      const x = values[at + j]!;
      if (Number.isNaN(x)) continue;
      if (x < least[j]!) least[j] = x;
      if (x > most[j]!) most[j] = x;
      totals[j]! += weight;
    }
  });
  yield* forEachRow((at, weight) => {
    for (let j = 0; j < width; j++) sums[j]! += weight * (values[at + j]! - least[j]!) || 0;
  });
  const means = least.map((min, j) => min + sums[j]! / totals[j]!);
  yield* forEachRow((at, weight) => {
    for (let j = 0; j < width; j++) squares[j]! += weight * (values[at + j]! - means[j]!) ** 2 || 0;
  });
  return Array.from(totals, (total, j) => {
    const [min, max] = total > 0 ? [least[j]!, most[j]!] : [0, 0];
    if (areEqualButForRounding(min, max)) return { mean: min, variance: 0, min, max };
    return { mean: means[j]!, variance: squares[j]! / total, min, max };
  });
}

/** Weights below 1 are scaled up, so that every row has a rank. */
function sortColumn({ cells, weights }: Column): Steps<OrderStatistics> {
  if (cells.length === 0) return sortWeightedInSteps([0]);
  const unit = weights?.reduce((least, weight) => Math.min(least, weight), 1) ?? 1;
  return sortWeightedInSteps(
    cells,
    weights?.map((weight) => weight / unit),
  );
}

const defineScaler = <Params extends object>(
  name: ScalerState['name'],
  keys: OptionKeys<Params>,
  createMap: (column: ColumnStatistics, params: Params, sorted?: OrderStatistics) => ColumnMap,
) =>
  definePlainEstimator<Scaler<Params>>({
    name,
    keys,
    transforms: true,
    fit: (params, args) =>
      withFeatureRows(name, args, function* (features) {
        const columns: ScalerState['columns'][number][] = [];
        for (const [j, statistics] of (yield* describeColumns(features)).entries()) {
          const sorted =
            name === 'RobustScaler' ? yield* sortColumn(yield* readColumn(features, j)) : undefined;
          columns.push({ ...statistics, ...createMap(statistics, params, sorted) });
        }
        return new ScalerModel({ name, params, names: features.names, columns });
      }),
  });

/**
 * Scales each column to mean 0 and variance 1. Use it in a pipeline before a model that depends on the scale of a
 * matrix's columns, such as a linear model or k-means. These standardize tables by themselves.
 *
 * Main options: `withMean`, `withStd`.
 *
 * Manual: Pipelines, in `perpetuum/docs/guide/pipelines.md`.
 * @example const model = await makePipeline(new StandardScaler(), new LogisticRegression()).fit(X, y);
 */
export const StandardScaler: new (
  options?: StandardScalerOptions,
) => Scaler<StandardScalerOptions> = defineScaler<StandardScalerOptions>(
  'StandardScaler',
  { withMean: 'boolean', withStd: 'boolean' },
  ({ mean, variance }, { withMean = true, withStd = true }) => {
    const unit = (withStd && Math.sqrt(variance)) || 1;
    return { origin: withMean ? mean : 0, unit, shift: 0, scale: unit };
  },
);

/**
 * Scales each column to a range, by default from 0 to 1. Use it when a model needs bounded or non-negative input.
 *
 * Main options: `featureRange`.
 *
 * Manual: Pipelines, in `perpetuum/docs/guide/pipelines.md`.
 * @example const scaled = await new MinMaxScaler().fitTransform(X);
 */
export const MinMaxScaler: new (options?: MinMaxScalerOptions) => Scaler<MinMaxScalerOptions> =
  defineScaler<MinMaxScalerOptions>(
    'MinMaxScaler',
    { featureRange: true },
    ({ min, max }, { featureRange: range = [0, 1] }) => {
      const unit = (subtractWithoutNoise(max, min) || 1) / (range?.[1] - range?.[0]);
      if (unit > 0 && unit < Infinity)
        return { origin: min, unit, shift: range[0], scale: 1 / unit };
      throw configError('featureRange must be [min, max], with min below max', range);
    },
  );

/**
 * Centers each column on its median, and divides it by its interquartile range. Use it in place of `StandardScaler` when
 * columns have outliers. A row of weight 2 counts as two rows.
 *
 * Main options: `quantileRange`, `withCentering`, `withScaling`.
 *
 * Manual: Pipelines, in `perpetuum/docs/guide/pipelines.md`.
 * @example const scaled = await new RobustScaler().fitTransform(X);
 */
export const RobustScaler: new (options?: RobustScalerOptions) => Scaler<RobustScalerOptions> =
  defineScaler<RobustScalerOptions>(
    'RobustScaler',
    { withCentering: 'boolean', withScaling: 'boolean', quantileRange: true },
    (_, { withCentering = true, withScaling = true, quantileRange: range = [25, 75] }, sorted) => {
      if (!(range?.[0] >= 0 && range[0] <= range[1] && range[1] <= 100))
        throw configError(
          'quantileRange must be [low, high], two percentages in ascending order',
          range,
        );

      const at = (percent: number) => interpolateQuantile(sorted!, percent / 100);
      const unit = (withScaling && subtractWithoutNoise(at(range[1]), at(range[0]))) || 1;
      return { origin: withCentering ? at(50) : 0, unit, shift: 0, scale: unit };
    },
  );
