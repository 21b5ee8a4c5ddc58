// Reads a table that lists image files with their labels, as Kaggle and Keras' flow_from_dataframe use.
//
//     labels.csv    filename,label          images/00.png    images/01.png
//                   images/00.png,bar
import { statSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname, isAbsolute, join } from 'node:path';
import { lastItem } from '../../base/assert.ts';
import { attempt } from '../../base/attempt.ts';
import { refuse, SystemError } from '../../base/errors.ts';
import { headOf } from '../../base/files/bytes.ts';
import { documentAt } from '../open/document.ts';
import { isFolder, namedFiles, type NamedFile } from '../open/paths.ts';
import { lacksLabel } from '../missing.ts';
import { imageEnds, imageName } from './header.ts';
import { splitCells } from '../probe/cells.ts';
import { findDelimiter } from '../probe/delimiter.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import { errorAt } from '../parse/codes.ts';
import { sumOf, where } from '../../base/lists.ts';
import { createPlainer } from '../open/lines.ts';

export type ListedImage = NamedFile & { readonly label?: string };

const HEAD_BYTES = 64 * 1024;
const namedImage = new RegExp(`\\.(${imageEnds})(["'\\s,;|]|$)`, 'i');
/** A larger table is assumed not to be a list of images. */
const TABLE_BYTES_MAX = 256 * 2 ** 20;
/** Rows sampled to find the delimiter and the column of file names. */
const LOOKED_AT = 50;

/** Returns the images that a cell may refer to: several if the name occurs in several folders. */
type Find = (cell: string) => readonly NamedFile[];

const withoutFolders = (name: string) => name.slice(name.lastIndexOf('/') + 1);

/** Indexes the images under a folder by path and by bare name, since Kaggle's tables omit folder and extension. */
async function finderIn(folder: string): Promise<Find> {
  const whole = new Map<string, readonly NamedFile[]>();
  const known = new Map<string, NamedFile[]>();
  for (const file of await namedFiles([folder])) {
    if (!imageName.test(file.name)) continue;
    whole.set(file.name, [file]);
    const parts = file.name.split('/');
    const ends = parts.map((_, i) => parts.slice(i).join('/'));
    for (const name of [...ends, lastItem(parts).replace(imageName, '')]) {
      const alike = known.get(name);
      if (alike === undefined) known.set(name, [file]);
      else alike.push(file);
    }
  }
  return (cell) => whole.get(cell) ?? known.get(cell) ?? known.get(withoutFolders(cell)) ?? [];
}

/** Resolves paths relative to `folder`. For an absolute path from another machine, its suffixes are tried too. */
function finderBeside(folder: string): Find {
  return (cell) => {
    if (!imageName.test(cell)) return [];
    const parts = cell.split('/');
    const ends = isAbsolute(cell) ? parts.slice(1).map((_, i) => parts.slice(i + 1).join('/')) : [];
    for (const name of [cell, ...ends]) {
      const path = isAbsolute(name) ? name : join(folder, name);
      const found = statSync(path, { throwIfNoEntry: false });
      if (found?.isFile() === true) return [{ path, name, folder, bytes: found.size }];
    }
    return [];
  };
}

/** Wraps a finder so that it also accepts Windows paths: `images\00.png`. */
const slashed =
  (find: Find): Find =>
  (cell) => {
    const found = find(cell);
    return found.length > 0 || !cell.includes('\\') ? found : find(cell.replaceAll('\\', '/'));
  };

/** True if the first lines of a file name images. */
function namesImages(path: string): boolean {
  const lines = headOf(path, HEAD_BYTES).toString('latin1').split('\n').slice(0, 10);
  return lines.some((line) => namedImage.test(line));
}

const hasText = (cell: string | undefined) => (cell ?? '').trim() !== '';

/** Splits a table into cells, from its header on. Titles above it and notes below it are dropped. */
async function linesOf(
  path: string,
  options: SamplesOptions,
  find: Find,
): Promise<readonly Split[]> {
  const { text } = await documentAt(path, path, options.encoding);
  const plain = (by?: string) => {
    const { push, end } = createPlainer(path, by);
    return (push(text) + end()).split('\n');
  };
  const by = options.delimiter ?? findDelimiter(plain().filter(hasText).slice(0, LOOKED_AT), {});
  // Tolerate an unclosed quote: the file may not be an image list, and the table reader will report it.
  const lines = attempt(() => plain(by)) ?? plain();
  const all = lines.map((line, i) => ({ line: i + 1, cells: splitCells(line, by) }));
  const rows = all.filter(({ cells }) => cells.some(hasText));
  // In a table of several columns, a leading or trailing line with a single cell is a title or a note.
  const isWide = ({ cells }: Split) => cells.filter(hasText).length > 1;
  const isImage = (cell: string) => imageName.test(cell) || find(cell).length > 0;
  const isRow = (row: Split) => isWide(row) || row.cells.some(isImage);
  return rows.some(isWide)
    ? rows.slice(rows.findIndex(isRow), rows.findLastIndex(isRow) + 1)
    : rows;
}

/** The cells of a line, and its 1-based line number. */
type Split = { readonly line: number; readonly cells: readonly string[] };

/** Index of the column of file names, or −1. */
function fileColumn(rows: readonly Split[], find: Find): number {
  const some = rows.slice(1, LOOKED_AT);
  const counts = (rows[0]?.cells ?? []).map(
    (_, column) => some.filter(({ cells }) => find(cells[column] ?? '').length > 0).length,
  );
  const most = Math.max(...counts);
  return most * 2 > some.length ? counts.indexOf(most) : -1;
}

/**
 * Returns a function that reads the label of a row; null if there is no label column, undefined if the choice is
 * ambiguous. `others`: the non-empty columns besides the file names. @throws ERR_CONFIG
 */
function labelsBy(
  names: readonly string[],
  others: readonly number[],
  rows: readonly Split[],
  { label = 'last', like }: SamplesOptions,
) {
  const cellAt =
    (at: number) =>
    ({ cells }: Split) =>
      cells[at] ?? '';
  if (label !== 'last') {
    const at = names.includes(label) || !/^\d+$/.test(label) ? names.indexOf(label) : Number(label);
    if (others.includes(at)) return cellAt(at);
    const rule = `--label must be one of the columns beside the images, got "${label}"`;
    refuse(`${rule}; they are ${others.map((i) => names[i] ?? i).join(', ')}`);
  }
  if (others.length < 2) return others.length === 0 ? null : cellAt(others[0]!);
  // Classes may be one-hot encoded: image,healthy,rust
  const isOneOf = ({ cells }: Split) =>
    sumOf(others, (at) => (/^[01](\.0+)?$/.test(cells[at] ?? '') ? Number(cells[at]) : NaN)) === 1;
  // A constant column, such as "checked", cannot be the label in training. In test data it can.
  const varied = others.filter((at) => new Set(rows.map(cellAt(at)).filter(hasText)).size > 1);
  if (varied.length === 1 && like === undefined && !rows.every(isOneOf)) return cellAt(varied[0]!);
  if (names.length === 0 || !rows.every(isOneOf)) return undefined;
  return ({ cells }: Split) => names[others.find((at) => Number(cells[at]) === 1)!]!;
}

/**
 * Lists the images that a table names, or returns undefined for other data. `paths`: the table, and optionally the
 * image folder. `doubt` is called with a warning if the images are ignored. @throws ERR_DATA
 */
export async function listedImages(
  paths: readonly string[],
  options: SamplesOptions,
  doubt: (text: string) => void,
): Promise<readonly ListedImage[] | undefined> {
  const areFolders = await Promise.all(paths.map(isFolder));
  const folder = paths.find((_, i) => areFolders[i]);
  const [path, ...more] = paths.filter((_, i) => !areFolders[i]);
  if (path === undefined || more.length > 0 || paths.length > 2) return undefined;
  const found = await stat(path).catch(() => undefined);
  if (found?.isFile() !== true || found.size > TABLE_BYTES_MAX) return undefined;
  if (folder === undefined ? !namesImages(path) : imageName.test(path)) return undefined;
  const find = slashed(folder === undefined ? finderBeside(dirname(path)) : await finderIn(folder));
  const rows = await linesOf(path, options, find);
  const file = fileColumn(rows, find);
  if (file < 0) {
    if (folder === undefined) return undefined;
    const rule = `${path}: no column has the names of images in ${folder}`;
    throw new SystemError('ERR_DATA', `${rule}; found ${rows[1]?.cells.join(', ') ?? 'no rows'}`);
  }
  // A first row that contains 1.png is data, not a header, even if that image is missing.
  const { cells: top = [] } = rows[0] ?? {};
  const first = top[file] ?? '';
  const { header: hasNames = !imageName.test(first) && find(first).length === 0 } = options;
  const names = hasNames ? top : [];
  const listed = rows.slice(hasNames ? 1 : 0);
  const others = where(
    top,
    (_, at) => at !== file && listed.some(({ cells }) => hasText(cells[at])),
  );
  const labelOf = labelsBy(names, others, listed, options);
  if (labelOf === undefined) {
    // If no image folder is given, a table with several other columns is read as an ordinary table.
    if (folder === undefined && options.like?.image === undefined) {
      const left = `${path}: the images that "${names[file] ?? file}" names are left out`;
      const remedy = '--label with one of them predicts it from the images';
      return void doubt(`${left}: the table has several other columns; ${remedy}`);
    }
    const rule = `${path}: one column is predicted from images, and it has several`;
    throw new SystemError('ERR_DATA', `${rule} (${names.join(', ')}); --label names it`);
  }
  return listed.flatMap((row): ListedImage[] => {
    const name = row.cells[file] ?? '';
    const [image, other] = find(name);
    if (image === undefined || other !== undefined) {
      const rule =
        image === undefined
          ? `there is no image of this name in ${folder ?? dirname(path)}`
          : `it may be ${image.path} or ${other?.path}: name the folder that has the images`;
      throw errorAt(path, row.line, 1, rule, `"${name}"`);
    }
    const label = labelOf?.(row);
    if (label !== undefined && !lacksLabel(label)) return [{ ...image, label }];
    // As in tables, rows without a label are not used for training.
    return label !== undefined && options.like === undefined ? [] : [image];
  });
}
