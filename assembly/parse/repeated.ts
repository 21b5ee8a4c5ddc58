// Merges a user's repeated ratings of an item into one, at the position of the first. Each block is described by a
// record of 20 bytes, in file order:
//
//   { count, user, item, value, time }     × i32, i32, f32, f64; time 0: there are no times
//
// Entries are numbered by user, and within a user in file order. So a pass over the blocks, with a cursor per user,
// finds each rating's entry. A call handles only the users [from, to). Entry arrays therefore begin at entry `base`,
// the first entry of user `from`.

const RECORD_BYTES: usize = 20;
const SUM: i32 = 0;
const LATEST: i32 = 2;
/** In `first`: the only entry of its pair. */
const UNIQUE: u32 = u32.MAX_VALUE;

/** True if the user at this address is in [from, to). */
@inline
function isInRange(user: usize, from: i32, to: i32): bool {
  return load<u32>(user) - <u32>from < <u32>(to - from);
}

@inline
function advanceCursor(cursors: usize, user: usize): usize {
  const cell = cursors + (<usize>load<u32>(user) << 2);
  const entry = load<u32>(cell);
  store<u32>(cell, entry + 1);
  return <usize>entry;
}

// Step 1: find the first entry of each (user, item) pair. A call handles one block, or a range of users, so that V8 can
// optimize the code after the first calls:
//
//   pairs_count of each block   pairs_starts   pairs_place of each block   pairs_mark of each range of users
//
// cursors: (users + 1) × i32, 0 at first; pairs_starts replaces them by the users' first entries.
// first: an i32 per entry, the index of the first entry with the same user and item, or UNIQUE.

export function pairs_count(block: usize, cursors: usize): void {
  const user: usize = load<u32>(block, 4), size = <usize>load<u32>(block) << 2;
  for (let k: usize = 0; k < size; k += 4) {
    const cell = cursors + (<usize>load<u32>(user + k) << 2);
    store<u32>(cell, load<u32>(cell, 4) + 1, 4);
  }
}

export function pairs_starts(users: i32, cursors: usize): void {
  for (let u: usize = 0; u < <usize>users; u++) {
    const cell = cursors + (u << 2);
    store<u32>(cell, load<u32>(cell) + load<u32>(cell, 4), 4);
  }
}

export function pairs_place(
  block: usize, from: i32, to: i32, base: u32, cursors: usize, first: usize,
): void {
  const user: usize = load<u32>(block, 4), item: usize = load<u32>(block, 8);
  const size = <usize>load<u32>(block) << 2;
  for (let k: usize = 0; k < size; k += 4) {
    if (!isInRange(user + k, from, to)) continue;
    store<u32>(first + ((advanceCursor(cursors, user + k) - base) << 2), load<u32>(item + k));
  }
}

/**
 * Finds the first entry of each pair, for users [from, to). marks: items × i32, 0 at first. Returns the number of
 * entries that are not the first of their pair.
 */
export function pairs_mark(
  from: i32, to: i32, base: u32, cursors: usize, marks: usize, first: usize,
): i32 {
  let repeated = 0, entry: u32 = from > 0 ? load<u32>(cursors + (<usize>(from - 1) << 2)) : 0;
  for (let u = <usize>from; u < <usize>to; u++) {
    const start = entry, last = load<u32>(cursors + (u << 2));
    for (; entry < last; entry++) {
      const cell = first + (<usize>(entry - base) << 2);
      const mark = marks + (<usize>load<u32>(cell) << 2);
      const before = load<u32>(mark);
      // A mark above `start` means that this user has already rated the item. Earlier users left smaller marks.
      if (before > start) {
        store<u32>(cell, before - 1);
        store<u32>(first + (<usize>(before - 1 - base) << 2), before - 1);
        repeated++;
      } else {
        store<u32>(cell, UNIQUE);
        store<u32>(mark, entry + 1);
      }
    }
  }
  return repeated;
}

// Step 2: compute one rating per pair. `how` is 0 for the sum, 1 for the mean, or 2 for the latest (the last one if
// times are equal). Again, a call handles one block:
//
//   pairs_turn   pairs_add of each block   pairs_turn   pairs_keep of each block   pairs_facts of each block
//
// sums and others: entries × f64. Only the cells of repeated pairs are touched.

export function pairs_add(
  block: usize, from: i32, to: i32, base: u32, how: i32,
  cursors: usize, first: usize, sums: usize, others: usize,
): void {
  const user: usize = load<u32>(block, 4), value: usize = load<u32>(block, 12);
  const time: usize = load<u32>(block, 16), size = <usize>load<u32>(block) << 2;
  for (let k: usize = 0; k < size; k += 4) {
    if (!isInRange(user + k, from, to)) continue;
    const entry = advanceCursor(cursors, user + k), leader = load<u32>(first + ((entry - base) << 2));
    if (leader == UNIQUE) continue;
    const group = <usize>(leader - base) << 3;
    if (leader == <u32>entry) {
      store<f64>(sums + group, 0);
      if (how != SUM) store<f64>(others + group, how == LATEST ? -Infinity : 0);
    }
    const x = <f64>load<f32>(value + k);
    if (how != LATEST) {
      store<f64>(sums + group, load<f64>(sums + group) + x);
      if (how != SUM) store<f64>(others + group, load<f64>(others + group) + 1);
      continue;
    }
    const at = load<f64>(time + (k << 1));
    const when = isNaN(at) ? -Infinity : at;
    if (when < load<f64>(others + group)) continue;
    store<f64>(others + group, when);
    store<f64>(sums + group, x);
  }
}

/** Moves the cursors from the ends of the users' entries back to their starts. */
export function pairs_turn(from: i32, to: i32, base: u32, cursors: usize): void {
  const cell = cursors + (<usize>from << 2);
  memory.copy(cell + 4, cell, <usize>(to - from - 1) << 2);
  store<u32>(cell, base);
}

/**
 * Compacts a block to the first entry of each (user, item) pair, and stores the new count. The entry gets the merged
 * rating, and with the latest rating its time. Pairs whose merged rating is below `least` are removed.
 */
export function pairs_keep(
  block: usize, from: i32, to: i32, base: u32, how: i32,
  cursors: usize, first: usize, sums: usize, others: usize, least: f32,
): void {
  const user: usize = load<u32>(block, 4), item: usize = load<u32>(block, 8);
  const value: usize = load<u32>(block, 12), size = <usize>load<u32>(block) << 2;
  const time: usize = load<u32>(block, 16);
  let outOffset: usize = 0;
  for (let k: usize = 0; k < size; k += 4) {
    let x = load<f32>(value + k), when = time ? load<f64>(time + (k << 1)) : 0;
    if (isInRange(user + k, from, to)) {
      const entry = advanceCursor(cursors, user + k);
      const at = entry - base, leader = load<u32>(first + (at << 2));
      if (leader == <u32>entry) {
        const sum = load<f64>(sums + (at << 3));
        x = <f32>(how == SUM || how == LATEST ? sum : sum / load<f64>(others + (at << 3)));
        if (how == LATEST) when = load<f64>(others + (at << 3));
      } else if (leader != UNIQUE) continue;
      if (x < least) continue;
    }
    store<u32>(user + outOffset, load<u32>(user + k));
    store<u32>(item + outOffset, load<u32>(item + k));
    store<f32>(value + outOffset, x);
    if (time) store<f64>(time + (outOffset << 1), when);
    outOffset += 4;
  }
  store<u32>(block, <u32>(outOffset >>> 2));
}

/** Adds a block to `facts`, the { f64 sum, f32 minimum, f32 maximum } of all ratings. */
export function pairs_facts(block: usize, facts: usize): void {
  const value: usize = load<u32>(block, 12), size = <usize>load<u32>(block) << 2;
  let total = load<f64>(facts), low = load<f32>(facts, 8), high = load<f32>(facts, 12);
  for (let k: usize = 0; k < size; k += 4) {
    const x = load<f32>(value + k);
    total += x;
    low = min(low, x);
    high = max(high, x);
  }
  store<f64>(facts, total);
  store<f32>(facts, low, 8);
  store<f32>(facts, high, 12);
}

// On several hosts, each host merges the pairs of a range of users. owners: users × i32, the host of each user. `self` is
// this host. `routed` describes a copy of the block's ratings of other hosts' users, stably sorted by host.
//
//   pairs_route of each block   (steps 1 and 2 on the users' hosts)   pairs_update of each block

@inline
function findOwner(owners: usize, user: usize): usize {
  return <usize>load<u32>(owners + (<usize>load<u32>(user) << 2));
}

/** Fills `routed`, whose columns have room for the whole block. ends: hosts × i32, gets the end of each host's ratings. */
export function pairs_route(block: usize, owners: usize, self: i32, hosts: i32, ends: usize, routed: usize): void {
  const user: usize = load<u32>(block, 4), item: usize = load<u32>(block, 8);
  const value: usize = load<u32>(block, 12), size = <usize>load<u32>(block) << 2;
  const time: usize = load<u32>(block, 16);
  memory.fill(ends, 0, <usize>hosts << 2);
  for (let k: usize = 0; k < size; k += 4) {
    const owner = findOwner(owners, user + k), cell = ends + (owner << 2);
    if (owner != <usize>self) store<u32>(cell, load<u32>(cell) + 1);
  }
  let total: u32 = 0;
  for (let cell = ends; cell < ends + (<usize>hosts << 2); cell += 4) {
    const count = load<u32>(cell);
    store<u32>(cell, total);
    total += count;
  }
  store<u32>(routed, total);
  if (total == 0) return;
  const toUser: usize = load<u32>(routed, 4), toItem: usize = load<u32>(routed, 8);
  const toValue: usize = load<u32>(routed, 12), toTime: usize = load<u32>(routed, 16);
  for (let k: usize = 0; k < size; k += 4) {
    const owner = findOwner(owners, user + k), cell = ends + (owner << 2);
    if (owner == <usize>self) continue;
    const position = load<u32>(cell), to = <usize>position << 2;
    store<u32>(cell, position + 1);
    store<u32>(toUser + to, load<u32>(user + k));
    store<u32>(toItem + to, load<u32>(item + k));
    store<u32>(toValue + to, load<u32>(value + k));
    if (time) store<f64>(toTime + (to << 1), load<f64>(time + (k << 1)));
  }
}

/**
 * Compacts a block after the other hosts have merged their ratings in `routed`, and stores the new count. A rating of
 * another host stays, with its merged value and time, if it is that host's next remaining one.
 * ranges: hosts × { first, last }, i32, the remaining ratings of each host in `routed`; they are used up.
 */
export function pairs_update(block: usize, owners: usize, self: i32, ranges: usize, routed: usize): void {
  const user: usize = load<u32>(block, 4), item: usize = load<u32>(block, 8);
  const value: usize = load<u32>(block, 12), size = <usize>load<u32>(block) << 2;
  const keptUser: usize = load<u32>(routed, 4), keptItem: usize = load<u32>(routed, 8);
  const keptValue: usize = load<u32>(routed, 12);
  const time: usize = load<u32>(block, 16), keptTime: usize = load<u32>(routed, 16);
  let outOffset: usize = 0;
  for (let k: usize = 0; k < size; k += 4) {
    const u = load<u32>(user + k), i = load<u32>(item + k), owner = findOwner(owners, user + k);
    let x = load<f32>(value + k), timeAt = time + (k << 1);
    if (owner != <usize>self) {
      const range = ranges + (owner << 3), next = load<u32>(range), at = <usize>next << 2;
      if (next == load<u32>(range, 4) || load<u32>(keptUser + at) != u || load<u32>(keptItem + at) != i) continue;
      x = load<f32>(keptValue + at);
      timeAt = keptTime + (at << 1);
      store<u32>(range, next + 1);
    }
    store<u32>(user + outOffset, u);
    store<u32>(item + outOffset, i);
    if (time) store<f64>(time + (outOffset << 1), load<f64>(timeAt));
    store<f32>(value + outOffset, x);
    outOffset += 4;
  }
  store<u32>(block, <u32>(outOffset >>> 2));
}
