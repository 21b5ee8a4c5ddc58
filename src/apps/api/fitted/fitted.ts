// A trained model outside any host: plain data, which is copied into a host for predictions and into a folder to
// save it. The command line reads and writes the same folders.
import { isFloat32Array } from '../../../base/built-ins.ts';
import { readCardOptions } from '../../../models/store/card.ts';
import { applyWording, SystemError } from '../../../base/errors.ts';
import { toOptionText } from '../../../base/option-text.ts';
import type { Range } from '../../../base/ranges.ts';
import { tensorSize, type TensorValues } from '../../../models/store/tensors.ts';
import { describeEarlyStop } from '../../../models/core/save/early-stop.ts';
import type { AnyModel } from '../../../models/registry.ts';
import { checkOptions } from '../../../models/core/options/check-option.ts';
import { getTensorReader } from '#node/models/store/on-disk-rows';
import { withSaveQueue } from '#node/base/files/save-queue';
import { withReservedFolder } from '#node/models/store/model-folder';
import type {
  Tensor,
  TrainedModel,
  Session,
  TrainOutcome,
  TrainRequest,
  SharedFacts,
  AnyFacts,
} from '../../../models/core/model.ts';
import type { ModelOptions } from '../../../models/core/options/options.ts';
import { runOptions } from '../../../models/core/options/run-options.ts';
import { saveModel, type LoadedModel } from '#node/models/store/saved';
import {
  serializeModelFiles,
  viewTensorValues,
  type ModelFiles,
} from '../../../models/store/weights.ts';
import { copyTensorInSteps } from '../../../models/store/windows.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import { createPolicy } from '../../../engine/parameter-server/freshness.ts';
import { runOnSharedHost, type FitOptions, listWarnings } from '../estimators/estimator.ts';
import type { TrainingHistory } from '../estimators/history.ts';
import { formatForLibrary, libraryWording } from '../options/option-names.ts';
import { toStoredParams, type GivenParams } from '../options/saved-params.ts';
import type { LoadedSamples } from '../../../data/load/sample-options.ts';
import type { FitSummary } from '../results.ts';
import type { TrainJob } from '../../../jobs/job.ts';
import { addSignal, checkSignal, type AbortOptions } from '../options/abort-options.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { runToCompletion, forEachRange, type Steps } from '../../../base/steps.ts';
import { toPath } from '../options/paths.ts';
import { warn } from '../calls/warnings.ts';

declare const PERPETUUM_VERSION: string;

export type { FitSummary };

type StoredSummary = Omit<FitSummary, 'notes'>;

function createSummary(outcome: StoredSummary, notes: readonly string[]): FitSummary {
  const { objective, metrics, converged, gap, tol, nIter, clocks, settings } = outcome;
  return {
    objective,
    metrics,
    converged,
    gap,
    tol,
    nIter,
    clocks,
    notes,
    ...(settings && { settings }),
  };
}

export type Fitted<Facts extends AnyFacts = AnyFacts> = {
  readonly model: string;
  /** The library's code for the model; undefined for the caller's own programs. */
  readonly code?: AnyModel;
  readonly facts: SharedFacts & Facts;
  readonly tensors: readonly (Pick<Tensor, 'name' | 'shape' | 'type' | 'files'> & {
    /** Empty if the tensor is kept on disk, in `files`. */
    readonly values: TensorValues;
  })[];
  readonly options: Readonly<Record<string, unknown>>;
  /** A custom objective that is a function or an object, for warm starts. It is not saved. */
  readonly objective?: object;
  readonly summary: FitSummary;
  /** Loss curves. They are saved, in `training`, only if they include a validation loss. */
  readonly history?: TrainingHistory;
  /** See `describeEvalSets`. It is not saved. */
  readonly evalSets?: Readonly<Record<'count' | 'training', number>>;
  /** For a clustering: the cluster of each training row. It is not saved. */
  readonly assignments?: Int32Array | undefined;
  /** The names of the trials that its fit has run. They are not saved. */
  readonly trials?: readonly string[] | undefined;
  /** Other metadata about the training that are saved with the model. */
  readonly training: Readonly<Record<string, unknown>>;
};

/** Copies a model out of the host. */
export function* copyModelFromHost(host: JobHost, { model, facts, tensors }: TrainedModel) {
  const copies: Fitted['tensors'][number][] = [];
  for (const tensor of tensors) {
    const { name, shape, type, files } = tensor;
    const values = files ? new Float32Array(0) : yield* copyTensorInSteps(host.arena, tensor);
    copies.push({ name, shape, ...(type && { type }), ...(files && { files }), values });
  }
  return { model, facts, tensors: copies };
}

type FitContext = {
  readonly fit: FitOptions & { readonly className?: string; readonly givenParams?: GivenParams };
  readonly options: ModelOptions;
  /** Notes about the training rows, and the schema of their columns. */
  readonly read?: Pick<LoadedSamples, 'notes' | 'warnings' | 'schema'> | undefined;
};

/** Copies the result of a training out of its host. */
export async function extractFitted(
  session: Session,
  outcome: TrainOutcome,
  { fit, options, read }: FitContext,
): Promise<Fitted> {
  const { host } = session;
  const texts = [...(read?.notes ?? []), ...(read?.warnings ?? []), ...listWarnings(session)];
  const notes = [...new Set(texts.map(formatForLibrary))];
  const { facts, ...copy } = await runCooperatively(
    copyModelFromHost(host, outcome.trained),
    undefined,
  );
  const schema = facts.schema ?? read?.schema;
  const given = fit.givenParams && toStoredParams(fit.givenParams);
  return {
    ...copy,
    facts: schema === undefined ? facts : { ...facts, schema },
    options: Object.fromEntries(
      Object.entries(options).map(([name, value]) => [name, toOptionText(value)]),
    ),
    ...(typeof options['loss'] === 'object' && { objective: options['loss'] }),
    summary: createSummary(outcome, notes),
    trials: outcome.trials?.map(({ name }) => name),
    training: {
      randomState: fit.randomState ?? 1,
      threads: host.threads,
      ...outcome.policy,
      ...(fit.className && { estimator: fit.className }),
      ...(given && { given }),
    },
  };
}

function* copyToArena(
  { arena }: JobHost,
  values: TensorValues,
  type: Tensor['type'],
): Steps<number> {
  // Kernels read texts 8 bytes at a time, so the buffer needs 8 bytes of padding.
  const address = arena.allocate(values.byteLength + 8);
  const copy = viewTensorValues(arena, address, values.length, type);
  yield* forEachRange(values.length, 1 / 8, (first, last) =>
    copy.set(values.subarray(first, last), first),
  );
  return address;
}

type ModelContents<Facts extends AnyFacts> = Pick<Fitted<Facts>, 'model' | 'facts' | 'tensors'>;

/** Copies a model's tensors into a host. */
export function* copyModelToHost<Facts extends AnyFacts>(
  host: JobHost,
  { model, facts, tensors }: ModelContents<Facts>,
): Steps<TrainedModel<Facts>> {
  const copies: Tensor[] = [];
  for (const { values, ...tensor } of tensors)
    copies.push({ ...tensor, at: yield* copyToArena(host, values, tensor.type) });
  return { model, facts, tensors: copies };
}

/** A tensor of `createLazyModel`. A class, since V8 would keep an object literal with a getter until a full collection. */
class LazyTensor implements Tensor {
  readonly name: string;
  readonly shape: Tensor['shape'];
  readonly type: NonNullable<Tensor['type']>;
  readonly #host: JobHost;
  readonly #values: TensorValues;
  #address: number | undefined;
  #buffer = { at: 0, length: 0 };

  constructor(host: JobHost, { name, shape, type = 'F32', values }: Fitted['tensors'][number]) {
    this.name = name;
    this.shape = shape;
    this.type = type;
    this.#host = host;
    this.#values = values;
  }

  get at(): number {
    return (this.#address ??= runToCompletion(copyToArena(this.#host, this.#values, this.type)));
  }

  readonly lay = ({ first, last }: Range) => {
    const width = this.#values.length / tensorSize(this).rows;
    const slice = this.#values.subarray(first * width, last * width);
    if (slice.length > this.#buffer.length) {
      this.#buffer = {
        at: runToCompletion(copyToArena(this.#host, slice, this.type)),
        length: slice.length,
      };
    } else viewTensorValues(this.#host.arena, this.#buffer.at, slice.length, this.type).set(slice);
    return this.#buffer;
  };
}

/**
 * A lazy `copyModelToHost`, for calls that need few rows of a large model at a time. `tensor.lay(range)` copies only the rows in the range.
 * The first read of `tensor.at` copies the whole tensor. The caller must not release arena memory while it uses the
 * model.
 */
function createLazyModel<Facts extends AnyFacts>(
  host: JobHost,
  { model, facts, tensors }: ModelContents<Facts>,
): TrainedModel<Facts> {
  const lazyTensors = tensors.map((tensor): Tensor =>
    tensor.files ? { at: 0, ...tensor } : new LazyTensor(host, tensor),
  );
  return { model, facts, tensors: lazyTensors };
}

type ModelCall<Facts extends AnyFacts> = {
  readonly fitted: Fitted<Facts>;
  readonly options?: FitOptions;
  /** See `createLazyModel`. */
  readonly isLazy?: boolean;
};

/** Runs `body` with the model copied into a host. */
export const withModelOnHost = <T, Facts extends AnyFacts = AnyFacts>(
  { fitted, options = {}, isLazy = false }: ModelCall<Facts>,
  body: (session: Session, trained: TrainedModel<Facts>) => Promise<T>,
): Promise<T> =>
  runOnSharedHost('predict', options, async (session) =>
    body(
      session,
      isLazy
        ? createLazyModel(session.host, fitted)
        : await runCooperatively(copyModelToHost(session.host, fitted), session.signal),
    ),
  );

const fittedByModel = new WeakMap<object, Fitted>();

/** Remembers the contents of a model object: a later fit may continue from it. */
export function registerFitted(model: object, fitted: Fitted): Fitted {
  fittedByModel.set(model, fitted);
  return fitted;
}

/** The contents of a model object; undefined for other objects. */
export const findFitted = (model: object): Fitted | undefined => fittedByModel.get(model);

/** The `warmStart` model, if `model` can continue from it. Other ones are refused when the training begins. */
export function findWarmStart({ warmStart }: FitOptions, model: string): Fitted | undefined {
  const fitted = warmStart && fittedByModel.get(warmStart);
  return fitted?.model === model && !('targets' in fitted.facts) ? fitted : undefined;
}

/** Reads the tensors that were left on disk for `predictOne`. */
export function loadServedTensors(fitted: Fitted): Fitted {
  if (fitted.code?.servesByRows === undefined) return fitted;
  const tensors = fitted.tensors.map(({ files, ...tensor }) =>
    files ? { ...tensor, values: readFloatTensor(fitted, tensor.name)! } : tensor,
  );
  return { ...fitted, tensors };
}

/** Adds `readRow` to the tensors that are on disk. */
export function addRowReaders(fitted: Fitted): Fitted {
  const tensors = fitted.tensors.map((tensor) => {
    if (tensor.files === undefined) return tensor;
    const { readRow } = getTensorReader({ ...tensor, at: 0, files: tensor.files });
    return { ...tensor, readRow: (row: number) => new Float32Array(readRow(row).buffer) };
  });
  return { ...fitted, tensors };
}

/** Copies the `warmStart` model, if there is one, into the host. */
function copyWarmStart(
  host: JobHost,
  { warmStart }: FitOptions,
): Pick<TrainRequest<never>, 'from'> {
  if (warmStart === undefined) return {};
  const fitted = fittedByModel.get(warmStart);
  if (fitted !== undefined)
    return {
      from: {
        ...runToCompletion(copyModelToHost(host, loadServedTensors(fitted))),
        options: fitted.options,
        settings: fitted.summary.settings,
      },
    };
  throw new SystemError('ERR_CONFIG', 'warmStart must be a model returned by fit or load');
}

/** The part of a train request that comes from FitOptions. */
export function createTrainRequest(
  host: JobHost,
  options: FitOptions & Pick<TrainJob, 'replay'>,
): Omit<TrainRequest<never>, 'data' | 'options'> {
  const { randomState = 1, maxIter, tol, consistency, staleness } = options;
  checkOptions(runOptions, options);
  return {
    test: undefined,
    policy: createPolicy(consistency, staleness),
    partitions: undefined,
    audit: false,
    randomState,
    maxIter,
    tol,
    replayed: options.replay?.settings,
    ...copyWarmStart(host, options),
  };
}

/** A model's float tensor of this name, or undefined. */
export function readFloatTensor({ tensors }: Fitted, name: string): Float32Array | undefined {
  const tensor = tensors.find((candidate) => candidate.name === name);
  if (tensor?.files !== undefined) {
    const { readRows } = getTensorReader({ ...tensor, at: 0, files: tensor.files });
    const all = readRows({ first: 0, last: tensorSize(tensor).rows });
    return new Float32Array(all.buffer as ArrayBuffer);
  }
  return isFloat32Array(tensor?.values) ? tensor.values : undefined;
}

export const createModelCard = ({ options, summary, training }: Fitted) => ({
  version: PERPETUUM_VERSION,
  options,
  training: { data: [], ...summary, ...training },
});

/** Saves a model like `perpetuum train --out`. @throws ERR_CONFIG, ERR_LIMIT */
export async function saveFitted(
  folder: string | URL,
  fitted: Fitted,
  { signal }: AbortOptions,
): Promise<void> {
  checkSignal(signal);
  const directory = toPath(folder, 'save takes the path or URL of a folder');
  const save = () =>
    withModelOnHost({ fitted, options: addSignal({}, signal), isLazy: true }, ({ host }, trained) =>
      saveModel(directory, host.arena, trained, {
        ...createModelCard(fitted),
        signal,
        idleHost: host,
      }),
    );
  await withSaveQueue(directory, { signal }, async (awaitTurn) =>
    withReservedFolder(directory, await awaitTurn(), save),
  ).catch((thrown: unknown) => {
    throw applyWording(thrown, libraryWording);
  });
}

/** The files of a saved model, in memory. */
export const serializeFitted = (
  fitted: Fitted,
  signal: AbortSignal | undefined,
): Promise<ModelFiles> =>
  withModelOnHost({ fitted, options: addSignal({}, signal), isLazy: true }, ({ host }, trained) =>
    serializeModelFiles(host.arena, trained, {
      ...createModelCard(fitted),
      signal,
      idleHost: host,
    }),
  );

/** Adds what the card of the saved model `name` says about its training, and warns if that was stopped early. */
export function restoreFitted(
  contents: ModelContents<AnyFacts>,
  { name, card }: { readonly name: string; readonly card: LoadedModel['card'] },
  code: AnyModel | undefined,
): Fitted {
  const { training } = card;
  const warning = describeEarlyStop(name, card);
  if (warning !== undefined) warn(warning, 'STOPPED_EARLY');
  // Models that the command line has saved have no notes.
  const summary = training as unknown as StoredSummary & Partial<FitSummary>;
  return {
    ...contents,
    ...(code && { code }),
    options: readCardOptions(card),
    summary: createSummary(summary, summary.notes ?? []),
    ...('history' in training && { history: training['history'] as TrainingHistory }),
    training,
  };
}

/** Reads a saved model; `open` checks its kind. @throws ERR_CHECKPOINT */
export function loadFitted(
  directory: string,
  signal: AbortSignal | undefined,
  open: (directory: string, arena: Arena) => Promise<LoadedModel & { readonly model?: AnyModel }>,
): Promise<Fitted> {
  return runOnSharedHost('predict', addSignal({}, signal), async ({ host }) => {
    const { trained, card, model: code } = await open(directory, host.arena);
    const contents = await runCooperatively(copyModelFromHost(host, trained), signal);
    return restoreFitted(contents, { name: directory, card }, code);
  });
}
