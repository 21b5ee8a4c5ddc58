// Packs the files of a model into a zip file, and back.
import { strToU8, unzipSync, zipSync } from 'fflate';

/** A fixed date, so that the same model gives the same file. */
const mtime = new Date(1980, 0, 1);

/** `files`: texts and bytes by their paths. */
export function createZip(
  files: Readonly<Record<string, string | Uint8Array>>,
): Uint8Array<ArrayBuffer> {
  const entries = Object.entries(files).map(
    ([path, file]) => [path, typeof file === 'string' ? strToU8(file) : file] as const,
  );
  return Uint8Array.from(zipSync(Object.fromEntries(entries), { level: 0, mtime }));
}

/** The files of `createZip`. Compressed ones are left out, so the result is no larger than the input. @throws if it is no zip file */
export const readZip = (bytes: Uint8Array): Readonly<Record<string, Uint8Array>> =>
  unzipSync(bytes, { filter: ({ compression }) => compression === 0 });
