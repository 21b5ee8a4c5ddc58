// Notices changes to a job's files, which a move reads a second time.
import { walkFiles } from '../../data/data-files.ts';

/** The sizes and modification times of a file, or of the files in a folder. Empty if this host has no such file. */
async function describePath(path: string): Promise<string> {
  let text = '';
  for await (const file of walkFiles(path)) text += `${file.path} ${file.bytes} ${file.mtimeMs}\n`;
  return text;
}

export async function recordFileVersions(paths: readonly string[]) {
  const describeAll = () => Promise.all(paths.map((path) => describePath(path).catch(() => '')));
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
