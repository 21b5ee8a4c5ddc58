// Files of the packages that a user's project has installed.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Finds `node_modules/<path>` in `folder`, or in its nearest ancestor that has it. */
export function projectFile(folder: string, path: string): string | undefined {
  const found = join(folder, 'node_modules', path);
  if (existsSync(found)) return found;
  const around = dirname(folder);
  return around === folder ? undefined : projectFile(around, path);
}
