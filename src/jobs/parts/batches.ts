// Divides the files of a table into batches for prediction. A host holds one batch at a time, so its memory does not
// grow with the number of files.
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';

export type SizedFile = { readonly path: string; readonly bytes: number };

/** Consecutive files, and the host that reads them. */
export type Batch = { readonly paths: readonly string[]; readonly rank: number };

/** A host gets whole files if that exceeds its share of the bytes by at most this factor. */
const imbalanceMax = 1.15;

/** The host of each file: that in whose share of the bytes its middle lies. */
function assignFiles(files: readonly SizedFile[], shares: readonly number[]): readonly number[] {
  let [before, rank, end] = [0, 0, shares[0]!];
  return files.map(({ bytes }) => {
    while (before + bytes / 2 > end && rank < shares.length - 1) end += shares[++rank]!;
    before += bytes;
    return rank;
  });
}

/** The batches, in the order of the files; none if whole files cannot be divided evenly. `threads`: those of each host, by rank. */
export function planBatches(
  files: readonly SizedFile[],
  threads: readonly number[],
): readonly Batch[] {
  const bytesPerThread = sumBy(files, ({ bytes }) => bytes) / sumBy(threads);
  const shares = threads.map((count) => count * bytesPerThread);
  const ranks = assignFiles(files, shares);
  const loads = shares.map(() => 0);
  files.forEach(({ bytes }, i) => (loads[ranks[i]!]! += bytes));
  if (loads.some((bytes, rank) => bytes > imbalanceMax * shares[rank]!)) return [];
  const batches: { paths: string[]; rank: number }[] = [];
  let freeBytes = 0;
  files.forEach(({ path, bytes }, i) => {
    const rank = ranks[i]!;
    const last = batches.at(-1);
    if (
      last?.rank !== rank ||
      last.paths.length === limits.predictBatchFiles ||
      bytes > freeBytes
    ) {
      batches.push({ paths: [], rank });
      freeBytes = limits.predictBatchBytes * threads[rank]!;
    }
    batches.at(-1)!.paths.push(path);
    freeBytes -= bytes;
  });
  return batches;
}
