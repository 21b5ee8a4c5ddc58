// Tells whether a load of a folder reads one of its files, for the guard of outputs. Predictions may well lie next to
// the images that they are for.
import { relative, sep } from 'node:path';
import { parseOutputName } from '../base/files/output-formats.ts';
import { listPartFiles } from './convert/part-files.ts';
import { isDataFile, isMarkerFile } from './convert/part-names.ts';
import { expandPaths } from './convert/paths.ts';
import { imageNamePattern } from './images/header.ts';

const classify = (path: string) =>
  imageNamePattern.test(path) ? 'image' : parseOutputName(path).format ? 'table' : 'text';

/** `path`: a file below `folder`. */
export async function isReadFromFolder(folder: string, path: string): Promise<boolean> {
  const name = relative(folder, path).replaceAll(sep, '/');
  if (name.split('/').some(isMarkerFile) || classify(path) === 'image') return true;
  if ((await listPartFiles(folder)) !== undefined) return isDataFile({ name });
  const kinds = (await expandPaths([folder])).map((file) => classify(file.path));
  return 2 * kinds.filter((kind) => kind === classify(path)).length >= kinds.length;
}
