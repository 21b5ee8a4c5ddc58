// Builds a table from one text file per row. Folders give the classes, as in 20 Newsgroups and scikit-learn's
// load_files:
//
//     news/sport/1.txt    news/money/1    ──>    text,class
import { extname } from 'node:path';
import { limits } from '../../base/limits.ts';
import { readFirstBytes } from '../../base/files/bytes.ts';
import { isImage } from '../images/header.ts';
import { isBinary } from '../probe/reject.ts';
import type { Session } from '../load/session.ts';
import { readDocument } from './document.ts';
import { dropLeftovers } from './leftovers.ts';
import { withOutput } from './output.ts';
import { findClassFolder, findSplits, splitsError, textColumn } from './splits.ts';
import { expandPaths, type NamedFile } from './paths.ts';
import type { Cell } from './tables/cells.ts';
import { positionedError } from '../parse/codes.ts';
import type { LoadNote, OpenTask } from '../tasks.ts';
import { awaitAllSettled, formatTruncatedList } from '../../base/lists.ts';

/** Files that are not texts, but data or a program. */
const nonTextExtensions =
  /\.(csv|tsv|jsonl?|xlsx?|parquet|arrows?|feather|arff|libsvm|svm|npy|npz|idx|gz|zip|py|ipynb|xml)$/i;
const HEAD_BYTES = 4096;

function classifyFile({ path }: NamedFile): 'text' | 'image' | 'other' {
  if (nonTextExtensions.test(path)) return 'other';
  const head = readFirstBytes(path, HEAD_BYTES);
  if (isImage(head)) return 'image';
  return isBinary(head) ? 'other' : 'text';
}

/** Text files that become the rows of a table, one row per file. */
export type TextFiles = {
  /** Names of the columns after the text column. A file's `cells` are its values for these columns. */
  readonly names: readonly string[];
  readonly files: readonly { readonly path: string; readonly cells: readonly Cell[] }[];
  /** Names of files that are left out. */
  readonly skipped: readonly string[];
};

/**
 * Lists the text files of a folder with their classes, and the files that are skipped. Returns undefined for a folder
 * of images or tables. `hasModel`: the texts are for a trained model, so they need no classes.
 * @throws ERR_DATA for a folder that contains splits, such as train and test
 */
export async function listTextFiles(
  folder: string,
  hasModel: boolean,
  notify: Session['notify'],
): Promise<TextFiles | undefined> {
  const all = dropLeftovers(await expandPaths([folder]), notify);
  const isInFolder = ({ name }: NamedFile) => findClassFolder(name) !== undefined;
  const folders = new Set(all.map(({ name }) => findClassFolder(name)));
  const topLevel = all.filter((file) => !isInFolder(file));
  // A few files, such as a README, may lie beside the folders of the classes.
  const skipsTopLevel = !hasModel && topLevel.length < folders.size;
  const files = skipsTopLevel ? all.filter(isInFolder) : all;
  const [first] = files;
  if (first === undefined || classifyFile(first) !== 'text') return undefined;
  const splits = await findSplits(folder);
  if (splits !== undefined) throw splitsError(splits);
  const classes = files.map(({ name }) => findClassFolder(name));
  if (!hasModel && (classes.includes(undefined) || new Set(classes).size < 2)) return undefined;
  const found = files.map(classifyFile);
  // A file that is named like the documents is one. If it is binary, it is in UTF-16, compressed, or damaged.
  const toExtension = ({ name }: NamedFile) => extname(name.replace(/\.gz$/i, '')).toLowerCase();
  const extensions = new Set(files.filter((_, i) => found[i] === 'text').map(toExtension));
  const kinds = found.map((kind, i) =>
    kind === 'other' && extensions.has(toExtension(files[i]!)) ? 'text' : kind,
  );
  if (kinds.includes('image')) return undefined;
  const others = files.filter((_, i) => kinds[i] === 'other');
  return {
    names: ['class'],
    files: files.flatMap(({ path }, i) =>
      kinds[i] === 'text' ? [{ path, cells: [classes[i]] }] : [],
    ),
    skipped: [...(skipsTopLevel ? topLevel : []), ...others].map(({ name }) => name),
  };
}

/** @throws ERR_DATA for a text that is too long for a line */
function checkLength(path: string, text: string): void {
  const bytes = text.length > limits.lineBytesMax / 4 ? Buffer.byteLength(text) : 0;
  if (bytes <= limits.lineBytesMax) return;
  const rule = `a document can have at most ${limits.lineBytesMax} bytes; split it`;
  throw positionedError(path, 1, 1, rule, `${bytes} bytes`);
}

/** Number of files that are read at the same time. */
const CONCURRENT_READS = 16;

/** Writes a table with a row for each text. Returns notes on the encoding, and on files that are left out. */
export async function writeTexts(
  { files: resolver, opening, control }: Session,
  task: Pick<OpenTask, 'path' | 'to'>,
  { names, files, skipped }: TextFiles,
): Promise<LoadNote[]> {
  const notes: LoadNote[] = [];
  // One file is enough of an example.
  const notify = (note: LoadNote) => void (notes[0] ??= note);
  const read = async ({ path }: { path: string }) =>
    readDocument(await resolver.fetchFile(path), { path, encoding: opening.encoding, notify });
  await withOutput({ ...task, control }, async (output) => {
    output.row([textColumn, ...names]);
    for (let at = 0; at < files.length; at += CONCURRENT_READS) {
      const batch = files.slice(at, at + CONCURRENT_READS);
      for (const [i, text] of (await awaitAllSettled(batch.map(read))).entries()) {
        const { path, cells } = batch[i]!;
        checkLength(path, text);
        output.row([text.replace(/\s+/g, ' ').trim(), ...cells]);
      }
    }
  });
  if (skipped.length === 0) return notes;
  const text = `skipped files that are not text: ${formatTruncatedList(skipped)}`;
  return [...notes, { text, doubt: true }];
}
