// Cross-validation, searches and pipelines go through their rows several times, and in any order. They keep a
// table that is no list as one, in memory.
import { isMatrix, type AnyRow } from './rows.ts';
import type { Numbers } from './matrix.ts';
import { forEachRow } from './tables/sources.ts';

/** Calls `use` with rows of numbers or a list of objects: at once if `X` is one of these. */
export async function withRowList<T>(
  X: unknown,
  signal: AbortSignal | undefined,
  use: (rows: Numbers | readonly AnyRow[]) => T | Promise<T>,
): Promise<T> {
  if (Array.isArray(X) || isMatrix(X)) return use(X as Numbers);
  const rows: unknown[] = [];
  await forEachRow(X as object, signal, (row) => {
    const isPlain =
      typeof row === 'object' && row !== null && Object.getPrototypeOf(row) === Object.prototype;
    // A source may reuse one object for all its rows.
    rows.push(isPlain ? { ...row } : row);
    return isPlain ? Object.keys(row).length : 1;
  });
  return use(rows as AnyRow[]);
}
