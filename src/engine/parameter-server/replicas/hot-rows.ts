// Which rows of a replicated table each thread keeps a copy of, and how often it adds its changes to the host's table.
//
// Threads that write to the same rows take each other's cache lines away. Changes that are held back are later summed, which is
// safe only while they are small: AdaGrad's steps shrink as 1 / √t, so a row that has had t steps may have √t of them in flight.

export type HotClass = {
  /** The class ends before this row, and begins where the one before ends. */
  readonly last: number;
  /** The most uses in a pass of any of its rows. */
  readonly uses: number;
};

type RunShape = Readonly<Record<'workers' | 'partitions' | 'passClocks', number>>;

/** A copy must be used this often between two merges to be worth them. */
const usesPerMerge = 8;

/** The first rows of a table, as far as they are worth a copy, in classes whose uses differ by about a factor of 4. */
export function listHotClasses(
  uses: ArrayLike<number>,
  rowsMax: number,
  { workers, partitions, passClocks }: RunShape,
): readonly HotClass[] {
  // A thread merges a row with n uses 2 √n times in the first pass, and after every push.
  const minUses = Math.max(
    (2 * usesPerMerge * workers) ** 2,
    usesPerMerge * partitions * passClocks,
  );
  const classes: HotClass[] = [];
  for (let row = 0; row < Math.min(rowsMax, uses.length) && uses[row]! >= minUses; row++) {
    const before = 4 * uses[row]! > (classes.at(-1)?.uses ?? Infinity) ? classes.pop()!.uses : 0;
    classes.push({ last: row + 1, uses: Math.max(before, uses[row]!) });
  }
  return classes;
}

/** How many times a thread must merge a row during clock `clock`; Infinity in the first. */
export const countMerges = (uses: number, clock: number, passClocks: number): number =>
  Math.ceil(Math.sqrt(uses / (clock * passClocks)));
