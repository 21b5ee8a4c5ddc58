// Messages to and from a loader thread: plain data in both directions. Offsets are byte offsets into the shared
// memory; the text of a file is never sent in a message.
//
//   main                                      loader thread
//   probe    path                  ------>    what the file is, where its data begins
//   typed    a typed table         ------>    its columns, and its chunks of rows
//   chunks   a Parquet file        ------>    only its chunks
//   excerpt  a typed table         ------>    its first rows as CSV
//   open     a wrapped file        ------>    what was in it, in a temporary file, which is probed next
//   parse    chunk k of a file     ------>    blocks in the arena, or the first violation in it
//   images   rows of an idx file   ------>    a block in the arena
//   measure  files of images       ------>    their sizes
//   decode   files of images       ------>    rows in the arena
//   lexicon  rules for words       ------>    a table of words
//   known    texts and values      ------>    a table that maps cells to values
//   ids      ids of users or items ------>    a table of ids, and the entry of each
//   split    a counter of values   ------>    its values and counts, by owner
//   rank     values and counts     ------>    the most frequent ones
//   steps    kernels to call       ------>    their return values
//   pairs    ratings               ------>    ratings without repeated pairs
//   route    a block of ratings    ------>    its ratings of other hosts' users, by host
//   range    ratings               ------>    the same, without repeated pairs of some users
//   update   a block of ratings    ------>    the block with the other hosts' merged pairs
//   rows     entries of each row   ------>    blocks of rows
//   gather   rows of a matrix      ------>    the rows in the arena
//   batch    small tasks           ------>    their results
//
// All tasks and their results are listed first. Their types follow in the same order.
import type { IdxArrays, RowChunk, TypedSource, TypedTable } from './columns/source.ts';
import type { ColumnTable } from './columns/store.ts';
import type { ColumnSource } from './convert/match-parts.ts';
import type { Range } from '../base/ranges.ts';
import type { HostFile } from '../base/world.ts';
import type { ParseRules } from './parse/rules.ts';
import type { CsvShape, FileFormatOptions, Probe, MtxShape } from './probe/shapes.ts';
import type { ErrorCode } from '../base/errors.ts';
import type { KeySelection } from './cells/sparse-keys.ts';
import type { Message } from '../base/message.ts';
import type {
  ColumnOffset,
  ImageShape,
  RatingBlock,
  RatingNames,
  SampleBlock,
} from '../engine/dataset/dataset.ts';
import type { ValueList } from './parse/value-lists.ts';
import type { Violation } from './parse/codes.ts';
import type { SpillFile } from '../engine/dataset/spill/locations.ts';
import type { ByteSource, SparseFile } from '../base/files/bytes.ts';
import type { PackedFormat } from '../base/packed-formats.ts';
import type { NamedArguments, KernelName } from '../engine/memory/signatures.ts';
import type { BlockStats, MergeResult, MergeOptions, RangeMerge } from './merge-pairs.ts';
import { readerArguments } from '../engine/memory/reader-arguments.ts';
import type { SkippedRows } from '../base/row-counts.ts';

export type LoaderTask =
  | ProbeTask
  | TypedProbeTask
  | ChunksTask
  | ExcerptTask
  | OpenTask
  | ParseTask
  | ImagesTask
  | MeasureTask
  | DecodeTask
  | LexiconTask
  | KnownTask
  | IdsTask
  | SplitTask
  | TextCountsTask
  | RankTask
  | StepsTask
  | PairsTask
  | RouteTask
  | RangeTask
  | UpdateTask
  | RowsTask
  | GatherTask
  | { readonly kind: 'batch'; readonly tasks: readonly LoaderTask[] };

/** Results by the kind of their task. */
type Results = {
  readonly probe:
    | { readonly kind: 'probe'; readonly probe: Probe }
    /** A file that an `open` task must unwrap before it can be parsed. */
    | ({ readonly kind: 'wrapped' } & Wrapped);
  /** Null for a file that must be converted to text. */
  readonly typed: Probe | null;
  readonly chunks: readonly RowChunk[];
  readonly excerpt: Uint8Array;
  readonly open: ConversionResult;
  readonly parse: ParseResult;
  /** Offset of the rows; 0 if the file ends before them. */
  readonly images: number;
  /** The shape of each file; null for a file that is not an image. */
  readonly measure: readonly (ImageShape | null)[];
  /** For each file, why it could not be decoded; '' on success. */
  readonly decode: readonly string[];
  /** Addresses of the lookup tables. `entries`: offset of an i32 array with the table entry of each line. */
  readonly lexicon: number;
  readonly known: number;
  readonly ids: { readonly table: number; readonly entries: number };
  readonly split: readonly ValueList[];
  readonly texts: TextCounts;
  readonly rank: { readonly distinct: number; readonly top: ValueList };
  /** Return values of the steps; 0 for a step that returns nothing. */
  readonly steps: readonly number[];
  readonly pairs: MergeResult | 'refused';
  readonly route: readonly RatingBlock[];
  readonly range: RangeMerge | 'refused';
  readonly update: BlockStats;
  readonly rows: readonly Readonly<Record<'rows' | 'first' | 'nonzeros' | 'rowStart', number>>[];
  /** False if a value is invalid. */
  readonly gather: boolean;
  readonly batch: { readonly kind: 'batch'; readonly results: readonly LoaderResult[] };
};

/** An error without a line and column: an unreadable file, full memory. */
export type TaskFailure = {
  readonly kind: 'failure';
  readonly code: ErrorCode;
  readonly message: Message;
  readonly stack?: string;
};

export type TaskResult<T extends LoaderTask> = Results[T['kind']];
export type LoaderResult = Results[LoaderTask['kind']] | TaskFailure;

/** Indices of the flags in a load's control block, which its tasks get as `control`. */
export const controlCell = {
  /** 1: stop, the result is not needed any more. */
  cancel: 0,
  /** 1: a value that does not fit u8 was seen, so dense blocks are f32 from now on. */
  wide: 1,
} as const;
/** Index of the counter of bytes read, in a BigInt64Array view of the control block. */
export const PROGRESS_CELL = 1;
export const CONTROL_BYTES = 16;

/** Finds the format of a file from its first bytes. The optional fields are hints from options and training data. */
export type ProbeTask = FileFormatOptions & {
  readonly kind: 'probe';
  readonly path: string;
  /** Where the file is on disk, if not at `path`. */
  readonly place?: string | undefined;
  /** In-memory text that a program passes instead of a file. */
  readonly text?: SharedArrayBuffer | undefined;
  /** Read instead of `place` if the file is only partly fetched. */
  readonly sparse?: SparseFile | undefined;
  /** The file is one of several. If it is blank, it gets a probe without rows instead of an error. */
  readonly mayBeEmpty?: boolean | undefined;
  /** Samples: the shape of an earlier file of the load that has rows. See `matchSibling`. */
  readonly sibling?: CsvShape | undefined;
  /** The dialect of the table's first part: see probe/later-part.ts. `delimiters` are tried in order. */
  readonly lead?: {
    readonly format: 'csv' | 'ratings';
    readonly delimiters: readonly string[];
    readonly fields: number;
    readonly headings: readonly string[];
  };
  /** The file continues a table with these column names, so it has no header or layout of its own. */
  readonly headings?: readonly string[] | undefined;
  /** Bit flags for what is already known about the text (convert/text-flags.ts). */
  readonly known?: number | undefined;
  /** True if every line must become a row, including lines below a table. */
  readonly everyLine?: boolean | undefined;
  /** Encoding of the text, if an option names it. */
  readonly encoding?: string | undefined;
  /** False turns the tidy stage off: see tidy/stage.ts. */
  readonly tidy?: boolean | undefined;
  readonly purpose: 'samples' | 'ratings' | 'corpus';
  /** A model's columns that count as empty if the table lacks them. */
  readonly optionalNames?: readonly string[] | undefined;
  /** Which NumPy arrays become idx files instead of tables. */
  readonly arrays?: IdxArrays | undefined;
  /** Names of columns that a header line would probably have. */
  readonly names?: readonly string[] | undefined;
  /** Columns that options use as one value, such as a category. Their cells are not expanded as vectors. */
  readonly scalars?: readonly string[] | undefined;
  /** See `TypedSource`. */
  readonly legacyTypes?: boolean | undefined;
  /** The training data had no names of columns. */
  readonly isUnnamed?: boolean;
  /** Possible numbers of columns, for a model that knows them. */
  readonly columns?: readonly number[] | undefined;
  /** For ratings. `roles`: the columns that options name. `usual`: the columns of the training data. */
  readonly roles?: RatingNames | undefined;
  readonly usual?: RatingNames | undefined;
  /** Ratings: cells that stand for "not rated"; detected in tables when absent. */
  readonly unknown?: readonly string[] | undefined;
  /** Ratings are counts of events: 0 means no event. */
  readonly counts?: boolean | undefined;
  /** Ratings: a user's program gets the values as they are, and has no `implicit`. */
  readonly keepsEvents?: boolean | undefined;
};

/** Probes a table whose cells have types. `table`: a program's batches, which stand in place of a file. */
export type TypedProbeTask = Omit<ProbeTask, 'kind'> &
  Pick<TypedSource, 'sources' | 'keepsWrappers' | 'knownColumns'> & {
    readonly kind: 'typed';
    readonly typedFormat: TypedSource['format'];
    readonly table?: ColumnTable | undefined;
  };

/** Lists the chunks of a table. `file`: a local copy with at least its metadata. */
export type ChunksTask = {
  readonly kind: 'chunks';
  readonly path: string;
  readonly file: string;
  readonly table: TypedSource;
};

/** Formats the first rows of a typed table, until they have `bytes`. */
export type ExcerptTask = Pick<ProbeTask, 'path' | 'place' | 'text' | 'sparse'> & {
  readonly kind: 'excerpt';
  readonly table: TypedTable;
  readonly bytes: number;
};

/** The format that a file must be unwrapped from before parsing. Detected by its first bytes, never by its name. */
export type Wrapping =
  /** Text with anomalies (text-flags.ts), or in another encoding than UTF-8. */
  | 'text'
  | 'gzip'
  | PackedFormat
  | 'json'
  | 'arff'
  | 'npy'
  /** A table that must be reshaped to have one sample or one rating per line. */
  | 'layout'
  /** A file of ratings that gets a column from its path. */
  | 'columns'
  /** Lines of text that begin with their labels, as in fastText: __label__x. */
  | 'labelled';

/** Instructions for opening a file before a parser reads it. */
export type Wrapped = {
  readonly wrapping: Wrapping;
  /** The delimiter byte. Set for CSV with line breaks inside quoted fields. */
  readonly delimiter?: number;
  /** For the wrapping `layout`: the probe task, which lets the opener detect the layout again. */
  readonly probed?: ProbeTask;
  /** For the wrapping `columns`: the file as it is, and the columns to write. */
  readonly part?: { readonly probe: Probe; readonly sources: readonly ColumnSource[] };
  /** For the wrapping `json`: do not decode Extended JSON. */
  readonly keepsWrappers?: boolean | undefined;
  /** See `TypedSource`. */
  readonly legacyTypes?: boolean | undefined;
  /** Columns of a model or of an earlier file. They decide whether a list of integers is a vector or holds tags. */
  readonly knownColumns?: readonly string[] | undefined;
  /** A table whose labels are in a file of their own, a line each. */
  readonly beside?: {
    readonly data: Probe;
    readonly labels: Probe;
    readonly place: string;
    readonly column: number;
  };
};

/** The user's options for opening files. */
export type OpenOptions = {
  /** Encoding of text without a byte order mark; UTF-8 when absent. */
  readonly encoding?: string | undefined;
  /** Name or number, from 1, of the sheet of a workbook; the first one when absent. */
  readonly sheet?: string | undefined;
  /** False turns the tidy stage off for all files. */
  readonly tidy?: boolean | undefined;
  /** Some columns are read with decimal commas, so a converted number must not look like 1.234. */
  readonly hasDecimalCommas?: boolean | undefined;
  /** For JSON: the keys that the job uses. */
  readonly keys?: KeySelection | undefined;
};

/** Unwraps a file into another one that parsers can read. */
export type OpenTask = Wrapped &
  OpenOptions & {
    readonly kind: 'open';
    readonly arrays?: IdxArrays | undefined;
    /** What the file is read as: samples, ratings or a corpus. */
    readonly purpose?: string | undefined;
    /** The file's name in messages. `place` is where it is on disk. */
    readonly path: string;
    readonly place: string;
    /** The file to write. */
    readonly to: string;
    /** See convert/saved-values.ts. */
    readonly valuesFile?: HostFile | undefined;
    /** See convert/saved-text.ts. `savedText`: what an earlier layer has saved. */
    readonly textFile?: HostFile | undefined;
    readonly savedText?: Probe['savedText'];
    readonly control: SharedArrayBuffer;
  };

/** A guess that is reported to the user. `doubt` is true if another guess would have been plausible. */
export type LoadNote = { readonly text: Message; readonly doubt: boolean };

/** The result of an `open` task: the bytes of another file, plain text, or a table as comma-separated values. */
export type ConversionResult = {
  readonly content: 'bytes' | 'text' | 'table';
  /** For a table: true if its first line has the names of the columns. */
  readonly names?: boolean;
  /** For a table: it may be formatted for people. Otherwise its source has declared its rows, and it is not tidied. */
  readonly isReport?: true;
  /** What the converted text does not tell. */
  readonly original?: Pick<
    Probe,
    | 'values'
    | 'savedText'
    | 'arrayTypes'
    | 'emptyColumns'
    | 'cellTypes'
    | 'recordLines'
    | 'absentColumns'
    | 'incompleteRecords'
  >;
  /** Original format of the file, for messages: `bzip2`, `windows-1252`. */
  readonly was: string;
  readonly notes: readonly LoadNote[];
};

/** The part of a file that has its data, which is read in chunks. */
export type ChunkSource = {
  readonly path: string;
  /** In-memory text that a program passes instead of a file. */
  readonly text?: SharedArrayBuffer | undefined;
  /** First byte of the data, after any headers: always the start of a line. */
  readonly dataAt: number;
  /** First byte after the data: the start of a line, or the end of the file. */
  readonly endsAt: number;
  readonly tidying?: Probe['tidying'];
  readonly chunkBytes: number;
  /** Number of parts in which a chunk is read, one after the other. */
  readonly parts?: number;
  readonly control: SharedArrayBuffer;
  /** One i32 of flags for anomalies: features of the text that parsers cannot read (convert/text-flags.ts). */
  readonly odd?: SharedArrayBuffer;
  /** For a typed table: the rows to read, and its name in messages. `chunkBytes` is their share of the file. */
  readonly typed?: TypedSource & { readonly chunk: RowChunk; readonly name: string };
};

/** Some arguments of the kernel that fills a sink. */
type SinkArguments<K extends KernelName, Name extends keyof NamedArguments<K>> = Pick<
  NamedArguments<K>,
  Name
>;

/** Destination of parsed values. */
export type Sink =
  | { readonly kind: 'blocks' }
  /** Stores nothing. Only counts lines and rows, and checks whether all values fit u8. */
  | { readonly kind: 'none' }
  /** Counts the entries of each row, into rows × i32. */
  | ({ readonly kind: 'count' } & SinkArguments<'csr_count_entries', 'counts' | 'rows' | 'columns'>)
  /** Scatters the entries into their rows, after a `count` pass. */
  | ({ readonly kind: 'scatter' } & Omit<
      NamedArguments<'csr_scatter'>,
      'n' | 'base' | 'row' | 'column' | 'x'
    >)
  /** Writes entries that are sorted by row to the task's spill file. `first` is the index of the first entry. */
  | ({ readonly kind: 'entries'; readonly first: number } & SinkArguments<
      'csr_scatter',
      'index' | 'value'
    >)
  /**
   * Writes column-major values into a row-major matrix; `first` is the index of the first value. `mirror`: the values
   * are one half of a symmetric matrix.
   */
  | ({ readonly kind: 'columns' } & Pick<MtxShape, 'mirror'> &
      Omit<NamedArguments<'f32_columns_to_rows'>, 'n' | 'from'>);

/** Parses one chunk of a file. */
export type ParseTask = {
  readonly kind: 'parse';
  readonly source: ChunkSource;
  /** Number of the chunk. */
  readonly chunk: number;
  readonly rules: ParseRules;
  readonly sink: Sink;
  /** Blocks to keep, by their numbers among the task's blocks; all when absent. */
  readonly keep?: Range;
  /** If set, values go into this file instead of the arena, and names and dates of documents are left out. */
  readonly spill?: SpillFile | undefined;
};

/**
 * The distinct labels of a block. `texts` has them in index order, one per line; no label contains a line feed.
 * `positions` has the task-relative line and the column of each label's first occurrence. This is one string and one
 * array, because thousands of small objects per block would stall the receiving thread.
 */
export type BlockLabels = { readonly texts: string; readonly positions: Int32Array };

export function splitLabelTexts({ texts, positions }: BlockLabels): string[] {
  return positions.length === 0 ? [] : texts.split('\n');
}

/** Distinct texts, one per line. `columnCounts` has each text's column, and its count in that column. */
export type TextCounts = { readonly texts: string; readonly columnCounts: Int32Array };

/** Adds up the counts of the parts. */
export type TextCountsTask = { readonly kind: 'texts'; readonly parts: readonly TextCounts[] };

/** Column statistics of one chunk (table/column-stats.ts), and its distinct texts. */
export type ChunkProfile = TextCounts & {
  readonly facts: Uint8Array;
  /** For each column, its first non-numeric text, with the line relative to the task's first line. */
  readonly firstNonNumeric: Map<number, { readonly line: number; readonly text: string }>;
};

/** A text that could not be read, the number of its cells, and the line of the first. */
export type UnreadText = { readonly cells: number; readonly line: number; readonly text: string };

/** The count of unparsable cells for one record of the parse plan (table/plan.ts), and the first such cell. */
export type UnreadCells = UnreadText & {
  readonly record: number;
  /** For numbers, dates and truth values: the first distinct texts. */
  readonly texts: readonly UnreadText[];
};

/** `row` counts in the block, and `line` in the task. `check` is an index of the checked features. */
export type InvalidCell = Readonly<Record<'row' | 'line' | 'check', number>> & {
  /** An unreadable text, a number that is too large, or NaN for a missing one. */
  readonly found: string | number;
};

/** The invalid rows of a block, in order, with a cell for each of the first. */
export type InvalidCells = { readonly rows: Int32Array; readonly cells: readonly InvalidCell[] };

/** Outcome of reading the cells of a chunk. */
export type Tallies = {
  /** For each record of the plan: the sum of its numbers, how many there are, and the least and the largest. */
  readonly numbers: Float64Array;
  readonly unread: readonly UnreadCells[];
};

/** One parsed block. Ratings use target for users, index for items, value for ratings and x for times. */
export type ParsedBlock = SampleBlock & {
  /** False: its values were not kept, and its offsets are 0. */
  readonly isStored: boolean;
  readonly storage: 'u8' | 'f32' | 'csr' | 'triples';
  readonly labels: BlockLabels;
  readonly lowest: number;
  readonly highest: number;
  readonly lowestItem: number;
  readonly highestItem: number;
  readonly sum: number;
  readonly minimum: number;
  readonly maximum: number;
  /** For documents. `names`: one per line. `dates`: offset of rows × f32 years, or 0 if there are none. */
  readonly names: string;
  readonly dates: number;
  /** For samples: the group name of each row, one per line. */
  readonly groups: string;
  /** For a table: statistics of its columns, or the outcome of reading their cells. */
  readonly profile?: ChunkProfile;
  readonly tallies?: Tallies;
  /** For rows to predict. */
  readonly invalid?: InvalidCells;
};

export type ParseResult = {
  readonly kind: 'parsed';
  readonly lines: number;
  readonly rows: number;
  /** Those of the `lines` that are not records. */
  readonly blankLines: number;
  readonly skipped: SkippedRows;
  /** Entries or words that the model has no column for. */
  readonly dropped: number;
  /** Number of rows added as mirror images of the file's entries, for a symmetric matrix. */
  readonly mirrored: number;
  /** Bit flags, defined by the kernel, for the kinds of cells that were not read literally. */
  readonly notes: number;
  /** Every value is an integer in 0..255. */
  readonly bytesOnly: boolean;
  readonly pieces: readonly ParsedBlock[];
  /** The packed batches of a pass that copies columns. */
  readonly batches?: SharedArrayBuffer[];
  /** Ratings: the first of the lines that were left out. */
  readonly left?: Violation;
  readonly violation?: Violation;
};

/** Reads some rows of an idx file. */
export type ImagesTask = {
  readonly kind: 'images';
  readonly source: ChunkSource;
  readonly floats: boolean;
  readonly rowBytes: number;
  /** Bytes from one row to the next. */
  readonly stride: number;
  readonly firstRow: number;
  readonly rows: number;
};

/** Reads the sizes of files that may be images. */
export type MeasureTask = {
  readonly kind: 'measure';
  readonly control: SharedArrayBuffer;
  readonly sources: readonly ByteSource[];
  /** Measure the bit depth from the brightest pixel, instead of taking it from the format. */
  readonly pixels?: true;
};

/** Decodes images, scaled to one size, into rows of `stride` bytes at `x`. Pixels are f32 if `image.depth` is set. */
export type DecodeTask = {
  readonly kind: 'decode';
  readonly control: SharedArrayBuffer;
  readonly sources: readonly ByteSource[];
  readonly image: ImageShape;
  readonly stride: number;
  readonly x: number;
};

/** Creates the table of words for tokenising texts, `assembly/parse/words.ts`. */
export type LexiconTask = {
  readonly kind: 'lexicon';
  readonly wordsMax: number;
  readonly threads: number;
  /** Minimum length of a word, in code points. */
  readonly shortest: number;
  /** True if bigrams are counted, too. */
  readonly pairs: boolean;
  /** True if numbers count as words. */
  readonly numbers: boolean;
  /** True if the names of HTML tags are skipped. */
  readonly skipsHtmlTags: boolean;
  /** Set if cells are lists of tags. */
  readonly separator?: string | undefined;
  /**
   * Two lists with one word per line. Words in `stop` are left out. If `keep` is not empty, any word outside it counts
   * as unknown.
   */
  readonly stop: string;
  readonly keep: string;
};

/**
 * Builds the lookup table that maps cells to values. In plan record `records[i]`, a cell that equals line i of `texts`
 * sets output column `to[i]` to `values[i]`.
 */
export type KnownTask = {
  readonly kind: 'known';
  readonly texts: string;
  readonly records: Int32Array;
  readonly to: Int32Array;
  readonly values: Float64Array;
};

/** Inserts ids, one per line, into `table`. If `table` is 0, a new one is created. */
export type IdsTask = {
  readonly kind: 'ids';
  readonly table: number;
  /** The ids: `count` lines of text at offset `at`. */
  readonly lines: { readonly at: number; readonly bytes: number; readonly count: number };
  /** True if no more ids will be inserted: ids that the table lacks are unknown. */
  readonly complete: boolean;
};

/** Lists the values of a counter (parse/value-counts.ts) for each host that owns some. */
export type SplitTask = {
  readonly kind: 'split';
  readonly counter: number;
  readonly hosts: number;
};

/** Adds up the counts of the lists, and keeps the `limit` most frequent values. */
export type RankTask = {
  readonly kind: 'rank';
  readonly lists: readonly ValueList[];
  readonly areDisjoint: boolean;
  readonly limit: number;
};

/** Kernels that can be called directly as a `KernelStep`: all reader kernels except the line parsers. */
type StepKernel = Exclude<
  keyof typeof readerArguments,
  `parse_${string}` | 'table_split' | 'table_profile' | 'table_words' | 'table_encode'
>;

/** One kernel call over blocks that are already in the arena, with named arguments. `sums` makes several calls. */
export type KernelStep =
  | { [K in StepKernel]: { readonly op: K } & NamedArguments<K> }[StepKernel]
  /** Computes the column sums of dense blocks, into `stride` × f64. `blocks` is a flat list of (rows, x) pairs. */
  | ({ readonly op: 'sums'; readonly blocks: readonly number[] } & Readonly<
      Record<'rows' | 'columns' | 'stride' | 'bytes' | 'sums', number>
    >);

export type StepsTask = {
  readonly kind: 'steps';
  readonly control: SharedArrayBuffer;
  readonly steps: readonly KernelStep[];
  /** The file that may hold the rows' values: see ../engine/dataset/spill/locations.ts. */
  readonly spill?: SpillFile | undefined;
};

/** Merges repeated ratings of the same user and item into one. */
export type PairsTask = MergeOptions & {
  readonly kind: 'pairs';
  readonly control: SharedArrayBuffer;
};

/** A block of sharded ratings. `owners`: address of an i32 for each user, the host that merges its pairs. */
type OwnedBlock = {
  readonly block: RatingBlock;
  readonly owners: number;
  readonly rank: number;
  readonly spill: SpillFile | undefined;
};

/** Copies the ratings of other hosts' users out of a block. */
export type RouteTask = OwnedBlock & { readonly kind: 'route'; readonly hosts: number };

/** Like `PairsTask`, for a range of the users. */
export type RangeTask = Omit<PairsTask, 'kind'> & { readonly kind: 'range'; readonly range: Range };

/** Applies the merges of other hosts to a block. `merged`: by host, what remains of the ratings that it was sent. */
export type UpdateTask = OwnedBlock & {
  readonly kind: 'update';
  readonly merged: readonly RatingBlock[];
};

/** Splits sparse rows into blocks by their entry counts, and replaces each row's count by its write cursor. */
export type RowsTask = {
  readonly kind: 'rows';
  readonly counts: number;
  readonly rows: number;
  readonly blockRows: number;
  readonly blockEntries: number;
};

/** Row-major values, and the address of their padded rows. `offsets` are subtracted. */
export type DenseCopy = {
  readonly values: Float64Array;
  readonly columns: number;
  readonly x: number;
  readonly offsets: readonly ColumnOffset[];
  readonly allowsNaN: boolean;
};

/** A matrix in CSR format, and the addresses of its copy, whose `rowStart` is complete. */
export type SparseCopy = Pick<DenseCopy, 'values' | 'columns'> &
  Readonly<Record<'rowStart' | 'index', Int32Array>> & {
    readonly block: Pick<SampleBlock, 'rowStart' | 'index' | 'value'>;
  };

/** Writes a range of a copy's rows. `rows`: the row of the matrix for each of them, by default the same. */
export type GatherTask = Range & {
  readonly kind: 'gather';
  /** Tells matrices apart: each message has new objects for their arrays. */
  readonly matrix: number;
  readonly copy: DenseCopy | SparseCopy;
  readonly rows: Int32Array | undefined;
};
