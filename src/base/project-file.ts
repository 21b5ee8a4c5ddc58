// Files of the packages that a user's project has installed.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Finds `node_modules/<path>` in `folder`, or in its nearest ancestor that has it. */
export function findProjectFile(folder: string, path: string): string | undefined {
  const candidate = join(folder, 'node_modules', path);
  if (existsSync(candidate)) return candidate;
  const parent = dirname(folder);
  return parent === folder ? undefined : findProjectFile(parent, path);
}
