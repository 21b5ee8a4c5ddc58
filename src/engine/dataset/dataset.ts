// A data set in the shared memory, as blocks. A block is what one parse task produced: the rows
// that begin in one fixed-size range of a file, so blocks do not depend on the number of threads.
// Blocks lie anywhere in the arena and kernels run block by block; nothing needs the data in one
// piece.
//
// On several hosts each holds a range of the rows: `blocks` are this host's blocks and `first` is the index of its
// first row. Every other field describes the whole data set, and is the same on all hosts.
//
//   u8    x: rows × stride bytes, row-major, zero-padded to a stride that is a multiple of 16
//   f32   x: rows × stride f32, row-major, zero-padded to a stride that is a multiple of 4
//   csr   rowStart: (rows + 1) × i32, counted from the block's first entry
//         index: nonzeros × i32, 0-based column, ascending in a row    value: nonzeros × f32

import type { LoadedPart } from './rows/loaded.ts';
import type { Schema } from './schema.ts';
import type { SpillFile } from './spill/locations.ts';
import { upTo } from '../../base/lists.ts';
import type { InvalidRows } from '../../base/invalid-rows.ts';
import type { RowCounts } from '../../base/row-counts.ts';

/** A number that is subtracted from a column before its values are rounded to f32. */
export type ColumnOffset = { readonly column: number; readonly offset: number };

export type Storage = 'u8' | 'f32' | 'csr';

/** The kind of labels that samples have. With 'none', labels are not used, and a file needs no label column. */
export type Labelling = 'class' | 'number' | 'none';

/** The column of a table that is predicted, and how its cells are read. */
export type LabelChoice = {
  /** '' for a column without a name. */
  readonly name: string;
  /** Position in the file, from 0; −1 if the labels do not come from a table column. */
  readonly at: number;
  /** No option named the column. */
  readonly isGuessed: boolean;
  /** Set if the label is not the last column, because the columns after it cannot be labels. */
  readonly notLast?: true;
  readonly labels: 'class' | 'number';
  /** Set if the labels are times or durations, converted to hours. */
  readonly unit?: 'hours';
  /** Why the labels were taken for classes or for numbers, if neither the model nor the user decided it. */
  readonly why?: string;
};

/** The offset and scale of numeric labels (data/label-scaling.ts). Only the rows that a model trains on have them. */
export type LabelScaling = {
  /** Was subtracted from the labels before they were rounded to f32. Absent for labels that are not far from 0. */
  readonly labelOffset?: number;
  /** Robust spread of the labels. Defaults that have the unit of the labels derive from it. */
  readonly labelScale?: number;
  /** Median of the labels minus the offset. It is not saved. */
  readonly labelMedian?: number;
};

/** One of several columns that are predicted together. */
export type Target = Omit<LabelChoice, 'isGuessed'> & {
  /** Names of the classes, in their order; empty for numbers. */
  readonly classes: readonly string[];
  /** See `Samples`. */
  readonly wanted?: string;
  /** Offset of the target's values for this host's rows, block after block. Encoded like `SampleBlock.target`. */
  readonly place: number;
  /** The same for `SampleBlock.exact`. */
  readonly exact?: number;
  readonly scaling?: LabelScaling;
};

/** Consecutive rows of samples, as byte offsets into the shared memory. Offsets that the storage does not use are 0. */
export type SampleBlock = {
  /** Number of rows. */
  readonly rows: number;
  /** Number of entries of sparse rows. */
  readonly nonzeros: number;
  /**
   * The label of each row. Regression has f32 values. Classification has i32 indices into `classes`, with −1 for no
   * label, and −2, −3, … for the `unknownClasses`.
   */
  readonly target: number;
  /** Numeric labels as given, an f64 for each row. Absent if `target` has all their digits. */
  readonly exact?: number;
  /** `width` f32 for each row, always in memory: see `Samples.remainderColumns`. If absent, they count as 0. */
  readonly remainders?: { readonly at: number; readonly width: number };
  /** Dense rows, `data.stride` elements apart: f32, or u8 to be multiplied by `data.scale`. */
  readonly x: number;
  /** Sparse rows: `rows` + 1 i32. Row r has the entries from rowStart[r] up to rowStart[r + 1]; rowStart[0] need not be 0. */
  readonly rowStart: number;
  /** Sparse rows: the column of each entry, i32. */
  readonly index: number;
  /** Sparse rows: the value of each entry, f32. */
  readonly value: number;
  /** While `value` equals this, the values are all 1, shared with other blocks, and read-only. Never set for custom programs. */
  readonly ones?: number;
  /** Set by the loader on a host's first block, if that is the rest of one that began on a lower rank. */
  readonly continues?: true;
};

export const denseBlock = (fields: Pick<SampleBlock, 'rows' | 'target' | 'x'>): SampleBlock => ({
  nonzeros: 0,
  rowStart: 0,
  index: 0,
  value: 0,
  ...fields,
});

/** Splits dense rows into blocks of at most `maxRows` rows. The rows begin at `x`, and their labels at `target`. */
export function splitDenseRows(
  { rows, target, x }: Pick<SampleBlock, 'rows' | 'target' | 'x'>,
  strideBytes: number,
  maxRows: number,
): SampleBlock[] {
  return upTo(Math.ceil(rows / maxRows)).map((i) => {
    const addresses = { target: target + i * maxRows * 4, x: x + i * maxRows * strideBytes };
    return denseBlock({ rows: Math.min(maxRows, rows - i * maxRows), ...addresses });
  });
}

/**
 * Shape of samples that are images: pixels are stored row-major, with interleaved channels.
 * Column (y · width + x) · channels + c holds channel c of pixel (x, y). Grey images have one channel.
 */
export type ImageShape = {
  readonly width: number;
  readonly height: number;
  readonly channels: number;
  /** Bit depth, for images with more than 8 bits per channel: values are divided by 2^depth − 1. */
  readonly depth?: number;
};

/** The file of a data set that does not fit into memory. */
export type DataFile = Pick<SpillFile, 'path' | 'descriptor'> & {
  /** Bytes of the data. A program may write bytes of its own after them. */
  readonly bytes: number;
};

/** The file that holds the feature values of samples that are on disk. */
export type SampleFile = DataFile & {
  /**
   * Set if each value x becomes (x − shift) · factor on reading, with f64 for each column at `shifts` and `factors`. The
   * other fields describe the unscaled rows on disk.
   */
  readonly scaled?: Pick<Samples, 'storage' | 'stride' | 'scale'> &
    Readonly<Record<'shifts' | 'factors', number>>;
  /** Set if columns are renumbered on reading: offsets of the marks and counts (assembly/linear/non-empty.ts). */
  readonly numbered?: { readonly marks: number; readonly before: number };
};

/** Samples with a label each. */
export type Samples = LabelScaling & {
  /** Tells samples from other data sets. */
  readonly kind: 'samples';
  /** What became of the records of the input, if the data was loaded from files or a table. */
  readonly rowCounts?: RowCounts;
  /** Default 'class'. With 'number' (regression), targets are f32 and `classes` is empty. With 'none', they are −1. */
  readonly labels?: Labelling;
  /** How the features are stored: dense floats, dense bytes, or sparse rows. */
  readonly storage: Storage;
  /** Rows of the whole data set. */
  readonly rows: number;
  /** Index of this host's first row; 0 on a single host. */
  readonly first: number;
  /** Number of features. */
  readonly columns: number;
  /** Number of columns in the files, if `columns` counts only the columns that occur in some row. */
  readonly allColumns?: number;
  /** Elements from one dense row to the next; 0 for csr. */
  readonly stride: number;
  /** Number of stored entries of sparse rows. */
  readonly nonzeros: number;
  /** Stored u8 values are multiplied by this: 1/255 for idx pixels, else 1. */
  readonly scale: number;
  /** Whether the file numbers its columns from 0 or from 1 (libsvm, Matrix Market). */
  readonly base: number;
  /** Label texts in class order: by value if all are numbers, else by text. */
  readonly classes: readonly string[];
  /** By target column, the types other than strings that its file declares. */
  readonly labelTypes?: Readonly<Record<string, readonly string[]>>;
  /** Classes of these rows that the training data lacks. */
  readonly unknownClasses?: readonly string[];
  /** The positive class of a training set. */
  readonly wanted?: string;
  /** Names of the columns where the file has them. */
  readonly columnNames: readonly string[];
  /** Set by formats of images; width × height × channels is `columns`. */
  readonly image?: ImageShape;
  /** Columns of the training file. Later files are read with the same schema. */
  readonly schema?: Schema;
  /** For data without a schema: what was subtracted from the columns that are far from zero. */
  readonly columnOffsets?: readonly ColumnOffset[];
  /** The columns whose blocks keep what rounding to f32 has taken (rows/remainders.ts); −1 for one that was removed. */
  readonly remainderColumns?: readonly number[];
  /** The entries that sparse rows lack are missing values: see rows/absent.ts. */
  readonly absentIsMissing?: true;
  /** What a solver's copy has subtracted from some columns after they were rounded to float32. */
  readonly shifts?: readonly (readonly [column: number, shift: number])[];
  /** For a training set: the predicted column, and the reason for its choice. */
  readonly label?: LabelChoice;
  /** Set if several columns are predicted; `labels` is then 'none'. A file to test or predict may lack some of them. */
  readonly targets?: readonly Target[];
  /** The rows to predict that the model cannot read, on all hosts. Their values are placeholders. */
  readonly invalidRows?: InvalidRows;
  /** The file has no label column: every target is −1, or NaN. */
  readonly unlabelled?: true;
  /** Names of this host's rows, if they were requested and the file has them. */
  readonly ids?: {
    readonly column: string;
    /** Batches of names, one name per line. Separate strings would take several times the memory. */
    readonly parts: readonly { readonly rows: number; readonly lines: string }[];
    /** True if every output format of predictions includes the names. */
    readonly always?: true;
  };
  /** Group of each of this host's rows: the query of a ranking, or rows that splits keep together. */
  readonly groups?: Int32Array;
  /** Inner splits do not keep the copies of a row together. */
  readonly ignoresCopies?: true;
  /** The bags of a forest do not keep the copies of a row together. */
  readonly bagsIgnoreCopies?: true;
  /** Time of each of this host's rows, in any unit, for splits into past and future. */
  readonly times?: Float32Array;
  /**
   * Weights of this host's rows, f64 at `at`; absent if all rows weigh the same. They are loaded as numbers of rows
   * (rows/weight-scale.ts), and a model may get them in another scale (core/prepare/sample-weights.ts).
   */
  readonly weights?: {
    readonly at: number;
    /** Sum of the stored weights over all hosts. */
    readonly total: number;
    /** Number of rows that the weights stand for. */
    readonly sum: number;
    /** The given weight that counts as one row; default 1. */
    readonly unit?: number;
    /** Each row stands for a whole number of rows. */
    readonly areWhole?: boolean;
    /** The rows of an aggregated table are split as they are. */
    readonly areUndivided?: true;
    /** The weights are multiplied by class weights. */
    readonly byClass?: true;
    /**
     * Limits what the weights apply to. `training`: not to the metric of early stopping. `loss`: nor to counts and samples
     * of rows.
     */
    readonly scope?: 'training' | 'loss';
  };
  /** The column that had the weights, if it keeps its place. It is 0 here and in all later data. */
  readonly weightColumn?: number;
  /** Address of an f64 for each of this host's rows, which is added to the row's score: its base margin, or the log of its exposure. */
  readonly offsets?: number;
  /** The number of `offsets` of each row, which are adjacent: one for each of more than two classes. Default: 1. */
  readonly offsetWidth?: number;
  /** The column that had the exposures, or `listedExposure`. It is 0 in the training set. */
  readonly exposureColumn?: number;
  /** The same for the base margins, if they were columns. */
  readonly marginColumns?: readonly number[];
  /** For a table: the positions (`at`) of the features in which missing cells were given the mean. */
  readonly imputedFields?: readonly number[];
  /** The base margins were subtracted from the labels, so the model must not choose a link function, nor add `offsets` to its scores. */
  readonly hasResidualLabels?: true;
  /** The 0-based position of each row in its source, if rows of weight 0 were dropped and this host has all others, or after `numberRows`. */
  readonly rowNumbers?: Int32Array;
  /** The rows on this host, in blocks. */
  readonly blocks: readonly SampleBlock[];
  /**
   * The spill file, if the data is not in memory. The blocks' `x`, `index`, `value` and `exact` are then positions in this
   * file (spill/locations.ts). rows/blocks.ts reads the rows.
   */
  readonly spill?: SampleFile;
  /** Set if the rows are shuffled: the seed of their permutation (shuffle/permutation.ts). */
  readonly shuffleSeed?: number;
  /** Files that a program reads itself: there are no blocks then. */
  readonly files?: readonly string[];
  /** The rows of `files`, by partition. Set if the program lets the runtime distribute them. */
  readonly loaded?: readonly LoadedPart[];
  /** What the program's `prepare` has computed from all rows of `files`. */
  readonly metadata?: unknown;
};

/** Default fields of `Samples`, which most formats do not set. */
export const sampleDefaults = {
  kind: 'samples',
  first: 0,
  stride: 0,
  nonzeros: 0,
  scale: 1,
  base: 0,
  classes: [],
  columnNames: [],
} as const;

/** Files that only the program itself reads. */
export function createFileOnlySamples(files: readonly string[]): Samples {
  const none = { rows: 0, columns: 0, blocks: [] };
  return { ...sampleDefaults, labels: 'none', storage: 'f32', ...none, files };
}

/** user: count × i32, item: count × i32, both 0-based, or negative for an id that a model lacks; value: count × f32. */
export type RatingBlock = {
  readonly count: number;
  readonly user: number;
  readonly item: number;
  readonly value: number;
  /** Times of the ratings, count × f64, if they were requested. */
  readonly time?: number;
};

/** Names or 0-based numbers of the columns that ratings came from. */
export type RatingNames = {
  readonly user?: string;
  readonly item?: string;
  readonly rating?: string;
  readonly time?: string;
};

/** Ids other than small integers: UTF-8 strings in index order, each followed by a line feed. */
export type IdTexts = {
  readonly at: number;
  readonly bytes: number;
  /** Address of the table that has these ids (assembly/parse/ids.ts); 0 without a table. */
  readonly table: number;
};

export type RatingFile = DataFile & Required<Pick<SpillFile, 'arrayBytes'>>;

/** Triples `user item rating`. */
export type Ratings = {
  /** Tells ratings from other data sets. */
  readonly kind: 'ratings';
  /** What became of the records of the input, if the data was loaded from files or a table. */
  readonly rowCounts?: RowCounts;
  /** Number of ratings. */
  readonly count: number;
  /** Number of users. */
  readonly users: number;
  /** Number of items. */
  readonly items: number;
  /** Ids of the file's first user and first item: an id minus its base is its row. */
  readonly userBase: number;
  /** The numeric id of the first item. */
  readonly itemBase: number;
  /** Parquet values are read as before version 1.0, for a model or checkpoint of that time. */
  readonly legacyTypes?: true;
  /** The ids as texts; absent for small integer ids. If set, the corresponding base is 0 and unused. */
  readonly userIds?: IdTexts;
  /** The ids of the items, if they are strings. */
  readonly itemIds?: IdTexts;
  /** Columns of the file by name, or by number where it has no names. */
  readonly columns?: RatingNames;
  /** Numbers of users and items with at least one rating; absent if they were not counted. */
  readonly seen?: { readonly users: number; readonly items: number };
  /** Was subtracted from all ratings, and so from their mean and range. Absent unless they are far from 0. */
  readonly labelOffset?: number;
  /** The mean rating. */
  readonly mean: number;
  /** The lowest rating. */
  readonly minimum: number;
  /** The highest rating. */
  readonly maximum: number;
  /** True if the files have pairs of users and items alone: each line counts as 1. */
  readonly areEvents?: boolean;
  /** True if the blocks have times, dates in days. Implicit feedback may then repeat a pair, and has its returns. */
  readonly hasTimes?: boolean;
  /** All ratings; with `countsByHost`, only those of this host. */
  readonly blocks: readonly RatingBlock[];
  /**
   * Set if the blocks are sharded over several hosts: by rank, the number of ratings in each block of that host. In rank
   * order they are the blocks that a single host has.
   */
  readonly countsByHost?: readonly (readonly number[])[];
  /**
   * The file with the ratings, if they are not in memory. The blocks have positions in this file (spill/locations.ts), and
   * rating-reader.ts reads the ratings.
   */
  readonly spill?: RatingFile;
};

/**
 * Documents as bags of words:
 *
 *   rowStart: (documents + 1) × i32, counted from the block's first entry
 *   index: nonzeros × i32, 0-based word, ascending in a document    count: nonzeros × i32, ≥ 1
 *   target: documents × i32, index into the corpus' `classes`; −1: no label; −2, −3, …: the
 *   `unknownClasses`
 */
export type CorpusBlock = {
  readonly documents: number;
  /** Σ count. */
  readonly tokens: number;
  readonly nonzeros: number;
  readonly rowStart: number;
  readonly index: number;
  readonly count: number;
  readonly target: number;
};

/** A column of the training table, by which later tables are read. `name` is '' if it has none. */
export type TrainedColumn = {
  readonly name: string;
  readonly at: number;
  readonly columns: number;
};

/** A set of documents. Empty documents are kept. */
export type Corpus = {
  /** Tells a corpus from other data sets. */
  readonly kind: 'corpus';
  /** What became of the records of the input, if the data was loaded from files or a table. */
  readonly rowCounts?: RowCounts;
  /** Number of documents on all hosts. `tokens` and `nonzeros` are such totals too. */
  readonly documents: number;
  /** Index of this host's first document; 0 on a single host. */
  readonly first: number;
  /** Size V of the vocabulary: a word is 0 … V−1. */
  readonly words: number;
  /** Number of the first word in the files: 0, or 1 (UCI, Matrix Market, most libsvm). */
  readonly base: number;
  /** Number of tokens. */
  readonly tokens: number;
  /** Number of distinct document-word pairs. */
  readonly nonzeros: number;
  /** The words in order; empty if no file has them. */
  readonly vocabulary: readonly string[];
  /** Set if text in scripts without spaces, such as Chinese, was segmented into words. */
  readonly cut?: true;
  /** Set if pairs of words that belong together are joined into one word, with a hyphen. */
  readonly phrases?: true;
  /** Names of this host's documents, at index `document − first`; empty if the files have no names. */
  readonly names: readonly string[];
  /** Years of the documents, indexed like `names`; NaN for a document without a year. */
  readonly dates?: Float64Array;
  /** Label texts in class order, as in `Samples`; empty without labels. */
  readonly classes: readonly string[];
  /** See `Samples`. */
  readonly unknownClasses?: readonly string[];
  /** The positive class. */
  readonly wanted?: string;
  /** The table column that had the labels. */
  readonly labelColumn?: TrainedColumn;
  /** How raw texts became words. Later texts are read the same way. */
  readonly textRules?: {
    readonly column?: TrainedColumn;
    /** A language, `none`, or the words. */
    readonly stopWords: string | readonly string[];
    /** Articles such as that of l'eau are dropped. */
    readonly dropsElisions?: true;
  } & Partial<Readonly<Record<'minDf' | 'maxDf' | 'minLength', number>>>;
  /** Parquet values are read as before version 1.0, for a model or checkpoint of that time. */
  readonly legacyTypes?: true;
  /** Multi-label: each class is a set of labels, such as "1,2". Later documents may have other sets. */
  readonly sets?: true;
  /** The documents on this host, in blocks. */
  readonly blocks: readonly CorpusBlock[];
  /**
   * The spill file, if the documents are not in memory. The blocks' `index` and `count` are then positions in this file
   * (spill/locations.ts), and `names` is empty.
   */
  readonly spill?: DataFile;
};

/** A data set that a model can train on. */
export type Dataset = Samples | Ratings | Corpus;

/** For a run whose program reads no rows. */
export const noData: Samples = {
  kind: 'samples',
  storage: 'f32',
  rows: 0,
  columns: 0,
  stride: 0,
  nonzeros: 0,
  first: 0,
  scale: 1,
  base: 0,
  classes: [],
  columnNames: [],
  blocks: [],
};

/** Number of samples, ratings or documents in the whole data set. */
export function countRecords(data: Dataset): number {
  if (data.kind === 'corpus') return data.documents;
  return data.kind === 'ratings' ? data.count : data.rows;
}

/** Number of values that a training on samples reads in each pass. */
export const countCells = ({ storage, rows, columns, nonzeros }: Samples): number =>
  storage === 'csr' ? nonzeros : rows * columns;

/** In place of the index of a column: the exposures were given as a list. */
export const listedExposure = -1;
