// A data set in the shared memory, as blocks. A block is what one parse task produced: the rows
// that begin in one fixed-size range of a file, so blocks do not depend on the number of threads.
// Blocks lie anywhere in the arena and kernels run block by block; nothing needs the data in one
// piece.
//
// On several hosts each holds a run of the rows: `blocks` are this host's blocks and `first` is the number of its
// first row; every other field is of the whole data set and the same on all hosts.
//
//   u8    x: rows × stride bytes, row-major, zero-padded to a stride that is a multiple of 16
//   f32   x: rows × stride f32, row-major, zero-padded to a stride that is a multiple of 4
//   csr   rowStart: (rows + 1) × i32, counted from the block's first entry
//         index: nonzeros × i32, 0-based column, ascending in a row    value: nonzeros × f32

import type { LoadedPart } from './rows/loaded.ts';
import type { Schema } from './table/schema.ts';
import type { SpillFile } from './spill/places.ts';
import { upTo } from './lists.ts';

export type Storage = 'u8' | 'f32' | 'csr';

/** Kind of the labels of samples; none: labels are not used, and a file needs no such column. */
export type Labelling = 'class' | 'number' | 'none';

/** The column of a table that is predicted, and the reading of its cells. */
export type LabelChoice = {
  /** '' for a column without a name. */
  readonly name: string;
  /** Position in the file, from 0; −1: the labels are no column of a table. */
  readonly at: number;
  /** No option named the column. */
  readonly isGuessed: boolean;
  /** Later columns were passed over, since they can be no answer. */
  readonly notLast?: true;
  readonly labels: 'class' | 'number';
  /** Numbers that are read from times and durations. */
  readonly unit?: 'hours';
  /** Evidence for classes or numbers, when neither the model nor the user decides. */
  readonly why?: string;
};

/** One of several columns that are predicted together. */
export type Target = Omit<LabelChoice, 'isGuessed'> & {
  /** Names of the classes, in their order; empty for numbers. */
  readonly classes: readonly string[];
  /** See `Samples`. */
  readonly wanted?: string;
  /** Place of the target's values for all rows that lie here, block after block: as in `SampleBlock.target`. */
  readonly place: number;
};

/** Byte offsets into the shared memory; those that a storage does not use are 0. */
export type SampleBlock = {
  readonly rows: number;
  readonly nonzeros: number;
  /** rows × i32: index into `classes`; −1: a label that the training data lacks. rows × f32 if `labels` are numbers. */
  readonly target: number;
  readonly x: number;
  readonly rowStart: number;
  readonly index: number;
  readonly value: number;
};

export const denseBlock = (own: Pick<SampleBlock, 'rows' | 'target' | 'x'>): SampleBlock => ({
  nonzeros: 0,
  rowStart: 0,
  index: 0,
  value: 0,
  ...own,
});

/** Dense rows from `x` on, `strideBytes` apart, in blocks of `most` rows. Their labels begin at `target`. */
export function denseRows(
  { rows, target, x }: Pick<SampleBlock, 'rows' | 'target' | 'x'>,
  strideBytes: number,
  most: number,
): SampleBlock[] {
  return upTo(Math.ceil(rows / most)).map((i) => {
    const places = { target: target + i * most * 4, x: x + i * most * strideBytes };
    return denseBlock({ rows: Math.min(most, rows - i * most), ...places });
  });
}

/**
 * Shape of samples that are images: the columns are pixels by rows, the channels of a pixel side by side, so that
 * column (y · width + x) · channels + c has channel c of the pixel at x and y. Grey images have one channel.
 */
export type ImageShape = {
  readonly width: number;
  readonly height: number;
  readonly channels: number;
  /** Bits of the largest value, in images with more than a byte a channel: values are divided by 2^depth − 1. */
  readonly depth?: number;
};

/** The file of a data set that does not fit into memory. */
export type DataFile = Pick<SpillFile, 'path' | 'descriptor'> & {
  /** Bytes of the data. A program may write bytes of its own behind them. */
  readonly bytes: number;
};

/** Numbers of samples in a file. */
export type SampleFile = DataFile & {
  /** Layout of the rows in the file if each column is multiplied by its factor (f64 at `factors`) when it is read. */
  readonly scaled?: Pick<Samples, 'storage' | 'stride' | 'scale'> & { readonly factors: number };
  /** Places of marks and counts by which columns get other numbers when they are read (assembly/linear/occurring.ts). */
  readonly numbered?: { readonly marks: number; readonly before: number };
};

/** Samples with a label each. */
export type Samples = {
  readonly kind: 'samples';
  /** 'class' when absent; 'number' for regression: f32 targets and no classes. With 'none' all are −1. */
  readonly labels?: Labelling;
  readonly storage: Storage;
  /** Rows of the whole data set. */
  readonly rows: number;
  /** Number of the first row that lies here; 0 when alone. */
  readonly first: number;
  readonly columns: number;
  /** Columns of the files, where `columns` are only those that occur in a row. */
  readonly allColumns?: number;
  /** Elements from one dense row to the next; 0 for csr. */
  readonly stride: number;
  readonly nonzeros: number;
  /** Factor of a stored u8: 1/255 for idx pixels, else 1. */
  readonly scale: number;
  /** Column number of the file's first column: 0 or 1 (libsvm, Matrix Market). */
  readonly base: number;
  /** Label texts in class order: by value if all are numbers, else by text. */
  readonly classes: readonly string[];
  /** For a training set: the positive class (judging/wanted.ts). */
  readonly wanted?: string;
  /** Names of the columns where the file has them. */
  readonly columnNames: readonly string[];
  /** Set by formats of images; width × height × channels is `columns`. */
  readonly image?: ImageShape;
  /** Columns of the training file: later files are read in these terms. */
  readonly schema?: Schema;
  /** For a training set: the predicted column, and the reason for its choice. */
  readonly label?: LabelChoice;
  /** Several predicted columns, in place of a label: `labels` is 'none' then. A later file may lack some. */
  readonly targets?: readonly Target[];
  /** The file has no label column: every target is −1, or NaN. */
  readonly unlabelled?: true;
  /** Names of the rows that lie here, where they were asked for and the file has them. */
  readonly ids?: {
    readonly column: string;
    /** Names of some rows together, a line each: as single texts they would take several times the memory. */
    readonly parts: readonly { readonly rows: number; readonly lines: string }[];
    /** True if predictions contain them in every form. */
    readonly always?: true;
  };
  /** Number of the group that each row belongs to, where they are ranked by groups: all rows lie here then. */
  readonly groups?: Int32Array;
  /** Time of each row, in any unit, for splits into past and future: all rows lie here then. */
  readonly times?: Float32Array;
  /**
   * Weights of the rows that lie here: f64 at `at`, 1 on average over all rows, or as they were given if a model adds
   * them up. `total`: sum of these weights over all rows; `sum`: sum of the given weights; `column`: the column of
   * the data that had them, if one did. Absent if all rows weigh the same.
   */
  readonly weights?: {
    readonly at: number;
    readonly total: number;
    readonly sum: number;
    readonly column: number | undefined;
  };
  /** Place of the offsets, f64 each, that are added to the scores of the rows that lie here. */
  readonly offsets?: number;
  readonly blocks: readonly SampleBlock[];
  /**
   * The file, if the data is not in memory: `x`, `index` and `value` of the blocks are places in it
   * (spill/places.ts), and rows/blocks.ts reads them.
   */
  readonly spill?: SampleFile;
  /** Files that a program reads itself: there are no blocks then. */
  readonly files?: readonly string[];
  /** Rows of these files by partition, if the program lets the runtime share them out. */
  readonly loaded?: readonly LoadedPart[];
};

/** Facts of samples that most files do not have. */
export const plainSamples = {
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
export function unreadFiles(files: readonly string[]): Samples {
  const none = { rows: 0, columns: 0, blocks: [] };
  return { ...plainSamples, labels: 'none', storage: 'f32', ...none, files };
}

/** user: count × i32, item: count × i32, both 0-based; value: count × f32. */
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
};

/** Ids that are no small integers: texts by number, a line feed behind each, UTF-8. */
export type IdTexts = {
  readonly at: number;
  readonly bytes: number;
  /** Address of the table that has these ids (assembly/parse/ids.ts); 0 without a table. */
  readonly table: number;
};

export type RatingFile = DataFile & Required<Pick<SpillFile, 'arrayBytes'>>;

/** Triples `user item rating`. */
export type Ratings = {
  readonly kind: 'ratings';
  readonly count: number;
  readonly users: number;
  readonly items: number;
  /** Ids of the file's first user and first item: an id minus its base is its row. */
  readonly userBase: number;
  readonly itemBase: number;
  /** The ids, unless they are small integers; then the bases are 0 and unused. */
  readonly userIds?: IdTexts;
  readonly itemIds?: IdTexts;
  /** Columns of the file by name, or by number where it has no names. */
  readonly columns?: RatingNames;
  /** Users and items that have ratings, where they were counted. */
  readonly seen?: { readonly users: number; readonly items: number };
  /** Mean and extent of the ratings. */
  readonly mean: number;
  readonly minimum: number;
  readonly maximum: number;
  /** True if the files have pairs of users and items alone: each line counts as 1. */
  readonly areEvents?: boolean;
  /** All ratings, on every host. */
  readonly blocks: readonly RatingBlock[];
  /**
   * The file with the ratings, if they are not in memory. The blocks have places in this file (spill/places.ts), and
   * rating-reader.ts reads the ratings.
   */
  readonly spill?: RatingFile;
};

/**
 * Documents as bags of words:
 *
 *   rowStart: (documents + 1) × i32, counted from the block's first entry
 *   index: nonzeros × i32, 0-based word, ascending in a document    count: nonzeros × i32, ≥ 1
 *   target: documents × i32, index into the corpus' `classes`; −1: no label, or one that the
 *   training data did not have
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

/** Documents, empty ones among them. */
export type Corpus = {
  readonly kind: 'corpus';
  /** Documents of the whole corpus, like `tokens` and `nonzeros`. */
  readonly documents: number;
  /** Number of the first document that lies here; 0 when alone. */
  readonly first: number;
  /** Size V of the vocabulary: a word is 0 … V−1. */
  readonly words: number;
  /** Number of the first word in the files: 0, or 1 (UCI, Matrix Market, most libsvm). */
  readonly base: number;
  readonly tokens: number;
  readonly nonzeros: number;
  /** The words in order; empty if no file has them. */
  readonly vocabulary: readonly string[];
  /** Words were found in scripts that have no blanks between them. */
  readonly cut?: true;
  /** Pairs of words that belong together are one, with a hyphen between them. */
  readonly phrases?: true;
  /** Names of the documents that lie here, by document − first; empty if the files have no names. */
  readonly names: readonly string[];
  /** Years, by document − first; NaN for a document without a year. */
  readonly dates?: Float64Array;
  /** Label texts in class order, as in `Samples`; empty without labels. */
  readonly classes: readonly string[];
  /** See `Samples`. */
  readonly wanted?: string;
  /** The column of a table that had the labels; '' where it has no names. Later tables are read alike. */
  readonly labelColumn?: { readonly name: string; readonly at: number; readonly columns: number };
  /** Each class is a set of labels: 1,2. Later documents may have other sets. */
  readonly sets?: true;
  readonly blocks: readonly CorpusBlock[];
  /**
   * The file, if the documents are not in memory: `index` and `count` of the blocks are places in it (spill/places.ts),
   * and `names` is empty.
   */
  readonly spill?: DataFile;
};

/** A data set that a model can train on. */
export type Dataset = Samples | Ratings | Corpus;

/** Samples, ratings or documents of the whole data set. */
export function countOf(data: Dataset): number {
  if (data.kind === 'corpus') return data.documents;
  return data.kind === 'ratings' ? data.count : data.rows;
}

/** Number of values that a training on samples reads in each pass. */
export const cellsOf = ({ storage, rows, columns, nonzeros }: Samples): number =>
  storage === 'csr' ? nonzeros : rows * columns;
