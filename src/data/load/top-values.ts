// Collects the most frequent values of a column from their owners, for ../table/frequent-values.ts.
import { findLineStarts, type ValueList } from '../parse/value-lists.ts';
import type { Session } from './session.ts';

type Counted = { readonly count: number; readonly text: string };

const precedes = (a: Counted, b: Counted) =>
  a.count > b.count || (a.count === b.count && a.text < b.text);

/**
 * Gathers the starts of the owners' ranked lists, which together have the `limit` most frequent values. Each owner marks
 * the end of an equal share of them. That makes enough values, so none is needed that ranks below the last mark.
 */
export async function gatherTopValues(
  { comm, world }: Session,
  ranked: ValueList,
  limit: number,
): Promise<readonly ValueList[]> {
  const [{ size, lines, counts }, starts] = [ranked, findLineStarts(ranked)];
  const read = (i: number): Counted => ({
    count: counts[i] ?? 0,
    text: i < size ? Buffer.from(lines.subarray(starts[i], starts[i + 1]! - 1)).toString() : '',
  });
  let end = Math.min(size, Math.ceil(limit / world.size));
  const last = (await comm.allGather(read(end))).reduce((a, b) => (precedes(a, b) ? b : a));
  while (end < size && precedes(read(end), last)) end++;
  return comm.allGather({
    size: end,
    lines: lines.subarray(0, starts[end]),
    counts: counts.subarray(0, end),
  });
}
