// Messages to and from a loader thread: plain data in both directions. Offsets are byte offsets into the shared
// memory; texts lie in files and never travel.
//
//   main                                      loader thread
//   probe    path                  ------>    what the file is, where its data begins
//   open     a wrapped file        ------>    what was in it, in a file of this process's own, which is probed next
//   parse    chunk k of a file     ------>    blocks in the arena, or the first violation in it
//   images   rows of an idx file   ------>    a block in the arena
//   measure  files of images       ------>    their sizes
//   decode   files of images       ------>    rows in the arena
//   steps    kernels to call       ------>    done
import type { Range } from '../base/ranges.ts';
import type { Rules } from './parse/rules.ts';
import type { FileForm, Probe, MtxShape } from './probe/shapes.ts';
import type { ErrorCode } from '../base/errors.ts';
import type { ImageShape, RatingNames, SampleBlock } from './dataset.ts';
import type { Violation } from './parse/codes.ts';
import type { SpillFile } from './spill/places.ts';
import type { ByteSource } from './bytes.ts';
import type { Packing } from '../base/packings.ts';
import type { NamedArguments, KernelName } from '../memory/signatures.ts';
import type { Paired, Pairs } from './pairs.ts';
import { readerArguments } from '../memory/reader-arguments.ts';

/** Cells of a load's control words, shared with its tasks. */
export const controlCell = {
  /** 1: stop, the result is not wanted any more. */
  cancel: 0,
  /** 1: a value that does not fit u8 was seen, so dense blocks are f32 from now on. */
  wide: 1,
} as const;
/** Index into a BigInt64Array over the same words: bytes of the files that have been read. */
export const PROGRESS_CELL = 1;
export const CONTROL_BYTES = 16;

export type Source = {
  readonly path: string;
  /** Its text, if a program has it in memory: there is no file then. */
  readonly text?: SharedArrayBuffer | undefined;
  /** First byte of the data proper, behind headers: always the start of a line. */
  readonly dataAt: number;
  /** First byte behind the data: the start of a line, or the end of the file. */
  readonly endsAt: number;
  readonly chunkBytes: number;
  /** Number of parts in which a chunk is read, one after the other. */
  readonly parts?: number;
  readonly control: SharedArrayBuffer;
  /** One i32: bits of oddities in its text that parsers cannot read (open/oddities.ts). */
  readonly odd?: SharedArrayBuffer;
};

export type ProbeTask = FileForm & {
  readonly kind: 'probe';
  readonly path: string;
  /** Place of the file, if not `path`. */
  readonly place?: string | undefined;
  /** Its text, if a program has it in memory: there is no file then. */
  readonly text?: SharedArrayBuffer | undefined;
  /** Known facts about its text: bits of its cell (open/oddities.ts). */
  readonly known?: number | undefined;
  /** A row is wanted for each line, also for those below a table. */
  readonly everyLine?: boolean | undefined;
  /** Encoding of the text, if an option names it. */
  readonly encoding?: string | undefined;
  readonly purpose: 'samples' | 'ratings' | 'corpus';
  /** Target format of arrays, if not tables. */
  readonly arrays?: Arrays | undefined;
  /** Names of columns that a header line would probably have. */
  readonly names?: readonly string[] | undefined;
  /** The training data had no names of columns. */
  readonly isUnnamed?: boolean;
  /** Possible numbers of columns, for a model that knows them. */
  readonly columns?: readonly number[] | undefined;
  /** For ratings: the columns of the options, and the columns of the training data. */
  readonly roles?: RatingNames | undefined;
  readonly usual?: RatingNames | undefined;
  /** Ratings: cells that stand for "not rated"; detected in tables when absent. */
  readonly unknown?: readonly string[] | undefined;
  /** Ratings are counts of events: 0 means no event. */
  readonly counts?: boolean | undefined;
};

/** Recognised by the first bytes of a file, never by its name. */
export type Wrapping =
  /** Text with oddities (oddities.ts), or in an encoding that was named. */
  | 'text'
  | 'utf-16le'
  | 'utf-16be'
  | 'utf-32le'
  | 'utf-32be'
  | 'gzip'
  | Packing
  | 'json'
  | 'arff'
  | 'npy'
  /** A table whose lines are not one sample or one rating each. */
  | 'layout'
  /** Texts behind their labels: __label__x. */
  | 'labelled';

/** An assumption that is reported; a doubt if another one would have been plausible. */
export type Note = { readonly text: string; readonly doubt: boolean };

/** Instructions for opening a file before a parser reads it. */
export type Wrapped = {
  readonly wrapping: Wrapping;
  /** CSV whose quoted fields have line breaks: the byte between fields. */
  readonly delimiter?: number;
  /** A table with a layout: the task by which the opener finds it again. */
  readonly probed?: ProbeTask;
  /** A table whose labels are in a file of their own, a line each. */
  readonly beside?: {
    readonly data: Probe;
    readonly labels: Probe;
    readonly place: string;
    readonly column: number;
  };
};

/**
 * Arrays of NumPy that become idx files: only arrays of images, with three dimensions or more, or all arrays, if
 * labels are in a file of their own. Other arrays become tables.
 */
export type Arrays = 'images' | 'all';

/** Options of the user about the files that are opened. */
export type Opening = {
  /** Encoding of text that is not UTF-8; detected when absent. */
  readonly encoding?: string | undefined;
  /** Name or number, from 1, of the sheet of a workbook; the first one when absent. */
  readonly sheet?: string | undefined;
};

export type OpenTask = Wrapped &
  Opening & {
    readonly kind: 'open';
    readonly arrays?: Arrays | undefined;
    /** Kind of data that is made of the file. */
    readonly purpose?: string | undefined;
    /** The file's name in messages, and its place. */
    readonly path: string;
    readonly place: string;
    /** The file to write. */
    readonly to: string;
    readonly control: SharedArrayBuffer;
  };

/** The result: the bytes of another file, plain text, or a table as comma-separated values. */
export type Opened = {
  readonly content: 'bytes' | 'text' | 'table';
  /** For a table: true if its first line has the names of the columns. */
  readonly names?: boolean;
  /** Former format of the file, for messages: `bzip2`, `windows-1252`. */
  readonly was: string;
  readonly notes: readonly Note[];
};

/** Some arguments of the kernel that fills a sink. */
type Arguments<K extends KernelName, Name extends keyof NamedArguments<K>> = Pick<
  NamedArguments<K>,
  Name
>;

/** Destination of parsed values. */
export type Sink =
  | { readonly kind: 'blocks' }
  /** Only counted: lines, rows, whether all fit u8. */
  | { readonly kind: 'none' }
  /** Entries per row, rows × i32. */
  | ({ readonly kind: 'count' } & Arguments<'csr_count_entries', 'counts' | 'rows' | 'columns'>)
  /** Entries into rows that were counted. */
  | ({ readonly kind: 'scatter' } & Omit<
      NamedArguments<'csr_scatter'>,
      'n' | 'base' | 'row' | 'column' | 'x'
    >)
  /** Entries in the order of their rows into the task's file; `first` is the number of the first entry. */
  | ({ readonly kind: 'entries'; readonly first: number } & Arguments<
      'csr_scatter',
      'index' | 'value'
    >)
  /**
   * Values column by column into a row-major matrix; `first` is the number of the first value. `mirror`: the values
   * are one half of a symmetric matrix.
   */
  | ({ readonly kind: 'columns' } & Pick<MtxShape, 'mirror'> &
      Omit<NamedArguments<'f32_columns_to_rows'>, 'n' | 'from'>);

export type ParseTask = {
  readonly kind: 'parse';
  readonly source: Source;
  /** Number of the chunk. */
  readonly chunk: number;
  readonly rules: Rules;
  readonly sink: Sink;
  /** Blocks to keep, by their numbers among the task's blocks; all when absent. */
  readonly keep?: Range;
  /** Numbers go into this file, not into the arena; names and dates of documents are left out. */
  readonly spill?: SpillFile | undefined;
};

/** Some rows of an idx file. */
export type ImagesTask = {
  readonly kind: 'images';
  readonly source: Source;
  readonly floats: boolean;
  readonly rowBytes: number;
  /** Bytes from one row to the next. */
  readonly stride: number;
  readonly firstRow: number;
  readonly rows: number;
};

/** Looks at files that may be images. */
export type MeasureTask = {
  readonly kind: 'measure';
  readonly control: SharedArrayBuffer;
  readonly sources: readonly ByteSource[];
  /** The depth of the brightest pixel, not of the format. */
  readonly pixels?: true;
};

/** Images, scaled to one size, into rows of `stride` bytes at `x`; those with a depth as f32. */
export type DecodeTask = {
  readonly kind: 'decode';
  readonly control: SharedArrayBuffer;
  readonly sources: readonly ByteSource[];
  readonly image: ImageShape;
  readonly stride: number;
  readonly x: number;
};

/** A table of words for texts, `assembly/parse/words.ts`. */
export type LexiconTask = {
  readonly kind: 'lexicon';
  readonly wordsMax: number;
  readonly threads: number;
  /** Code points of the shortest word. */
  readonly shortest: number;
  /** Words side by side count, too. */
  readonly pairs: boolean;
  /** Numbers are words. */
  readonly numbers: boolean;
  /** Names of HTML's tags are no words, either. */
  readonly tags: boolean;
  /**
   * Stop words, which are left out, and words to keep; a word a line. If there are words to keep, all other words are
   * unknown.
   */
  readonly stop: string;
  readonly keep: string;
};

/** Texts of a table's plan, a line each: for a record of the plan a text sets column `to` to a value. */
export type KnownTask = {
  readonly kind: 'known';
  readonly texts: string;
  readonly records: Int32Array;
  readonly to: Int32Array;
  readonly values: Float64Array;
};

/** Puts ids, a line each, into a table that is made for them when `table` is 0. */
export type IdsTask = {
  readonly kind: 'ids';
  readonly table: number;
  /** count lines of text at `at`. */
  readonly lines: { readonly at: number; readonly bytes: number; readonly count: number };
  /** True if no others follow: ids that the table lacks are unknown. */
  readonly complete: boolean;
};

/** Kernels that are a step by themselves: all kernels of readers except the parsers of lines. */
type StepKernel = Exclude<
  keyof typeof readerArguments,
  `parse_${string}` | 'table_profile' | 'table_words' | 'table_encode'
>;

/** One kernel call over blocks that are already in the arena, with its arguments by name; or a few. */
export type Step =
  | { [K in StepKernel]: { readonly op: K } & NamedArguments<K> }[StepKernel]
  /** Adds up the columns of dense blocks, [rows, x] in pairs, into `stride` × f64. */
  | ({ readonly op: 'sums'; readonly blocks: readonly number[] } & Readonly<
      Record<'rows' | 'columns' | 'stride' | 'bytes' | 'sums', number>
    >);

export type StepsTask = {
  readonly kind: 'steps';
  readonly control: SharedArrayBuffer;
  readonly steps: readonly Step[];
  /** Numbers of rows may lie there: see spill/places.ts. */
  readonly spill?: SpillFile | undefined;
};

/** Makes one rating of those of each user and item. */
export type PairsTask = Pairs & { readonly kind: 'pairs'; readonly control: SharedArrayBuffer };

/** Cuts counted rows into blocks and turns the counts into cursors. */
export type RowsTask = {
  readonly kind: 'rows';
  readonly counts: number;
  readonly rows: number;
  readonly blockRows: number;
  readonly blockEntries: number;
};

export type LoaderTask =
  | ProbeTask
  | ParseTask
  | ImagesTask
  | MeasureTask
  | DecodeTask
  | StepsTask
  | PairsTask
  | RowsTask
  | LexiconTask
  | KnownTask
  | IdsTask
  | OpenTask;

/**
 * The label texts of a block in the order of their numbers, and where each stands first: line (as
 * in a violation) and column in turn. One string and one array, because thousands of small objects
 * a block would hold up the thread that receives them. No label holds a line feed.
 */
export type Labels = { readonly texts: string; readonly places: Int32Array };

/** The texts one by one. */
export function labelTexts({ texts, places }: Labels): string[] {
  return places.length === 0 ? [] : texts.split('\n');
}

/** One parsed block. Ratings use target for users, index for items, value for ratings and x for times. */
export type Piece = SampleBlock & {
  /** False: its values were not kept, and its places are 0. */
  readonly kept: boolean;
  readonly storage: 'u8' | 'f32' | 'csr' | 'triples';
  readonly labels: Labels;
  readonly lowest: number;
  readonly highest: number;
  readonly lowestItem: number;
  readonly highestItem: number;
  readonly sum: number;
  readonly minimum: number;
  readonly maximum: number;
  /** For documents: names by line, and the place of rows × f32 years, 0 for none. */
  readonly names: string;
  readonly dates: number;
  /** For samples: the names of their groups, by line. */
  readonly groups: string;
  /** For a table: facts about its columns, or the outcome of reading their cells. */
  readonly profile?: ChunkProfile;
  readonly tallies?: Tallies;
};

/** Facts of the columns of some lines (table/records.ts), and their texts. */
export type ChunkProfile = {
  readonly facts: Uint8Array;
  /** Texts, a line each, and for each its column and how often it stands there. */
  readonly texts: string;
  readonly places: Int32Array;
  /** By column, the first text that is not a number, and its line as in a violation. */
  readonly odds: Map<number, { readonly line: number; readonly text: string }>;
};

/** Outcome of reading the cells of a chunk. */
export type Tallies = {
  /** For each record of the plan: the sum of its numbers, how many there are, and the least and the largest. */
  readonly numbers: Float64Array;
  readonly unread: readonly UnreadCells[];
};

/** Cells that a record of the plan could not read: their number, and the first one. */
export type UnreadCells = {
  readonly record: number;
  readonly cells: number;
  readonly line: number;
  readonly text: string;
};

export type ParseResult = {
  readonly kind: 'parsed';
  readonly lines: number;
  readonly rows: number;
  readonly dropped: number;
  /** Rows of a table that are left out for missing cells. */
  readonly broken: number;
  /** Number of rows that mirror an entry of the file. */
  readonly mirrored: number;
  /** Bits for cells that are not read literally, as the kernel defines them. */
  readonly notes: number;
  /** Every value is an integer in 0..255. */
  readonly bytesOnly: boolean;
  readonly pieces: readonly Piece[];
  /** Ratings: the first of the lines that were left out. */
  readonly left?: Violation;
  readonly violation?: Violation;
};
/** An error without a place in a text: an unreadable file, full memory. */
export type Failure = {
  readonly kind: 'failure';
  readonly code: ErrorCode;
  readonly message: string;
  readonly stack?: string;
};

/** Answers by the kind of their task. */
type Results = {
  readonly probe:
    | { readonly kind: 'probe'; readonly probe: Probe }
    /** A file that no parser reads before it is opened. */
    | ({ readonly kind: 'wrapped' } & Wrapped);
  readonly open: Opened;
  readonly parse: ParseResult;
  /** Place of the rows; 0 if the file ends before them. */
  readonly images: number;
  /** The shape of each file; null for a file that is not an image. */
  readonly measure: readonly (ImageShape | null)[];
  /** For each file the reason why it has no row; '' if it has one. */
  readonly decode: readonly string[];
  readonly rows: readonly Readonly<Record<'rows' | 'first' | 'nonzeros' | 'rowStart', number>>[];
  /** Answers of the steps; 0 for those without one. */
  readonly steps: readonly number[];
  readonly pairs: Paired | 'refused';
  /** Addresses of the tables. `entries`: place of the i32 that the lines became. */
  readonly lexicon: number;
  readonly known: number;
  readonly ids: { readonly table: number; readonly entries: number };
};

export type ResultOf<T extends LoaderTask> = Results[T['kind']];
export type LoaderResult = Results[LoaderTask['kind']] | Failure;
