// An update without rows, such as that of a quiet hour, returns the model that it would have continued.
import { findWarmStart } from '../fitted/fitted.ts';
import { isDataTable } from '../tables/data-table.ts';
import type { FitOptions } from './estimator.ts';
import type { Batches } from './partial-fit.ts';

const isEmptyList = (list: unknown) =>
  (Array.isArray(list) || ArrayBuffer.isView(list)) && (list as ArrayLike<unknown>).length === 0;

/** False for a stream, which may be empty because it was read before. */
function hasNoRows(X: unknown): boolean {
  if (typeof X !== 'object' || X === null) return false;
  if (isDataTable(X)) return X.length === 0;
  if (Symbol.iterator in X) return isEmptyList(X);
  const columns = Symbol.asyncIterator in X ? [] : Object.keys(X);
  return columns.length > 0 && columns.every((name) => isEmptyList(Reflect.get(X, name)));
}

/** Labels without rows are an error. */
export const isEmptyBatch = ([X, y]: readonly unknown[]): boolean =>
  hasNoRows(X) && (typeof y === 'string' || !(y as ArrayLike<unknown> | undefined)?.length);

type Named = { readonly name: string };
type Series = {
  readonly model: Named & { readonly variants?: readonly Named[] };
  readonly batches: Batches;
};

/** The model that a call of `method` continues; undefined if there is none. */
export async function findContinuedModel(
  method: string,
  options: FitOptions,
  { model, batches }: Series,
): Promise<object | undefined> {
  const isOwn = [model, ...(model.variants ?? [])].some(({ name }) => findWarmStart(options, name));
  const saved = isOwn ? options.warmStart : undefined;
  if (method !== 'partialFit') return method === 'fit' ? saved : undefined;
  // Earlier batches may still be waiting or training.
  return (await batches.takeTurn?.(() => batches.latest, options.signal)) ?? saved;
}
