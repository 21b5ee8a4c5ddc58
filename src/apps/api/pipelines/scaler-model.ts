// A fitted scaler, and its saved form: a `pca` model whose components are the axes, so that any reader of saved models
// computes the same map in float32. The card's free-form `training` has the exact statistics, for `load`.
import { throwConfigError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { areEqualButForRounding } from '../../../base/rounding-noise.ts';
import { readFittedColumns } from '../inputs/dense-rows.ts';
import { registerFitted, saveFitted, type Fitted } from '../fitted/fitted.ts';
import { trivialSummary } from '../fitted/plain-models.ts';
import { computeFromRows } from '../inputs/row-list.ts';
import type { AnyData } from '../inputs/rows.ts';
import type { Data } from '../inputs/selection.ts';
import { type AbortOptions } from '../options/abort-options.ts';
import { runToCompletion, forEachInSteps, type Steps } from '../../../base/steps.ts';
import { declareNoOptions } from '../options/resolve-options.ts';
import {
  handleInvalidKeys,
  type HandleInvalid,
  type InvalidRowOptions,
} from '../options/handle-invalid.ts';
import type { WithNulls } from '../options/predict-options.ts';
import { declareCalls } from '../calls/declare-calls.ts';

export type ColumnStatistics = Readonly<Record<'mean' | 'variance' | 'min' | 'max', number>>;

/** A column becomes (x − origin) / unit + shift. `scale` is scikit-learn's attribute. */
export type ColumnMap = Readonly<Record<'origin' | 'unit' | 'shift' | 'scale', number>>;

export type ScalerState = {
  readonly name: 'StandardScaler' | 'MinMaxScaler' | 'RobustScaler';
  readonly params: object;
  /** Undefined for a matrix. */
  readonly names: readonly string[] | undefined;
  readonly columns: readonly (ColumnStatistics & ColumnMap)[];
};

/** Scaled values below this are 0 if they are only rounding errors: the next step of a pipeline would magnify them. */
const NEGLIGIBLE = 2 ** -20;

function scaleCell(x: number, { origin, unit, shift }: ColumnMap): number {
  const z = (x - origin) / unit;
  return Math.abs(z) < NEGLIGIBLE && areEqualButForRounding(x, origin) ? shift : z + shift;
}
const restoreCell = (z: number, { origin, unit, shift }: ColumnMap) => (z - shift) * unit + origin;

function toProjection(scaler: ScalerState): Fitted {
  const { columns } = scaler;
  const d = columns.length;
  const variances = columns.map(({ variance, unit }) => variance / unit ** 2);
  return {
    model: 'pca',
    facts: {
      classes: [],
      features: d,
      base: 0,
      scale: 1,
      storage: 'f32',
      columnNames: [],
      nComponents: d,
      variances,
    },
    // The d × d matrix is built only for saving.
    get tensors() {
      const axes = new Float32Array(d * d);
      for (let j = 0; j < d; j++) axes[j * d + j] = 1;
      return [
        { name: 'components', shape: [d, d], values: axes },
        {
          name: 'means',
          shape: [d],
          values: Float32Array.from(columns, ({ origin, unit, shift }) => origin - shift * unit),
        },
        { name: 'scales', shape: [d], values: Float32Array.from(columns, ({ unit }) => 1 / unit) },
      ];
    },
    options: {},
    summary: trivialSummary,
    training: { scaler },
  };
}

/**
 * A fitted `StandardScaler`, `MinMaxScaler` or `RobustScaler`. Missing values stay missing, as NaN.
 *
 * Manual: Pipelines, in `perpetuum/docs/guide/pipelines.md`.
 */
export class ScalerModel {
  /** The training mean of each column. */
  readonly mean: readonly number[];
  /** The population variance of each column. */
  readonly var: readonly number[];
  /** What is subtracted from each column: for `RobustScaler`, its median. */
  readonly center: readonly number[];
  /** What `StandardScaler` and `RobustScaler` divide each column by, or `MinMaxScaler` multiplies it by. */
  readonly scale: readonly number[];
  /** The training minimum of each column. */
  readonly dataMin: readonly number[];
  /** The training maximum of each column. */
  readonly dataMax: readonly number[];
  /** Names of the columns; `x0`, `x1`, … for a matrix. */
  readonly featureNamesIn: readonly string[];
  /** Number of columns. */
  readonly nFeaturesIn: number;
  readonly #state: ScalerState;
  readonly #fitted: Fitted;

  constructor(state: ScalerState) {
    const { columns, names } = state;
    this.mean = columns.map(({ mean }) => mean);
    this.var = columns.map(({ variance }) => variance);
    this.center = columns.map(({ origin }) => origin);
    this.scale = columns.map(({ scale }) => scale);
    this.dataMin = columns.map(({ min }) => min);
    this.dataMax = columns.map(({ max }) => max);
    this.featureNamesIn = names ?? columns.map((_, j) => `x${j}`);
    this.nFeaturesIn = columns.length;
    this.#state = state;
    this.#fitted = registerFitted(this, toProjection(state));
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  transform(X: AnyData, options: WithNulls<AbortOptions>): Promise<(number[] | null)[]>;
  /** Scales the rows. @throws ERR_CONFIG unless they have the columns of the training data */
  transform(X: AnyData, options?: AbortOptions): Promise<number[][]>;
  transform(
    X: AnyData,
    { signal, handleInvalid = 'error' }: AbortOptions & InvalidRowOptions = {},
  ): Promise<(number[] | null)[]> {
    return computeFromRows(X, signal, (rows) => this.#mapCells(rows, scaleCell, handleInvalid));
  }

  /** Names for the columns of `transform`: those of the input. */
  getFeatureNamesOut(): string[] {
    return [...this.featureNamesIn];
  }

  /** Scales one row synchronously. */
  transformOne(row: object): number[] {
    return runToCompletion(this.#mapCells([row] as Data, scaleCell))[0]!;
  }

  /** Returns scaled rows to their original units. */
  inverseTransform(X: AnyData, options: AbortOptions = {}): Promise<number[][]> {
    return computeFromRows(X, options?.signal, (rows) =>
      this.#mapCells(rows, restoreCell),
    ) as Promise<number[][]>;
  }

  *#mapCells(
    data: Data,
    map: typeof scaleCell,
    handleInvalid?: HandleInvalid,
  ): Steps<(number[] | null)[]> {
    const { name, names, columns } = this.#state;
    const rows = yield* readFittedColumns(
      name,
      data,
      { names, width: columns.length },
      handleInvalid,
    );
    yield* forEachInSteps(rows.length, 4 * columns.length, (row) => {
      const cells = rows[row] ?? [];
      for (let j = 0; j < cells.length; j++) cells[j] = map(cells[j]!, columns[j]!);
    });
    return rows;
  }

  /** Saves the scaler in a directory, from which `load` reads it. @throws ERR_CONFIG for more than 4,096 columns */
  async save(directory: string | URL, options: AbortOptions = {}): Promise<void> {
    if (this.nFeaturesIn > limits.savedScalerColumns) {
      const rule = `a saved scaler may have at most ${limits.savedScalerColumns} columns, got ${this.nFeaturesIn}`;
      throwConfigError(`${rule}\nremove the scaler, and pass standardize: true to the estimator`);
    }
    await saveFitted(directory, this.#fitted, { ...options });
  }
}

declareCalls(ScalerModel, { transform: handleInvalidKeys, inverseTransform: {}, save: {} });
declareNoOptions(ScalerModel, ['transformOne']);
