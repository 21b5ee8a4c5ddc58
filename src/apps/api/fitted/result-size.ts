// The results of a batch are lists on the JavaScript heap. A full heap ends the process, and nothing can catch that.
import { getHeapStatistics } from 'node:v8';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { sumBy } from '../../../base/lists.ts';
import { advice } from '../../../base/platform-advice.ts';

const [slotBytes, headerBytes, typedArrayBytes] = [8, 48, 96];

/** The approximate heap bytes of a result. The numbers of a typed array are outside the heap. */
function measureHeapBytes(value: unknown): number {
  if (typeof value !== 'object' || value === null) return slotBytes;
  if (ArrayBuffer.isView(value)) return slotBytes + typedArrayBytes;
  return slotBytes + headerBytes + sumBy(Object.values(value), measureHeapBytes);
}

/** @throws ERR_LIMIT if `rows` results like `sample` would fill the heap */
export function checkResultSize(sample: unknown, rows: number): void {
  const capacity = limits.resultHeapShare * getHeapStatistics().heap_size_limit;
  const fitting = Math.floor(capacity / measureHeapBytes(sample));
  if (rows <= fitting) return;
  const rule = `the results of ${rows} rows do not fit in the JavaScript heap, which has room for ${fitting}`;
  throw new SystemError(
    'ERR_LIMIT',
    `${rule}: pass the rows in smaller batches, or ${advice.largerHeap}`,
  );
}
