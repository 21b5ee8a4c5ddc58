// Rules by which a parser reads a text: plain data, sent with each chunk (tasks.ts).
import type { Labelling } from '../../engine/dataset/dataset.ts';
import type { FeatureColumn, NumberColumn, Schema } from '../../engine/dataset/schema.ts';
import type { OnesPool } from '../../engine/dataset/shared-ones.ts';
import type { BagShape, Shift, CsvShape, RatingsShape } from '../probe/shapes.ts';

export type LibsvmRules = {
  readonly kind: 'libsvm';
  readonly base: -1 | 0 | 1;
  readonly columns: number;
  readonly labels: Labelling;
  /** Lines without a label are samples too. */
  readonly bare: boolean;
  /** Keep the `qid:` entries as ranking groups. */
  readonly queries: boolean;
  /** Number of columns with an offset, and the address of their list: see assembly/parse/libsvm.ts. */
  readonly shifted: number;
  readonly offsets: number;
  /** The indices whose remainders are kept, with their offsets. */
  readonly coarse?: readonly Readonly<Record<'index' | 'offset', number>>[] | undefined;
  /** The columns that are rounded by thresholds: see round-cells.ts. */
  readonly thresholds?: readonly (readonly [column: number, readonly number[]])[] | undefined;
  /** If given, blocks whose values are all 1 do not store them. */
  readonly ones?: OnesPool | undefined;
};
export type CsvRules = {
  readonly kind: 'csv';
  readonly delimiter: number;
  readonly fields: number;
  readonly labelColumn: number;
  readonly keep: number;
  /** The positions of the kept features among the fields besides the label, unless they are the first ones. */
  readonly picked?: Int32Array;
  readonly stride: number;
  /** Labels are texts (stored as indices), numbers (stored as f32), or numeric texts (stored as indices). */
  readonly targets: 'texts' | 'numbers' | 'number-texts';
  /** Maximum number of rows, from the file's size line; Infinity without one. */
  readonly promised: number;
};
export type TripleRules = {
  readonly kind: 'triples';
  /** Matrix Market: only whitespace separates fields, and nothing may follow the value. */
  readonly strict: boolean;
  /** The separator; default: a comma. Whitespace is always accepted, alone or around the separator. */
  readonly separator?: 'blanks' | '::';
  readonly fields: 2 | 3;
  readonly least: number;
  readonly userMax: number;
  readonly itemMax: number;
  /** Maximum number of entries, from the file's size line; Infinity without one. */
  readonly promised: number;
  /** The values are labels, stored as indices into the label table. */
  readonly labels: boolean;
  /** Values are positive integers, kept as i32. */
  readonly counts?: boolean;
  /** If set, rows must ascend, starting at this row or above. Otherwise any order is allowed. */
  readonly ordered?: number;
  /** Symmetric matrix: each off-diagonal entry also gives its mirror image, with the value times this sign. */
  readonly mirror?: 1 | -1;
  /** Numbers to add to the rows and columns of the file. */
  readonly shift?: Shift;
  /** Where a typed table has its ratings. */
  readonly typed?: RatingFields;
};
/** How the fields of a table give ratings. They are numbered from 0. */
export type RatingFields = Pick<RatingsShape, 'fields'> & {
  readonly userField: number;
  readonly itemField: number;
  /** −1: every rating is 1. */
  readonly valueField: number;
  /** Subtracted from each rating before it is rounded to f32. */
  readonly valueOffset: number;
  /** −1: times are not kept. */
  readonly timeField: number;
  /** The bits of the forms of dates that a time cannot have. */
  readonly barredForms: number;
  /** Lines that cannot be read are left out and counted. */
  readonly lenient: boolean;
  /** Address of a table of texts that mean a rating or "not rated" (table_know), or 0. */
  readonly marks: number;
  readonly markTexts: readonly string[];
};
/** Ratings of users and items with any ids. */
export type TextIdRules = RatingFields &
  Pick<RatingsShape, 'delimiter'> & {
    /** The byte that starts a comment line in this format; 0: none. */
    readonly comment: number;
    readonly kind: 'named';
    /** Addresses of the tables that number the ids: parse/ids.ts. */
    readonly users: number;
    readonly items: number;
  };
export type BagRules = BagShape & {
  /** Smallest and largest word index, as numbered in the file. */
  readonly least: number;
  readonly wordMax: number;
};
/** One document per line, or per text field of a line. `table`: address of the word table. */
export type TextRules = {
  readonly kind: 'text';
  readonly table: number;
  /** Segment scripts without spaces (segment-words.ts). False for older models, which treat a run as one word. */
  readonly cut: boolean;
  /** See `dropElisions` in word.ts. */
  readonly dropsElisions?: boolean;
  /** Word pairs to join into one word, one `a b` per line: see phrases.ts. */
  readonly phrases?: string;
  readonly fields?: TextFields;
};
/** Indices of a line's fields; −1 for an absent field. */
export type TextFields = {
  readonly delimiter: number;
  readonly columns: number;
  readonly textField: number;
  readonly labelField: number;
  readonly dateField: number;
  readonly nameField: number;
  /** Bit mask of the allowed date formats: see assembly/parse/dates.ts. */
  readonly forms: number;
  /** The other fields are word counts, one column per word. */
  readonly counts?: true;
  /** Flags that make invalid dates or labels count as missing: see assembly/parse/text.ts. */
  readonly lenient: number;
};
export type LineFormat = Pick<CsvShape, 'delimiter' | 'fields' | 'skipRules' | 'stored'>;

/** What all passes over the typed columns of a table share. */
export type ColumnRules = LineFormat & {
  /** A byte of `fieldNeed` bits for each field: see needs.ts. */
  readonly needs: Uint8Array;
  /** The texts that mark a missing cell in some field, although they may be numbers or dates. */
  readonly codes: readonly string[];
  /** For each field, 1 if an infinite number is unreadable, as its text is. Elsewhere it is missing. */
  readonly finite?: Uint8Array | undefined;
};

/** Rules for profiling the columns of a table: no values are kept (assembly/parse/profile.ts). */
export type ProfileRules = ColumnRules & {
  readonly kind: 'profile';
  /** Columns whose numbers are also counted as texts. */
  readonly asTexts: readonly number[];
  /** Columns in which markers such as NA are texts, and not missing cells. */
  readonly withMarkers?: readonly number[];
  /** Maximum number of distinct texts kept per column and batch. */
  readonly distinctMax: number;
  /** The texts of one hash bucket go into the counter of their column (value-counts.ts), and none is reported. */
  readonly counting?: {
    readonly counters: ReadonlyMap<number, number>;
    readonly bucket: number;
    readonly buckets: number;
  };
  /** A table of texts that mark a missing cell (table_know), or 0. */
  readonly missing: number;
};
/** Rules for copying the used columns of a table as they are: see copy.ts. `isDeclared`: without staging them. */
export type CopyRules = ColumnRules & { readonly kind: 'copy'; readonly isDeclared?: true };
/** Rules for counting the words of one column into a word table. */
export type WordsRules = ColumnRules & {
  readonly kind: 'words';
  readonly field: number;
  /** Tags are not segmented. */
  readonly hasTags: boolean;
  readonly table: number;
};
/** Rules for converting the rows of a table by a plan. Addresses are in this host's memory. */
export type TableRules = ColumnRules &
  Pick<LibsvmRules, 'ones'> & {
    readonly kind: 'table';
    /** Number of records in the plan: one per field, plus any extra ones. */
    readonly records: number;
    readonly plan: number;
    readonly known: number;
    /** Number of output columns, and their stride. A stride of 0 means sparse rows. */
    readonly columns: number;
    readonly stride: number;
    /** Rows without a label are left out. */
    readonly labelled: boolean;
    /**
     * Rows with missing cells are filled in later, left out, or refused. `drop-empty` fills in unreadable cells, and `plain`
     * also refuses all but plain numbers.
     */
    readonly gaps: 'fill' | 'drop' | 'drop-empty' | 'refuse' | 'plain';
    /** Text fields to segment, because their script may lack spaces: see segment-words.ts. */
    readonly cut: readonly number[];
    /** Whether a column is kept as row ids, and whether one is kept as ranking groups. */
    readonly ids: boolean;
    readonly groups: boolean;
    /** Number of labels that are also kept in f64: 1 for a numeric label, or the number of targets, the last columns. */
    readonly exactCount: number;
    /** The ascending output columns whose remainders are kept (engine/dataset/rows/remainders.ts). */
    readonly remainderColumns?: readonly number[] | undefined;
    /** For rows to predict: the features whose invalid cells are listed. */
    readonly checks?: readonly CheckedFeature[] | undefined;
    /** The fields that are rounded by the thresholds of their features: see round-cells.ts. */
    readonly rounded?: readonly {
      readonly field: number;
      readonly feature: NumberColumn;
      readonly locale: Pick<Schema, 'decimal' | 'dayFirst'>;
    }[];
  };

/** A feature of a model, and its record in the plan. */
export type CheckedFeature = {
  readonly feature: FeatureColumn;
  readonly record: number;
  /** The unreadable texts that it takes besides its strays. */
  readonly allowed: readonly string[] | 'any';
  /** The model has no substitute for a missing value. */
  readonly isRequired: boolean;
};

export type ParseRules =
  | LibsvmRules
  | CsvRules
  | TripleRules
  | TextIdRules
  | BagRules
  | TextRules
  | ProfileRules
  | CopyRules
  | WordsRules
  | TableRules;
