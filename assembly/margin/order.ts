// The order in which an ascent goes through its list of rows.
//
//   groups   are runs of adjacent rows. Step j visits group (hop·j + start) mod groups: a new order in each pass
//   rows     of a group are visited in memory order, which is twice as fast, or shuffled (`mixed`). Memory order
//            can take up to four times as many passes if all rows share a few columns
//   REMOVED  marks a row that has left the list, until list_close compacts the list

const REMOVED: i32 = -1;

/** One step of xorshift32. */
// @ts-ignore: decorator
@inline
export function nextRandom(state: u32): u32 {
  state ^= state << 13;
  state ^= state >> 17;
  return state ^ (state << 5);
}

/** List index of the first row in the group of step j. */
// @ts-ignore: decorator
@inline
export function groupStart(j: i32, groups: i32, group: i32, hop: i32, start: i32): i32 {
  return <i32>((<u64>hop * <u64>j + <u64>start) % <u64>groups) * group;
}

/** The row at list index s. If `mixed`, a random row of [s, end) is first swapped to s. */
// @ts-ignore: decorator
@inline
export function pickRow(s: i32, end: i32, mixed: i32, random: u32, list: usize): i32 {
  const current = list + (<usize>s << 2);
  if (!mixed) return load<i32>(current);
  const other = current + (<usize>((<u64>random * <u64>(end - s)) >> 32) << 2);
  const row = load<i32>(other);
  store<i32>(other, load<i32>(current));
  store<i32>(current, row);
  return row;
}

/** Marks the row at list index s as removed. */
// @ts-ignore: decorator
@inline
export function removeRow(s: i32, list: usize): void {
  store<i32>(list + (<usize>s << 2), REMOVED);
}

/** Compacts a list of `size` entries by dropping those marked REMOVED. Returns the new length. */
export function list_close(size: i32, list: usize): i32 {
  let to = list;
  for (let at = list, end = list + (<usize>size << 2); at < end; at += 4) {
    const row = load<i32>(at);
    store<i32>(to, row);
    to += select<usize>(0, 4, row == REMOVED);
  }
  return <i32>((to - list) >> 2);
}
