// Sums and order statistics over the rows whose true value is not NaN. The values are not copied, because there may be
// too many rows for a copy to fit in memory.
//
// Order statistics use radix selection on the 64 bits of a number, with digits of 16 bits:
//
//   count the first digits ─▶ find the bucket of the wanted rank ─▶ sort that bucket or, if it is large, repeat
//                                                                   with the next digit

/** Returns a value for a row. */
export type Of = (row: number) => number;

export type KnownRows = {
  readonly count: number;
  each(call: (row: number) => void): void;
  /** Σ of(row), in the order of the rows. */
  sum(of: Of): number;
  /** The values at these indices of the sorted order. `places` must be ascending. */
  sortedAt(of: Of, places: readonly number[]): readonly number[];
};

/** Maximum size of a bucket that is sorted directly. */
const sortedMax = 2 ** 20;
const digits = 4;

const cell = new Float64Array(1);
const words = new Uint32Array(cell.buffer);

/** The nth 16-bit digit of a key that sorts like the number. For negative numbers the digits are inverted. */
function digitOf(value: number, nth: number): number {
  cell[0] = value;
  const word = words[nth < 2 ? 1 : 0]!;
  const digit = nth % 2 === 0 ? word >>> 16 : word & 0xffff;
  if (words[1]! >>> 31 === 1) return 0xffff - digit;
  return nth === 0 ? digit | 0x8000 : digit;
}

const beginsWith = (value: number, prefix: readonly number[]): boolean => {
  for (let nth = 0; nth < prefix.length; nth++) {
    if (digitOf(value, nth) !== prefix[nth]) return false;
  }
  return true;
};

type Rows = Pick<KnownRows, 'each'>;

/** The numbers that begin with the given digits, sorted. */
function sorted({ each }: Rows, of: Of, prefix: readonly number[], count: number): Float64Array {
  const found = new Float64Array(count);
  let at = 0;
  each((row) => {
    const value = of(row);
    if (at < count && beginsWith(value, prefix)) found[at++] = value;
  });
  return found.sort();
}

/** Among the numbers whose digits begin with `prefix`, selects the ones at sorted indices `places`. */
function select(
  rows: Rows,
  of: Of,
  places: readonly number[],
  prefix: readonly number[] = [],
): readonly number[] {
  const counts = new Uint32Array(2 ** 16);
  rows.each((row) => {
    const value = of(row);
    if (beginsWith(value, prefix)) counts[digitOf(value, prefix.length)]! += 1;
  });
  const found: number[] = [];
  for (let digit = 0, first = 0; found.length < places.length; first += counts[digit++]!) {
    const count = counts[digit]!;
    const own = places.slice(found.length).filter((place) => place < first + count);
    if (own.length === 0) continue;
    const within = own.map((place) => place - first);
    const longer = [...prefix, digit];
    if (count > sortedMax && longer.length < digits) {
      found.push(...select(rows, of, within, longer));
    } else {
      // Once the prefix has all digits, the numbers in the bucket are equal, so only one is read.
      const isOne = longer.length === digits;
      const values = sorted(rows, of, longer, isOne ? 1 : count);
      found.push(...within.map((place) => values[isOne ? 0 : place]!));
    }
  }
  return found;
}

/** `numbers`: the true value of each row, or NaN. */
export function openKnownRows(numbers: ArrayLike<number>): KnownRows {
  const each = (call: (row: number) => void) => {
    for (let row = 0; row < numbers.length; row++) if (!Number.isNaN(numbers[row]!)) call(row);
  };
  const sum = (of: Of) => {
    let all = 0;
    each((row) => (all += of(row)));
    return all;
  };
  return {
    count: sum(() => 1),
    each,
    sum,
    sortedAt: (of, places) => select({ each }, of, places),
  };
}
