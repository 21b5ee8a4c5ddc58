// StandardScaler and MinMaxScaler. They work in float64 on the calling thread.
import { withCallerStack } from '../caller-stack.ts';
import { configError } from '../../../base/errors.ts';
import { maxBy, minBy, sumBy, upTo } from '../../../base/lists.ts';
import { listColumnNames, readDenseRows } from '../inputs/dense-rows.ts';
import { estimatorInfos, snapshotEstimator } from '../estimators/estimator-info.ts';
import type { UnsupervisedEstimator } from '../estimators/estimator-types.ts';
import { fitAndApply } from '../estimators/fit-and-apply.ts';
import { resolveWeightOptions } from '../estimators/fit-roles.ts';
import { registerEstimator } from '../fitted/fitted-params.ts';
import type { Fitted } from '../fitted/fitted.ts';
import { checkShape, type Numbers } from '../inputs/matrix.ts';
import { rejectUnknownOptions, type OptionKeys } from '../options/resolve-options.ts';
import { withRowList } from '../inputs/row-list.ts';
import type { WeightOptions } from '../inputs/row-values.ts';
import type { AnyData, AnyRow } from '../inputs/rows.ts';
import {
  ScalerModel,
  type ColumnMap,
  type ColumnStatistics,
  type ScalerState,
} from './scaler-model.ts';
import { readRowValues } from '../inputs/selection.ts';
import { unfittedPrototype } from '../estimators/unfitted.ts';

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

/** An estimator that scales each column of a dense matrix, or of a table of numbers. */
export interface Scaler<Params> extends UnsupervisedEstimator<Params, ScalerModel> {
  /** Fits the scaler, and returns the scaled rows. To keep the model, call `fit`. */
  fitTransform(X: AnyData, y?: unknown, options?: WeightOptions): Promise<number[][]>;
}

/** Skips missing values and rows of weight 0. */
function describeColumn(
  cells: readonly number[],
  weights: Float64Array | undefined,
): ColumnStatistics {
  const weight = (row: number) => weights?.[row] ?? 1;
  const rows = upTo(cells.length).filter((row) => !Number.isNaN(cells[row]) && weight(row) > 0);
  if (rows.length === 0) return { mean: 0, variance: 0, min: 0, max: 0 };
  const average = (term: (x: number) => number) =>
    sumBy(rows, (row) => weight(row) * term(cells[row]!)) / sumBy(rows, weight);
  const min = minBy(rows, (row) => cells[row]!);
  // Relative to the minimum, a constant column has exactly its mean, and no variance.
  const mean = min + average((x) => x - min);
  return {
    mean,
    variance: average((x) => (x - mean) ** 2),
    min,
    max: maxBy(rows, (row) => cells[row]!),
  };
}

const describeColumns = (rows: readonly number[][], weights: Float64Array | undefined) =>
  rows[0]!.map((_, j) =>
    describeColumn(
      rows.map((row) => row[j]!),
      weights,
    ),
  );

function defineScaler<Params extends object>(
  name: ScalerState['name'],
  keys: OptionKeys<Params>,
  createMap: (column: ColumnStatistics, params: Params) => ColumnMap,
): new (options?: Params) => Scaler<Params> {
  class Estimator {
    params: Params;

    constructor(options = {} as Params) {
      // Cross-validations set these in every step of a pipeline.
      const { threads: _threads, signal: _signal, ...params } = options as Record<string, unknown>;
      rejectUnknownOptions(name, params, keys);
      this.params = params as Params;
      estimatorInfos.set(this, {
        prefixes: [''],
        columns: {},
        positiveOption: undefined,
        findOption: () => undefined,
        snapshot: () => (this.constructor === Estimator ? this.clone() : this),
      });
    }

    clone(changes?: Params): this {
      return new Estimator({ ...this.params, ...changes }) as this;
    }

    setParams(changes: Params): this {
      this.params = this.clone(changes).params;
      return this;
    }

    getParams(): Params {
      return { ...this.params };
    }

    fit(X: AnyData, y?: unknown, options?: WeightOptions): Promise<ScalerModel> {
      const { params } = this;
      const fitRows = (data: Numbers | readonly AnyRow[]) => {
        const { sampleWeight } = {
          ...resolveWeightOptions('fit', options ?? (y as WeightOptions | undefined)),
        };
        const { weights } = readRowValues(data, { sampleWeight });
        const names = listColumnNames(data)?.filter(
          (column) => column !== sampleWeight && column !== y,
        );
        const rows = readDenseRows(name, data, names);
        checkShape(rows);
        const columns = describeColumns(rows, weights).map((each) => ({
          ...each,
          ...createMap(each, params),
        }));
        return registerEstimator(
          new ScalerModel({ name, params, names, columns }),
          new Estimator(params),
        );
      };
      return withCallerStack(() => withRowList(X, undefined, fitRows));
    }

    fitTransform(X: AnyData, y: never, options: never): Promise<number[][]> {
      const fit = this.fit.bind(snapshotEstimator(this));
      return fitAndApply(fit, 'transform', {})(X, y, options) as Promise<number[][]>;
    }
  }
  Object.setPrototypeOf(Estimator.prototype, unfittedPrototype);
  return Object.defineProperty(Estimator, 'name', { value: name }) as never;
}

/**
 * Scales each column to mean 0 and variance 1.
 * @example const model = await makePipeline(new StandardScaler(), new LogisticRegression()).fit(X, y);
 */
export const StandardScaler: new (
  options?: StandardScalerOptions,
) => Scaler<StandardScalerOptions> = defineScaler<StandardScalerOptions>(
  'StandardScaler',
  { withMean: true, withStd: true },
  ({ mean, variance }, { withMean = true, withStd = true }) => {
    const unit = (withStd && Math.sqrt(variance)) || 1;
    return { origin: withMean ? mean : 0, unit, shift: 0, scale: unit };
  },
);

/**
 * Scales each column to a range, by default from 0 to 1.
 * @example const scaled = await new MinMaxScaler().fitTransform(X);
 */
export const MinMaxScaler: new (options?: MinMaxScalerOptions) => Scaler<MinMaxScalerOptions> =
  defineScaler<MinMaxScalerOptions>(
    'MinMaxScaler',
    { featureRange: true },
    ({ min, max }, { featureRange: range = [0, 1] }) => {
      const unit = (max - min || 1) / (range?.[1] - range?.[0]);
      if (unit > 0 && unit < Infinity)
        return { origin: min, unit, shift: range[0], scale: 1 / unit };
      throw configError('featureRange must be [min, max], with min below max', range);
    },
  );

/** The scaler that a saved model holds; undefined for other models. @throws ERR_CONFIG if `type` is another class */
export function openScaler({ training }: Fitted, type?: unknown): ScalerModel | undefined {
  const state = training['scaler'] as ScalerState | undefined;
  if (state === undefined) return undefined;
  const Type = { StandardScaler, MinMaxScaler }[state.name];
  if ((type ?? Type) === Type)
    return registerEstimator(new ScalerModel(state), new Type(state.params));
  throw configError(`this model needs load(…, ${state.name})`, 'another class');
}
