// Rules by which a parser reads a text: plain data, sent with each chunk (tasks.ts).
import type { Labelling } from '../dataset.ts';
import type { BagShape, Shift, CsvShape, RatingsShape } from '../probe/shapes.ts';

export type LibsvmRules = {
  readonly kind: 'libsvm';
  readonly base: -1 | 0 | 1;
  readonly columns: number;
  readonly labels: Labelling;
  /** Lines without a label are samples too. */
  readonly bare: boolean;
  /** The groups of `qid:` entries are kept. */
  readonly queries: boolean;
};
export type CsvRules = {
  readonly kind: 'csv';
  readonly delimiter: number;
  readonly fields: number;
  readonly labelColumn: number;
  readonly keep: number;
  readonly stride: number;
  /** Targets are label numbers, f32 labels, or label numbers of texts that are decimal numbers. */
  readonly targets: 'texts' | 'numbers' | 'number-texts';
  /** Largest number of rows: the one in the file's size line, or Infinity. */
  readonly promised: number;
};
export type TripleRules = {
  readonly kind: 'triples';
  /** Matrix Market: blanks only, nothing behind the value. */
  readonly strict: boolean;
  /** The separator besides blanks, which separate alone or stand around it; a comma when absent. */
  readonly separator?: 'blanks' | '::';
  readonly fields: 2 | 3;
  readonly least: number;
  readonly userMax: number;
  readonly itemMax: number;
  /** Largest number of entries: the one in the file's size line, or Infinity. */
  readonly promised: number;
  /** Values are labels: their numbers are kept. */
  readonly labels: boolean;
  /** Values are positive integers, kept as i32. */
  readonly counts?: boolean;
  /** Rows ascend, none is below this one; in any order when absent. */
  readonly ordered?: number;
  /** Each entry off the diagonal stands for the mirrored one too, with its value times this. */
  readonly mirror?: 1 | -1;
  /** Numbers to add to the rows and columns of the file. */
  readonly shift?: Shift;
};
/** Ratings of users and items with any ids; fields are numbered from 0. */
export type NamedRules = Pick<RatingsShape, keyof LineForm> & {
  readonly kind: 'named';
  readonly userField: number;
  readonly itemField: number;
  /** −1: every rating is 1. */
  readonly valueField: number;
  /** −1: times are not kept. */
  readonly timeField: number;
  /** Lines that cannot be read are left out and counted. */
  readonly lenient: boolean;
  /** A table of texts that stand for a rating or for none (table_know), or 0. */
  readonly marks: number;
  /** Addresses of the tables that number the ids: parse/ids.ts. */
  readonly users: number;
  readonly items: number;
};
export type BagRules = BagShape & {
  /** Words as they stand in the file. */
  readonly least: number;
  readonly wordMax: number;
};
/** A document a line, or a field of it; `table` is the address of the words. */
export type TextRules = {
  readonly kind: 'text';
  readonly table: number;
  /** Words of scripts without blanks are found (cut-words.ts): older models took runs for words. */
  readonly cut: boolean;
  /** Pairs of words that are one, `a b`, a line each: phrases.ts. */
  readonly phrases?: string;
  readonly fields?: TextFields;
};
/** Numbers of the fields of a line; −1 if a line has none. */
export type TextFields = {
  readonly delimiter: number;
  readonly columns: number;
  readonly textField: number;
  readonly labelField: number;
  readonly dateField: number;
  readonly nameField: number;
  /** Forms that a date may have: bits of assembly/parse/dates.ts. */
  readonly forms: number;
  /** The other fields are counts, a word each. */
  readonly counts?: true;
  /** Bits of `lenient` in assembly/parse/text.ts: dates and labels that count as missing where they are none. */
  readonly lenient: number;
};
/** The form of a table's lines. */
export type LineForm = Pick<CsvShape, 'delimiter' | 'comment' | 'fields'>;

/** Rules for profiling the columns of a table: no values are kept (assembly/parse/profile.ts). */
export type ProfileRules = LineForm & {
  readonly kind: 'profile';
  /** Columns whose numbers are also counted as texts. */
  readonly asTexts: readonly number[];
  /** Distinct texts of a column that are kept of a chunk. */
  readonly distinctMax: number;
  /** A table of texts that mark a missing cell (table_know), or 0. */
  readonly missing: number;
};
/** The words of one column of a table, entered into a table of words and counted. */
export type WordsRules = LineForm & {
  readonly kind: 'words';
  readonly field: number;
  readonly table: number;
};
/** Rows of a table by a plan: addresses in this host's memory. */
export type TableRules = LineForm & {
  readonly kind: 'table';
  /** The fields of the plan, one for each, and further ones. */
  readonly records: number;
  readonly plan: number;
  readonly known: number;
  /** Columns of the data; 0 stride: sparse rows. */
  readonly columns: number;
  readonly stride: number;
  /** Rows without a label are left out. */
  readonly labelled: boolean;
  /** Rows with missing cells are filled in later, left out, or refused. */
  readonly gaps: 'fill' | 'drop' | 'refuse';
  /** Fields that are texts whose scripts may have no blanks between words: cut-words.ts. */
  readonly cut: readonly number[];
  /** True if a column is kept as the names of the rows, and as their groups. */
  readonly ids: boolean;
  readonly groups: boolean;
};
export type Rules =
  | LibsvmRules
  | CsvRules
  | TripleRules
  | NamedRules
  | BagRules
  | TextRules
  | ProfileRules
  | WordsRules
  | TableRules;
