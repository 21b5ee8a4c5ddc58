// A fitted model of several targets. It holds an ordinary model of each:
//
//     const model = await new RandomForestRegressor().fitTargets(flats, ['price', 'rent']);
//     await model.predict(others);          // [{ price: 310, rent: 12.4 }, …]
//     model.of('price').explain();
import type { Metrics } from '../../../models/core/options/options.ts';
import { splitTargets } from '../../../models/core/save/targets.ts';
import { configError } from '../../../base/errors.ts';
import {
  copyParams,
  getEstimator,
  registerEstimator,
  type EstimatorOf,
  type Hyperparameters,
} from './fitted-params.ts';
import { saveFitted, type Fitted, type FitSummary } from './fitted.ts';
import type { LabelList } from '../inputs/labels.ts';
import { isMatrix, type AnyRow, type Data } from '../inputs/rows.ts';
import type { Predictor } from './predictor.ts';
import type { RowChecks } from './strict.ts';
import { createTargetsPredictor } from './targets-predictor.ts';
import { awaitAllSettled } from '../../../base/lists.ts';
import type { InputData } from '../inputs/input-types.ts';
import type { AnyPredictOptions, WithNulls, PredictOptions } from '../options/predict-options.ts';
import { captureData } from '../inputs/capture-input.ts';
import { predictionOptions, type FitOptions } from '../estimators/estimator.ts';
import { type AbortOptions } from '../options/abort-options.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { mapInSteps, cellCost } from '../../../base/steps.ts';
import type { CheckedRow, FittedOn, Noted } from './row-types.ts';
import { declareCalls } from '../calls/declare-calls.ts';
import { metadataKeys } from '../inputs/roles.ts';

/** A model of one target, such as `ClassificationModel` and `RegressionModel`. */
export type TargetModel = {
  /** The prediction for every row. */
  predict(X: never, checks?: RowChecks): Promise<readonly unknown[]>;
  /** The prediction for one row. */
  predictOne(row: never, checks?: RowChecks): unknown;
  /** Evaluates the model on labelled rows. */
  score(X: never, y?: never, options?: AbortOptions): Promise<Metrics>;
};

/** A prediction for each target, by its name. */
export type PredictedTargets<Name extends string, Model> = Readonly<
  Record<Name, Model extends { readonly classes: readonly (infer L)[] } ? L : number>
>;

/** Makes the model of one target. */
type ModelFactory<Model> = (fitted: Fitted) => Model;

/**
 * A fitted multi-output model whose targets have names, as `fitTargets` returns it.
 *
 * Manual: The TypeScript guide, in `perpetuum/docs/guide/typescript-api.md`.
 */
export class TargetsModel<Name extends string = string, Model extends TargetModel = TargetModel> {
  /** Names of the targets. */
  readonly targets: readonly Name[];
  /** Results of the training: objective, metrics, convergence and notes. */
  readonly summary: FitSummary;
  readonly #fitted: Fitted;
  readonly #options: FitOptions;
  readonly #models: ReadonlyMap<Name, Model>;
  readonly #predictor: Predictor<unknown[]>;

  constructor(fitted: Fitted, open: ModelFactory<Model>, options: FitOptions = {}) {
    this.#options = predictionOptions(options);
    const models = splitTargets(fitted).map(({ name, trained }) => {
      return [name as Name, open({ ...fitted, ...trained })] as const;
    });
    this.targets = models.map(([name]) => name);
    this.summary = fitted.summary;
    this.#fitted = fitted;
    this.#models = new Map(models);
    this.#predictor = createTargetsPredictor(this, fitted, options, [...this.#models.values()]);
  }

  /** The model of one target, with its probabilities, reports and explanations. @throws ERR_CONFIG for another name */
  of(target: Name): Model {
    const model = this.#models.get(target);
    if (model !== undefined) return registerEstimator(model, getEstimator(this));
    throw configError(`target must be one of ${this.targets.join(', ')}`, target);
  }

  /** With `handleInvalid: 'null'`, a row that the model cannot read gets null. */
  predict<R extends AnyRow>(
    X: Data<R>,
    checks: WithNulls,
  ): Promise<(PredictedTargets<Name, Model> | null)[]>;
  /** The predictions for every row. @throws ERR_CONFIG when X lacks columns */
  predict<R extends AnyRow>(
    X: Data<R>,
    checks?: PredictOptions,
  ): Promise<PredictedTargets<Name, Model>[]>;
  async predict<R extends AnyRow>(
    X: Data<R>,
    checks: AnyPredictOptions = {},
  ): Promise<(PredictedTargets<Name, Model> | null)[]> {
    const predictions = await this.#predictor.predict(X, checks);
    const readRow = (row: number) =>
      predictions[row] &&
      Object.fromEntries(this.targets.map((name, t) => [name, predictions[row]![t]]));
    const rows = mapInSteps(predictions.length, 4 * cellCost * this.targets.length, readRow);
    return (await runCooperatively(rows, checks.signal)) as PredictedTargets<Name, Model>[];
  }

  /** The predictions for one row, computed synchronously in the caller's thread. */
  predictOne<R extends AnyRow, Columns = unknown>(
    this: Noted<FittedOn<Columns>>,
    row: CheckedRow<R, Columns> | ArrayLike<number>,
    checks?: RowChecks,
  ): PredictedTargets<Name, Model>;
  predictOne<R extends AnyRow>(
    row: R | ArrayLike<number>,
    checks: RowChecks = {},
  ): PredictedTargets<Name, Model> {
    // All models make the same strict check, whose time grows with the number of targets.
    const lenient = checks?.strict === true ? { ...checks, strict: false } : checks;
    const predictions = Array.from(this.#models, ([name, model], t) => [
      name,
      model.predictOne(row as never, t === 0 ? checks : lenient),
    ]);
    return Object.fromEntries(predictions) as PredictedTargets<Name, Model>;
  }

  /**
   * Evaluates each target. Its true values are a column of the rows, or the list under its name in `y`. As in the fit, a
   * table's row is skipped if any of its targets is missing.
   */
  async score<R extends AnyRow>(
    X: Data<R>,
    y?: Readonly<Record<Name, LabelList>>,
    options: AbortOptions = {},
  ): Promise<Readonly<Record<Name, Metrics>>> {
    const scores = await (isMatrix(X) || this.#fitted.facts.schema === undefined
      ? this.#scoreMatrix(captureData(X, this.#options), y, options)
      : this.#scoreTable({ X, ...(y && { targets: y }) }, options));
    return Object.fromEntries(scores) as Record<Name, Metrics>;
  }

  /** One job reads the table, since its rows hold all targets. @throws ERR_CONFIG if it lacks one */
  async #scoreTable(input: InputData, options: AbortOptions): Promise<[string, Metrics][]> {
    const { targets = [] } = await this.#predictor.evaluateInput(input, options);
    const scored = new Set(targets.map(({ name }) => name));
    const absent = this.targets.find((name) => !scored.has(name));
    if (absent === undefined) return targets.map(({ name, metrics }) => [name, metrics]);
    throw configError(
      'the rows must contain each target column, or y must have it',
      `no ${absent}`,
    );
  }

  /** Scores all targets concurrently, so that every model captures its labels at the time of the call. */
  #scoreMatrix(X: object, y: Readonly<Record<Name, LabelList>> | undefined, options: AbortOptions) {
    const pending = Array.from(this.#models, async ([name, model]) => {
      return [name, await model.score(X as never, y?.[name] as never, options)] as const;
    });
    return awaitAllSettled(pending);
  }

  /** The hyperparameters that the model was fitted with. A loaded model has those that were saved with it. */
  get params(): Hyperparameters {
    return getEstimator(this).params;
  }

  /** Returns the hyperparameters, as the class that fitted this model takes them. */
  getParams(): Hyperparameters {
    return copyParams(this);
  }

  /** Returns an unfitted estimator with the same hyperparameters, except for `changes`. */
  clone(changes?: Hyperparameters): EstimatorOf<Model> & {
    /** Fits a new model to several targets. Takes the same arguments as `fitTargets` of the estimator's class. */
    fitTargets(X: object, targets: object): Promise<TargetsModel<string, Model>>;
  } {
    return getEstimator(this).clone(changes) as never;
  }

  /** Saves the model in a directory, from which `load` and the command line read it. */
  save(directory: string | URL, options: AbortOptions = {}): Promise<void> {
    return saveFitted(directory, this.#fitted, options);
  }
}

declareCalls(TargetsModel, { score: metadataKeys, save: {}, predict: true });
