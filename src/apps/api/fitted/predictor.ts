// The shared core of the fitted models that take rows. Large batches are predicted on worker threads. A few rows, as in a
// service's request, are predicted in the caller's thread.
import { importSpillRules } from '../../../jobs/read/input.ts';
import { allModels } from '../../../models/anywhere/all-models.ts';
import { isNumberArray, type Row } from '../../../models/anywhere/cells.ts';
import {
  openModel,
  type PredictionInterval,
  type RowModel,
} from '../../../models/anywhere/row-model.ts';
import { createEncoder, hasNamedFeatures } from '../../../models/anywhere/samples.ts';
import { createPointModels } from '../../../models/anywhere/point-models.ts';
import { scanDensePoints } from '#node/models/core/predict/scan-points';
import { storeDenseRow } from '../../../models/explain/sample.ts';
import { assert } from '../../../base/assert.ts';
import { concatLists, formatTruncatedList, sumBy } from '../../../base/lists.ts';
import { configError, SystemError } from '../../../base/errors.ts';
import type { Labelling, Samples, ColumnOffset } from '../../../engine/dataset/dataset.ts';
import { predictsDates, type Schema } from '../../../engine/dataset/schema.ts';
import {
  evaluateModel,
  predictRows,
  type Evaluation,
} from '../../../models/core/evaluate/evaluate.ts';
import type {
  Model,
  Session,
  TrainedModel,
  ColumnFacts,
  AnyFacts,
} from '../../../models/core/model.ts';
import { restoreUnits, type Predictions } from '../../../models/core/predict/predictions.ts';
import { computeShapValues, explainModel } from '../../../models/explain/explain.ts';
import type { ShapValues } from '../../../models/explain/shap-values.ts';
import { predictionOptions, type FitOptions } from '../estimators/estimator.ts';
import {
  createExplainRequest,
  explainOptionKeys,
  guardExplainFiles,
  type ExplainOptions,
  type ShapOptions,
} from './explain-request.ts';
import {
  addRowReaders,
  readFloatTensor,
  registerFitted,
  withModelOnHost,
  copyModelToHost,
  saveFitted,
  type Fitted,
} from './fitted.ts';
import { withInputOnHost } from '../inputs/input-cache.ts';
import type { InputData, InputOptions } from '../inputs/input-data.ts';
import {
  isImageFile,
  withImageOnHost,
  type Answer,
  type ImageFile,
  type OneRow,
} from './single-image.ts';
import { countMatrixRows, type Numbers } from '../inputs/matrix.ts';
import { createBatchEncoder, isSmallBatch } from './small-batch.ts';
import { isMatrix } from '../inputs/rows.ts';
import { iterateParts } from '../../../engine/dataset/rows/parts.ts';
import { createRowCheck, type RowChecks } from './strict.ts';
import { extractPreprocessing } from '../../../data/preprocessing.ts';
import { listOffsets, restoreIntercept } from '../../../data/offsets/saved.ts';
import type { MarginOptions, MetadataOptions } from '../inputs/row-values.ts';
import { marginKeys } from '../inputs/roles.ts';
import { findOffsets } from '../inputs/base-margins.ts';
import { loadBaseMargins } from '../../../models/core/prepare/base-margin.ts';
import { withScoringValues } from '../inputs/row-list.ts';
import { dropRowIndex, resolveOptions } from '../options/resolve-options.ts';
import {
  predictOptionKeys,
  type AnyPredictOptions,
  type PredictOneOptions,
  type PredictOptions,
} from '../options/predict-options.ts';
import { reportInvalid } from '../options/handle-invalid.ts';
import { limits } from '../../../base/limits.ts';
import { checkResultSize } from './result-size.ts';
import { isLinear } from './attributes.ts';
import { sampleRows, type SampleRow } from '../../../engine/dataset/rows/samples.ts';
import type { Explanation } from '../../../models/explain/explanation.ts';
import { addSignal, type AbortOptions } from '../options/abort-options.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { mapInSteps, cellCost, STEP_NUMBERS, type Steps } from '../../../base/steps.ts';
import type { BaseMargin } from '../../../models/core/model/facts.ts';
import { viewRecord } from '../../../models/core/solver/buffers.ts';

/** Copies predictions of all rows out of the host's memory. */
type PredictionReader<T> = (predictions: Predictions) => T[] | Steps<T[]>;

const finishReading = <T>(rows: T[] | Steps<T[]>, { signal }: Session) =>
  Array.isArray(rows) ? rows : runCooperatively(rows, signal);

type Command = 'predict' | 'evaluate';

type PredictorSpec<P> = {
  readonly labels: Labelling;
  readonly read: PredictionReader<P>;
  /** The options of a prediction, if the model has more than the common ones. */
  readonly optionKeys?: typeof predictOptionKeys;
};

const rowModels = { ...allModels, ...createPointModels(scanDensePoints) };

/** Remedy in the error of a model that was trained without `interval`. */
export const missingIntervalRule = 'the model must be trained with the interval option, such as 90';

/** Makes a model of dates predict days since 1970 instead of text, so that `predictOne` matches `predict`. */
export function dropDateLabel(fitted: Fitted): Fitted {
  if (!predictsDates(fitted.facts)) return fitted;
  const schema: Schema = { ...fitted.facts.schema!, label: null };
  return { ...fitted, facts: { ...fitted.facts, schema } };
}

type RowFunction<T> = (row: SampleRow, margins: Float64Array | undefined) => T;

export class Predictor<P> {
  readonly fitted: Fitted<ColumnFacts & AnyFacts>;
  /** The options of the fit that also apply to predictions. */
  readonly options: FitOptions;
  /** The single-row model, its encoders and an index of the columns. All are created on first use. */
  #rowModel: RowModel | undefined;
  #encode: ReturnType<typeof createEncoder> | undefined;
  #encodeBatch: ReturnType<typeof createBatchEncoder> | undefined;
  #indices: ReadonlyMap<string, number> | undefined;
  readonly #spec: PredictorSpec<P>;
  readonly #model: Model<Samples>;

  /** `owner`: the caller's model object, from which a later fit may continue. */
  constructor(owner: object, fitted: Fitted, options: FitOptions, spec: PredictorSpec<P>) {
    assert(fitted.code !== undefined, 'a fitted model of rows is one of the library');
    this.fitted = registerFitted(owner, fitted) as Fitted<ColumnFacts>;
    this.#spec = spec;
    this.options = predictionOptions(options);
    this.#model = fitted.code as Model<Samples>;
  }

  /** Names of the columns that weights are for: `age`, `city=Paris`. Empty if trained on rows of numbers. */
  get columns(): readonly string[] {
    return this.fitted.facts.columnNames;
  }

  /** Index of a name in `columns`. @throws ERR_CONFIG for an unknown column */
  findColumn(column: string): number {
    const indices = (this.#indices ??= new Map(
      this.columns.map((name, i) => [name, i] as const).reverse(),
    ));
    // Columns of Extended JSON were once named after their wrappers: `size.$numberInt`.
    const index = indices.get(column) ?? indices.get(String(column).replaceAll(/\.\$\w+/g, ''));
    if (index !== undefined) return index;
    throw configError(`column must be one of ${formatTruncatedList(this.columns, 20)}`, column);
  }

  /** Weights of the columns; empty for models that are not linear. */
  get weights(): Float32Array {
    return isLinear(this.fitted) ? this.findFloatTensor('weights') : new Float32Array(0);
  }

  /** What the training subtracted from the columns that are far from zero. */
  get offsets(): readonly ColumnOffset[] {
    return listOffsets(this.fitted.facts);
  }

  /** Converts the stored intercept of one of `outputs` outputs to the intercept for the columns as given. */
  restoreIntercept(stored: number, output = 0, outputs = 1): number {
    const { weights } = this;
    if (weights.length === 0) return stored;
    return restoreIntercept(stored, this.offsets, (column) => weights[column * outputs + output]!);
  }

  /** The model's float tensor of this name, or an empty array. */
  findFloatTensor(name: string): Float32Array {
    return readFloatTensor(this.fitted, name) ?? new Float32Array(0);
  }

  /** @throws ERR_CONFIG when X lacks columns. */
  predict(X: InputData['X'], checks: AnyPredictOptions = {}): Promise<P[]> {
    return this.predictWith(X, { probabilities: false, checks }, this.#spec.read);
  }

  predictWith<T>(
    X: InputData['X'],
    {
      probabilities,
      checks,
    }: { readonly probabilities: boolean; readonly checks: AnyPredictOptions },
    read: PredictionReader<T>,
  ): Promise<T[]> {
    return this.mapParts(X, checks, async (session, trained, part) =>
      finishReading(
        read(await predictRows(session, this.#model, trained, part, { probabilities })),
        session,
      ),
    );
  }

  /** Applies `compute` to every encoded row, in the caller's thread. It needs no base margins. */
  mapRows<T>(
    X: InputData['X'],
    checks: AnyPredictOptions,
    compute: (row: SampleRow) => T,
  ): Promise<T[]> {
    return this.#mapRows(X, checks, compute, undefined);
  }

  /** Like `mapRows`, for raw scores: `compute` also gets the row's base margins, if the model has any. */
  mapRowsWithMargins<T>(
    X: InputData['X'],
    checks: AnyPredictOptions,
    compute: RowFunction<T>,
  ): Promise<T[]> {
    const { baseMargin = checks?.exposure ? {} : undefined } = this.fitted.facts;
    return this.#mapRows(X, checks, compute, baseMargin);
  }

  #mapRows<T>(
    X: InputData['X'],
    checks: AnyPredictOptions,
    compute: RowFunction<T>,
    baseMargin: BaseMargin | undefined,
  ): Promise<T[]> {
    return this.mapParts(X, checks, async ({ host, signal }, _, part) => {
      const margins = baseMargin && (await loadBaseMargins(host.arena, part, baseMargin));
      const rows = sampleRows(host.arena, part, { first: 0, last: part.rows })[Symbol.iterator]();
      // A row may visit every parameter of the model.
      const width =
        cellCost +
        Math.min(
          STEP_NUMBERS / 16,
          sumBy(this.fitted.tensors, ({ values }) => values.length),
        );
      return runCooperatively(
        mapInSteps(part.rows, width, (i) =>
          compute(
            rows.next().value as SampleRow,
            margins && viewRecord(margins, i, baseMargin.width ?? 1),
          ),
        ),
        signal,
      );
    });
  }

  /** Calls `compute` on a host for each part of the rows, and joins the results. With `handleInvalid: 'null'`, some may be null. */
  async mapParts<T>(
    X: InputData['X'],
    checks: AnyPredictOptions,
    compute: (session: Session, trained: TrainedModel, part: Samples) => Promise<T[]>,
  ): Promise<T[]> {
    this.#checkOptions(checks);
    const handleInvalid = checks.handleInvalid ?? 'error';
    const inputOptions = {
      handleInvalid,
      copy: checks.copy,
      signal: checks.signal,
      check: createRowCheck(this.fitted, checks),
      ifEmpty: [],
      command: 'predict' as const,
    };
    const predictParts = async (session: Session, trained: TrainedModel, data: Samples) => {
      const { invalidRows } = data;
      if (invalidRows) reportInvalid(invalidRows, data.rows, handleInvalid);
      const parts: T[][] = [];
      // Parts bound the memory of the predictions, the time for copying them, and the rows that are read from disk.
      for (const [, part] of iterateParts(session.host, data, undefined, limits.firstPartRows)) {
        if (parts.length === 1) checkResultSize(parts[0]![0], data.rows);
        parts.push(await compute(session, trained, part));
      }
      const results = parts.length === 1 ? parts[0]! : concatLists(parts);
      for (const row of invalidRows?.rows ?? []) results[row] = null as T;
      return results;
    };
    return this.#withInput(
      { X, values: findOffsets(X, this.fitted, checks) },
      inputOptions,
      predictParts,
    );
  }

  /** The prediction for a row, or a promise of it for an image file. */
  predictOne<R extends OneRow>(row: R, checks: PredictOneOptions): Answer<R, P> {
    const prediction = isImageFile(row, this.fitted)
      ? this.#predictImage(row, checks)
      : this.prepareRowModel(row, checks).predict(row, checks);
    return prediction as Answer<R, P>;
  }

  #predictImage(file: ImageFile, { signal }: RowChecks & AbortOptions): Promise<P | undefined> {
    const { labels, read } = this.#spec;
    const call = { fitted: this.fitted, options: addSignal(this.options, signal) };
    return withImageOnHost(call, file, labels, async (session, trained, data) => {
      const options = { probabilities: false };
      const [first] = await finishReading(
        read(await predictRows(session, this.#model, trained, data, options)),
        session,
      );
      return first;
    });
  }

  /** Applies `checks` to the row, and returns the model that predicts single rows in the caller's thread. */
  prepareRowModel(row: object, checks: RowChecks): RowModel {
    this.#checkRow(row, checks);
    return (this.#rowModel ??= openModel(addRowReaders(dropDateLabel(this.fitted)), rowModels));
  }

  /** Applies `checks` to the row, and returns the numbers that the model reads. */
  encodeRow(row: object, checks: RowChecks): ArrayLike<number> {
    this.#checkRow(row, checks);
    return (this.#encode ??= createEncoder(this.fitted.facts))(row);
  }

  #checkRow(row: object, checks: RowChecks): void {
    this.#checkOptions(dropRowIndex(checks));
    if (checks.strict === true && typeof row === 'object' && row !== null && !isNumberArray(row)) {
      createRowCheck(this.fitted, checks)?.(row as Row, 'row');
    }
  }

  /** The predicted number of a row with the ends of its interval. @throws ERR_CONFIG for a model without intervals */
  intervalOf(row: object, checks: PredictOneOptions): PredictionInterval {
    const interval = this.prepareRowModel(row, checks).interval?.(row, checks);
    if (interval !== undefined) return interval;
    throw configError(missingIntervalRule, 'none');
  }

  /** The model's code, with its copy on a host. */
  #pairWith(trained: TrainedModel) {
    return { model: this.#model, trained: trained as TrainedModel<ColumnFacts> };
  }

  /** Name of the tensor that holds the model's factors; '' if there is none. */
  get factors(): string {
    return this.#model.factors ?? '';
  }

  /** Reconstructs rows from codes. @throws ERR_CONFIG if the codes have the wrong length, or cannot be inverted */
  async restore(codes: Numbers, { signal }: AbortOptions): Promise<P[]> {
    if (isMatrix(codes) && countMatrixRows(codes) === 0) return [];
    const { fitted } = this;
    const { codes: coding } = this.#model;
    if (coding === undefined)
      throw new SystemError('ERR_CONFIG', `${fitted.model} cannot reconstruct rows from codes`);
    const { of, restore } = coding;
    const { columns } = of(fitted.facts);
    const like = { storage: 'f32', columns, base: 0, classes: [], scale: 1 } as const;
    const call = { job: 'predict', options: addSignal(this.options, signal) } as const;
    return withInputOnHost(
      call,
      { X: codes },
      { labels: 'none', like },
      async (session, { data }) => {
        const trained = await runCooperatively(copyModelToHost(session.host, fitted), signal);
        const rows = restoreUnits(await restore(session, trained, data), fitted.facts);
        return finishReading(this.#spec.read(rows), session);
      },
    );
  }

  /** Compares predictions with labels: a column of the rows, or y. Rows without a label are left out. */
  evaluate(
    X: InputData['X'],
    y?: InputData['y'],
    options: MetadataOptions = {},
  ): Promise<Evaluation> {
    return this.evaluateInput({ X, y }, options);
  }

  /** `evaluate`, also for the labels of several targets. `isBrief`: only the metrics that need no order of the rows. */
  evaluateInput(input: InputData, options: MetadataOptions, isBrief = false): Promise<Evaluation> {
    // NDCG is a mean over queries, which have no weights.
    const role = this.#group === undefined ? 'sampleWeight' : 'groups';
    return withScoringValues(input.X, [options, role], (rows, own) => {
      const values = { ...own, ...findOffsets(rows, this.fitted, options) };
      return this.#evaluate({ ...input, X: rows, values }, options?.signal, isBrief);
    });
  }

  #evaluate(
    input: InputData,
    signal: AbortSignal | undefined,
    isBrief: boolean,
  ): Promise<Evaluation> {
    const { labels } = this.#spec;
    const inputOptions = {
      compared: true,
      group: this.#group,
      signal,
      command: 'evaluate' as const,
    };
    return this.#withInput(input, inputOptions, (session, trained, data) => {
      if (labels !== 'none' && data.unlabelled === true) {
        const rule = !isMatrix(input.X)
          ? 'the rows must contain the target column, or y must be given'
          : `y must have the ${labels === 'class' ? 'labels' : 'numbers'}`;
        throw configError(rule, 'neither');
      }
      return evaluateModel(session, this.#model, trained, data, { isShown: !isBrief, isBrief });
    });
  }

  /** Explains the model by its predictions on `X`. Without `X`, uses the model's weights or trees. */
  async explain(
    X: InputData['X'] | undefined,
    given: ExplainOptions & MarginOptions & Pick<InputData, 'y'>,
  ): Promise<Explanation> {
    const { y, signal, baseMargin, exposure, ...options } = resolveOptions('explain', given, {
      ...explainOptionKeys,
      y: true,
      ...marginKeys,
    });
    const request = createExplainRequest(this.fitted, options, X !== undefined);
    const explain = async (session: Session, trained: TrainedModel, data?: Samples) => {
      await guardExplainFiles(options);
      return explainModel(session, this.#pairWith(trained), { ...request, data });
    };
    if (X === undefined) {
      return withModelOnHost(
        { fitted: this.fitted, options: addSignal(this.options, signal) },
        explain,
      );
    }
    // Per-row explanations refer to row numbers, so unlabelled rows must not be dropped.
    const compared = options.row === undefined && options.rows === undefined;
    const weighing = { sampleWeight: options.sampleWeight, ...(signal && { signal }) };
    return withScoringValues(X, [weighing, 'sampleWeight'], (rows, own) => {
      const values = { ...own, ...findOffsets(rows, this.fitted, { baseMargin, exposure }) };
      return this.#withInput(
        { X: rows, y: y ?? undefined, values },
        { compared, keepsLabels: true, group: this.#group, signal },
        explain,
      );
    });
  }

  async shapValues(X: InputData['X'], given: ShapOptions = {}): Promise<ShapValues> {
    const options = resolveOptions('shapValues', given, {
      label: true,
      ...marginKeys,
      signal: true,
    });
    const { signal } = options;
    const { label } = createExplainRequest(this.fitted, options, true);
    const explain = (session: Session, trained: TrainedModel, data: Samples) =>
      computeShapValues({ session, ...this.#pairWith(trained) }, { data, label });
    const { fitted } = this;
    const like = extractPreprocessing('samples', fitted);
    const { schema, scale, storage } = like;
    const isOneRecord =
      Array.isArray(X) && X.length === 1 && !isMatrix(X) && hasNamedFeatures(schema);
    const values = findOffsets(X, this.fitted, options);
    if (!isOneRecord || values.offsets) return this.#withInput({ X, values }, { signal }, explain);
    // Loading a table would take longer than explaining its only row.
    const sparse = storage === 'csr' && (this.#encodeBatch ??= createBatchEncoder(like))(X);
    if (sparse) return this.#withInput({ X: sparse }, { signal }, explain);
    const row = new Float64Array((this.#encode ??= createEncoder(fitted.facts))(X[0]));
    return withModelOnHost(
      { fitted, options: addSignal(this.options, signal) },
      (session, trained) =>
        explain(session, trained, { ...storeDenseRow(session.host, row), scale }),
    );
  }

  save(directory: string | URL, options: AbortOptions): Promise<void> {
    return saveFitted(directory, this.fitted, options);
  }

  #checkOptions(options: RowChecks | undefined): void {
    resolveOptions(
      'predict',
      options as PredictOptions,
      this.#spec.optionKeys ?? predictOptionKeys,
    );
  }

  /** Column with the groups of a ranking. */
  get #group(): string | undefined {
    return this.#model.groupBy?.(this.fitted.facts);
  }

  async #createSpillPolicy(session: Session, command: Command) {
    const { createPredictionSpillPolicy } = await importSpillRules();
    const { memory } = this.options;
    return createPredictionSpillPolicy(session, {
      model: this.#model,
      trained: this.fitted,
      memory,
      command,
    });
  }

  /** Passes rows to `body` in a host, converted like the training data. */
  #withInput<T>(
    input: InputData,
    {
      ifEmpty,
      command,
      copy,
      signal,
      ...inputOptions
    }: AbortOptions &
      Pick<InputOptions, 'compared' | 'keepsLabels' | 'check' | 'group' | 'handleInvalid'> & {
        readonly ifEmpty?: T;
        readonly command?: Command;
        readonly copy?: boolean | undefined;
      },
    body: (session: Session, trained: TrainedModel, data: Samples) => Promise<T>,
  ): Promise<T> {
    const like = extractPreprocessing('samples', this.fitted);
    // A learned distance does not need labels for predictions, but is evaluated with them.
    const hasExtraLabels = this.#spec.labels === 'none' && input.y !== undefined;
    const labels = hasExtraLabels ? 'class' : this.#spec.labels;
    const isInline = command === 'predict' && isSmallBatch(this.fitted, input.X);
    const options = {
      ...addSignal(this.options, signal),
      isInline,
      ...(copy !== undefined && { copy }),
    };
    const call = { job: 'predict', options, ...(ifEmpty && { ifEmpty }) } as const;
    // Only predictions and evaluations go through the rows part by part.
    const spilling = command &&
      !isInline && {
        createSpillPolicy: (session: Session) => this.#createSpillPolicy(session, command),
      };
    const encoded =
      isInline && !inputOptions.check && (this.#encodeBatch ??= createBatchEncoder(like))(input.X);
    return withInputOnHost(
      call,
      encoded ? { ...input, X: encoded } : input,
      { ...inputOptions, ...spilling, labels, like, coded: this.#model.coded === true },
      async (session, { data }) =>
        body(
          session,
          await runCooperatively(copyModelToHost(session.host, this.fitted), signal),
          data,
        ),
    );
  }
}
