// Results of a probe: the format of a file, and the structure of its lines.
import type { ColumnCellTypes } from '../columns/batch.ts';
import type { LogicalType } from '../cells/logical-types.ts';
import type { SavedText, SavedValues, TypedTable } from '../columns/source.ts';
import type { SkippedRows } from '../../base/row-counts.ts';
import type { Message } from '../../base/message.ts';
import type { Tidying } from '../tidy/findings.ts';
import type { IncompleteRecords, RecordLines } from '../convert/record-lines.ts';

export const formats = [
  'libsvm',
  'mtx',
  'csv',
  'ratings',
  'idx',
  'images',
  'bow',
  'lda-c',
  'text',
] as const;
export type Format = (typeof formats)[number];

/** Format options of a file, passed from the command line to the parser. Undefined fields are auto-detected. */
export type FileFormatOptions = {
  readonly format?: Format | undefined;
  /** One ASCII character between the cells of a line; ' ' stands for any run of blanks. */
  readonly delimiter?: string | undefined;
  /** Whether the first line has the names of the columns. */
  readonly header?: boolean | undefined;
};

/** The range of a column's values in the lines that a probe has seen, without outliers. */
export type FieldRange = Readonly<Record<'field' | 'least' | 'largest', number>>;

/** The fields of a text file, if they differ from those of its table: see parse/part-fields.ts. */
export type StoredFields = {
  readonly headings: readonly string[];
  /** For each field of the table: its index in the file, or its text in all rows. */
  readonly origins: readonly (number | string)[];
};

/** Skips the rows whose cell in `field` is 0, or missing. `codes`: further spellings of a missing cell. */
export type CellSkipRule = {
  readonly reason: 'zeroWeight' | 'missingLabel' | 'missingValue';
  readonly field: number;
  readonly codes?: readonly string[];
  /** See `LabelPlan`. */
  readonly keepsNa?: boolean;
};
/** `flags`, for a program's table, has a byte for each row: 1 skips it. */
export type SkipRule =
  | CellSkipRule
  | { readonly reason: 'zeroWeight'; readonly flags: SharedArrayBuffer };

export type CsvShape = {
  readonly kind: 'csv';
  /** The delimiter's byte value; 32 stands for any run of blanks. */
  readonly delimiter: number;
  readonly fields: number;
  /** Fields of a columnar file that the load does not decode: table/unused-columns.ts. */
  readonly unused?: readonly number[];
  /** The field with the groups of a training set: `markGroupColumn` in table/profile.ts. */
  readonly groupField?: number;
  /** Unique column names (`deduplicateNames`), '' for an unnamed column; empty without a header. */
  readonly names: readonly string[];
  /** The names exactly as written in the header. */
  readonly headings: readonly string[];
  readonly hasHeader: boolean;
  /** The rows that no pass sees: parse/skip-rules.ts. The first rule that applies gives the reason. */
  readonly skipRules?: readonly SkipRule[] | undefined;
  /** Columns that number the rows, if the skipped ones count. */
  readonly rowIndices?: readonly number[];
  readonly stored?: StoredFields | undefined;
  /** Columns whose first rows are not all plain numbers. */
  readonly texts: readonly number[];
  /** Columns that may be a row index: integers that ascend in the first rows. */
  readonly rising?: readonly number[];
  /** Columns with fractional numbers: measurements rather than classes. */
  readonly measured?: readonly number[];
  /** Columns whose first numbers are close together and far from zero: they may need an offset. */
  readonly narrow?: readonly FieldRange[];
  /** Some of the first cells are ambiguous numbers: 1.234 between semicolons, or codes such as -999. */
  readonly unclear?: true;
  /** A column has numbers that may be dates, such as 20210304. */
  readonly hasDateNumbers?: true;
  /** Some of the first cells are lists of strings. */
  readonly hasTags?: true;
  /** Warnings about guesses, each with the option that overrides it. */
  readonly doubts: readonly Message[];
  /** Documents: the columns that may hold the texts, the one with the most words first. `hasSentences`: not just single words. */
  readonly prose?: { readonly fields: readonly number[]; readonly hasSentences: boolean };
  /** Documents as word counts: indices of the name column and the label column; −1 if absent. */
  readonly counts?: { readonly name: number; readonly label: number };
};
export type MtxShape = {
  readonly kind: 'mtx';
  readonly layout: 'coordinate' | 'array';
  readonly pattern: boolean;
  /** Set if the file stores one triangle: 1 for a symmetric matrix, −1 for a skew-symmetric one. */
  readonly mirror?: 1 | -1;
  readonly rows: number;
  readonly columns: number;
  readonly entries: number;
  readonly sizeLine: number;
  readonly sizeText: string;
  /**
   * Set if the file seems to have no size line, so the sizes come from the entries. Holds the numbers of the first
   * line. If the other entries fit within them, that line is the size line after all, and the data starts at `dataAt`.
   */
  readonly unsized?: Pick<MtxShape, 'rows' | 'columns' | 'entries'> &
    Pick<Probe, 'dataAt' | 'dataLine'>;
  /** Offsets added to the row and column indices, because some files count from 0. */
  readonly shift?: Shift;
};
export type Shift = { readonly row: 0 | 1; readonly column: 0 | 1 };
/** First field of a line of counts: nothing, a label, or the number of its pairs (lda-c). */
export type BagShape = { readonly kind: 'bags'; readonly head: 'none' | 'label' | 'terms' };
/** 0-based indices of the fields of a rating. `rating` is −1 if the file has only user-item pairs. */
export type RatingColumns = {
  readonly user: number;
  readonly item: number;
  readonly rating: number;
};
export type RatingsShape = {
  readonly kind: 'ratings';
  /** The delimiter's byte value; 32 stands for any run of blanks, 58 for `::`. */
  readonly delimiter: number;
  readonly fields: number;
  /** Column names; empty if there is no header. */
  readonly names: readonly string[];
  readonly columns: RatingColumns;
  /** Field with the time of a rating; −1: none. */
  readonly time: number;
  /** Set if an option or the training data names that field. `isAmbiguous`: it has dates such as 04/03/2001. */
  readonly namedTime?: { readonly isAmbiguous: boolean };
  /** Maps special texts of the rating field to values: words such as "like", and codes for "not rated". */
  readonly marks: readonly RatingText[];
  /** Warnings about guesses that could be wrong. */
  readonly notes: readonly Message[];
  /** The fast parser applies: the order is user, item, rating, and all sampled ids are small integers. */
  readonly plain: boolean;
};
export type IdxShape = {
  readonly kind: 'idx';
  readonly dimensions: readonly number[];
  /** Values are f32, not bytes. */
  readonly floats: boolean;
  /** The floats have 64 bits. */
  readonly doubles?: true;
};

export type Probe = {
  readonly path: string;
  readonly bytes: number;
  readonly format: Format;
  /** Evidence for the detected format; absent if the user named the format. */
  readonly evidence?: string;
  /** The table was built from a folder of text files. */
  readonly isTexts?: boolean;
  /** Notes on ignored parts of the first lines. */
  readonly notes?: readonly string[];
  /** libsvm: the indices whose values need an offset. */
  readonly far?: readonly FieldRange[];
  readonly dataAt: number;
  /** 1-based number of the line that begins at dataAt. */
  readonly dataLine: number;
  /** Byte offset at which the table ends, if that is before the end of the file. */
  readonly endsAt?: number;
  /** Undefined if the tidy stage is off for this file. */
  readonly tidying?: Tidying | undefined;
  /** Records below the header that no parser gets to see. */
  readonly skipped?: SkippedRows;
  readonly shape?: CsvShape | MtxShape | IdxShape | BagShape | RatingsShape;
  /** Set if the table is read as typed columns, not as lines. Its rows are numbered as the lines of its CSV file. */
  readonly typed?: TypedTable;
  /** The values of a typed file that was converted to text, if the load saves them. */
  readonly values?: SavedValues | undefined;
  /** What the input said before its conversion, if the load keeps columns. */
  readonly savedText?: SavedText | undefined;
  /** The type of each column of a converted NumPy file, if the load keeps columns. */
  readonly arrayTypes?: readonly LogicalType[] | undefined;
  /** Columns of a typed file that have no values, and that other files may have as nested columns. */
  readonly emptyColumns?: readonly string[] | undefined;
  /** Set for JSON, Parquet and Arrow: by column name, the types of its cells other than strings. */
  readonly cellTypes?: ColumnCellTypes | undefined;
  /** The columns that some records lack, or that were added to the file as empty ones. */
  readonly absentColumns?: readonly string[] | undefined;
  /** The JSON records that lack a key which the model requires. */
  readonly incompleteRecords?: readonly IncompleteRecords[] | undefined;
  /** Set if the text was converted from JSON, and still has a line for each record. */
  readonly recordLines?: RecordLines | undefined;
};

/** A text of the rating column, and its rating; NaN: not rated. */
export type RatingText = readonly [text: string, value: number];

/** The probes of the files of a load. */
export type Probes = readonly [Probe, ...Probe[]];

export const listAbsentColumns = (probes: Probes): string[] => [
  ...new Set(probes.flatMap(({ absentColumns = [] }) => absentColumns)),
];

/** The size of a file's text; for a typed table, an estimate. */
export const countTextBytes = ({ bytes, typed }: Pick<Probe, 'bytes' | 'typed'>): number =>
  typed?.textBytes ?? bytes;

/** The shape of an earlier file, if it has this header. Only the first rows of a whole table need to be examined. */
export function matchSibling(
  sibling: CsvShape | undefined,
  headings: readonly string[] = [],
): CsvShape | undefined {
  const isSame =
    headings.length === sibling?.fields &&
    headings.every((name, at) => name === sibling.headings[at]);
  return isSame ? sibling : undefined;
}

export function listHeadings({ shape }: Probe): readonly string[] {
  if (shape?.kind === 'csv') return shape.headings;
  return shape?.kind === 'ratings' ? shape.names : [];
}

/** Quick for the probes of other hosts' files, which share equal lists. */
export function haveSameHeadings(a: Probe, b: Probe): boolean {
  const [own, other] = [listHeadings(a), listHeadings(b)];
  return (
    own === other || (own.length === other.length && own.every((name, at) => name === other[at]))
  );
}

/** The start of a table whose parts are loaded a few at a time. The loads of a job share it. */
export type TableStart = {
  /** All parts, in order. */
  readonly paths: readonly string[];
  /** Find the lead (convert/lead-part.ts) even if each part has a header. */
  readonly needsLead: boolean;
  lead?: TableLead | undefined;
};

/** `probe`: absent if the part was reshaped. */
export type TableLead = { readonly probe?: Probe };

/** True for a file that is blank, or a table that has only a header or a schema. */
export function hasNoRows({ format, typed, dataAt, bytes }: Probe): boolean {
  if (typed !== undefined) return typed.chunks.length === 0;
  return ['text', 'csv', 'ratings'].includes(format) && dataAt >= bytes;
}
