// Decides who copies the rows of a selection or of a captured matrix into a host: its workers, if they can read them.
import { fromFault } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { upTo } from '../../../base/lists.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { createWaiter } from '../../../base/run-cooperatively.ts';
import { forEachRange, type Steps } from '../../../base/steps.ts';
import { gatherRows } from '../../../data/parse/gather-rows.ts';
import type { GatherTask, TaskFailure } from '../../../data/tasks.ts';
import type { KernelContext } from '../../../engine/dataset/rows/row-index.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import { sharedCopies } from './caller-arrays.ts';
import {
  countMatrixRows,
  countStoredNumbers,
  findStoredValues,
  isSparse,
  type Numbers,
} from './matrix.ts';
import { findSource } from './row-selection.ts';

/** Copies all rows of X. Returns false if a value is invalid. */
export type Gather = (X: Numbers, copy: GatherTask['copy']) => Steps<boolean>;

/** The time to copy a number into memory that is new to the process. */
const numberNs = 5;

const isShared = (X: Numbers) =>
  (isSparse(X) ? [X.rowStart, X.index, X.value] : [findStoredValues(X)]).every((values) =>
    sharedCopies.has(values),
  );

export const isGatheredOnWorkers = (X: Numbers): boolean =>
  isShared(findSource(X).source) && countStoredNumbers(X) > limits.capturedNumbers;

export const isGathered = (X: Numbers): boolean =>
  findSource(X).rows !== undefined || isGatheredOnWorkers(X);

export function* gatherHere(host: KernelContext, X: Numbers, copy: GatherTask['copy']) {
  const [{ rows }, count] = [findSource(X), countMatrixRows(X)];
  let isValid = true;
  yield* forEachRange(count, 8 + countStoredNumbers(X) / count, (first, last) => {
    const part = rows?.subarray(first, last);
    isValid &&= gatherRows(host, { copy, rows: part, first, last });
  });
  return isValid;
}

/** Waits for all tasks, even if one fails: the others still write to the memory. */
async function gatherOnWorkers(host: JobHost, X: Numbers, copy: GatherTask['copy']) {
  const [pool, { rows }, count] = [host.getTaskPool()!, findSource(X), countMatrixRows(X)];
  const parts = Math.min(pool.threads, host.announceWork?.(countStoredNumbers(X) * numberNs) ?? 1);
  const outcomes = await Promise.all(
    upTo(parts).map((part) => {
      const { first, last } = splitRange(count, parts, part);
      const task: GatherTask = {
        kind: 'gather',
        matrix: sharedCopies.get(copy.values)!,
        copy,
        rows: rows?.slice(first, last),
        first,
        last,
      };
      return pool.run(task);
    }),
  );
  return outcomes.every((outcome) => {
    const result = (outcome.ok ? outcome.value : outcome.fault) as boolean | TaskFailure;
    if (typeof result === 'boolean') return result;
    throw fromFault(result);
  });
}

export const createGather =
  (host: JobHost, { wait }: ReturnType<typeof createWaiter>): Gather =>
  (X, copy) =>
    isGatheredOnWorkers(X) ? wait(gatherOnWorkers(host, X, copy)) : gatherHere(host, X, copy);
