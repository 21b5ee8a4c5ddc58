// The result of type inference for a column: its type, or the reason to leave it out.
import type { CellFormat, IgnoreReason } from '../../engine/dataset/schema.ts';
import type { Message } from '../../base/message.ts';

/** A file's conventions for numbers and dates. Unambiguous columns decide them for the ambiguous ones. */
export type TableLocale = { readonly decimal: ',' | '.'; readonly dayFirst: boolean };

/** The type of a column, and how to read its cells. These are the operations of assembly/parse/table.ts. */
export type ColumnType =
  | { readonly kind: 'number'; readonly form: CellFormat }
  /** `parts`: those that become features, such as the weekday. Default: by the range of the dates. */
  | { readonly kind: 'date'; readonly form: CellFormat; readonly parts?: readonly string[] }
  | { readonly kind: 'truth' }
  /** Several numbers in each cell, or several choices. */
  | { readonly kind: 'numbers'; readonly count: number; readonly form: CellFormat }
  | {
      readonly kind: 'choices';
      readonly choices: readonly string[];
      readonly separator: string;
      readonly list?: true;
    }
  | { readonly kind: 'words'; readonly areIds?: boolean; readonly separator?: string }
  | { readonly kind: 'category'; readonly categories: readonly string[] }
  /** The categories are not all known yet, because some are numbers. A second profiling pass lists them. */
  | { readonly kind: 'category'; readonly categories: undefined }
  | { readonly kind: 'out'; readonly why: IgnoreReason };

export type TypeInference = {
  readonly type: ColumnType;
  /** Warnings about guesses that could be wrong. Each names the option that overrides it. */
  readonly doubts: readonly Message[];
  readonly notes?: readonly string[];
};
