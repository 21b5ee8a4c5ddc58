// Decides by their names which files of a folder are the parts of one table, as data pipelines write them:
//
//     sales/_SUCCESS    sales/part-00000.parquet    sales/year=2026/data_0.csv.gz    sales/2026/01/05/0000_part_00
//
// Any other folder, such as one with train.csv and test.csv, is not a table. The same rules hold for local folders
// (part-files.ts) and for prefixes in a bucket (remote/parts.ts).
import { basename } from 'node:path';
import { isSystemFile } from '../../base/files/system-files.ts';
import type { PartFile } from '../../base/files/address.ts';
import { imageNamePattern } from '../images/header.ts';
import { findPartitionColumns, isPartitionFolder } from './hive-partitions.ts';
import { compareText, type NamedFile } from './paths.ts';

/** `name`: the path below the folder, with forward slashes. */
type Named = Pick<NamedFile, 'name'>;

const COMPRESSION = /\.(gz|bz2|xz|zst)$/i;
const TYPED_EXTENSION = /\.(parquet|parq|pq|arrows?|feather|ipc|xlsx)$/i;
const TEXT_EXTENSION = /\.(csv|tsv|json|jsonl|ndjson|libsvm)$/i;
/** Parts of Hadoop, Glue, Hive and Redshift: part-r-00000, run-17-part-r-00000, 000000_0, 0000_part_00. */
const BARE_PART = /^((run-\d+-)?part-([mr]-)?\d{5}|\d{6}_\d+(_copy_\d+)?|\w*\d{4}_part_\d+)$/;
/** The parts of file names that differ within a table: counters and UUIDs. */
const SERIAL = /(?<![\da-f-])[a-f-]*\d[\da-f-]*/gi;
/** A path that ends in a date: 2026, 2026-01-05, 20260105T13, 2026/01/05/13. */
const DATE_FOLDER = /(^|[/\\])(19|20)\d\d([-_.:T ]?\d\d|[-_/\\]\d\d?){0,5}Z?$/;
const MARKER =
  /^(_(SUCCESS|(common_|spark_)?metadata|delta_log|(started|committed)[-_][\w-]+)|.*\.crc|.*\$folder\$)$/;
/** Of Hadoop, its S3A magic committer, Spark, Hive, EMR and Beam. */
const STAGING =
  /(^|[/\\])(_temporary|(__magic_job|\.(spark|hive)-staging|\.emrfs_staging|\.temp-beam)[^/\\]*|__magic)($|[/\\])/;

/** True for the staging folder of a job, and for all paths in it. */
export const isStaged = (path: string): boolean => STAGING.test(path);

/** True for a part of the output of predict or recommend. */
export const isOwnPart = (name: string): boolean =>
  /^part-\d+-\d+-perpetuum-[\da-f]{12}\./.test(name);

/** True for the bookkeeping files that writers put next to their parts. */
export const isMarkerFile = (path: string): boolean =>
  MARKER.test(basename(path)) || isStaged(basename(path));

/** False for markers, logs, unfinished output, system files and documentation. */
export const isDataFile = ({ name }: Named): boolean =>
  !name
    .split('/')
    .some((step) => isSystemFile(step) || (/^[_.]/.test(step) && !isPartitionFolder(step))) &&
  !isMarkerFile(name) &&
  !/(^|\/)(readme[^/]*|licen[cs]e(\.\w+)?|manifest)$/i.test(name);

/** True if the last step of a folder's path is a partition or a date. */
export const isPartFolder = (path: string): boolean =>
  isPartitionFolder(basename(path)) || DATE_FOLDER.test(path);

const stripCompression = ({ name }: Named) => basename(name).replace(COMPRESSION, '');

const findExtension = (file: Named) => /\.[a-z]\w*$/i.exec(stripCompression(file))?.[0];

export const lacksExtension = (file: Named): boolean => findExtension(file) === undefined;

export function hasPartName(file: Named, isMarked: boolean): boolean {
  const name = stripCompression(file);
  if (isOwnPart(name)) return true;
  if (isMarked && (name.startsWith('part-') || lacksExtension(file))) return true;
  return [TYPED_EXTENSION, TEXT_EXTENSION, BARE_PART].some((pattern) => pattern.test(name));
}

/** Orders part-2 before part-10. */
export function sortParts<F extends Named>(files: readonly F[]): F[] {
  const pad = ({ name }: F) => name.replace(/\d+/g, (digits) => digits.padStart(20, '0'));
  const keyed = files.map((file) => ({ file, key: pad(file) }));
  return keyed.sort((a, b) => compareText(a.key, b.key)).map(({ file }) => file);
}

/** What the names of a table's parts have in common. */
export const toStem = (file: Named): string => stripCompression(file).replace(SERIAL, '/');

const listStems = (files: readonly Named[]) => [...new Set(files.map(toStem))];

const haveSerials = (files: readonly Named[]) =>
  listStems(files).every((stem) => stem.includes('/'));

/** True if the file names follow one pattern. Those of Trino and Athena have random letters, and no extension. */
const areNamedAlike = (files: readonly Named[]): boolean =>
  listStems(files).length === 1 ||
  files.every(({ name }) => basename(name).startsWith('part-')) ||
  (haveSerials(files) && files.every(lacksExtension));

/** True if the files were found in a folder or by a wildcard, or are named like such files. */
export const arePartsOfTable = (files: readonly PartFile[]): boolean =>
  files.every(({ inner }) => inner !== undefined) ||
  findPartitionColumns(files).length > 0 ||
  areNamedAlike(files.map(({ path }) => ({ name: path })));

type Evidence = {
  /** Each file could be a document, so numbered names alone do not make a table. */
  readonly mayBeDocuments: boolean;
  /** The files are known to be tables, so they may have no extension, or all the same unknown one. */
  readonly areBareTables: boolean;
};

/** True if `files`, the data files among `all` files below `folder`, are one table. */
export function isTableFolder(
  folder: string,
  { all, files }: Readonly<Record<'all' | 'files', readonly Named[]>>,
  { mayBeDocuments, areBareTables }: Evidence,
): boolean {
  const isMarked = all.some(
    ({ name }) => /(^|\/)_(SUCCESS$|committed_|spark_metadata\/)/.test(name) || isStaged(name),
  );
  const root = folder.replace(/(?<![/\\])[/\\]+$/, '');
  const folders = files.flatMap(({ name }) =>
    [...name.matchAll(/\//g)].map(({ index }) => `${root}/${name.slice(0, index)}`),
  );
  const isOneType = new Set(files.map(findExtension)).size === 1;
  const isBare = (file: Named) =>
    areBareTables && (lacksExtension(file) || (isOneType && !imageNamePattern.test(file.name)));
  const arePartNames = files.every((file) => isBare(file) || hasPartName(file, isMarked));
  if (files.length === 0 || !arePartNames || !folders.every(isPartFolder)) return false;
  if (isMarked) return true;
  if (mayBeDocuments && !files.every((file) => isBare(file) || TYPED_EXTENSION.test(file.name)))
    return false;
  if (folders.some((path) => isPartitionFolder(basename(path)))) return true;
  return areNamedAlike(files) && (haveSerials(files) || folders.length > 0 || isPartFolder(root));
}
