// The fields of a file that hold a schema's features and label, and how they are read.
import type { CellFormat, FeatureColumn } from '../../engine/dataset/schema.ts';
import type { TableLocale } from './column-type.ts';

/** Maps the entries of a word table to the words of a column (src/data/corpus). `table` and `map` are addresses. */
export type WordMapping = { readonly table: number; readonly map: number; readonly shift: number };

export type LabelPlan = {
  readonly at: number;
  readonly kind: 'class' | 'number';
  /** Form of the numbers, if numbers are predicted. */
  readonly form: CellFormat;
  /** Texts such as NA are classes too, not missing values. */
  readonly everyText: boolean;
  /** NA is a class, but the other markers are not. */
  readonly keepsNa?: boolean | undefined;
};

/** Where a schema's features are in a file, and how their cells are read. */
export type FieldMapping = {
  readonly features: readonly {
    readonly feature: FeatureColumn;
    readonly field: number;
    /** Rows without a value of this feature are left out. */
    readonly needed?: boolean;
  }[];
  /** The output columns of optional numbers that the file lacks. They are missing in every row. */
  readonly absent?: readonly number[];
  readonly label?: LabelPlan | undefined;
  readonly locale: TableLocale;
  /** The word table of each text column, by field. */
  readonly lexicons?: ReadonlyMap<number, WordMapping>;
  /** The column with the row ids, and the column with each row's group; −1 if absent. */
  readonly id?: number;
  readonly group?: number;
  /** Codes that stand for missing values in any column. */
  readonly codes: readonly string[];
  /** By field, the distinct texts of columns that are parsed in TypeScript. */
  readonly texts: ReadonlyMap<number, readonly string[]>;
};
