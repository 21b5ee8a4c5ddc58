// A trained model outside any host: plain data, which is copied into a host for predictions and into a folder to
// save it. The command line reads and writes the same folders.
import { SystemError } from '../../base/errors.ts';
import type { Range } from '../../base/ranges.ts';
import { sizeOf, type TensorValues } from '../../models/store/tensors.ts';
import { openModel } from '../../jobs/saved-model.ts';
import type { AnyModel } from '../../models/registry.ts';
import { checkOptions } from '../../models/core/check-option.ts';
import { openRows } from '../../models/store/filed-rows.ts';
import { whileReserved } from '../../models/store/model-folder.ts';
import type {
  Tensor,
  TrainedModel,
  Session,
  TrainOutcome,
  TrainRequest,
} from '../../models/core/model.ts';
import type { ModelOptions } from '../../models/core/options.ts';
import { runOptions } from '../../models/core/run-options.ts';
import { saveModel, type LoadedModel } from '../../models/store/saved.ts';
import { filesOfModel, viewOf, type ModelFiles } from '../../models/store/weights.ts';
import { copyOf } from '../../models/store/windows.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { policyFrom } from '../../engine/parameter-server/freshness.ts';
import { withCallbacks } from './callbacks.ts';
import { onThreads, type FitOptions } from './estimator.ts';
import { inPrograms } from './spelling.ts';
import type { LoadedSamples } from '../../data/load/sample-options.ts';

declare const PERPETUUM_VERSION: string;

/** Results of a fit besides its model. */
export type FitSummary = Pick<
  TrainOutcome,
  'objective' | 'metrics' | 'converged' | 'gap' | 'tolerance' | 'passes' | 'clocks'
> & {
  /** Notes about the columns of rows. */
  readonly notes: readonly string[];
};

const summaryOf = (
  { objective, metrics, converged, gap, tolerance, passes, clocks }: Omit<FitSummary, 'notes'>,
  notes: readonly string[],
): FitSummary => ({ objective, metrics, converged, gap, tolerance, passes, clocks, notes });

export type Fitted = {
  readonly model: string;
  /** The library's code for the model; undefined for the caller's own programs. */
  readonly code?: AnyModel;
  readonly facts: Readonly<Record<string, unknown>>;
  readonly tensors: readonly (Pick<Tensor, 'name' | 'shape' | 'type' | 'files'> & {
    /** Empty if the tensor is kept on disk, in `files`. */
    readonly values: TensorValues;
  })[];
  readonly options: Readonly<Record<string, unknown>>;
  readonly summary: FitSummary;
  /** Other facts about the training that are saved with the model. */
  readonly training: Readonly<Record<string, unknown>>;
};

/** Copies a model out of the host. */
export function copyOut(host: JobHost, { model, facts, tensors }: TrainedModel) {
  const copies = tensors.map((tensor) => {
    const { name, shape, type, files } = tensor;
    const named = { name, shape, ...(type && { type }) };
    if (files) return { ...named, files, values: new Float32Array(0) };
    return { ...named, values: copyOf(host.arena, tensor) };
  });
  return { model, facts, tensors: copies };
}

type Asked = {
  readonly fit: FitOptions;
  readonly options: ModelOptions;
  /** Notes about the training rows, and the schema of their columns. */
  readonly read?: Pick<LoadedSamples, 'notes' | 'warnings' | 'schema'> | undefined;
};

/** Copies the result of a training out of its host. */
export function takeOut(
  host: JobHost,
  outcome: TrainOutcome,
  { fit, options, read }: Asked,
): Fitted {
  const notes = read === undefined ? [] : [...(read.notes ?? []), ...read.warnings].map(inPrograms);
  const { facts, ...copy } = copyOut(host, outcome.trained);
  const schema = facts['schema'] ?? read?.schema;
  return {
    ...copy,
    facts: schema === undefined ? facts : { ...facts, schema },
    options,
    summary: summaryOf(outcome, notes),
    training: { seed: fit.seed ?? 1, threads: host.threads, ...outcome.policy },
  };
}

function place({ arena }: JobHost, values: TensorValues, type: Tensor['type']): number {
  // Kernels read texts 8 bytes at a time, so the buffer needs 8 bytes of padding.
  const at = arena.allocate(values.byteLength + 8);
  viewOf(arena, at, values.length, type).set(values);
  return at;
}

type Contents = Pick<Fitted, 'model' | 'facts' | 'tensors'>;

/** Copies a model's tensors into a host. */
export function putIn(host: JobHost, { model, facts, tensors }: Contents): TrainedModel {
  const placed = tensors.map(({ values, ...tensor }) => {
    return { ...tensor, at: place(host, values, tensor.type) };
  });
  return { model, facts, tensors: placed };
}

/** A tensor of `lendTo`. A class, since V8 would keep an object literal with a getter until a full collection. */
class LentTensor implements Tensor {
  readonly name: string;
  readonly shape: Tensor['shape'];
  readonly type: NonNullable<Tensor['type']>;
  readonly #host: JobHost;
  readonly #values: TensorValues;
  #whole: number | undefined;
  #room = { at: 0, length: 0 };

  constructor(host: JobHost, { name, shape, type = 'F32', values }: Contents['tensors'][number]) {
    this.name = name;
    this.shape = shape;
    this.type = type;
    this.#host = host;
    this.#values = values;
  }

  get at(): number {
    return (this.#whole ??= place(this.#host, this.#values, this.type));
  }

  readonly lay = ({ first, last }: Range) => {
    const width = this.#values.length / sizeOf(this).rows;
    const some = this.#values.subarray(first * width, last * width);
    if (some.length > this.#room.length) {
      this.#room = { at: place(this.#host, some, this.type), length: some.length };
    } else viewOf(this.#host.arena, this.#room.at, some.length, this.type).set(some);
    return this.#room;
  };
}

/**
 * A lazy `putIn`, for calls that need few rows of a large model. `tensor.lay(range)` copies only the rows in the range.
 * The first read of `tensor.at` copies the whole tensor. The caller must not release arena memory while it uses the
 * model.
 */
export function lendTo(host: JobHost, { model, facts, tensors }: Contents): TrainedModel {
  const lent = tensors.map((tensor): Tensor =>
    tensor.files ? { at: 0, ...tensor } : new LentTensor(host, tensor),
  );
  return { model, facts, tensors: lent };
}

/** Arguments of `onModel`. `put` copies the model into the host: `putIn` (the default) or `lendTo`. */
type Call<D> = {
  readonly fitted: Fitted;
  readonly options?: FitOptions;
  readonly data?: D;
  readonly put?: typeof putIn;
};

/** Runs `body` with the model copied into a host. `data` is captured at the time of the call. */
export const onModel = <T, D = undefined>(
  { fitted, options = {}, data, put = putIn }: Call<D>,
  body: (session: Session, trained: TrainedModel, data: D) => Promise<T>,
): Promise<T> =>
  onThreads('predict', options, data as D, (host, session, own) =>
    body(session, put(host, fitted), own),
  );

const contents = new WeakMap<object, Fitted>();

/** Remembers the contents of a model object: a later fit may continue from it. */
export function keepFitted(model: object, fitted: Fitted): Fitted {
  contents.set(model, fitted);
  return fitted;
}

/** The contents of a model object; undefined for other objects. */
export const contentsOf = (model: object): Fitted | undefined => contents.get(model);

/** The `warmStart` model, if `model` can continue from it. Other ones are refused when the training begins. */
export function findWarmStart({ warmStart }: FitOptions, model: string): Fitted | undefined {
  const fitted = warmStart && contents.get(warmStart);
  return fitted?.model === model && !('targets' in fitted.facts) ? fitted : undefined;
}

/** Copies the `warmStart` model, if there is one, into the host. */
function firstModel(host: JobHost, { warmStart }: FitOptions): Pick<TrainRequest<never>, 'from'> {
  if (warmStart === undefined) return {};
  const fitted = contents.get(warmStart);
  if (fitted !== undefined) return { from: putIn(host, fitted) };
  throw new SystemError('ERR_CONFIG', 'warmStart must be a model that fit or load has returned');
}

/** The part of a train request that comes from FitOptions. */
export function requestFrom(
  host: JobHost,
  options: FitOptions,
): Omit<TrainRequest<never>, 'data' | 'options'> {
  const { seed = 1, passes, tolerance, consistency, staleness } = options;
  checkOptions(runOptions, options);
  return {
    test: undefined,
    policy: policyFrom(consistency, staleness),
    partitions: undefined,
    audit: false,
    seed,
    passes,
    tolerance,
    ...firstModel(host, options),
  };
}

/** A model's float tensor of this name, or undefined. */
export function floatsOf({ tensors }: Fitted, name: string): Float32Array | undefined {
  const tensor = tensors.find((one) => one.name === name);
  if (tensor?.files !== undefined) {
    const { readRows } = openRows({ ...tensor, at: 0, files: tensor.files });
    const all = readRows({ first: 0, last: sizeOf(tensor).rows });
    return new Float32Array(all.buffer as ArrayBuffer);
  }
  return tensor?.values instanceof Float32Array ? tensor.values : undefined;
}

const cardOf = ({ options, summary, training }: Fitted) => ({
  version: PERPETUUM_VERSION,
  options,
  training: { data: [], ...summary, ...training },
});

/** Saves a model like `perpetuum train --out`. @throws ERR_CONFIG, ERR_LIMIT */
export async function saveFitted(directory: string, fitted: Fitted): Promise<void> {
  const save = () =>
    onModel({ fitted }, ({ host }, trained) =>
      saveModel(directory, host.arena, trained, cardOf(fitted)),
    );
  await withCallbacks(undefined, () => whileReserved(directory, save));
}

/** The files of a saved model, in memory. */
export const filesOfFitted = (fitted: Fitted): Promise<ModelFiles> =>
  onModel({ fitted }, ({ host }, trained) => filesOfModel(host.arena, trained, cardOf(fitted)));

/** Reads a saved model; `open` checks its kind. @throws ERR_CHECKPOINT */
export function loadFitted(
  directory: string,
  open: (
    directory: string,
    arena: Arena,
  ) => Promise<LoadedModel & { readonly model?: AnyModel }> = openModel,
): Promise<Fitted> {
  return onThreads('predict', {}, undefined, async (host) => {
    const { trained, card, model: code } = await open(directory, host.arena);
    const { options, training } = card;
    // Models that the command line has saved have no notes.
    const summary = training as unknown as Omit<FitSummary, 'notes'> & Partial<FitSummary>;
    return {
      ...copyOut(host, trained),
      ...(code && { code }),
      options,
      summary: summaryOf(summary, summary.notes ?? []),
      training,
    };
  });
}
