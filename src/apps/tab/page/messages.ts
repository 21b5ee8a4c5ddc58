// Data that the page gets from the build, and messages between the page and its worker.
import type { Inspection } from '../../../data/inspect.ts';
import type { TableFile } from '../../../models/anywhere/page/read-table.ts';
import type { Table } from '../../../models/anywhere/page/table.ts';
import type { ModelFiles } from '../../../models/store/weights.ts';

export type PageData = {
  /** The script of the worker. */
  readonly worker: string;
  /** A sample table. */
  readonly sample: string;
};

/** A table to learn from. */
export type Task = TableFile & {
  /** The column to predict; the last one when absent. */
  readonly label: string | undefined;
  /** Columns to leave out, by their numbers in the file. */
  readonly without: readonly string[];
  /** `auto`: classification or regression, chosen from the column's values. */
  readonly predicts: 'auto' | 'regression';
};

export type Outcome = {
  /** The selected model: its name in commands, and what it is. */
  readonly selected: { readonly name: string; readonly summary: string };
  /** Quality of the model and of the baseline, in words; empty if the model could not be tested. */
  readonly found: string;
  readonly guess: string;
  /** Lengths of the bars for the model and for the baseline, as shares of the longer one. */
  readonly bars: readonly [model: number, guess: number];
  /** Precision and recall of the class of interest. */
  readonly positiveSummary: string | undefined;
  /** Warnings that the measured quality may be misleading, as sentences. */
  readonly doubts: readonly string[];
  readonly isAtBaseline: boolean;
  /** True if the class labels could also be treated as numbers. */
  readonly mayBeNumbers: boolean;
  /** Heading above the cards in `cardsHtml`. */
  readonly about: string;
  /** HTML of the feature importance chart and the partial dependence plots. */
  readonly cardsHtml: string;
  readonly files: ModelFiles;
  /** The cells of the table, as the training has read them. */
  readonly table: Table;
  /** A standalone page that predicts; absent if the table has no column names. */
  readonly page?: {
    readonly text: string;
    readonly hasRows: boolean;
    readonly identifying: readonly string[];
  };
};

export type WorkerMessage =
  /** How the table is read. */
  | { readonly kind: 'table'; readonly table: Inspection }
  /** A step of the training, in words. */
  | { readonly kind: 'step'; readonly text: string }
  | { readonly kind: 'warning'; readonly text: string }
  | { readonly kind: 'done'; readonly outcome: Outcome }
  /** `isInvalidText`: the table may be in another encoding. */
  | { readonly kind: 'failed'; readonly message: string; readonly isInvalidText: boolean };
