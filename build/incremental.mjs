// Skips build steps whose inputs have not changed. Inputs count by content, so a checkout or a `touch` builds nothing.
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { root } from './setup.mjs';

const stamps = join(root, 'build/stamps');

/** The files at or below `path`, in a fixed order, without installed packages. */
export function listFiles(path) {
  const stats = statSync(resolve(root, path), { throwIfNoEntry: false });
  if (!stats?.isDirectory()) return stats === undefined ? [] : [path];
  return readdirSync(resolve(root, path))
    .filter((name) => name !== 'node_modules')
    .sort()
    .flatMap((name) => listFiles(`${path}/${name}`));
}

export const listSources = (folder) => listFiles(folder).filter((path) => path.endsWith('.ts'));

/** A hash of the names and contents of files and folders, and of `settings`. */
export function hashInputs(paths, settings = null) {
  const hash = createHash('sha256').update(JSON.stringify(settings));
  for (const file of paths.flatMap(listFiles)) {
    const contents = readFileSync(resolve(root, file));
    hash.update(`${file} ${contents.length}\n`).update(contents);
  }
  return hash.digest('hex').slice(0, 32);
}

function describeOutput(file) {
  const stats = statSync(resolve(root, file), { throwIfNoEntry: false });
  return `${stats?.size} ${stats?.mtimeMs}`;
}

function isUpToDate(stampPath, key) {
  try {
    const stamp = JSON.parse(readFileSync(stampPath, 'utf8'));
    return (
      stamp.key === key && stamp.outputs.every(([file, state]) => describeOutput(file) === state)
    );
  } catch {
    return false;
  }
}

/**
 * Calls `build`, unless it has succeeded with this key and its outputs are untouched. `build` returns the files and
 * folders that it wrote.
 */
export async function runStep(name, key, build) {
  const stampPath = join(stamps, `${name}.json`);
  if (isUpToDate(stampPath, key)) return;
  rmSync(stampPath, { force: true });
  const outputs = (await build()).flatMap(listFiles).map((file) => [file, describeOutput(file)]);
  mkdirSync(stamps, { recursive: true });
  writeFileSync(stampPath, JSON.stringify({ key, outputs }));
}

/** Leaves a file alone if it has these contents, so that running programs and file watchers are not disturbed. */
export function writeIfChanged(path, contents) {
  if (existsSync(path) && readFileSync(path).equals(Buffer.from(contents))) return;
  writeFileSync(path, contents);
}
