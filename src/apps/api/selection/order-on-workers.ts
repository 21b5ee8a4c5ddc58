// Lets the workers of a host find the order in which many rows are dealt into folds.
import { isWorthWaiting } from '../../../base/threads.ts';
import { noData } from '../../../engine/dataset/dataset.ts';
import { createRowOrderer, orderedRowNs } from '../../../models/core/holdout/order-rows.ts';
import type { RowOrder } from '../../../models/splits/attributes.ts';
import { runOnSharedHost } from '../estimators/estimator.ts';

type Call = { readonly threads: number; readonly signal: AbortSignal | undefined };

/** Undefined if the main thread would be done before the workers have started. */
export function createWorkerOrder(rows: number, call: Call) {
  if (!isWorthWaiting(orderedRowNs * rows, 1, call.threads)) return undefined;
  // In the queue of fits, it might wait for hours.
  return (order: RowOrder): Promise<Int32Array> =>
    runOnSharedHost('predict', call, (session) => createRowOrderer(session, noData, rows)!(order));
}
