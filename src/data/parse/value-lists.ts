// Lists of distinct values as bytes, which threads and hosts exchange without making strings of them.
export const LINE_FEED = 10;

/** `size` values, each a line of UTF-8. `counts` is empty if the values are not counted. */
export type ValueList = {
  readonly size: number;
  readonly lines: Uint8Array;
  readonly counts: Uint32Array;
};

/** The offset of each line, and the end of the last. */
export function findLineStarts({ size, lines }: ValueList): Uint32Array {
  const starts = new Uint32Array(size + 1);
  for (let at = 0, i = 1; at < lines.length; at++)
    if (lines[at] === LINE_FEED) starts[i++] = at + 1;
  return starts;
}

/** Returns a function that copies the values at some indices of a list. */
export function createSelector(list: ValueList): (indices: Uint32Array) => ValueList {
  const [{ lines, counts }, starts] = [list, findLineStarts(list)];
  return (indices) => {
    const selected = new Uint8Array(
      indices.reduce((sum, i) => sum + starts[i + 1]! - starts[i]!, 0),
    );
    let to = 0;
    for (const i of indices)
      for (let at = starts[i]!; at < starts[i + 1]!; at++) selected[to++] = lines[at]!;
    return {
      size: indices.length,
      lines: selected,
      counts: counts.length === 0 ? counts : indices.map((i) => counts[i]!),
    };
  };
}

/** The indices of the values in each bucket, by a multiplicative hash. Different odd factors give unrelated buckets. */
export function bucketValues(
  { size, lines }: ValueList,
  count: number,
  factor = 0x9e3779b1,
): Uint32Array[] {
  const [owners, sizes] = [new Uint32Array(size), new Uint32Array(count)];
  for (let at = 0, i = 0, hash = 0; at < lines.length; at++) {
    hash = Math.imul(hash ^ lines[at]!, factor);
    if (lines[at] !== LINE_FEED) continue;
    owners[i] = ((hash >>> 0) / 2 ** 32) * count;
    sizes[owners[i++]!]! += 1;
    hash = 0;
  }
  const buckets = Array.from(sizes, (length) => new Uint32Array(length));
  for (let i = size - 1; i >= 0; i--) buckets[owners[i]!]![--sizes[owners[i]!]!] = i;
  return buckets;
}

/** JavaScript compares UTF-16 units, so U+E000 to U+FFFF come after the characters of four bytes. */
const rankByte = (byte: number) =>
  byte === LINE_FEED ? -1 : byte === 0xee || byte === 0xef ? byte + 16 : byte;

/** The `limit` most frequent values, the most frequent first. Ties are in the order of their strings. */
export function rankValues(list: ValueList, limit: number): ValueList {
  const [{ size, lines, counts }, starts] = [list, findLineStarts(list)];
  const compare = (i: number, j: number) => {
    if (counts[i] !== counts[j]) return counts[j]! - counts[i]!;
    for (let a = starts[i]!, b = starts[j]!; ; a++, b++)
      if (lines[a] !== lines[b] || lines[a] === LINE_FEED)
        return rankByte(lines[a]!) - rankByte(lines[b]!);
  };
  const least = size > limit ? counts.toSorted()[size - limit]! : 0;
  const candidates: number[] = [];
  for (let i = 0; i < size; i++) if (counts[i]! >= least) candidates.push(i);
  return createSelector(list)(new Uint32Array(candidates.sort(compare).slice(0, limit)));
}
