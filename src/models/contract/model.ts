// A model of the library: its name, its options, and how it trains, predicts and is saved. Its programs run on the
// actors; this is its interface on the supervisor's side.
import type { FiledRows } from './filed-rows.ts';
import type { StateFiles } from './keeping.ts';
import type { Cluster, ListingRequest, TopicsDone, TopicsListing } from './listings.ts';
import type { Dataset, Labelling, Samples } from '../../data/dataset.ts';
import type { TensorType } from '../../data/tensors.ts';
import type { Metrics, ModelOptions, Option, OptionSpec, Path, Stall, Tried } from './options.ts';
import type { CodePredictions, Predictions } from './predictions.ts';
import type { Stored } from './stored.ts';
import type { Sketched } from './needs.ts';
import type { Unused } from './unused.ts';
import type { Explainer } from '../explain/explanation.ts';
import type { Event } from '../../runtime/messages.ts';
import type { Policy } from '../../tables/freshness.ts';
import type { Range } from '../../base/ranges.ts';
import type { World } from '../../base/world.ts';
import type { Kept } from '../../program/passes.ts';
import type { JobHost, RunResult } from '../../supervisor/host.ts';
import type { SamplesOptions } from '../../data/load/sample-options.ts';

/** Rows that a host has gathered at `at`. `list`: the row numbers, if the host has only some of the requested rows. */
export type LaidRows = { readonly at: number; readonly list?: Int32Array };

/** An array of the model: its shape, and the place of its values in the host's memory. */
export type Tensor = {
  readonly name: string;
  readonly shape: readonly number[];
  /** Place of the values: of all rows, or of the rows in `own`. */
  readonly at: number;
  /** Type of the values; F32 when absent. */
  readonly type?: TensorType;
  /** The rows on this host, if the tensor is distributed over the hosts. */
  readonly own?: Range;
  /**
   * For rows that do not lie in their order: gathers the rows of [first, last) that this host has. Saving calls it
   * for one range after the other, so it may use the same memory each time.
   */
  readonly lay?: (rows: Range) => LaidRows;
  /** The rows of a saved model that stay in its files instead of memory; `at` has no meaning then. */
  readonly files?: readonly FiledRows[];
};

/** A trained model: plain facts for model.json, and tensors for weights.safetensors. */
export type TrainedModel = {
  readonly model: string;
  /** Facts that predictions need besides the tensors: classes, scale, mean, … */
  readonly facts: Readonly<Record<string, unknown>>;
  readonly tensors: readonly Tensor[];
};

/** Saves the states of a job's runs, and returns them later. */
export type Keeping = {
  /** Least time between two states. */
  readonly everyMs: number;
  /** Number of hosts that wrote the state from which the job resumes; undefined for a new job. */
  readonly hosts?: number | undefined;
  /** The state from which the next run resumes: its program, and the names of its parts. Undefined: it begins anew. */
  readonly next?: { readonly program: string; readonly parts: readonly string[] } | undefined;
  /** True if the state also has the columns that occur in no row of the data. */
  readonly hasAllColumns?: boolean | undefined;
  /** Called when a run of the job begins. `resume`: state from which it continues. */
  begin(program: string): {
    readonly resume?: Kept | undefined;
    keep(kept: Kept): void;
    /** For the parts of large states; absent if all are handed to `keep`. */
    readonly files?: StateFiles;
  };
};

export type Session = {
  readonly host: JobHost;
  /**
   * True: the user has set no number of threads, and each run takes as many workers as its steps are worth. False: the
   * user has set the number, and runs that more threads would slow down leave some threads idle. Absent: all threads
   * work.
   */
  readonly byWork?: boolean | undefined;
  /** Present if the job's state is saved during the training. */
  readonly keeping?: Keeping | undefined;
  /**
   * Called when the model is trained, but its metrics take a while longer: a run that was asked to end saves the
   * model at once. Absent if the trained model is not the job's model.
   */
  readonly arrived?: ((trained: TrainedModel) => Promise<void>) | undefined;
  /** The hosts that take part; only this one for models that run on one host. */
  readonly world: World;
  readonly signal: AbortSignal;
  onProgress(clock: number, values: Metrics): void;
  onEvent(event: Event, thread: number): void;
  warn(text: string): void;
  /** Prints a note during the training. */
  say?(text: string): void;
  /** First characters of training documents, by document number; documents without texts are left out. */
  excerpts?(documents: readonly number[]): Promise<ReadonlyMap<number, string>>;
  /** Reads a file whose rows have the columns of the training data. Every host reads it. */
  readRows?(path: string): Promise<Samples>;
};

export type TrainRequest<Data, Values = ModelOptions> = {
  readonly data: Data;
  readonly test: Data | undefined;
  /** Rows that decide when to stop, for models that have such an option. */
  readonly validation?: Data | undefined;
  readonly options: Values;
  readonly policy: Policy;
  readonly partitions: number | undefined;
  readonly passes: number | undefined;
  readonly tolerance: number | undefined;
  readonly seed: number;
  readonly audit: boolean;
  /** Start of the training: a model of the same kind, whose tensors lie on every host. */
  readonly from?: TrainedModel;
};

export type TrainOutcome = {
  readonly trained: TrainedModel;
  /** Value of the model's formula at the returned parameters, in float64. */
  readonly objective: number;
  readonly metrics: Metrics;
  /** Null for solvers without a stopping criterion, which run all their passes. */
  readonly converged: boolean | null;
  readonly gap: number | null;
  readonly tolerance: number | null;
  /** The number that the tolerance is multiplied by before it is compared with the gap; 1 when absent. */
  readonly gapScale?: number;
  /** The reason why more passes would not help, if the solver has not converged. */
  readonly stalled?: Stall;
  /** Present if the model was trained for several λ. */
  readonly path?: Path;
  /** Present if an option was chosen among several values. */
  readonly tried?: Tried;
  /** Present for topic models. */
  readonly topics?: TopicsDone;
  readonly clocks: number;
  readonly passes: number;
  readonly stalenessHistogram: readonly number[];
  /** The actual policy of the run, and its workers on this host. */
  readonly policy: Policy;
  readonly workers: number;
};

/** The number of audited pairs as a metric; empty if the run had no auditor. */
export function auditMetrics({ auditedPairs }: RunResult): Metrics {
  return auditedPairs === undefined ? {} : { auditedPairs };
}

/** Message for --audit from scheduled programs without conflicts: none of their reads can be stale. */
export const nothingToAudit =
  '--audit has nothing to check here: this solver runs in lock-step, no read of it can be stale';

/** Number of an item, and its predicted rating. */
export type Recommended = { readonly item: number; readonly score: number };

/** Best first. `known`: false for a user without ratings in the training data. */
export type Recommendations = {
  readonly known: boolean;
  readonly items: readonly Recommended[];
};

/** A user's rating of an item, by its number. */
export type OwnRating = { readonly item: number; readonly rating: number };

export type RecommendRequest = {
  readonly users: readonly {
    /** Number of a user, −1 for an unknown one. */
    readonly user: number;
    /** Items that the user knows, which are not recommended. */
    readonly known: readonly number[];
    /** Ratings that replace the user's training ratings; the rated items are not recommended. */
    readonly ratings?: readonly OwnRating[];
  }[];
  readonly top: number;
  /** Least number of training ratings of a recommended item. */
  readonly leastRatings: number;
};

/** Purpose of a model: to predict a column, to find patterns, or to learn from other data than tables. */
export type Purpose = 'column' | 'patterns' | 'media';

export type AlikeRequest = Pick<RecommendRequest, 'top' | 'leastRatings'> & {
  readonly items: readonly number[];
};

export type RankingRequest<Data> = {
  /** Held-out ratings. */
  readonly data: Data;
  /** Ratings that the model was trained on: their items are not recommended. */
  readonly seen: Data;
  /** Number of recommended items. */
  readonly top: number;
};

export type Codes<Data> = {
  /** Name and number of the columns of a code. */
  of(facts: TrainedModel['facts']): Pick<CodePredictions, 'name' | 'columns'>;
  /** Decodes: the rows that the codes approximate. */
  restore(session: Session, trained: TrainedModel, codes: Data): Promise<CodePredictions>;
};

export type Model<Data extends Dataset> = {
  readonly name: string;
  /** The model's use, and the usual name of the method: for `perpetuum models`. */
  readonly summary: string;
  /** The objective, with an explanation of its symbols in the lines below; absent if it has no closed formula. */
  readonly formula?: string;
  /** Absent for users' programs. */
  readonly purpose?: Purpose;
  /** The most common options, in order; help shows the others only with --help all. */
  readonly everyday?: readonly string[];
  readonly input: Data['kind'];
  /** Kind of the samples' labels; classes when absent. `none`: labels are not used. */
  readonly labels?: Labelling;
  /**
   * Kind of the labels if it depends on options, which are given by the training or by the facts of its model.
   * `either`: classes, or numbers if there are many distinct labels.
   */
  labelsBy?(given: Readonly<Record<string, unknown>>): Labelling | 'either';
  /** The model can predict several columns at once, or can be trained for each; for documents: several labels each. */
  readonly several?: boolean;
  /** For models that rank rows in groups: name of the column with the groups, from the options or the model's facts. */
  groupBy?(given: Readonly<Record<string, unknown>>): string | undefined;
  /**
   * Columns of tables stay as they are: a category is the number of its text, a missing cell is NaN. With 'numbers'
   * only missing cells are kept so, unless --missing is given.
   */
  readonly coded?: SamplesOptions['coded'];
  /** The model reads its files itself: its data consists of file names. */
  readonly readsFiles?: boolean;
  /** Every host holds all of the data, not only its own partitions. */
  readonly whole?: boolean;
  /** True if each of several hosts has only a share of what the training keeps. */
  spreads?(data: Data, options: ModelOptions): boolean;
  /** The model learns the names of the rows, too. */
  readonly ids?: boolean;
  /** Fewest partitions of the data, unless the user names their number: see partitionsFor. */
  readonly partitions?: number;
  /** Partitions that suit this data on so many hosts, unless the user names their number. Undefined: the usual ones. */
  cutBy?(data: Data, options: ModelOptions, hosts: number): number | undefined;
  /** Words of texts may count by their rarity: a trial decides (src/jobs/word-weights.ts). */
  readonly weighsWords?: boolean;
  /** For models that train on documents or rows in a file (`spill` of the data): why they cannot with these options. */
  mustNotSpill?(options: ModelOptions): string | undefined;
  /** Bytes that a training allocates besides its data, computed from the data's sizes. */
  needs?(sketched: Sketched<Data>, options: ModelOptions): number;
  /** Bytes that a training adds to the file that holds its rows. */
  writes?(data: Data, options: ModelOptions): number;
  /** Options without an effect beside the given ones on this data: names on the command line, with the reasons. */
  unused?(options: ModelOptions, data: Data): Unused<string>;
  /** The reason why training with these options cannot continue from a trained model. */
  startsAnew?(options: ModelOptions): string | undefined;
  /** The reason why a classifier has no probabilities; a function of a model's facts or training options. */
  readonly noProbabilities?: string | ((facts: TrainedModel['facts']) => string | undefined);
  /** The reason why a saved model with these facts cannot predict, and advice; undefined: it can. */
  noPredictions?(facts: TrainedModel['facts']): string | undefined;
  /** Rules for every saved model: checked if a card has no checksum. */
  readonly rules?: (stored: Stored) => void;
  /** For models of ratings: true if the options ask for counted pairs of users and items. Undefined: the files decide. */
  takesPairs?(options: ModelOptions): boolean | undefined;
  readonly options: readonly OptionSpec[];
  /** Default number of passes in help: a number, or a text with the number for each solver. */
  readonly defaultPasses: number | string;
  /** Meaning of --tolerance, and its default; absent if the model ignores the option. */
  readonly tolerance?: Option<number>;
  train(session: Session, request: TrainRequest<Data>): Promise<TrainOutcome>;
  evaluate(session: Session, trained: TrainedModel, data: Data): Promise<Metrics>;
  predict(
    session: Session,
    trained: TrainedModel,
    data: Data,
    options: { readonly probabilities: boolean },
  ): Promise<Predictions>;
  /**
   * Large tensors that may stay in their files, because `predict`, `evaluate` and `topics` read single rows: all
   * tensors, or the named ones.
   */
  readonly predictsByRows?: true | readonly string[];
  /** Large tensors that may stay in their files for `recommend`. */
  readonly recommendsByRows?: readonly string[];
  /** For topic models: lists the topics. */
  topics?(session: Session, trained: TrainedModel, request: ListingRequest): Promise<TopicsListing>;
  /**
   * For models whose effects follow from their parameters: how columns change the score of a class, or the predicted
   * number. Undefined: this trained model has no such explanation.
   */
  explain?(
    session: Session,
    trained: TrainedModel,
    asked: { readonly one: number; readonly data: Data | undefined },
  ): Explainer | undefined | Promise<Explainer>;
  /** For models of clusters: describes them. `data`: rows to count instead of the training rows. */
  clusters?(
    session: Session,
    trained: TrainedModel,
    asked: { readonly data: Data | undefined; readonly most: number },
  ): Promise<readonly Cluster[]>;
  /** For models that compose rows of vectors: name of the tensor with the vectors. */
  readonly factors?: string;
  /** For models that turn rows into codes, and back. */
  readonly codes?: Codes<Data>;
  /** For models of ratings: the best items of users, best first. */
  recommend?(
    session: Session,
    trained: TrainedModel,
    request: RecommendRequest,
  ): Promise<readonly Recommendations[]>;
  /** For models of ratings: compares the recommended items with the items that users like. */
  ranking?(
    session: Session,
    trained: TrainedModel,
    request: RankingRequest<Data>,
  ): Promise<Metrics>;
  /** For models of ratings: the most similar items of each item. */
  itemsAlike?(
    session: Session,
    trained: TrainedModel,
    request: AlikeRequest,
  ): Promise<readonly (readonly Recommended[])[]>;
};

/** A model as its data is read, or `auto`, without the type of the data, which was checked by `input`. */
export type LooseModel = Omit<Model<Samples>, 'train' | 'evaluate' | 'predict' | 'input'> & {
  readonly input: Dataset['kind'];
};
