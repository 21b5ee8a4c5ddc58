// Decides which files of a folder are the parts of one table, as Spark, Hive, Dask and DuckDB write them:
//
//     sales/_SUCCESS    sales/part-00000.parquet    sales/year=2026/data_0.csv.gz
//
// Any other folder, such as one with train.csv and test.csv, is not a table.
import { basename } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import { isPartitionFolder } from './hive-partitions.ts';
import { compareText, expandPaths, isFolder, listFolder, type NamedFile } from './paths.ts';

/** A file of a table. `inner`: its path below the folder that was named, if it was found in one. */
export type PartFile = { readonly path: string; readonly inner?: string };

const COMPRESSION = /\.(gz|bz2|xz|zst)$/i;
const TABLE_EXTENSION = /\.(parquet|parq|pq|csv|tsv|json|jsonl|ndjson|libsvm)$/i;
/** Hadoop and Hive write parts without an extension: part-r-00000, 000000_0. */
const BARE_PART = /^(part-([mr]-)?\d{5}|\d{6}_\d+)$/;
/** The parts of file names that differ within a table: counters and UUIDs. */
const SERIAL = /[\da-f-]*\d[\da-f-]*/gi;

/** False for markers, logs, unfinished output and documentation. */
const isDataFile = ({ name }: Pick<NamedFile, 'name'>) =>
  !name.split('/').some((step) => step.startsWith('_') && !isPartitionFolder(step)) &&
  !/(^|\/)(readme[^/]*|licen[cs]e(\.\w+)?|[^/]*\.crc|[^/]*\$folder\$)$/i.test(name);

function hasPartName({ name }: Pick<NamedFile, 'name'>, isMarked: boolean): boolean {
  const file = basename(name).replace(COMPRESSION, '');
  return TABLE_EXTENSION.test(file) || BARE_PART.test(file) || (isMarked && /^part-/.test(file));
}

/** Orders part-2 before part-10. */
function compareNumbered(a: NamedFile, b: NamedFile): number {
  const pad = ({ name }: NamedFile) => name.replace(/\d+/g, (digits) => digits.padStart(20, '0'));
  return compareText(pad(a), pad(b));
}

/** True if the names differ only in a serial number. */
function areNumbered(files: readonly NamedFile[]): boolean {
  const [stem = '', ...others] = new Set(files.map(({ name }) => name.replace(SERIAL, '/')));
  return others.length === 0 && stem.includes('/');
}

/**
 * Lists the nonempty parts of the table in `folder`; undefined for any other path. `mayBeDocuments`: each file could
 * be a document, so numbered names alone do not make a table.
 * @throws ERR_DATA for a Delta Lake table, whose folder also has the files of earlier versions
 */
export async function listPartFiles(
  folder: string,
  mayBeDocuments = false,
): Promise<readonly PartFile[] | undefined> {
  if (!(await isFolder(folder))) return undefined;
  const entries = await listFolder(folder);
  if (entries.some(({ name }) => name === '_delta_log')) {
    const rule = `${folder}: a Delta Lake table, whose files may have deleted rows`;
    const remedy = `export it, as with DuckDB: COPY (FROM delta_scan('${folder}')) TO 'data.parquet'`;
    throw new SystemError('ERR_DATA', `${rule}; ${remedy}`);
  }
  // A folder can have a million images: rule it out by its top level, before examining each file.
  const mayBelong = (entry: (typeof entries)[number]) =>
    entry.isFolder ? isPartitionFolder(entry.name) : hasPartName(entry, true);
  if (!entries.filter(isDataFile).every(mayBelong)) return undefined;
  const all = await expandPaths([folder]);
  const isMarked = all.some(({ name }) => basename(name) === '_SUCCESS');
  const files = all.filter(isDataFile);
  const folders = files.flatMap(({ name }) => name.split('/').slice(0, -1));
  if (!folders.every(isPartitionFolder) || !files.every((file) => hasPartName(file, isMarked)))
    return undefined;
  const areTables = !mayBeDocuments || files.every(({ name }) => name.endsWith('.parquet'));
  const isTable = isMarked || (areTables && (folders.length > 0 || areNumbered(files)));
  const parts = files.filter(({ bytes }) => bytes > 0);
  if (!isTable || parts.length === 0) return undefined;
  return parts.sort(compareNumbered).map(({ path, name }) => ({ path, inner: name }));
}
