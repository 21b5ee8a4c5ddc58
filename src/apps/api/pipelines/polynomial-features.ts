// PolynomialFeatures: the products of a row's numbers, in scikit-learn's order. It works in float64 on the calling thread.
// oxlint-disable typescript/no-unsafe-declaration-merging -- addFittedMembers adds the merged members
import { configError, SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { upTo } from '../../../base/lists.ts';
import type { UnsupervisedEstimator } from '../estimators/estimator-types.ts';
import { resolveMetadata } from '../estimators/fit-roles.ts';
import { definePlainEstimator } from '../estimators/plain-estimator.ts';
import { addFittedMembers, type FittedModel } from '../fitted/fitted-model.ts';
import { registerFitted } from '../fitted/fitted.ts';
import { toPlainFitted } from '../fitted/plain-models.ts';
import { readFittedColumns, withFeatureRows } from '../inputs/dense-rows.ts';
import { checkSparseRow } from '../inputs/matrix-copy.ts';
import {
  checkColumns,
  checkShape,
  countMatrixRows,
  isSparse,
  type SparseMatrix,
} from '../inputs/matrix.ts';
import { withRowList, computeFromRows } from '../inputs/row-list.ts';
import type { WeightOptions } from '../inputs/row-values.ts';
import { isMatrix, type AnyData } from '../inputs/rows.ts';
import type { Data } from '../inputs/selection.ts';
import { checkSignal, type AbortOptions } from '../options/abort-options.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import {
  runToCompletion,
  mapInSteps,
  cellCost,
  forEachInSteps,
  toSteps,
  type Steps,
} from '../../../base/steps.ts';
import { captureData } from '../inputs/capture-input.ts';
import { declareNoOptions, dropLabels } from '../options/resolve-options.ts';
import { handleInvalidKeys, type InvalidRowOptions } from '../options/handle-invalid.ts';
import type { WithNulls } from '../options/predict-options.ts';
import { declareCalls } from '../calls/declare-calls.ts';

/** Options of `PolynomialFeatures`. */
export type PolynomialFeaturesOptions = {
  /** The highest degree, or the lowest and the highest. Default: 2. */
  readonly degree?: number | readonly [min: number, max: number];
  /** Leaves out the powers of a column, such as x0^2. Default: false. */
  readonly interactionOnly?: boolean;
  /** Begins with a column of ones. Default: true. */
  readonly includeBias?: boolean;
};

export type PolynomialState = {
  readonly params: PolynomialFeaturesOptions;
  /** Undefined for a matrix. */
  readonly names: readonly string[] | undefined;
  readonly width: number;
};

const name = 'PolynomialFeatures';
/** Most products of a row, and of one call. They are lists on the JavaScript heap. */
const { polynomialTermsMax: maxTerms, generatedCellsMax: maxCells } = limits;

/** The columns whose product each output is. @throws ERR_CONFIG, ERR_LIMIT */
export function listTerms({ params, width }: PolynomialState): readonly (readonly number[])[] {
  const { degree = 2, interactionOnly = false, includeBias = true } = params;
  const [min, max] = (Array.isArray(degree) ? degree : [0, degree]) as [number, number];
  if (!(Number.isInteger(min) && Number.isInteger(max) && min >= 0 && min <= max && max <= 100))
    throw configError('degree must be an integer from 0 to 100, or [min, max]', degree);
  let terms: number[][] = includeBias ? [[]] : [];
  for (let [power, previous] = [1, [[]] as number[][]]; power <= max; power++) {
    const products: number[][] = [];
    for (const term of previous) {
      const first = term.length === 0 ? 0 : term.at(-1)! + Number(interactionOnly);
      if (terms.length + products.length + width - first > maxTerms)
        throw new SystemError(
          'ERR_LIMIT',
          `${name} makes at most ${maxTerms} columns: lower degree, or use FMRegressor`,
        );
      for (let j = first; j < width; j++) products.push([...term, j]);
    }
    if (power >= min) terms = terms.concat(products);
    previous = products;
  }
  return terms;
}

const isSparseInput = (X: unknown): X is SparseMatrix => isMatrix(X) && isSparse(X);

/** @throws ERR_LIMIT */
function checkCellCount(cells: number): void {
  if (cells <= maxCells) return;
  const rule = `${name} makes at most ${maxCells} numbers at a time, got ${cells}`;
  throw new SystemError('ERR_LIMIT', `${rule}: lower degree, or pass fewer rows`);
}

/** Multiplies only the stored entries of each row. `outputs`: the column of each term, by its joined inputs. */
function* expandSparse(
  X: SparseMatrix,
  state: PolynomialState,
  outputs: ReadonlyMap<string, number>,
): Steps<SparseMatrix> {
  const rows = countMatrixRows(X);
  if (rows !== 0) checkShape(X);
  checkColumns(X, state.width);
  const termsByWidth: ReturnType<typeof listTerms>[] = [];
  const rowStart = new Int32Array(rows + 1);
  const termsByRow = yield* mapInSteps(
    rows,
    cellCost * (1 + X.index.length / (rows || 1)),
    (row) => {
      checkSparseRow(X, row, true);
      const width = X.rowStart[row + 1]! - X.rowStart[row]!;
      const terms = (termsByWidth[width] ??= listTerms({ ...state, width }));
      checkCellCount((rowStart[row + 1] = rowStart[row]! + terms.length));
      return terms;
    },
  );
  const [index, value] = [new Int32Array(rowStart[rows]!), new Float64Array(rowStart[rows]!)];
  yield* forEachInSteps(rows, 4 * cellCost * (1 + index.length / (rows || 1)), (row) => {
    const [terms, from, to] = [termsByRow[row]!, X.rowStart[row]!, rowStart[row]!];
    terms.forEach((term, t) => {
      index[to + t] = outputs.get(term.map((i) => X.index[from + i]).join())!;
      value[to + t] = term.reduce((product, i) => product * X.value[from + i]!, 1);
    });
  });
  return { columns: outputs.size, rowStart, index, value };
}

/**
 * A fitted `PolynomialFeatures`. A product with a missing value is missing, as NaN.
 *
 * Manual: Pipelines, in `perpetuum/docs/guide/pipelines.md`.
 */
export class PolynomialFeaturesModel {
  readonly #state: PolynomialState;
  readonly #terms: readonly (readonly number[])[];
  #outputs: ReadonlyMap<string, number> | undefined;

  constructor(state: PolynomialState) {
    registerFitted(this, toPlainFitted('polynomial-features', state));
    this.#state = state;
    this.#terms = listTerms(state);
    if (this.#terms.length === 0)
      throw configError(
        `${name} must make at least one column: raise degree, or set includeBias`,
        state.params.degree,
      );
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  transform(X: AnyData, options: WithNulls<AbortOptions>): Promise<(number[] | null)[]>;
  /** A sparse matrix stays sparse. */
  transform(X: SparseMatrix, options?: AbortOptions): Promise<SparseMatrix>;
  /** The products of every row. @throws ERR_CONFIG unless the rows have the columns of the training data */
  transform(X: AnyData, options?: AbortOptions): Promise<number[][]>;
  async transform(
    X: AnyData,
    { signal, handleInvalid = 'error' }: AbortOptions & InvalidRowOptions = {},
  ): Promise<(number[] | null)[] | SparseMatrix> {
    checkSignal(signal, X);
    // Few rows can have many products, so only the reading depends on their number.
    if (!isSparseInput(X)) {
      const rows = await computeFromRows(X, signal, (data) =>
        readFittedColumns(name, data, this.#state, handleInvalid),
      );
      return runCooperatively(this.#expand(rows), signal);
    }
    this.#outputs ??= new Map(this.#terms.map((term, column) => [term.join(), column]));
    return runCooperatively(expandSparse(captureData(X), this.#state, this.#outputs), signal);
  }

  /** The products of one row, computed synchronously. */
  transformOne(row: object): number[] {
    const rows = runToCompletion(readFittedColumns(name, [row] as Data, this.#state));
    return runToCompletion(this.#expand(rows))[0]!;
  }

  #expand(rows: readonly (number[] | null)[]): Steps<(number[] | null)[]> {
    const terms = this.#terms;
    checkCellCount(rows.length * terms.length);
    return mapInSteps(rows.length, cellCost * terms.length, (i) => {
      const row = rows[i] ?? null;
      return row && terms.map((term) => term.reduce((product, j) => product * row[j]!, 1));
    });
  }

  /** Names of the columns; `x0`, `x1`, … for a matrix. */
  get featureNamesIn(): readonly string[] {
    return this.#state.names ?? upTo(this.#state.width).map((j) => `x${j}`);
  }

  /** For each output, the exponent of each input. */
  get powers(): number[][] {
    const columns = upTo(this.#state.width);
    return this.#terms.map((term) => columns.map((j) => term.filter((i) => i === j).length));
  }

  /** Number of columns of `transform`. */
  get nOutputFeatures(): number {
    return this.#terms.length;
  }

  /** Names for the columns of `transform`, such as `1`, `x0`, `x0^2` and `x0 x1`. */
  getFeatureNamesOut(names: readonly string[] = this.featureNamesIn): string[] {
    if (names.length !== this.#state.width)
      throw configError(`getFeatureNamesOut needs ${this.#state.width} names`, names.length);
    return this.#terms.map((term) => {
      const format = (j: number) => {
        const power = term.lastIndexOf(j) - term.indexOf(j) + 1;
        return power > 1 ? `${names[j]}^${power}` : names[j];
      };
      return [...new Set(term)].map(format).join(' ') || '1';
    });
  }
}

declareCalls(PolynomialFeaturesModel, { transform: handleInvalidKeys });
declareNoOptions(PolynomialFeaturesModel, ['transformOne']);

export interface PolynomialFeaturesModel extends FittedModel {}
addFittedMembers(PolynomialFeaturesModel);

export interface PolynomialFeatures extends UnsupervisedEstimator<
  PolynomialFeaturesOptions,
  PolynomialFeaturesModel
> {
  /** A sparse matrix stays sparse. */
  fitTransform(X: SparseMatrix, y?: unknown, options?: WeightOptions): Promise<SparseMatrix>;
  /** Fits a model, and returns the products of the rows. To keep the model, call `fit`. */
  fitTransform(X: AnyData, y?: unknown, options?: WeightOptions): Promise<number[][]>;
}

/**
 * Adds the powers and products of the columns of a dense or sparse matrix, or of a table of numbers. Use it in a
 * pipeline, so that a linear model can fit curves and interactions.
 *
 * Main options: `degree`, `interactionOnly`, `includeBias`.
 *
 * Manual: Pipelines, in `perpetuum/docs/guide/pipelines.md`.
 * @example const model = await makePipeline(new PolynomialFeatures({ degree: 2 }), new Ridge()).fit(X, y);
 */
export const PolynomialFeatures = definePlainEstimator<PolynomialFeatures>({
  name,
  keys: { degree: true, interactionOnly: 'boolean', includeBias: 'boolean' },
  transforms: true,
  fit: (params, { X, y, call, signal }) =>
    withRowList(X, signal, (data) => {
      if (isSparseInput(data)) {
        checkShape(data);
        resolveMetadata(call ?? dropLabels(y));
        return new PolynomialFeaturesModel({ params, names: undefined, width: data.columns });
      }
      return withFeatureRows(name, { X: data, y, call, signal }, ({ width, names }) =>
        toSteps(new PolynomialFeaturesModel({ params, names, width })),
      );
    }),
});
