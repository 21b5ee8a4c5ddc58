// Removes the files that a job has spilled documents and rows to, after the training or after a failure.
import { dirname } from 'node:path';
import { isError } from '../../base/built-ins.ts';
import type { Dataset } from '../../engine/dataset/dataset.ts';
import { closeSpill } from '../../engine/dataset/spill/file.ts';

type Warn = (text: string) => void;

/** A failed removal is only a warning, so that it does not hide the result or the original error. */
export async function removeSpill(data: Dataset | undefined, warn: Warn): Promise<void> {
  if (data?.spill === undefined) return;
  try {
    await closeSpill(data.spill);
  } catch (cause) {
    const reason = isError(cause) ? cause.message : String(cause);
    warn(`could not remove ${dirname(data.spill.path)} (${reason}): it is safe to delete`);
  }
}

/** Runs `body`, then removes the data's spill files. */
export async function withSpillCleanup<T>(
  data: Dataset | undefined,
  warn: Warn,
  body: () => Promise<T>,
): Promise<T> {
  try {
    return await body();
  } finally {
    await removeSpill(data, warn);
  }
}
