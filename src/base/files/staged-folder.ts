// Replaces entries of a folder that belong together: those of a pipeline, a profile, a recording or a new project.
//
//   1  lock     one writer at a time
//   2  stage    the entries are written to a private subfolder, and get the permissions of those that they replace
//   3  rename   the old entries leave, the card first; the new ones arrive, the card last
//
// From the moment that the old card leaves, the new entries are valid: readers look in both folders, and the next writer
// finishes the renaming.
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { mkdir, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { limits } from '../limits.ts';
import type { Message } from '../message.ts';
import { onEarlyExit, writeFileAtomic } from './atomic-file.ts';
import { toWriteError } from './failure.ts';
import { lockFolder, resultLockName, type LockWait } from './locked-folder.ts';
import { applyPermissionsAt, readPermissions, type Permissions } from './permissions.ts';
import { dropSystemFiles } from './system-files.ts';

/** `cardName`: the entry that makes a result complete. It must be staged last, and atomically. */
export type FolderLayout = {
  readonly cardName: string;
  readonly stagingName: string;
  readonly lockName: string;
};

/** The layout of a result that only people and other programs read. */
export const createResultLayout = (cardName: string): FolderLayout => ({
  cardName,
  stagingName: `.${cardName}.partial`,
  lockName: resultLockName,
});

const oldPrefix = 'old-';

/** True while a writer renames the entries, or if it was killed then. */
const isSwapping = (directory: string, { cardName, stagingName }: FolderLayout) =>
  !existsSync(join(directory, cardName)) && existsSync(join(directory, stagingName, cardName));

/** The path of an entry of the valid result in `directory`. */
export function locateEntry(directory: string, layout: FolderLayout, name: string): string {
  const staged = join(directory, layout.stagingName, name);
  return isSwapping(directory, layout) && existsSync(staged) ? staged : join(directory, name);
}

/** Moves the old entries out and the staged ones in, or restores the old ones. */
function swapEntries(directory: string, { cardName, stagingName }: FolderLayout): void {
  const staging = join(directory, stagingName);
  const isPart = (name: string) => name !== cardName && !name.startsWith(oldPrefix);
  const names = [...dropSystemFiles(readdirSync(staging)).filter(isPart), cardName];
  const old = names.toReversed().filter((name) => existsSync(join(directory, name)));
  const moves = [
    ...old.map((name) => [join(directory, name), join(staging, oldPrefix + name)] as const),
    ...names.map((name) => [join(staging, name), join(directory, name)] as const),
  ];
  let done = 0;
  try {
    for (; done < moves.length; done++) renameSync(...moves[done]!);
  } catch (error) {
    for (const [from, to] of moves.slice(0, done).reverse()) renameSync(to, from);
    throw error;
  }
}

/** The files at or below a path. */
async function listFiles(path: string): Promise<readonly string[]> {
  const names = await readdir(path).then(dropSystemFiles, () => undefined);
  if (names === undefined) return [path];
  return (await Promise.all(names.map((name) => listFiles(join(path, name))))).flat();
}

/** For entries with new names: what all of the nearest replaced files allow, and the nearest replaced folder. */
type Inherited = Partial<Record<'file' | 'folder', Permissions | undefined>>;

async function inheritPermissions(staged: string, old: string, around: Inherited): Promise<void> {
  const entries = await readdir(staged, { withFileTypes: true });
  const replaced = await Promise.all(entries.map(({ name }) => listFiles(join(old, name))));
  const file = (await readPermissions(replaced.flat())) ?? around.file;
  for (const [i, entry] of entries.entries()) {
    const [path, before] = [join(staged, entry.name), join(old, entry.name)];
    const own = (await readPermissions(replaced[i]!)) ?? file;
    if (entry.isFile()) await applyPermissionsAt(path, own);
    if (!entry.isDirectory()) continue;
    const wasFolder = (await stat(before).catch(() => undefined))?.isDirectory();
    const folder = wasFolder ? await readPermissions([before]) : around.folder;
    await inheritPermissions(path, before, { file: own, folder });
    await applyPermissionsAt(path, folder);
  }
}

type Replacement = LockWait & {
  /** The folder as the user named it, for messages. */
  readonly what: Message;
  readonly layout: FolderLayout;
  /** Gets the entries of the locked folder, and throws if they must not be replaced. */
  readonly check?: (names: readonly string[]) => void;
  /** The folder whose permissions the entries take over, if it is not their own. */
  readonly permissionsFrom?: string;
};

/** Replaces entries of `directory` by those that `write` puts into a folder: all or none. @throws ERR_CONFIG, ERR_LIMIT */
export async function replaceEntries(
  directory: string,
  replacement: Replacement,
  write: (staging: string) => void | Promise<void>,
): Promise<void> {
  const { what, layout, check, permissionsFrom = directory } = replacement;
  const { waitMs = limits.saveWaitMs, signal } = replacement;
  const { lockName, stagingName } = layout;
  const staging = join(directory, stagingName);
  const removeStaging = () => rmSync(staging, { recursive: true, force: true });
  let cancelCleanup: (() => void) | undefined;
  const lock = await lockFolder(directory, { what, lockName, waitMs, signal });
  try {
    if (isSwapping(directory, layout)) swapEntries(directory, layout);
    removeStaging();
    cancelCleanup = onEarlyExit(removeStaging);
    check?.(dropSystemFiles(await readdir(directory)).filter((name) => !name.startsWith(lockName)));
    await mkdir(staging, { mode: 0o700 });
    await write(staging);
    await inheritPermissions(staging, permissionsFrom, {});
    await applyPermissionsAt(staging, await readPermissions([directory]));
    swapEntries(directory, layout);
  } catch (cause) {
    throw (cause as NodeJS.ErrnoException).syscall === undefined
      ? cause
      : toWriteError(what, cause);
  } finally {
    try {
      if (cancelCleanup) removeStaging();
    } finally {
      cancelCleanup?.();
      lock.release();
    }
  }
}

/** Replaces files of `directory`, all or none. The last one is their card. @throws as `replaceEntries` */
export function replaceFiles(
  directory: string,
  files: Readonly<Record<string, string | Uint8Array>>,
  options: Omit<Replacement, 'layout'>,
): Promise<void> {
  const layout = createResultLayout(Object.keys(files).at(-1)!);
  return replaceEntries(directory, { ...options, layout }, async (staging) => {
    for (const [name, content] of Object.entries(files))
      await writeFileAtomic(join(staging, name), options.what, [content]);
  });
}
