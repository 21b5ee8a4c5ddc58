// Texts with a file each as a table. Their classes are folders, as 20 Newsgroups and scikit-learn's load_files have them:
//
//     news/sport/1.txt    news/money/1    ──>    text,class
import { limits } from '../../base/limits.ts';
import { headOf } from '../bytes.ts';
import { isImage } from '../images/header.ts';
import { isBinary } from '../probe/unknown.ts';
import type { Session } from '../load/session.ts';
import { documentAt } from './document.ts';
import { withOutput } from './output.ts';
import { classFolder, partsOf, refuseParts, textColumn } from './parts.ts';
import { namedFiles, type NamedFile } from './paths.ts';
import type { Cell } from './tables/cells.ts';
import { errorAt } from '../parse/codes.ts';

/** Files that are not texts, but data or a program. */
const others = /\.(csv|tsv|jsonl?|xlsx?|parquet|arff|libsvm|svm|npy|npz|idx|gz|zip|py|ipynb|xml)$/i;
const HEAD_BYTES = 4096;

function kindOf({ path }: NamedFile): 'text' | 'image' | 'other' {
  if (others.test(path)) return 'other';
  const head = headOf(path, HEAD_BYTES);
  if (isImage(head)) return 'image';
  return isBinary(head) ? 'other' : 'text';
}

/** A file with a text, and the cells that stand behind the text in its row. */
export type TextFile = { readonly path: string; readonly cells: readonly Cell[] };

/**
 * The texts of a folder with their classes, and the names of files that are not texts; undefined for a folder of images or
 * tables. `known`: a model was trained on such texts, and these need no classes. @throws ERR_DATA for a folder that has
 * parts
 */
export async function textsIn(
  folder: string,
  known: boolean,
): Promise<{ readonly files: readonly TextFile[]; readonly left: readonly string[] } | undefined> {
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
  const classes = files.map(({ name }) => classFolder(name)?.normalize('NFC'));
  if (!known && (classes.includes(undefined) || new Set(classes).size < 2)) return undefined;
  const kinds = files.map(kindOf);
  if (kinds.includes('image')) return undefined;
  const others = files.filter((_, i) => kinds[i] === 'other');
  return {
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

/**
 * Writes a table with a row for each text. `names`: of the columns behind the text. Returns the number of texts whose
 * encoding was guessed.
 */
export async function writeTexts(
  task: Parameters<typeof withOutput>[0],
  names: readonly string[],
  files: readonly TextFile[],
  { files: places, opening }: Pick<Session, 'files' | 'opening'>,
): Promise<number> {
  let guessed = 0;
  const read = async ({ path }: TextFile) =>
    documentAt(path, await places.fetched(path), opening.encoding);
  await withOutput(task, async (output) => {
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
  return guessed;
}
