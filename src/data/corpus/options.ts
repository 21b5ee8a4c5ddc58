// How corpora are read from files.
import type { LoadOptions } from '../load/session.ts';
import type { SizePreview } from '../load/size-preview.ts';
import type { FileFormatOptions } from '../probe/shapes.ts';
import type { Preprocessing } from '../preprocessing.ts';

/** Options that divide texts into documents and words. */
export type TextOptions = {
  /** Words to leave out: a list, a language such as `'german'`, `'none'`, or the path of a file with one word per line. Default: the detected language. */
  readonly stopWords?: string | readonly string[] | undefined;
  /** Minimum document frequency of a word: a number of documents, or a fraction below 1. Default: 2. */
  readonly minDf?: number | undefined;
  /** Maximum document frequency of a word: a fraction up to 1, or a larger number of documents. Default: 1, all. */
  readonly maxDf?: number | undefined;
  /** Minimum length of a word, in code points. Default: 2. */
  readonly minLength?: number | undefined;
  /** Merges collocations into one token, such as united-states. Default: false. */
  readonly phrases?: boolean | undefined;
};

export type CorpusOptions = LoadOptions &
  FileFormatOptions &
  TextOptions & {
    /**
     * Whether each file or each line is a document. Default: each file, if a folder or several files of text are
     * given.
     */
    readonly documents?: 'files' | 'lines' | undefined;
    readonly preview?: SizePreview | undefined;
    /** The folders of the files are the classes of the documents. */
    readonly folderClasses?: boolean | undefined;
    /**
     * File with one word per line. For a corpus of word indices, it gives the word of each index. For texts, only its
     * words are counted. Default: built from the documents.
     */
    readonly vocabulary?: string | undefined;
    /** The column of a table with the text, by name or 0-based index. Default: detected. */
    readonly textColumn?: string | undefined;
    /** The column with each document's date or year. Default: `'date'` or `'year'`, if present. */
    readonly dateColumn?: string | undefined;
    /** The column with each document's title. Default: `'name'` or `'title'`, if present. */
    readonly nameColumn?: string | undefined;
    /** The column with each document's label. */
    readonly label?: string | undefined;
    /** A document may have several labels, with commas between them: see `Corpus.sets`. */
    readonly several?: boolean | undefined;
    /** The training set. Words outside its vocabulary are skipped and counted. */
    readonly like?: Preprocessing<'corpus'> | undefined;
    /** Default: in French and Italian. */
    readonly dropsElisions?: boolean | undefined;
    /** For a checkpoint of an earlier release: elisions stay, and the files of words are taken verbatim. */
    readonly keepsRawWords?: boolean | undefined;
    /** With `like`: the documents are the batch of a warm start. Their new words and classes are appended. */
    readonly extend?: boolean | undefined;
  };
