// What a model declares to `defineModel` (../define.ts). Its methods get typed options.
import type { LinkedHosts } from '../../../base/link.ts';
import type { Message } from '../../../base/message.ts';
import type { DataSize } from '../../../base/world.ts';
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { StateRules } from '../../store/stored-rules.ts';
import type {
  AnyFacts,
  FittedFacts,
  Model,
  Session,
  TargetsFacts,
  TrainedModel,
  TrainRequest,
} from '../model.ts';
import type { OptionTable, OptionValues } from '../options/options.ts';
import type { Unused } from '../options/unused.ts';
import type { FitResult, Train } from '../train/fit-result.ts';
import type { SizeEstimate } from '../train/size-estimate.ts';
import type { Axes } from '../warm-start/axes.ts';

/** How a model takes sample weights. */
type SampleWeights = {
  /**
   * 'mean' (default): they have a mean of 1, for an objective that is a mean over rows. 'given': as in the data, for an
   * objective that is their sum. 'counts': as numbers of rows.
   */
  readonly scale?: 'mean' | 'given' | 'counts';
  /** --class-weight is handled here: the model has no implementation of its own. */
  readonly byClass?: boolean;
  /** See `WeightRules`. */
  readonly dropsInvalid?: boolean;
};

export type DataOf<Kind> = Extract<Dataset, { readonly kind: Kind }>;

/** A method of `Model` as a function type, whose parameters TypeScript checks more strictly. */
type StrictMethod<Method extends (...args: never) => unknown> = (
  ...args: Parameters<Method>
) => ReturnType<Method>;

/** The members that a definition has in place of those of `Model`, or beside them. */
type OwnMembers<Kind, O extends OptionTable, Data extends Dataset, Facts extends AnyFacts> = {
  readonly input: Kind;
  readonly options: O;
  readonly everyday: readonly (keyof NoInfer<O> | 'maxIter')[];
  /** `train` learns several targets together; otherwise each target gets a model of its own. */
  readonly multiTarget?: boolean;
  /** `train` overwrites its data. Any other model restores its data however the training ends. */
  readonly consumesData?: boolean;
  /**
   * Set by models with weights per column, where an all-zero column gets weight 0. Training then sees only the columns
   * that occur, and the statistics of all columns are saved with the model.
   */
  readonly perColumn?: {
    /** True if no column may be dropped, because the model stores more than one row of weights per column. */
    keepsAll?(options: OptionValues<O>): boolean;
  };
  /** Saves the statistics of the columns with a model that has no `perColumn`, for its explanations. */
  readonly savesFeatureStats?: true;
  /** For a model with `weightsOption` among its options, if the defaults do not suit it. */
  readonly sampleWeights?: SampleWeights;
  /** Declares the facts and tensors of a saved model, with their rules. */
  state(stored: StateRules): void;
  readonly train: (
    session: Session,
    request: TrainRequest<Data, OptionValues<O>, Facts>,
  ) => Promise<FitResult<Kind extends 'samples' ? FittedFacts<Facts> | TargetsFacts : Facts>>;
  readonly predict: StrictMethod<Model<Data, Facts>['predict']>;
  /** Metrics of a task that has no classes or numbers to predict. These are scored by evaluate.ts, from `predict`. */
  readonly evaluate?: StrictMethod<Model<Data, Facts>['evaluate']>;
  /** Replaces `evaluate` for the test data after training. `false`: `train` evaluates the test data itself. */
  readonly test?: StrictMethod<Model<Data, Facts>['evaluate']> | false;
  countPartitions?(size: DataSize, options: OptionValues<O>): number | undefined;
  choosePartitions?(data: Data, options: OptionValues<O>, hosts: LinkedHosts): number | undefined;
  findSingleHostOption?(options: OptionValues<O>): Message | undefined;
  mustNotSpill?(options: OptionValues<O>): Message | undefined;
  needs?(sizes: SizeEstimate<Data>, options: OptionValues<O>): number;
  writes?(data: Data, options: OptionValues<O>): number;
  refuseWarmStart?(options: OptionValues<O>): Message | undefined;
  unused?(options: OptionValues<O>, data: Data): Unused<keyof O>;
  takesPairs?(options: OptionValues<O>): boolean | undefined;
  /** Required of models of samples, for warm starts: declares how the tensors of a saved model are indexed. @throws ERR_CONFIG */
  readonly axes?: (from: TrainedModel<Facts>, options: OptionValues<O>) => Axes<Facts>;
};

/** `Facts`: the facts of a saved model. `train` must return them, and all other methods receive them. */
export type ModelDefinition<
  Kind extends Dataset['kind'],
  O extends OptionTable,
  Facts extends AnyFacts = AnyFacts,
> = OwnMembers<Kind, O, DataOf<Kind>, Facts> &
  Omit<
    Model<DataOf<Kind>, Facts>,
    keyof OwnMembers<Kind, O, never, never> | 'rules' | 'weightRules'
  >;

/** Any definition, as shared code sees it. Its types are erased; `input` says whether the data really is samples. */
export type Definition = Omit<ModelDefinition<'samples', OptionTable>, 'train'> & {
  readonly train: Train<OptionValues<OptionTable>>;
};
