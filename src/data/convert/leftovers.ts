// Recognizes the files that interrupted copies, downloads, stream writers and editors leave next to data.
import { basename, dirname, join, normalize } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import { isTempName } from '../../base/files/temp-name.ts';
import { formatTruncatedList } from '../../base/lists.ts';
import type { LoadNote } from '../tasks.ts';

/** Of Hadoop, Flink, browsers, WinSCP, gsutil and rclone. */
const TOOL_SUFFIX =
  /(\._COPYING_|\.(in-?progress(\.[\w-]+)?|crdownload|filepart|\w{8}\.partial)|_\.gstmp)$/i;
/** These count only after the name of another file: `rows.csv.tmp` is a leftover, `rows.tmp` may be data. */
const COMMON_SUFFIX =
  /(?=(\.(te?mp|part|partial|pending|bak|orig)|~)$)(?<=\.\w+|\bpart-[\w-]+|\d_\d+).+/i;
/** The AWS command line appends eight random hexadecimal digits. Decimal ones may be a date. */
const RANDOM_SUFFIX = /(?<=\.(csv|tsv|jsonl?|parquet|gz))\.(?!\d+$)[\da-f]{8}$/i;

/** The name of the file that a leftover belongs to; undefined for other files. */
export function findFinalName(path: string): string | undefined {
  const name = path.slice(Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\')) + 1);
  // Excel's lock on an open workbook.
  if (name.startsWith('~$')) return name.slice(2);
  const suffix = isTempName(name)
    ? /\.[^.]+$/
    : [TOOL_SUFFIX, COMMON_SUFFIX, RANDOM_SUFFIX].find((pattern) => pattern.test(name));
  return suffix && name.replace(suffix, '').replace(/^[._]/, '');
}

export const isLeftover = (path: string): boolean => findFinalName(path) !== undefined;

/** False for a backup, for a lock, and for the open file of a stream writer, whose rows are not due yet. */
export const isIncompleteCopy = (path: string): boolean =>
  isLeftover(path) &&
  !isTempName(basename(path)) &&
  !/(^|[/\\])~\$|(\.(in-?progress(\.[\w-]+)?|pending|bak|orig)|~)$/i.test(path);

export const describeLeftovers = (paths: readonly string[]): string =>
  `skipping temporary files: ${formatTruncatedList(paths)}`;

/** Skips the leftovers in folders of documents or images, with a warning. @throws ERR_DATA for a file that is only partly copied */
export function dropLeftovers<F extends { readonly path: string; readonly folder?: string }>(
  files: readonly F[],
  notify: (note: LoadNote) => void,
): readonly F[] {
  const isSkipped = ({ path, folder }: F) => folder !== undefined && isLeftover(path);
  const skipped = files.filter(isSkipped).map(({ path }) => path);
  if (skipped.length === 0) return files;
  const paths = new Set(files.map(({ path }) => normalize(path)));
  const copy = skipped.find(
    (path) => isIncompleteCopy(path) && !paths.has(join(dirname(path), findFinalName(path)!)),
  );
  if (copy !== undefined)
    throw new SystemError(
      'ERR_DATA',
      `${copy} is an incomplete file\nfinish its copy, or remove it`,
    );
  notify({ text: describeLeftovers(skipped), doubt: true });
  return files.filter((file) => !isSkipped(file));
}
