// What a model can do besides training and predicting, and why it sometimes cannot.
import type { Explainer } from '../../explain/explanation.ts';
import type { Metrics, ModelOptions } from '../options/options.ts';
import type { Cluster, ListingRequest, TopicsListing } from '../predict/listings.ts';
import type { CodePredictions } from '../predict/predictions.ts';
import type { Session, TrainedModel } from './training.ts';
import type { SharedFacts, AnyFacts } from './facts.ts';
import type { Message } from '../../../base/message.ts';

/** An item's index and its predicted rating. */
export type ScoredItem = { readonly item: number; readonly score: number };

/** Best first. `known`: false for a user without ratings in the training data. */
export type Recommendations = {
  readonly known: boolean;
  readonly items: readonly ScoredItem[];
};

/** A user's rating of an item, minus the model's label offset. `item` is the item's index. */
export type UserRating = { readonly item: number; readonly rating: number };

export type RecommendRequest = {
  readonly users: readonly {
    /** The user's index, or a negative number for an unknown user. */
    readonly user: number;
    /** Items that the user knows, which are not recommended. */
    readonly known: ArrayLike<number>;
    /** Ratings that replace the user's training ratings; the rated items are not recommended. */
    readonly ratings?: readonly UserRating[];
  }[];
  readonly top: number;
  /** Only items with at least this many training ratings are recommended. */
  readonly leastRatings: number;
  /** Items that nobody gets. */
  readonly excluded?: ArrayLike<number> | undefined;
};

export type SimilarItemsRequest = Pick<RecommendRequest, 'top' | 'leastRatings' | 'excluded'> & {
  readonly items: readonly number[];
};

export type RankingRequest<Data> = {
  /** Held-out ratings. */
  readonly data: Data;
  /** Ratings that the model was trained on: their items are not recommended. */
  readonly seen?: Data | undefined;
  /** Number of recommended items. */
  readonly top: number;
};

export type Codes<Data, Facts extends AnyFacts = AnyFacts> = {
  /** Returns the number of code columns, and the prefix of their names. */
  of(facts: SharedFacts & Facts): Pick<CodePredictions, 'name' | 'columns'>;
  /** Reconstructs approximate rows from their codes. */
  restore(session: Session, trained: TrainedModel<Facts>, codes: Data): Promise<CodePredictions>;
};

export type Capabilities<Data, Facts extends AnyFacts> = {
  /** The reason why training with these options cannot continue from a trained model. */
  refuseWarmStart?(options: ModelOptions): Message | undefined;
  /** Predictions are averages of training labels, so they cannot overshoot. */
  readonly averagesLabels?: boolean;
  /** The reason why a classifier has no probabilities; a function of a model's facts or training options. */
  readonly noProbabilities?: string | ((facts: SharedFacts & Facts) => Message | undefined);
  /** The reason why a saved model with these facts cannot predict, and advice; undefined: it can. */
  noPredictions?(facts: SharedFacts & Facts): string | undefined;
  /** For topic models: lists the topics. */
  topics?(
    session: Session,
    trained: TrainedModel<Facts>,
    request: ListingRequest,
  ): Promise<TopicsListing>;
  /**
   * For models whose effects follow from their parameters: how columns change the score of a class, or the predicted
   * number. Undefined: this trained model has no such explanation.
   */
  readonly explain?: (
    session: Session,
    trained: TrainedModel<Facts>,
    request: { readonly one: number; readonly data: Data | undefined },
  ) => Explainer | undefined | Promise<Explainer | undefined>;
  /** For models of clusters: describes them. `data`: rows to count instead of the training rows. */
  clusters?(
    session: Session,
    trained: TrainedModel<Facts>,
    request: { readonly data: Data | undefined; readonly most: number },
  ): Promise<readonly Cluster[]>;
  /** For models that express rows as combinations of vectors: the name of the tensor with those vectors. */
  readonly factors?: string;
  /** For models that turn rows into codes, and back. */
  readonly codes?: Codes<Data, Facts>;
  /** For models of ratings: the best items of users, best first. */
  recommend?(
    session: Session,
    trained: TrainedModel<Facts>,
    request: RecommendRequest,
  ): Promise<readonly Recommendations[]>;
  /** For models of ratings: the indices of all users of the training data. */
  listUsers?(session: Session, trained: TrainedModel<Facts>): Promise<Int32Array>;
  /** For models of ratings: compares the recommended items with the items that users like. */
  ranking?(
    session: Session,
    trained: TrainedModel<Facts>,
    request: RankingRequest<Data>,
  ): Promise<Metrics>;
  /** For models of ratings: the most similar items of each item. */
  itemsAlike?(
    session: Session,
    trained: TrainedModel<Facts>,
    request: SimilarItemsRequest,
  ): Promise<readonly (readonly ScoredItem[])[]>;
};
