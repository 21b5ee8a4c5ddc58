// Distinguishes the splits of a data set (train, val, test) from class folders. ImageNet, Kaggle, Keras and 20
// Newsgroups have one folder per split, each with one subfolder per class.
//
//     shapes/train/bar/0.png    shapes/val/bar/0.png    shapes/test/7.png
import { join } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { listFolder } from './paths.ts';

/** Name of the text column in a table built from a folder of texts. */
export const textColumn = 'text';

type SplitRole = 'train' | 'val' | 'test' | 'new';

type Split = {
  readonly role: SplitRole;
  /** Relative path of the folder with this split's class folders: `train`, `seg_train/seg_train`. */
  readonly subpath: string;
  /** The split has a folder for each class. */
  readonly hasClasses: boolean;
};

export type SplitFolders = {
  readonly folder: string;
  readonly parts: readonly Split[];
  /** Sibling folders of the splits; they may be classes. */
  readonly others: readonly string[];
};

const roles: readonly (readonly [SplitRole, RegExp])[] = [
  ['train', /(^|[^a-z])(train|training|trn)(set|data)?([^a-z]|$)/],
  ['val', /(^|[^a-z])(val|valid|validation|validate|dev|eval)(set|data)?([^a-z]|$)/],
  ['test', /(^|[^a-z])(test|testing|tst|holdout)(set|data)?([^a-z]|$)/],
  ['new', /(^|[^a-z])(pred|predict|prediction|unlabell?ed|unsup)([^a-z]|$)/],
];

export function detectSplitRole(name: string): SplitRole | undefined {
  const words = name.replace(/([a-z])([A-Z])/g, '$1_$2').toLowerCase();
  return roles.find(([, pattern]) => pattern.test(words))?.[0];
}

/** Auxiliary files that often accompany images and texts. They are not counted. */
const auxiliaryFile = /\.(json|xml|csv|tsv|ya?ml|md|pdf|py|ipynb|mat|pkl|h5)$/i;

type FolderSummary = { readonly folders: readonly string[]; readonly files: number };

async function summarizeFolder(path: string): Promise<FolderSummary> {
  const visible = await listFolder(path);
  const folders = visible.filter(({ isFolder }) => isFolder).map(({ name }) => name);
  const files = visible.filter(({ name, isFolder }) => !isFolder && !auxiliaryFile.test(name));
  return { folders: folders.sort(), files: files.length };
}

/** Maximum depth of single-subfolder nesting to skip. Unpacking an archive often adds such levels. */
const LEVELS_MAX = 3;

/** Skips folders that have a single subfolder and nothing else. */
async function skipSingleFolders(
  folder: string,
  at: string,
): Promise<FolderSummary & { readonly at: string }> {
  let summary = { at, ...(await summarizeFolder(join(folder, at))) };
  for (let level = 0; level < LEVELS_MAX; level++) {
    const [only] = summary.folders;
    if (only === undefined || summary.folders.length > 1 || summary.files > 0) break;
    if (at === '' && detectSplitRole(only) !== undefined) break;
    const below = summary.at === '' ? only : `${summary.at}/${only}`;
    summary = { at: below, ...(await summarizeFolder(join(folder, below))) };
  }
  return summary;
}

async function describeSplit(folder: string, name: string, role: SplitRole): Promise<Split> {
  const { at, folders, files } = await skipSingleFolders(folder, name);
  // With more files than subfolders, this is probably one class that keeps some of its files in subfolders.
  const hasClasses = folders.length > 1 && files <= folders.length;
  return { role, subpath: hasClasses ? at : name, hasClasses };
}

/** Finds the splits in a folder; undefined if its subfolders are classes, or if it has none. */
export async function findSplits(path: string): Promise<SplitFolders | undefined> {
  const { at, folders } = await skipSingleFolders(path, '');
  const parts: Split[] = [];
  const others: string[] = [];
  for (const name of folders) {
    const below = at === '' ? name : `${at}/${name}`;
    const role = detectSplitRole(name);
    if (role !== undefined) parts.push(await describeSplit(path, below, role));
    else {
      const inside = await skipSingleFolders(path, below);
      if (inside.files > 0 || inside.folders.length > 0) others.push(below);
    }
  }
  const result = { folder: path, parts, others };
  if (parts.some(({ hasClasses }) => hasClasses)) return result;
  // Next to "bus", "train" is a class; next to "test", it is a split.
  const isDivided = others.length === 0 && new Set(parts.map(({ role }) => role)).size > 1;
  return isDivided ? result : undefined;
}

/** The error that asks the user to name the folder of one split. */
export function splitsError({ folder, parts, others }: SplitFolders): SystemError {
  const list = (names: readonly string[]) => names.join(', ');
  const divided = parts.filter(({ hasClasses }) => hasClasses).map(({ subpath }) => subpath);
  const [first] = divided;
  if (first === undefined) {
    const rule = `${folder}: ${list(parts.map(({ subpath }) => subpath))} are dataset splits, not classes`;
    const remedy = 'put each class in its own folder: train/cat/1.jpg';
    return new SystemError('ERR_DATA', `${rule}, and have no folder for each class; ${remedy}`);
  }
  const trainSplit =
    parts.find(({ role, hasClasses }) => role === 'train' && hasClasses)?.subpath ?? first;
  const testSplit = divided.find((at) => at !== trainSplit);
  const rule =
    `${folder}: ${list(divided)} ` +
    `${divided.length === 1 ? 'looks like a dataset split' : 'look like dataset splits'}, not ` +
    'like classes';
  const mixed = others.length === 0 ? '' : `, and ${list(others.slice(0, 5))} like classes`;
  const remedy = `pass the folder to read: ${join(folder, trainSplit)}`;
  const trial =
    testSplit === undefined ? '' : msg` (to evaluate, add --test ${join(folder, testSplit)})`;
  return new SystemError('ERR_DATA', msg`${rule}${mixed}; ${remedy}${trial}`);
}

/** The class of a file: the first folder of its relative path, after the path of its split if it has one. */
export function findClassFolder(name: string, splits?: SplitFolders): string | undefined {
  const part = splits?.parts.find(({ subpath }) => name.startsWith(`${subpath}/`));
  const below = part === undefined ? name : name.slice(part.subpath.length + 1);
  const end = below.indexOf('/');
  // macOS stores "é" as two code points.
  return end < 0 ? undefined : below.slice(0, end).normalize('NFC');
}
