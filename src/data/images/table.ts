// Reads a table that lists image files with their labels, as Kaggle and Keras' flow_from_dataframe use.
//
//     labels.csv    filename,label          images/00.png    images/01.png
//                   images/00.png,bar
import { statSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname, isAbsolute, join } from 'node:path';
import { lastItem } from '../../base/assert.ts';
import { attempt } from '../../base/attempt.ts';
import { throwConfigError, SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { readFirstBytes } from '../../base/files/bytes.ts';
import { readDocument } from '../convert/document.ts';
import { isFolder, expandPaths, type NamedFile } from '../convert/paths.ts';
import { isMissingLabel } from '../missing.ts';
import { imageExtensions, imageNamePattern } from './header.ts';
import { splitCells } from '../probe/cells.ts';
import { findDelimiter } from '../probe/delimiter.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import { positionedError } from '../parse/codes.ts';
import { findIndices, maxBy, sumBy } from '../../base/lists.ts';
import { createLineNormalizer } from '../convert/normalize-lines.ts';
import { selectTidyRules } from '#readers/data/tidy/stage';
import { findColumnIndex } from '../../base/column-names.ts';

export type ListedImage = NamedFile & {
  /** Its row has no label. */
  readonly isSkipped?: true;
  readonly label?: string;
};

const HEAD_BYTES = 64 * 1024;
const namedImage = new RegExp(`\\.(${imageExtensions})(["'\\s,;|]|$)`, 'i');
/** A larger table is assumed not to be a list of images. */
const TABLE_BYTES_MAX = 256 * 2 ** 20;
/** Rows sampled to find the delimiter and the column of file names. */
const SAMPLE_ROWS = 50;

/** Returns the images that a cell may refer to: several if the name occurs in several folders. */
type ImageFinder = (cell: string) => readonly NamedFile[];

const baseName = (name: string) => name.slice(name.lastIndexOf('/') + 1);

/** Indexes the images under a folder by path and by bare name, since Kaggle's tables omit folder and extension. */
async function createFolderFinder(folder: string): Promise<ImageFinder> {
  const byPath = new Map<string, readonly NamedFile[]>();
  const bySuffix = new Map<string, NamedFile[]>();
  for (const file of await expandPaths([folder])) {
    if (!imageNamePattern.test(file.name)) continue;
    byPath.set(file.name, [file]);
    const parts = file.name.split('/');
    const suffixes = parts.map((_, i) => parts.slice(i).join('/'));
    for (const name of [...suffixes, lastItem(parts).replace(imageNamePattern, '')]) {
      const matches = bySuffix.get(name);
      if (matches === undefined) bySuffix.set(name, [file]);
      else matches.push(file);
    }
  }
  return (cell) => byPath.get(cell) ?? bySuffix.get(cell) ?? bySuffix.get(baseName(cell)) ?? [];
}

/** Resolves paths relative to `folder`. For an absolute path from another machine, its suffixes are tried too. */
function createRelativeFinder(folder: string): ImageFinder {
  return (cell) => {
    if (!imageNamePattern.test(cell)) return [];
    const parts = cell.split('/');
    const suffixes = isAbsolute(cell)
      ? parts.slice(1).map((_, i) => parts.slice(i + 1).join('/'))
      : [];
    for (const name of [cell, ...suffixes]) {
      const path = isAbsolute(name) ? name : join(folder, name);
      const stats = statSync(path, { throwIfNoEntry: false });
      if (stats?.isFile() === true) return [{ path, name, folder, bytes: stats.size }];
    }
    return [];
  };
}

/** Wraps a finder so that it also accepts Windows paths: `images\00.png`. */
const acceptBackslashes =
  (find: ImageFinder): ImageFinder =>
  (cell) => {
    const matches = find(cell);
    return matches.length > 0 || !cell.includes('\\') ? matches : find(cell.replaceAll('\\', '/'));
  };

/** True if the first lines of a file name images. */
function mentionsImages(path: string): boolean {
  const lines = readFirstBytes(path, HEAD_BYTES).toString('latin1').split('\n').slice(0, 10);
  return lines.some((line) => namedImage.test(line));
}

const hasText = (cell: string | undefined) => (cell ?? '').trim() !== '';

/** Splits a table into cells, from its header on. Titles above it and notes below it are dropped. */
async function readTableRows(
  path: string,
  options: SamplesOptions,
  find: ImageFinder,
): Promise<{ readonly rows: readonly TableRow[]; readonly note?: Message }> {
  const text = await readDocument(path, { path, encoding: options.encoding });
  const plain = (delimiter?: string) => {
    const { push, end } = createLineNormalizer(path, delimiter);
    return (push(text) + end()).split('\n');
  };
  const delimiter =
    options.delimiter ?? findDelimiter(plain().filter(hasText).slice(0, SAMPLE_ROWS), {});
  // Tolerate an unclosed quote: the file may not be an image list, and the table reader will report it.
  const lines = attempt(() => plain(delimiter)) ?? plain();
  const all = lines.map((line, i) => ({ line: i + 1, cells: splitCells(line, delimiter) }));
  const rows = all.filter(({ cells }) => cells.some(hasText));
  const isImage = (cell: string) => imageNamePattern.test(cell) || find(cell).length > 0;
  return selectTidyRules(options)?.trimImageList(rows, isImage) ?? { rows };
}

/** The cells of a line, and its 1-based line number. */
type TableRow = { readonly line: number; readonly cells: readonly string[] };

/** Index of the column of file names, or −1. */
function findFileColumn(rows: readonly TableRow[], find: ImageFinder): number {
  const sample = rows.slice(1, SAMPLE_ROWS);
  const counts = (rows[0]?.cells ?? []).map(
    (_, column) => sample.filter(({ cells }) => find(cells[column] ?? '').length > 0).length,
  );
  const maxCount = maxBy(counts);
  return maxCount * 2 > sample.length ? counts.indexOf(maxCount) : -1;
}

/**
 * Returns a function that reads the label of a row; null if there is no label column, undefined if the choice is
 * ambiguous. `others`: the non-empty columns besides the file names. @throws ERR_CONFIG
 */
function createLabelReader(
  names: readonly string[],
  others: readonly number[],
  rows: readonly TableRow[],
  { label = 'last', like }: SamplesOptions,
) {
  const cellReader =
    (at: number) =>
    ({ cells }: TableRow) =>
      cells[at] ?? '';
  if (label !== 'last') {
    const at = names.length > 0 ? findColumnIndex(names, label) : Number(label);
    if (others.includes(at)) return cellReader(at);
    const rule = msg`--label must be one of the non-image columns, got "${label}"`;
    throwConfigError(msg`${rule}; they are ${others.map((i) => names[i] ?? i).join(', ')}`);
  }
  if (others.length < 2) return others.length === 0 ? null : cellReader(others[0]!);
  // Classes may be one-hot encoded: image,healthy,rust
  const isOneHot = ({ cells }: TableRow) =>
    sumBy(others, (at) => (/^[01](\.0+)?$/.test(cells[at] ?? '') ? Number(cells[at]) : NaN)) === 1;
  // A constant column, such as "checked", cannot be the label in training. In test data it can.
  const varied = others.filter((at) => new Set(rows.map(cellReader(at)).filter(hasText)).size > 1);
  if (varied.length === 1 && like === undefined && !rows.every(isOneHot))
    return cellReader(varied[0]!);
  if (names.length === 0 || !rows.every(isOneHot)) return undefined;
  return ({ cells }: TableRow) => names[others.find((at) => Number(cells[at]) === 1)!]!;
}

/**
 * Lists the images that a table names, or returns undefined for other data. `paths`: the table, and optionally the
 * image folder. `warn` is called with a warning if the images are ignored. @throws ERR_DATA
 */
export async function readImageList(
  paths: readonly string[],
  options: SamplesOptions,
  warn: (text: Message) => void,
): Promise<readonly ListedImage[] | undefined> {
  const areFolders = await Promise.all(paths.map(isFolder));
  const folder = paths.find((_, i) => areFolders[i]);
  const [path, ...more] = paths.filter((_, i) => !areFolders[i]);
  if (path === undefined || more.length > 0 || paths.length > 2) return undefined;
  const stats = await stat(path).catch(() => undefined);
  if (stats?.isFile() !== true || stats.size > TABLE_BYTES_MAX) return undefined;
  if (folder === undefined ? !mentionsImages(path) : imageNamePattern.test(path)) return undefined;
  const find = acceptBackslashes(
    folder === undefined ? createRelativeFinder(dirname(path)) : await createFolderFinder(folder),
  );
  const { rows, note } = await readTableRows(path, options, find);
  const file = findFileColumn(rows, find);
  if (file < 0) {
    if (folder === undefined) return undefined;
    const rule = `${path}: no column contains the names of images in ${folder}`;
    throw new SystemError('ERR_DATA', `${rule}; found ${rows[1]?.cells.join(', ') ?? 'no rows'}`);
  }
  // A first row that contains 1.png is data, not a header, even if that image is missing.
  const { cells: top = [] } = rows[0] ?? {};
  const first = top[file] ?? '';
  const { header: hasNames = !imageNamePattern.test(first) && find(first).length === 0 } = options;
  const names = hasNames ? top : [];
  const listed = rows.slice(hasNames ? 1 : 0);
  const others = findIndices(
    top,
    (_, at) => at !== file && listed.some(({ cells }) => hasText(cells[at])),
  );
  const readLabel = createLabelReader(names, others, listed, options);
  if (readLabel === undefined) {
    // If no image folder is given, a table with several other columns is read as an ordinary table.
    if (folder === undefined && options.like?.image === undefined) {
      const problem = `${path}: ignoring the images listed in "${names[file] ?? file}"`;
      const remedy = msg`pass one of them to --label to predict it from the images`;
      return void warn(msg`${problem}: the table has several other columns; ${remedy}`);
    }
    const rule = `${path}: an image model has one target, but the table has several candidates`;
    throw new SystemError('ERR_DATA', msg`${rule} (${names.join(', ')}); choose one with --label`);
  }
  if (note !== undefined) warn(msg`${path}: ${note}`);
  return listed.map((row): ListedImage => {
    const name = row.cells[file] ?? '';
    const [image, other] = find(name);
    if (image === undefined || other !== undefined) {
      const rule =
        image === undefined
          ? `no image with this name in ${folder ?? dirname(path)}`
          : `it could be ${image.path} or ${other?.path}: pass the folder that contains the images`;
      throw positionedError(path, row.line, 1, rule, `"${name}"`);
    }
    const label = readLabel?.(row);
    if (label !== undefined && !isMissingLabel(label)) return { ...image, label };
    // As in tables, rows without a label are not used for training.
    return label !== undefined && options.like === undefined
      ? { ...image, isSkipped: true }
      : image;
  });
}
