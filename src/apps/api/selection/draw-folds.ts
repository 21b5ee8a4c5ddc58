// Runs the steps that draw folds: at once for few rows, else in time slices, and with the help of workers for millions.
import { createWaiter } from '../../../base/run-cooperatively.ts';
import type { Steps } from '../../../base/steps.ts';
import type { RowAttributes } from '../../../models/splits/attributes.ts';
import { estimatorInfos } from '../estimators/estimator-info.ts';
import { readInSlices } from '../inputs/row-list.ts';
import { countRows, type Data } from '../inputs/selection.ts';
import { toThreadCount } from '../options/option-values.ts';
import type { FoldOptions } from './folds.ts';
import { createWorkerOrder } from '#node/apps/api/selection/order-on-workers';
import { planFits } from './plan-lanes.ts';

type Drawing = Pick<FoldOptions, 'signal' | 'nJobs'> & { readonly threads?: number | undefined };

/** Runs steps that call `createFolds` for `X`, with the `order` to pass to it. Few rows are read at once. */
export function drawFolds<T>(
  [estimator, X]: readonly [object, Data],
  { signal, nJobs, threads: given = toThreadCount(nJobs) }: Drawing,
  draw: (order: RowAttributes['order']) => Steps<T>,
): T | Promise<T> {
  // A user's estimator may want no threads.
  const threads = estimatorInfos.has(estimator)
    ? planFits([estimator], X, 1, { threads: given, signal }).threads
    : 1;
  const order = createWorkerOrder(countRows(X), { threads, signal });
  if (order === undefined) return readInSlices(X, draw(undefined), signal);
  const { wait, run } = createWaiter();
  return run(
    draw((rows) => wait(order(rows))),
    signal,
  );
}
