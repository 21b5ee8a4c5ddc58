// Results of a probe: the format of a file, and the structure of its lines.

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

/** Form of a file, from the command line to the parser: what is undefined is found in the first lines. */
export type FileForm = {
  readonly format?: Format | undefined;
  /** One ASCII character between the cells of a line; ' ' stands for any run of blanks. */
  readonly delimiter?: string | undefined;
  /** Whether the first line has the names of the columns. */
  readonly header?: boolean | undefined;
};

export type CsvShape = {
  readonly kind: 'csv';
  /** A byte; 32 stands for any run of blanks. */
  readonly delimiter: number;
  readonly fields: number;
  /** Distinct names of the columns (column-names.ts), '' for a column without one; empty without a header line. */
  readonly names: readonly string[];
  /** The names as they stand in the header line. */
  readonly headings: readonly string[];
  readonly hasHeader: boolean;
  /** A byte that begins lines which are no rows; 0: none. */
  readonly comment: number;
  /** Columns that have more than plain numbers in the first rows. */
  readonly texts: readonly number[];
  /** Columns that may count the rows: whole numbers that go up in the first ones. */
  readonly rising?: readonly number[];
  /** Columns of measurements, which are no classes: numbers with fractions. */
  readonly measured?: readonly number[];
  /** Some of the first cells are no plain numbers for sure: 1.234 between semicolons, and codes such as -999. */
  readonly unclear?: true;
  /** Assumptions, with the option that decides. */
  readonly doubts: readonly string[];
  /** Note on totals below the table, which get predictions like rows. */
  readonly totals?: readonly string[];
  /** Documents: number of the column with the longest texts; −1 where lines differ. */
  readonly longest?: number;
  /** Documents whose columns are words: numbers of the columns with names and labels; −1: none. */
  readonly counts?: { readonly name: number; readonly label: number };
};
export type MtxShape = {
  readonly kind: 'mtx';
  readonly layout: 'coordinate' | 'array';
  readonly pattern: boolean;
  /** For a symmetric matrix whose file has one half: the other half is the same, or its negative. */
  readonly mirror?: 1 | -1;
  readonly rows: number;
  readonly columns: number;
  readonly entries: number;
  readonly sizeLine: number;
  readonly sizeText: string;
  /**
   * For files without sizes: the entries determine the sizes. These numbers of the first line are the sizes after all
   * if the entries behind it fit them; the data then begins at `dataAt`.
   */
  readonly unsized?: Pick<MtxShape, 'rows' | 'columns' | 'entries'> &
    Pick<Probe, 'dataAt' | 'dataLine'>;
  /** Added to rows and columns, as some files number them from 0. */
  readonly shift?: Shift;
};
export type Shift = { readonly row: 0 | 1; readonly column: 0 | 1 };
/** First field of a line of counts: nothing, a label, or the number of its pairs (lda-c). */
export type BagShape = { readonly kind: 'bags'; readonly head: 'none' | 'label' | 'terms' };
/** Fields of ratings, numbered from 0; rating −1: the file has pairs alone. */
export type RatingColumns = {
  readonly user: number;
  readonly item: number;
  readonly rating: number;
};
export type RatingsShape = {
  readonly kind: 'ratings';
  /** A byte; 32 stands for any run of blanks, 58 for `::`. */
  readonly delimiter: number;
  /** A byte that begins lines which are comments; 0: none. */
  readonly comment: number;
  readonly fields: number;
  /** Empty without a line of names. */
  readonly names: readonly string[];
  readonly columns: RatingColumns;
  /** Field with the time of a rating; −1: none. */
  readonly time: number;
  /** Texts of the ratings' field that are no numbers, or mean "not rated". */
  readonly marks: readonly Mark[];
  /** Assumptions with a plausible alternative. */
  readonly notes: readonly string[];
  /** User, item, rating in this order, and all examined ids are small integers. */
  readonly plain: boolean;
};
export type IdxShape = {
  readonly kind: 'idx';
  readonly dimensions: readonly number[];
  /** Values are f32, not bytes. */
  readonly floats: boolean;
};

export type Probe = {
  readonly path: string;
  readonly bytes: number;
  readonly format: Format;
  /** Evidence for the format; absent when it was asked for. */
  readonly evidence?: string;
  /** The table was made of a folder with a text in each file. */
  readonly isTexts?: boolean;
  /** Notes on ignored parts of the first lines. */
  readonly notes?: readonly string[];
  readonly dataAt: number;
  /** 1-based number of the line that begins at dataAt. */
  readonly dataLine: number;
  /** First byte behind a table that ends before its file does. */
  readonly endsAt?: number;
  readonly shape?: CsvShape | MtxShape | IdxShape | BagShape | RatingsShape;
};

/** A text of the rating column, and its rating; NaN: not rated. */
export type Mark = readonly [text: string, value: number];

/** The probes of the files of a load. */
export type Probes = readonly [Probe, ...Probe[]];
