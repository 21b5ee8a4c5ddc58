// Lists the files of a table with their sizes, for jobs that read a few of them at a time.
import { toLocalPath } from '../../base/files/address.ts';
import { expandParts } from './part-files.ts';
import { hasPartName } from './part-names.ts';
import { expandPaths } from './paths.ts';

/** Empty unless each file has rows of its own: images, or an array and its labels, are only read together. */
export async function listTableFiles(
  named: readonly string[],
  sources: Parameters<typeof expandParts>[1],
) {
  const parts = await expandParts(named, sources);
  if (!parts.every(({ path, inner }) => Boolean(inner) || hasPartName({ name: path }, false)))
    return [];
  const files = await expandPaths(
    parts.map(({ path }) => path),
    (path) => toLocalPath(sources.remote, path),
  );
  return files.some(({ folder }) => folder !== undefined)
    ? []
    : files.map(({ path, bytes }) => ({ path, bytes }));
}
