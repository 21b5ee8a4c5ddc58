// Compiled kernel modules by the hash of their sources. The cache lies outside the clone, so branches and other clones
// share it. PERPETUUM_BUILD_CACHE names another folder.
import { randomUUID } from 'node:crypto';
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';

const { PERPETUUM_BUILD_CACHE, XDG_CACHE_HOME } = process.env;
const folder =
  PERPETUUM_BUILD_CACHE || join(XDG_CACHE_HOME || join(homedir(), '.cache'), 'perpetuum-build');

/** An entry has less than 1 MB. The least recently used ones are deleted. */
const entriesMax = 100;
const suffix = '.kernels.gz';

/** The module as `{ wasm, wat }`, or undefined if it is missing or fails gzip's checksum. */
export function readCached(key) {
  try {
    const path = join(folder, key + suffix);
    const { wasm, wat } = JSON.parse(gunzipSync(readFileSync(path)).toString());
    utimesSync(path, new Date(), new Date());
    return { wasm: Buffer.from(wasm, 'base64'), wat };
  } catch {
    return undefined;
  }
}

export function writeCached(key, { wasm, wat }) {
  try {
    mkdirSync(folder, { recursive: true });
    const temporary = join(folder, randomUUID() + suffix);
    const text = JSON.stringify({ wasm: Buffer.from(wasm).toString('base64'), wat });
    writeFileSync(temporary, gzipSync(text, { level: 1 }));
    renameSync(temporary, join(folder, key + suffix));
    const entries = readdirSync(folder)
      .filter((name) => name.endsWith(suffix))
      .map((name) => join(folder, name))
      .sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
    for (const path of entries.slice(entriesMax)) rmSync(path);
  } catch {
    // The build also works without a writable cache.
  }
}
