// Lets a test watch, delay or fail what this process does to the files below a folder.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { resolve } from 'node:path';

export type FileHooks = {
  /** Before every rename or removal: a kill could leave the files as they are now. */
  readonly onChange?: () => void;
  /** Before a staged file gets its name. It may wait, or throw. */
  readonly onPublish?: (from: string, to: string) => void | Promise<void>;
  /** A writer has found the lock of another. */
  readonly onLocked?: () => void;
};

/** Runs `body` with the hooks installed for the paths below `folder`. */
export async function withFileHooks<T>(
  folder: string,
  { onChange, onPublish, onLocked }: FileHooks,
  body: () => Promise<T>,
): Promise<T> {
  const { renameSync, rmSync } = fs;
  const { rename, rm, open } = fs.promises;
  const isWatched = (path: unknown) => resolve(String(path)).startsWith(folder);
  const observe =
    <Args extends unknown[], Result>(change: (...args: Args) => Result) =>
    (...args: Args) => {
      if (isWatched(args[0])) onChange?.();
      return change(...args);
    };
  Object.assign(fs, { renameSync: observe(renameSync), rmSync: observe(rmSync) });
  Object.assign(fs.promises, {
    rm: observe(rm),
    async rename(from: string, to: string) {
      if (isWatched(from)) await onPublish?.(resolve(from), resolve(to));
      return observe(rename)(from, to);
    },
    open: (...args: Parameters<typeof open>) =>
      open(...args).catch((error: NodeJS.ErrnoException) => {
        if (error.code === 'EEXIST' && isWatched(args[0])) onLocked?.();
        throw error;
      }),
  });
  syncBuiltinESMExports();
  try {
    return await body();
  } finally {
    Object.assign(fs, { renameSync, rmSync });
    Object.assign(fs.promises, { rename, rm, open });
    syncBuiltinESMExports();
  }
}
