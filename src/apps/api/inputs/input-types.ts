// The data of a call, the options for loading it, and the result.
import type { LoadedSamples, SamplesOptions } from '../../../data/load/sample-options.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../../models/core/model.ts';
import type { ClassLabel, Labels } from './labels.ts';
import type { AnyRow, Data, RowsOptions } from './rows.ts';
import type { CollectOptions } from '../tables/collect.ts';
import type { RowValues } from './row-values.ts';

export type InputData = {
  readonly X: Data<AnyRow>;
  /** The labels, or the name of the column that has them. */
  readonly y?: string | Labels | undefined;
  /** Several targets: names of columns, or the values of each target by its name. */
  readonly targets?: readonly string[] | Readonly<Record<string, Labels>>;
  /** For the matrix of a LibSVM file: the index of its first column. */
  readonly base?: number | undefined;
  /** Weights, groups and times that are no columns of `X`. */
  readonly values?: RowValues | undefined;
};

export type InputOptions = RowsOptions & {
  /** The feature of a table that has the time of each row. */
  readonly time?: string | undefined;
  /** An additional check of each row. */
  readonly check?: CollectOptions['check'];
  /** For a prediction that has this option. */
  readonly handleInvalid?: CollectOptions['handleInvalid'];
  /** With `like`: the label column, if it need not be the model's. */
  readonly label?: string;
  /** Read the label column if the rows have it, although rows without a label are kept. */
  readonly keepsLabels?: boolean;
  /** Give the rows of a table their `rowNumbers` if some are skipped. */
  readonly numbersRows?: boolean;
  /** Decides whether the rows stay in memory. Without it they do. */
  readonly createSpillPolicy?: (session: Session) => Promise<SamplesOptions['spillPolicy']>;
};

export type LoadedInput = {
  readonly data: Samples;
  /** Notes about the data, and the schema of its columns. */
  readonly read: Pick<LoadedSamples, 'notes' | 'warnings' | 'schema'>;
  /** For a matrix: the indices of the rows that have labels, unless all do. */
  readonly labelledRows?: Int32Array | undefined;
  /** Class labels in their original types. */
  readonly classes: readonly ClassLabel[];
  /** For several targets: the distinct labels of each, in their original types. */
  readonly labelsByTarget?: ReadonlyMap<string, Iterable<unknown>>;
};

/** Loads a table again with other options. Absent for rows of numbers, which have one reading. */
export type Reload = {
  (changes: Partial<RowsOptions>): Promise<LoadedInput>;
  /** Frees the copy of the table, if it will not be loaded again. */
  release?(): Promise<void>;
};
