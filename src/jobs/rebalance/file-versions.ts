// Notices changes to a job's files, which a move reads a second time.
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';

async function describeFile(path: string): Promise<string> {
  const stats = await stat(path).catch(() => undefined);
  return stats?.isFile() === true ? `${path} ${stats.size} ${stats.mtimeMs}\n` : '';
}

/** The sizes and modification times of a file, or of the files in a folder. Empty if this host has no such file. */
async function describePath(path: string): Promise<string> {
  const names = await readdir(path, { recursive: true }).catch(() => undefined);
  let text = '';
  for (const file of names?.sort().map((name) => join(path, name)) ?? [path])
    text += await describeFile(file);
  return text;
}

export async function recordFileVersions(paths: readonly string[]) {
  const describeAll = () => Promise.all(paths.map(describePath));
  const before = await describeAll();
  return {
    /** False if some data comes from a URL or through rank 0. */
    areLocal: !before.includes(''),
    async findChanged(): Promise<string | undefined> {
      const now = await describeAll();
      return paths.find((_, i) => now[i] !== before[i]);
    },
  };
}
