// Tells an output folder from an output file by its name alone, since a bucket has no folders to look at.
import { sep } from 'node:path';

export const isFolderPath = (path: string | undefined): boolean =>
  path !== undefined && (path.endsWith('/') || path.endsWith(sep));
