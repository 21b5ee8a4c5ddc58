// An option that names a file of rows may hold the rows themselves, as JSON: `[[0,0],[5,5]]`.
import { attempt } from './attempt.ts';

/** Undefined for a file name. The cells are not checked. */
export function parseInlineRows(text = ''): number[][] | undefined {
  const rows = text.startsWith('[[') ? attempt(() => JSON.parse(text) as number[][]) : undefined;
  return rows?.every(Array.isArray) ? rows : undefined;
}
