// Runs a probe on a file that is only partly fetched. What a probe reads depends on what it finds, so it stops at the
// first bytes that are missing, and is repeated once they have arrived.
import type { RemoteFile } from '../../base/files/address.ts';
import type { SparseFile } from '../../base/files/bytes.ts';
import type { Range } from '../../base/ranges.ts';

/** Bytes fetched at each end of the file, and at the first miss. Each miss doubles it, which bounds the repeats. */
const STEP_BYTES = 64 * 1024;

/** `headBytes`: leading bytes to fetch at once, because this host will read them anyway. */
export async function runOnSparseFile<R>(
  file: RemoteFile,
  headBytes: number,
  run: (sparse: SparseFile) => Promise<R>,
): Promise<R> {
  const present: Range[] = [];
  const fetchRange = (from: number, to: number) => {
    const [first, last] = [Math.max(from, 0), Math.min(to, file.bytes)];
    present.push({ first, last });
    return file.fetchRange(first, last);
  };
  await Promise.all([
    fetchRange(0, Math.max(headBytes, STEP_BYTES)),
    fetchRange(file.bytes - STEP_BYTES, file.bytes),
  ]);
  for (let step = STEP_BYTES; ; step *= 2) {
    const missed = new Float64Array(new SharedArrayBuffer(16));
    const result = await run({ path: file.place, present, missed });
    const [first = 0, last = 0] = missed;
    if (last === 0) return result;
    await fetchRange(step < file.bytes ? first : 0, Math.max(last, first + step));
  }
}
