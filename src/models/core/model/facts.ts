// The metadata that is saved with a model, under the key `facts` of model.json. This file has the facts that code outside
// a model's family reads. Each family adds its own, in a type such as `FmFacts`. Their names are stored keys.
import type { ColumnOffset, Corpus, ImageShape, Storage } from '../../../engine/dataset/dataset.ts';
import type { Schema } from '../../../engine/dataset/schema.ts';
import type { OperatingPoint } from '../../metrics/positive-class.ts';

/** The minimum and the maximum of each column of the training data. */
export type FeatureRanges = Readonly<Record<'least' | 'most', readonly number[]>>;

/** Statistics of the training data. Each array has one value per column. */
export type FeatureStats = FeatureRanges & {
  readonly means: readonly number[];
  readonly deviations: readonly number[];
  /** Per class: its share of the rows, and its column means. Absent for regression, wide data, and older models. */
  readonly classes?: readonly { readonly share: number; readonly means: readonly number[] }[];
};

/** The facts that every model of samples has. `defineModel` takes them from the training data. */
export type ColumnFacts = {
  /** Label texts in class order; empty for regression. */
  readonly classes: readonly string[];
  /** Number of columns, after encoding. */
  readonly features: number;
  /** Empty if the data has no names. */
  readonly columnNames: readonly string[];
  /** Number of the first column in its file: 0 or 1. */
  readonly base: number;
  /** Stored u8 values are multiplied by this. */
  readonly scale: number;
  /** How the training rows were stored. */
  readonly storage: Storage;
};

/** The ids of a model of ratings: their number, and the first one if they are a range of integers. */
export type IdFacts = Readonly<Record<'users' | 'items' | 'userBase' | 'itemBase', number>>;

/** How a model got the numbers that are added to its raw scores. */
export type BaseMargin = {
  /** The column that the option named, or several with commas; absent for a list. */
  readonly name?: string;
  /** Its index, or theirs; absent if the margins accompany the rows, as they do in a pipeline. */
  readonly column?: number | readonly number[];
  /** The number of margins of a row, if it has one for each class. Default: 1. */
  readonly width?: number;
  /** The link is the identity, and the model has learned the labels minus the margins. */
  readonly shiftsLabels?: true;
  readonly isLogarithm?: true;
  /** The margins are the log odds of the first of two classes, so they are subtracted. Only models of 2.0.0 and their updates have it. */
  readonly isNegated?: true;
};

/** The option by which a model's offsets accompany its rows; undefined if it has none, or reads them from a column. */
export function findListedOffset({ baseMargin, exposure = 0 }: SharedFacts) {
  if (exposure < 0) return 'exposure';
  return baseMargin && baseMargin.column === undefined ? 'baseMargin' : undefined;
}

/** The facts that mean the same in every model that has them. */
export type SharedFacts = Partial<ColumnFacts & IdFacts> & {
  /** The columns of the training table. Later data is read with the same schema. */
  readonly schema?: Schema;
  /** For data without a schema: what was subtracted from the columns that are far from zero. */
  readonly columnOffsets?: readonly ColumnOffset[];
  /** Rows are read with what rounding to f32 takes from them (engine/dataset/rows/remainders.ts). */
  readonly hasRemainders?: true;
  /** Shape of the columns as an image. */
  readonly image?: ImageShape;
  /** The column that had the sample weights. It is 0 in all data. */
  readonly weightColumn?: number;
  /** The column with each row's exposure, or −1 for a list. For a row without an exposure, the prediction is a rate (predict/exposure.ts). */
  readonly exposure?: number;
  /** Present if every prediction needs the rows' base margins. */
  readonly baseMargin?: BaseMargin;
  /** Statistics of the training columns, for explanations and range checks. */
  readonly seen?: FeatureStats;
  /** For range checks of a model without `seen`. */
  readonly ranges?: FeatureRanges;
  /** The weight of the rows of all trainings so far. A warm start weighs its batch against it. */
  readonly seenWeight?: number;
  readonly textRules?: Corpus['textRules'];
  /** Ratings or texts are read by the type rules of version 0.1.0. */
  readonly legacyTypes?: boolean;

  /** For models of several tasks: `classification`, `regression`, `ranking` or `autoencoder`. */
  readonly task?: string;
  /** The positive class. */
  readonly positiveClass?: string;
  /** The threshold that decides between two classes, instead of the larger probability. */
  readonly operatingPoint?: OperatingPoint;
  /** The labels, if a program passed them and they differ from the class names: 1, true, '1.0'. */
  readonly labels?: readonly (string | number | boolean)[];
  /** The labels were BigInts, which JSON cannot hold. */
  readonly labelType?: 'bigint';
  /** The parameters predict the label minus this number. */
  readonly labelOffset?: number;
  /** Robust spread of numeric labels. */
  readonly labelScale?: number;
  /** Set in a model of several targets: the facts in which they differ (save/targets.ts). */
  readonly targets?: readonly { readonly name: string; readonly facts: AnyFacts }[];

  /** Set in linear models: the intercept itself, or whether the tensor `intercept` was fitted. */
  readonly intercept?: number | boolean;
  /** Set if a model with an `intercept` is linear in kernel features, and not in its columns. */
  readonly kernel?: 'rbf';
  /** For factor models: the share of the data that each factor explains. */
  readonly shares?: readonly number[];

  /** Set in the model of a user's program: the path of its file. */
  readonly program?: string;
  /** The hash of that file. */
  readonly programHash?: string;
  /** The metadata that the program has saved. */
  readonly programMetadata?: unknown;
};

/** The facts of any model of samples. */
export type SampleFacts = SharedFacts & ColumnFacts;

/** The facts of a model whose family is not known. */
export type AnyFacts = SharedFacts & Readonly<Record<string, unknown>>;

/** The facts of a model of several targets. Its family's facts are complete only in the model of each target. */
export type TargetsFacts = Required<Pick<SharedFacts, 'targets'>>;

/** The facts that the training of a model of samples returns: all but those that `defineModel` adds. */
export type FittedFacts<Facts> = Omit<Facts, keyof ColumnFacts>;
