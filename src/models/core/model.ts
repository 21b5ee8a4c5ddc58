// The interface of a library model, as the supervisor sees it. Its optional members are grouped in model/. The model's
// programs run on the worker and scheduler threads.
import type { Message } from '../../base/message.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { StateRules } from '../store/stored-rules.ts';
import type { Capabilities } from './model/capabilities.ts';
import type { DataRules } from './model/data-rules.ts';
import type { Description } from './model/description.ts';
import type { Distribution } from './model/distribution.ts';
import type { MemoryRules } from './model/memory-rules.ts';
import type { Session, TrainedModel, TrainOutcome, TrainRequest } from './model/training.ts';
import type { Metrics, ModelOptions, OptionSpec } from './options/options.ts';
import type { Unused } from './options/unused.ts';
import type { Predictions } from './predict/predictions.ts';
import type { AnyFacts } from './model/facts.ts';

export type * from './model/capabilities.ts';
export type * from './model/checkpointer.ts';
export type { PenaltyScaler } from './model/data-rules.ts';
export type * from './model/description.ts';
export type * from './model/distribution.ts';
export type * from './model/facts.ts';
export * from './model/training.ts';

/**
 * `source`: the training data, or the kind of the saved model that is continued or replayed. `given`: the command-line
 * names of the user's options. @throws ERR_CONFIG if the variant lacks one of them
 */
export type VariantRule = (source: Samples | string, given: readonly string[]) => Model<Samples>;

/** `Facts` types the methods of a definition. Everywhere else a model takes any saved model of its name. */
export type Model<Data extends Dataset, Facts extends AnyFacts = AnyFacts> = Description &
  DataRules<Data> &
  Distribution<Data, Facts> &
  MemoryRules<Data> &
  Capabilities<Data, Facts> & {
    readonly name: string;
    readonly options: readonly OptionSpec[];
    /**
     * Groups of settings that decide one thing together, such as the names of a penalty, by their names in programs. If the
     * user sets one of a group, a replay takes none of it.
     */
    readonly linkedSettings?: readonly (readonly string[])[];
    /** The models that are trained and saved in its place, and the rule that selects one. */
    readonly variants?: readonly Model<Samples>[];
    readonly selectVariant?: VariantRule;
    /** Options that a warm start cannot change. Maps command-line names to reasons, which begin with "because". */
    keptOptions?(options: ModelOptions): Readonly<Record<string, Message | false>>;
    /** Defaults that a warm start has in place of the usual ones. */
    readonly updateDefaults?: (
      from: TrainedModel,
      batch: { readonly data: Samples; readonly options: ModelOptions },
    ) => ModelOptions;
    /** Options that have no effect with these options and this data. Maps command-line names to reasons. */
    unused?(options: ModelOptions, data: Data): Unused<string>;
    /** Validates a saved model's facts and tensors. Used if its card has no checksum. */
    readonly rules?: (stored: StateRules) => void;
    train(session: Session, request: TrainRequest<Data>): Promise<TrainOutcome>;
    evaluate(session: Session, trained: TrainedModel<Facts>, data: Data): Promise<Metrics>;
    predict(
      session: Session,
      trained: TrainedModel<Facts>,
      data: Data,
      options: { readonly probabilities: boolean },
    ): Promise<Predictions>;
  };

/** Any model or `auto`, as the code that reads data sees it. The data type is erased; `input` checks it at run time. */
export type LooseModel = Omit<Model<Samples>, 'train' | 'evaluate' | 'predict' | 'input'> & {
  readonly input: Dataset['kind'];
};
