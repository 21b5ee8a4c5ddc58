// A fitted pipeline, and its saved form: a directory with an ordinary saved model for each part.
//
//   pipeline.json   see pipeline-card.ts
//   step/           the transformer, unless the pipeline has a single step
//   model/          the final model, or another pipeline
//
// A save replaces these entries together: see pipeline-folder.ts.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { locateEntry } from '../../../base/files/staged-folder.ts';
import { withSaveQueue } from '#node/base/files/save-queue';
import { configError, SystemError } from '../../../base/errors.ts';
import { attempt } from '../../../base/attempt.ts';
import { pipelineCardName } from '../../../models/store/library-models.ts';
import { parsePipelineCard, type PipelineCard, type PipelineFields } from './pipeline-card.ts';
import { partNames, pipelineLayout } from './pipeline-layout.ts';
import type { Metrics } from '../../../models/core/options/options.ts';
import {
  addHiddenEntries,
  getEstimator,
  type EstimatorOf,
  type Hyperparameters,
  hasEstimator,
} from '../fitted/fitted-params.ts';
import { findFitted } from '../fitted/fitted.ts';
import type { LabelList } from '../inputs/labels.ts';
import { withRowList, isShort, readInSlices } from '../inputs/row-list.ts';
import {
  readValues,
  type Data,
  hasColumn,
  readRoleColumns,
  checkRowsKept,
} from '../inputs/selection.ts';
import type { MarginOptions, MetadataOptions } from '../inputs/row-values.ts';
import { marginKeys, metadataKeys } from '../inputs/roles.ts';
import { estimatorInfos } from '../estimators/estimator-info.ts';
import { dropRowIndex, rejectUnknownOptions, resolveOptions } from '../options/resolve-options.ts';
import {
  captureLabels,
  captureData,
  markCaptured,
  captureRowOptions,
} from '../inputs/capture-input.ts';
import { readAbortOptions, checkSignal, type AbortOptions } from '../options/abort-options.ts';
import { isLibraryModel, findOffsetColumns, unwrapSearch } from '../fitted/library-model.ts';
import { runToCompletion, type Steps } from '../../../base/steps.ts';
import { throwIfAborted } from '../../../base/abort.ts';
import { toPath } from '../options/paths.ts';
import { runEvaluation } from '../inputs/evaluation.ts';
import {
  callWithMetadata,
  isOffset,
  pickMetadata,
  readMetadata,
  readOffsets,
  omitOffsets,
} from '../inputs/row-metadata.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';
import { isFlatMatrix } from '../inputs/matrix.ts';
import type { RowOptions } from '../../../models/anywhere/row-model.ts';
import { handleInvalidKeys, type InvalidRowOptions } from '../options/handle-invalid.ts';
import type { WithNulls } from '../options/predict-options.ts';
import { applyToValidRows } from './valid-rows.ts';
import { declareCalls } from '../calls/declare-calls.ts';
import { runMethod } from '../calls/life-cycle.ts';

/** The fitted last part of a pipeline. */
export type FinalModel<Output, Y, P> = {
  predict(X: Output): Promise<P[]>;
  score(X: Output, y?: Y): Promise<Metrics>;
};

/** Options of a prediction of a pipeline. */
type CallOptions = AbortOptions & MarginOptions;
type AnyCallOptions = CallOptions & InvalidRowOptions;

const callKeys = { ...marginKeys, ...handleInvalidKeys };

const scoreKeys = { ...metadataKeys, signal: true } as const;

export const readLabelColumn = (X: unknown, name: string) =>
  readValues(X as Data, name, 'y') as Steps<LabelList>;

/** Applies a fitted step. No user's code sees what a step of the library returns, so the next one need not copy it. */
export async function applyStep(
  step: object,
  X: unknown,
  { next, ...options }: AbortOptions & InvalidRowOptions & { readonly next: object },
): Promise<unknown> {
  const output = await callWithMetadata([step, 'transform'], [X], options);
  if (findFitted(step) && (isLibraryModel(next) || estimatorInfos.has(next)))
    markCaptured(output as object);
  return output;
}

type FittedSteps = readonly (readonly [name: string, model: object])[];

/** The steps of the models that a pipeline of named steps has fitted. */
export const fittedSteps = new WeakMap<object, FittedSteps>();

/**
 * A fitted pipeline. It transforms rows, and passes them to its final model. `namedSteps` has the fitted steps.
 *
 * Manual: Pipelines, in `perpetuum/docs/guide/pipelines.md`.
 */
export class PipelineModel<Input = unknown, Y = unknown, P = unknown> {
  /** The fitted transformer. */
  readonly step: { transform(X: Input): Promise<unknown> };
  /** The fitted final model. `instanceof` gives its class, such as `ClassificationModel`. */
  readonly model: FinalModel<unknown, Y, P>;
  /** The columns that it reads besides the features: the labels, and the base margins or exposures that bypass the transformer. */
  readonly columns: Readonly<Partial<Record<'target' | 'baseMargin' | 'exposure', string>>>;

  constructor(
    step: PipelineModel<Input>['step'],
    model: FinalModel<unknown, Y, P>,
    columns: PipelineModel['columns'] = {},
  ) {
    this.step = step;
    this.model = model;
    this.columns = omitUndefined(columns);
  }

  /** The prediction of the final model for every row. */
  readonly predict: {
    (X: Input, options: WithNulls<CallOptions>): Promise<(P | null)[]>;
    (X: Input, options: CallOptions): Promise<P[]>;
    (X: Input): Promise<P[]>;
  } = (...args: [X: Input, ...extra: unknown[]]) =>
    runMethod(args, ([X, ...extra]) =>
      this.#callFinal(
        'predict',
        X,
        readAbortOptions('predict', extra, callKeys),
        'model with predict',
      ),
    );

  /** Evaluates the pipeline. Without `y`, the labels are in the column that was named to `fit`. */
  readonly score: (X: Input, y?: Y, options?: MetadataOptions) => Promise<Metrics> = (...args) =>
    runMethod(args, (captured) => runEvaluation(() => this.#score(...captured)));

  async #score(X: Input, y?: Y, options: MetadataOptions = {}): Promise<Metrics> {
    const call = captureRowOptions(resolveOptions('score', options, scoreKeys) ?? {});
    const target = y === undefined || y === this.columns.target ? this.columns.target : undefined;
    const { groups } =
      (hasEstimator(this) && estimatorInfos.get(getEstimator(this))?.metadata) || {};
    const named = pickMetadata(call, (role, names) => names !== undefined && !isOffset(role));
    const [given, { signal }] = [captureLabels(y), call];
    checkSignal(signal, X);
    function* score(pipeline: PipelineModel<Input, Y, P>, rows: unknown) {
      const labels = target === undefined ? given : ((yield* readLabelColumn(rows, target)) as Y);
      const metadata = {
        ...(hasColumn(rows, groups) && (yield* readRoleColumns(rows, { groups }))),
        ...omitOffsets(call),
        ...(yield* readMetadata(rows, named)),
        ...(yield* pipeline.#readOffsets(rows, call, true)),
      };
      return pipeline.#applyParts<Metrics>('score', [rows, labels], { ...metadata, signal });
    }
    if (Object.keys({ ...named, ...this.columns }).length === 0)
      return runToCompletion(score(this, X));
    return withRowList(X, signal, (rows) =>
      readInSlices(rows, score(this, isShort(rows) ? rows : captureData(rows)), signal),
    );
  }

  /** The offsets that bypass the transformer. A call may name the column that a part reads anyway. */
  #readOffsets(rows: unknown, call: MarginOptions, isScored = false) {
    const known: MetadataOptions = findOffsetColumns(this);
    const given = pickMetadata(call, (role, names) => names === undefined || names !== known[role]);
    return readOffsets(rows, this.columns, { ...given, isScored });
  }

  /** Transforms the rows, and calls a method of the final model. */
  async #applyParts<T>(
    name: string,
    [X, ...labels]: unknown[],
    { signal, handleInvalid, ...metadata }: MetadataOptions & InvalidRowOptions,
  ) {
    const output = await applyStep(this.step, X, { signal, handleInvalid, next: this.model });
    checkRowsKept(output, metadata);
    const apply = (rows: unknown, kept: MetadataOptions) =>
      callWithMetadata<T>([this.model, name], [rows, ...labels], {
        ...kept,
        signal,
        handleInvalid,
      });
    const mayHaveNulls = handleInvalid === 'null' && isLibraryModel(unwrapSearch(this.step));
    if (!mayHaveNulls || !Array.isArray(output) || !output.includes(null))
      return apply(output, metadata);
    return applyToValidRows(output, { ...metadata, signal }, apply) as Promise<T>;
  }

  /** The names and the fitted steps, in order. Those of `pipeline()` are `step` and `model`. */
  get steps(): FittedSteps {
    return (
      fittedSteps.get(this) ?? [
        ['step', this.step],
        ['model', this.model],
      ]
    );
  }

  /** The fitted steps by name. `instanceof` gives the class of one. */
  get namedSteps(): Readonly<Record<string, object>> {
    return addHiddenEntries(Object.fromEntries(this.steps), { step: this.step, model: this.model });
  }

  /** With `handleInvalid: 'null'`, a row that a step cannot read gets null. */
  transform(X: Input, options: WithNulls<AbortOptions>): Promise<(ArrayLike<number> | null)[]>;
  /** Passes rows through all steps. @throws ERR_CONFIG unless the final model is a transformer */
  transform(X: Input, options?: AbortOptions): Promise<ArrayLike<number>[]>;
  transform(X: Input, options: AnyCallOptions = {}): Promise<(ArrayLike<number> | null)[]> {
    return this.#callFinal('transform', X, options, 'transformer');
  }

  /** The class labels, in the order of the predicted probabilities. Empty unless the final model is a classifier. */
  get classes(): readonly P[] {
    return (this.model as { readonly classes?: readonly P[] }).classes ?? [];
  }

  /** The positive class, if the final model has two classes. */
  get positive(): P | undefined {
    return (this.model as { readonly positive?: P }).positive;
  }

  /** With `handleInvalid: 'null'`, a row that a step cannot read gets null. */
  predictProba(X: Input, options: WithNulls<CallOptions>): Promise<(number[] | null)[]>;
  /** Class probabilities of every row. @throws ERR_CONFIG unless the final model is a classifier */
  predictProba(X: Input, options?: CallOptions): Promise<number[][]>;
  predictProba(X: Input, options: AnyCallOptions = {}): Promise<(number[] | null)[]> {
    return this.#callFinal('predictProba', X, options);
  }

  /** With `handleInvalid: 'null'`, a row that a step cannot read gets null. */
  predictLogProba(X: Input, options: WithNulls<CallOptions>): Promise<(number[] | null)[]>;
  /** The logarithms of `predictProba`. @throws as `predictProba` */
  predictLogProba(X: Input, options?: CallOptions): Promise<number[][]>;
  predictLogProba(X: Input, options: AnyCallOptions = {}): Promise<(number[] | null)[]> {
    return this.#callFinal('predictLogProba', X, options);
  }

  /** The prediction for one row, computed synchronously. @throws ERR_CONFIG unless every transformer has `transformOne` */
  predictOne(row: object, options?: RowOptions | number): P {
    return this.#predictRow('predict', row, options) as P;
  }

  /** Class probabilities of one row, computed synchronously. @throws as `predictOne` */
  predictProbaOne(row: object, options?: RowOptions | number): number[] {
    return this.#predictRow('predictProba', row, options) as number[];
  }

  #predictRow(name: string, row: object, options: unknown): unknown {
    rejectUnknownOptions(`${name}One`, dropRowIndex(options), marginKeys);
    const given = pickMetadata(dropRowIndex(options) as MarginOptions);
    const { baseMargin, exposure } = runToCompletion(
      readOffsets(
        [row],
        pickMetadata(this.columns, (role) => !(role in given)),
      ),
    );
    const offsets = omitUndefined({
      baseMargin: isFlatMatrix(baseMargin) ? baseMargin.data : baseMargin,
      exposure: exposure?.[0],
      ...given,
    });
    const call = (part: object, key: string, ...input: unknown[]): unknown => {
      const method: unknown = Reflect.get(part, key);
      if (typeof method === 'function') return method.call(part, ...input);
      throw new SystemError(
        'ERR_CONFIG',
        `a step of this pipeline has no ${key}: use await model.${name}([row])`,
      );
    };
    return call(
      this.model,
      `${name}One`,
      call(this.step, 'transformOne', row),
      ...(Object.keys(offsets).length === 0 ? [] : [offsets]),
    );
  }

  /** With `handleInvalid: 'null'`, a row that a step cannot read gets null. */
  decisionFunction<Score extends number | number[] = number>(
    X: Input,
    options: WithNulls<CallOptions>,
  ): Promise<(Score | null)[]>;
  /** The raw scores of the final classifier for every row. @throws ERR_CONFIG if it has none */
  decisionFunction<Score extends number | number[] = number>(
    X: Input,
    options?: CallOptions,
  ): Promise<Score[]>;
  decisionFunction(X: Input, options: AnyCallOptions = {}): Promise<unknown[]> {
    return this.#callFinal('decisionFunction', X, options);
  }

  async #callFinal<T>(
    name: string,
    X: Input,
    { signal, handleInvalid = 'error', ...given }: AnyCallOptions,
    kind = 'classifier',
  ): Promise<T> {
    if (typeof Reflect.get(this.model, name) !== 'function')
      throw configError(`${name} needs a pipeline that ends in a ${kind}`, 'another model');
    const call = (rows: unknown) => {
      const offsets = runToCompletion(this.#readOffsets(rows, given));
      return this.#applyParts<T>(name, [rows], { ...offsets, signal, handleInvalid });
    };
    // The column of the offsets is read apart from the others.
    const isNamed = Object.keys(pickMetadata(this.columns)).length > 0;
    return isNamed ? withRowList(X, signal, call) : call(X);
  }

  /** The hyperparameters of both parts, with the prefixes `step.` and `model.`. */
  get params(): Hyperparameters {
    return getEstimator(this).params;
  }

  /** The hyperparameters of all steps: as `name__option` if the steps have names, or else a copy of `params`. */
  getParams(): Hyperparameters {
    const estimator: { readonly params: Hyperparameters; getParams?(): Hyperparameters } =
      getEstimator(this);
    const { params } = estimator;
    return addHiddenEntries(estimator.getParams?.() ?? { ...params }, params);
  }

  /** Returns an unfitted pipeline with the same hyperparameters, except for `changes`. */
  clone(changes?: Hyperparameters): EstimatorOf<PipelineModel<Input, Y, P>> {
    return getEstimator<PipelineModel<Input, Y, P>>(this).clone(changes);
  }

  /**
   * Saves both parts in a directory, from which `load` reads them.
   * @throws ERR_CONFIG if a part is not a model of the library, or the directory holds other files
   */
  async save(directory: string | URL, options: AbortOptions = {}): Promise<void> {
    const contents = listPipelineParts(this);
    throwIfAborted(options.signal);
    const path = toPath(directory, 'save takes the path or URL of a folder');
    await withSaveQueue(path, { signal: options.signal }, async (awaitTurn) => {
      const { savePipeline } = await import('#node-lazy/apps/api/pipelines/pipeline-folder');
      await savePipeline(path, contents, await awaitTurn());
    });
  }
}

declareCalls(PipelineModel, {
  predictProba: callKeys,
  predictLogProba: callKeys,
  decisionFunction: callKeys,
  transform: handleInvalidKeys,
  save: {},
});

/** The parts to save, the other fields of the card, and a card for a file that holds all parts. @throws ERR_CONFIG if a part is not a model of the library */
export function listPipelineParts(
  pipeline: Pick<PipelineModel<never>, 'step' | 'model' | 'columns'>,
) {
  const names = fittedSteps.get(pipeline)?.map(([name]) => name);
  const model = unwrapSearch(pipeline.model);
  const parts = Object.entries<object>(
    names?.length === 1 ? { model } : { step: pipeline.step, model },
  );
  for (const [name, part] of parts) {
    if (findFitted(part) !== undefined || part instanceof PipelineModel) continue;
    throw configError('save needs a pipeline of models of the library', `your own ${name}`);
  }
  const { target, ...offsets } = pipeline.columns;
  const fields: PipelineFields = {
    target,
    names,
    ...(Object.keys(offsets).length > 0 && { offsets }),
  };
  return { parts, fields, card: `${JSON.stringify({ format: 1, ...fields })}\n` };
}

/** The path of an entry of the pipeline in `directory`. */
export const locatePipelineEntry = (directory: string, name: string): string =>
  locateEntry(directory, pipelineLayout, name);

/** A text that changes whenever a save moves an entry of the pipeline. */
export const readPipelineVersion = (directory: string): string =>
  [...partNames, pipelineCardName]
    .map((name) => attempt(() => statSync(join(directory, name))))
    .map((stats) => `${stats?.ino} ${stats?.ctimeMs}`)
    .join();

/** The card of a saved pipeline; undefined if the directory holds none. @throws ERR_CHECKPOINT */
export function readPipelineCard(directory: string): PipelineCard | undefined {
  const path = locatePipelineEntry(directory, pipelineCardName);
  return existsSync(path) ? parsePipelineCard(path, () => readFileSync(path, 'utf8')) : undefined;
}
