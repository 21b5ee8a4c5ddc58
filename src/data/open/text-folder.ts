// Builds a table from one text file per row. Folders give the classes, as in 20 Newsgroups and scikit-learn's
// load_files:
//
//     news/sport/1.txt    news/money/1    ──>    text,class
import { limits } from '../../base/limits.ts';
import { headOf } from '../../base/files/bytes.ts';
import { isImage } from '../images/header.ts';
import { isBinary } from '../probe/unknown.ts';
import type { Session } from '../load/session.ts';
import { documentAt } from './document.ts';
import { withOutput } from './output.ts';
import { classFolder, partsOf, refuseParts, textColumn } from './parts.ts';
import { namedFiles, type NamedFile } from './paths.ts';
import type { Cell } from './tables/cells.ts';
import { errorAt } from '../parse/codes.ts';
import type { Note, OpenTask } from '../tasks.ts';
import { someOf } from '../../base/lists.ts';

/** Files that are not texts, but data or a program. */
const others = /\.(csv|tsv|jsonl?|xlsx?|parquet|arff|libsvm|svm|npy|npz|idx|gz|zip|py|ipynb|xml)$/i;
const HEAD_BYTES = 4096;

function kindOf({ path }: NamedFile): 'text' | 'image' | 'other' {
  if (others.test(path)) return 'other';
  const head = headOf(path, HEAD_BYTES);
  if (isImage(head)) return 'image';
  return isBinary(head) ? 'other' : 'text';
}

/** Text files that become the rows of a table, one row per file. */
export type TextFiles = {
  /** Names of the columns after the text column. A file's `cells` are its values for these columns. */
  readonly names: readonly string[];
  readonly files: readonly { readonly path: string; readonly cells: readonly Cell[] }[];
  /** Names of files that are left out. */
  readonly left: readonly string[];
};

/**
 * Lists the text files of a folder with their classes, and the files that are skipped. Returns undefined for a folder
 * of images or tables. `known`: the texts are for a trained model, so they need no classes.
 * @throws ERR_DATA for a folder that contains splits, such as train and test
 */
export async function textsIn(folder: string, known: boolean): Promise<TextFiles | undefined> {
  const all = await namedFiles([folder]);
  const isInFolder = ({ name }: NamedFile) => classFolder(name) !== undefined;
  const folders = new Set(all.map(({ name }) => classFolder(name)));
  const besides = all.filter((file) => !isInFolder(file));
  // A few files, such as a README, may lie beside the folders of the classes.
  const leavesOut = !known && besides.length < folders.size;
  const files = leavesOut ? all.filter(isInFolder) : all;
  const [first] = files;
  if (first === undefined || kindOf(first) !== 'text') return undefined;
  const parts = await partsOf(folder);
  if (parts !== undefined) throw refuseParts(parts);
  const classes = files.map(({ name }) => classFolder(name));
  if (!known && (classes.includes(undefined) || new Set(classes).size < 2)) return undefined;
  const kinds = files.map(kindOf);
  if (kinds.includes('image')) return undefined;
  const others = files.filter((_, i) => kinds[i] === 'other');
  return {
    names: ['class'],
    files: files.flatMap(({ path }, i) =>
      kinds[i] === 'text' ? [{ path, cells: [classes[i]] }] : [],
    ),
    left: [...(leavesOut ? besides : []), ...others].map(({ name }) => name),
  };
}

/** @throws ERR_DATA for a text that is too long for a line */
function checkLength(path: string, text: string): void {
  const bytes = text.length > limits.lineBytesMax / 4 ? Buffer.byteLength(text) : 0;
  if (bytes <= limits.lineBytesMax) return;
  const rule = `a document has at most ${limits.lineBytesMax} bytes; cut it into parts`;
  throw errorAt(path, 1, 1, rule, `${bytes} bytes`);
}

/** Number of files that are read at the same time. */
const TOGETHER = 16;

/** Writes a table with a row for each text. Returns notes on guessed encodings, and on files that are left out. */
export async function writeTexts(
  { files: places, opening, control }: Session,
  task: Pick<OpenTask, 'path' | 'to'>,
  { names, files, left }: TextFiles,
): Promise<Note[]> {
  let guessed = 0;
  const read = async ({ path }: { path: string }) =>
    documentAt(path, await places.fetched(path), opening.encoding);
  await withOutput({ ...task, control }, async (output) => {
    output.row([textColumn, ...names]);
    for (let at = 0; at < files.length; at += TOGETHER) {
      const some = files.slice(at, at + TOGETHER);
      for (const [i, { text, isGuessed }] of (await Promise.all(some.map(read))).entries()) {
        const { path, cells } = some[i]!;
        checkLength(path, text);
        output.row([text.replace(/\s+/g, ' ').trim(), ...cells]);
        if (isGuessed) guessed += 1;
      }
    }
  });
  const each = 'each was read in the encoding that suits its words; --encoding names one';
  return [
    ...(guessed > 0 ? [`${guessed} documents are not UTF-8; ${each}`] : []),
    ...(left.length > 0 ? [`left out, for they are no texts: ${someOf(left)}`] : []),
  ].map((text) => ({ text, doubt: true }));
}
