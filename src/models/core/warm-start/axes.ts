// What a model declares for warm starts: which axes of its tensors are indexed by column or by class. From this,
// extend-model.ts makes room for new columns, and keep-absent.ts keeps the parameters of absent ones.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Metrics } from '../options/options.ts';
import type { Session, Tensor, TrainedModel, TrainRequest, AnyFacts } from '../model.ts';

/** The axes of an f32 tensor, counted from 0. */
export type TensorAxes = {
  readonly column?: number;
  /** The tensor holds class scores that only count relative to each other, as in a softmax. */
  readonly class?: number;
  /** For columns × classes: the weights multiply the columns as given, so their size depends on the columns' units. */
  readonly inDataUnits?: boolean;
  /** Initial value for new columns; default 0. */
  readonly initial?: number;
  /** A column that is 0 in all rows of the batch gets its saved values back after training. */
  readonly keepsAbsent?: boolean;
  /**
   * For the biases of a softmax: absent classes get the probability 0 during training. Otherwise the layers that all
   * classes share would learn to avoid them.
   */
  readonly masksAbsent?: boolean;
};

export type ScalingAxes = {
  /** The tensor that is subtracted before the scaling. */
  readonly centres?: string;
  /** The model reads sparse rows without centring them. */
  readonly keepsZeros?: boolean;
  /** The model stores rows relative to the centres, so these cannot move. */
  readonly keepsCentres?: boolean;
  /** Every host has all rows. */
  readonly whole?: boolean;
  /** See `poolVectorDeviations`. */
  readonly poolsVectors?: boolean;
  /** The scale of a constant column; default 0. */
  readonly constantScale?: number;
};

/** The batch of a warm start. `fitted`: the columns that have just got a scale. */
export type WarmBatch = Pick<
  TrainRequest<Samples>,
  'data' | 'options' | 'newColumns' | 'isIncremental'
> & {
  /** False if the saved model has the option `standardize` off. */
  readonly mayStandardize: boolean;
  readonly fitted: ReadonlySet<number>;
};

export type UpdateStart = {
  /** `from` is the model as it was saved, and `data` the whole batch. */
  readonly request: TrainRequest<Samples>;
  /** The saved model, extended to the batch. */
  readonly from: TrainedModel;
  readonly newColumns?: Uint8Array;
  /** The indices of the classes that the saved model lacks. */
  readonly newClasses: readonly number[];
  /** The batch's rows by class. */
  readonly rows: readonly number[];
  /** The factor of each class's losses. */
  readonly classWeights: ArrayLike<number>;
};

/** `data`: the batch, or a fold's part of it. `fitted`: its model. `share`: what the batch counts for among all rows, below 1. */
export type PartialUpdate = UpdateStart & {
  readonly data: Samples;
  readonly fitted: TrainedModel;
  readonly share: number;
  /** Nothing may change but the intercepts of the classes without rows. */
  readonly lowersAbsent?: true;
};

/** For a model whose training fits the batch alone: see limit-update.ts. All hosts call its functions. */
export type Refit<Facts extends AnyFacts = AnyFacts> = {
  /** The mean loss of the rows of all hosts. Default: the loss of the predicted labels. */
  measureLoss?(
    this: void,
    session: Session,
    model: TrainedModel<Facts>,
    rows: Samples,
  ): Promise<number>;
  /** The same, if it follows from the metrics of `evaluate`. */
  readonly readLoss?: (metrics: Metrics) => number;
  /** The loss is a negative log-likelihood, and not in proportion to a variance. Default: true for classes. */
  readonly isLogLoss?: boolean;
  /** Returns a model between the saved and the fitted one. Without it, an update is kept either whole or not at all. */
  blend?(this: void, session: Session, update: PartialUpdate): Promise<TrainedModel> | TrainedModel;
  /** At the batch's own share, `blend` approximates a training on all rows, which needs no validation. */
  readonly weighsEarlierRows?: true;
};

export type Axes<Facts extends AnyFacts = AnyFacts> = {
  readonly tensors?: Readonly<Record<string, TensorAxes>>;
  /** The tensor that is subtracted from the columns. A column of zeros is absent only if its value there is 0. */
  readonly centre?: string;
  /** Set if the tensor `scales` may standardize the columns: see open-scales.ts. */
  readonly scaling?: ScalingAxes;
  /** The model's shape depends on the number of columns or classes in a way that cannot be extended. */
  readonly fixedColumns?: boolean;
  readonly fixedClasses?: boolean;
  /** The model learns from pairs of rows that have the same class. */
  readonly needsPairs?: boolean;
  /** The parameters that serve all categories, such as "hidden layers". Training them also affects absent ones. */
  readonly sharedParameters?: string;
  readonly refit?: Refit<Facts> | undefined;
  /** For a classifier whose scores are log odds: a copy with a number added to each class's score. See class-rates.ts. */
  readonly shiftScores?:
    | ((arena: Arena, model: TrainedModel, shifts: readonly number[]) => TrainedModel)
    | undefined;
  /** Required with `masksAbsent`: the weighted sum of the log losses of all hosts' rows, divided by their number. */
  measureLoss?(session: Session, model: TrainedModel<Facts>, data: Samples): Promise<number>;
  /** Completes the extended model from the batch, before the training. It must not change the tensors that it gets. */
  adapt?(
    session: Session,
    from: TrainedModel<Facts>,
    batch: WarmBatch,
  ): Promise<TrainedModel> | TrainedModel;
  /** For tensors whose values are column indices or category codes: returns the rewritten tensors. */
  remap?(arena: Arena, from: TrainedModel<Facts>, batch: Remapping): readonly Tensor[];
};

/** `columns`: the batch's column for each column of the saved model. */
export type Remapping = { readonly data: Samples; readonly columns: Int32Array };

export const hasSharedLayers = ({ tensors = {} }: Axes): boolean =>
  Object.values(tensors).some(({ masksAbsent }) => masksAbsent);

/** Strides of a tensor around one axis: the cell [o, i, k] is at (o · length + i) · inner + k. */
export function splitShape(shape: readonly number[], axis: number) {
  const multiply = (sizes: readonly number[]) => sizes.reduce((all, size) => all * size, 1);
  const [outer, inner] = [multiply(shape.slice(0, axis)), multiply(shape.slice(axis + 1))];
  return { outer, length: shape[axis]!, inner };
}

/** A view of the values of an f32 tensor in the host's memory. */
export const viewFloats = ({ f32 }: Arena, { at, shape }: Pick<Tensor, 'at' | 'shape'>) =>
  f32.subarray(at / 4, at / 4 + shape.reduce((all, size) => all * size, 1));

export const findTensor = ({ tensors }: Pick<TrainedModel, 'tensors'>, name: string) =>
  tensors.find((tensor) => tensor.name === name);
