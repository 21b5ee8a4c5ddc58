// A saved model that predicts one row at a time by plain arithmetic, without kernels, threads and Node. Each model's
// arithmetic is in `one-row.ts` of its family in src/models.
import { upgradeFacts } from '../../base/stored-names/facts.ts';
import { SystemError } from '../../base/errors.ts';
import { hashToHex } from '../../base/sha256.ts';
import { sortClasses } from '../store/class-layout.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { cardKeys } from '../store/card-keys.ts';
import type { NamedTensor } from '../store/tensors.ts';
import { describeEarlyStop } from '../core/save/early-stop.ts';
import { splitTargetsWith } from '../core/save/targets.ts';
import { addOptionChecks } from './row-options.ts';
import { readTensors, viewBytes } from './tensors.ts';

export type SavedModel = {
  readonly model: string;
  /** Not `AnyFacts`, which would bring the engine's types into the declarations for browsers. */
  readonly facts: Readonly<Record<string, unknown>>;
  readonly tensors: readonly (Pick<NamedTensor, 'name' | 'values'> & {
    /** Present instead of the values if the tensor is on disk. */
    readonly readRow?: (row: number) => Float32Array;
  })[];
  /** Set for a member of an ensemble, whose rows are encoded and checked already. */
  readonly isMember?: true;
};

/** A class, a number, or several numbers. */
export type Prediction = string | number | boolean | readonly number[];

/** For a model of several targets, the predictions, keyed by target name. */
export type TargetsPrediction = Readonly<Record<string, string | number | boolean>>;

/** A predicted number with its prediction interval. */
export type PredictionInterval = {
  /** The point prediction. */
  readonly value: number;
  /** The lower bound of the interval. */
  readonly low: number;
  /** The upper bound of the interval. */
  readonly high: number;
};

/** The input of a prediction: cells keyed by column name, a list of numbers, or a string for a text model. */
export type RowInput = object | string;

/** Options of the prediction for one row. */
export type RowOptions = {
  /** The row's base margin, for a model that was fitted with a list of them. With more than two classes, one for each. */
  readonly baseMargin?: number | ArrayLike<number> | undefined;
  /** The row's exposure, for a model that was fitted with a list of them. Default: 1. */
  readonly exposure?: number | undefined;
};

/** A number is ignored: it is the index that `rows.map(model.predict)` passes. */
type RowArgument = RowOptions | number;

/** A model that predicts single rows synchronously, in any JavaScript runtime. */
export type RowModel<P extends Prediction | bigint | TargetsPrediction = Prediction> = {
  /** The classes; empty if the model does not predict any. */
  readonly classes: readonly P[];
  /**
   * The prediction for one row. @throws ERR_CONFIG for a row that lacks a column, ERR_DATA for a number that is too
   * large
   */
  predict(row: RowInput, options?: RowArgument): P;
  /** The probabilities, in the order of `classes`. @throws as `predict`, and ERR_CONFIG if the model has none */
  predictProba(row: RowInput, options?: RowArgument): number[];
  /** Present in regression models that were trained with a prediction interval. */
  interval?(row: RowInput, options?: RowArgument): PredictionInterval;
  /** Present in regression models that were trained for several quantiles. They are in the order of their levels. */
  quantiles?(row: RowInput, options?: RowArgument): number[];
  /** Present if there are several targets: one model per target, each with its own classes and probabilities. */
  readonly targets?: Readonly<Record<string, RowModel>>;
};

/** Stands in for `predictProba` in a model with several targets or without classes. @throws ERR_CONFIG always */
export const throwNoClasses = () => {
  throw new SystemError('ERR_CONFIG', 'the model is not a classifier, so it has no probabilities');
};

/** An ensemble opens its members with `openers`. */
export type ModelOpeners = {
  readonly [model: string]: (saved: SavedModel, openers: ModelOpeners) => RowModel;
};

function openTargets(
  saved: SavedModel,
  open: (saved: SavedModel) => RowModel,
): RowModel<TargetsPrediction> {
  // Each target's model keeps the common schema unchanged, so all of them encode a row in the same way.
  const all = splitTargetsWith(saved, (schema) => schema);
  const targets = Object.fromEntries(all.map(({ name, trained }) => [name, open(trained)]));
  const predictEach = (row: RowInput) =>
    all.map(({ name }) => [name, targets[name]!.predict(row)] as const);
  return {
    classes: [],
    targets,
    predict: (row) => Object.fromEntries(predictEach(row)) as TargetsPrediction,
    predictProba: throwNoClasses,
  };
}

/** @throws ERR_CONFIG if `openers` does not list the model, or the model is a user's own program */
export function openModel<P extends Prediction | bigint | TargetsPrediction>(
  saved: SavedModel,
  openers: ModelOpeners,
): RowModel<P> {
  const { model, facts } = saved;
  const open = Object.hasOwn(openers, model) && !('program' in facts) ? openers[model] : undefined;
  if (open !== undefined) {
    return (
      'targets' in facts ? openTargets(saved, (one) => open(one, openers)) : open(saved, openers)
    ) as RowModel<P>;
  }
  const remedy = 'use another perpetuum/anywhere entry point, or perpetuum predict';
  throw new SystemError(
    'ERR_CONFIG',
    `${model} does not support single-row prediction here: ${remedy}`,
  );
}

/** The content of model.json, with its stored keys. */
type StoredCard = SavedModel & { modelHash: string; training: { passes?: number } };

/**
 * Opens a saved model. `card`: the content of model.json, as `JSON.parse` returns it; `weights`: the bytes of
 * weights.safetensors. `P`: type of its predictions, if known. @throws ERR_CHECKPOINT unless both are of one saved
 * model, ERR_CONFIG if it needs the library, or another file of `perpetuum/anywhere`
 */
export type Open = <P extends Prediction | bigint | TargetsPrediction = Prediction>(
  card: object,
  weights: ArrayBuffer | Uint8Array,
) => RowModel<P>;

/** As `verifyChecksum` in src/base/checksum.ts, which needs Node. */
function isDamaged({ checksum, ...content }: { readonly checksum?: unknown }): boolean {
  if (checksum === undefined) return Object.keys(content).some((key) => !cardKeys.includes(key));
  return checksum !== hashToHex(viewBytes(encodeUtf8(JSON.stringify(content))));
}

export const createOpener =
  (openers: ModelOpeners): Open =>
  (card, weights) => {
    const { model, facts, modelHash, training } = (card ?? {}) as Partial<StoredCard>;
    if (typeof model !== 'string' || typeof facts !== 'object' || facts === null) {
      const rule = 'the card must be the parsed model.json of a saved model';
      throw new SystemError('ERR_CHECKPOINT', rule);
    }
    const tensors = readTensors(weights);
    // A page has the weights in the same file, and a shortened card.
    if (modelHash !== undefined && modelHash !== hashToHex(viewBytes(weights))) {
      const rule = 'model.json and the weights are from different models';
      throw new SystemError('ERR_CHECKPOINT', `${rule}: fetch both again, without a cache`);
    }
    if ((modelHash !== undefined || 'checksum' in card) && isDamaged(card)) {
      const rule = 'model.json was changed after it was saved';
      throw new SystemError(
        'ERR_CHECKPOINT',
        `${rule}: pass it whole, with its keys in their order`,
      );
    }
    const warning = describeEarlyStop('the model', {
      training: { ...training, nIter: training?.passes },
    });
    // oxlint-disable-next-line no-console -- browsers and edge runtimes have no other channel
    if (warning !== undefined) console.warn(warning);
    return addOptionChecks(
      openModel(sortClasses({ model, facts: upgradeFacts({ model, facts }), tensors }), openers),
    );
  };
