// The SGD steps of 14-rotation.ts, in AssemblyScript. Rows are padded with zeros to a multiple of four factors.
//
// A block is ordered by user, so one step takes up to four ratings of a user: their errors are the lanes of a vector, and
// the user's row is read and written once for all of them. Unused lanes point to `spare`, a row of zeros.

/** Takes SGD steps for `count` ratings. `p` and `q` are the addresses of the tables. Returns the squared error. */
export function step(
  count: i32,
  rowBytes: i32,
  rate: f32,
  lambda: f32,
  users: usize,
  items: usize,
  ratings: usize,
  p: usize,
  q: usize,
  spare: usize,
): f64 {
  let loss: f64 = 0;
  const keep = f32x4.splat(1 - rate * lambda);
  for (let i = 0; i < count;) {
    const id = load<i32>(users + 4 * i);
    const isInBlock = i32x4.lt_s(i32x4(0, 1, 2, 3), i32x4.splat(count - i));
    const isUsed = v128.and(isInBlock, i32x4.eq(v128.load(users + 4 * i), i32x4.splat(id)));
    const offsets = i32x4.mul(v128.load(items + 4 * i), i32x4.splat(rowBytes));
    const rows = v128.bitselect(
      i32x4.add(i32x4.splat(<i32>q), offsets),
      i32x4.splat(<i32>spare),
      isUsed,
    );
    const user = p + id * rowBytes;
    const scores = multiply(rowBytes, user, rows);
    const errors = v128.and(isUsed, f32x4.sub(v128.load(ratings + 4 * i), scores));
    const used = popcnt(i32x4.bitmask(isUsed));
    const keepUser = f32x4.splat(1 - <f32>used * rate * lambda);
    move(rowBytes, user, rows, f32x4.mul(errors, f32x4.splat(rate)), keepUser, keep);
    const squares = f32x4.mul(errors, errors);
    const pairs = addPairs(squares, squares);
    loss += f32x4.extract_lane(pairs, 0) + f32x4.extract_lane(pairs, 1);
    i += used;
  }
  return loss;
}

/** [x0 + x1, x2 + x3, y0 + y1, y2 + y3] */
function addPairs(x: v128, y: v128): v128 {
  return f32x4.add(v128.shuffle<f32>(x, y, 0, 2, 4, 6), v128.shuffle<f32>(x, y, 1, 3, 5, 7));
}

/** The dot products of a user's row with the four rows at the addresses `rows`. */
function multiply(rowBytes: i32, user: usize, rows: v128): v128 {
  const q0 = <usize>i32x4.extract_lane(rows, 0);
  const q1 = <usize>i32x4.extract_lane(rows, 1);
  const q2 = <usize>i32x4.extract_lane(rows, 2);
  const q3 = <usize>i32x4.extract_lane(rows, 3);
  let a = f32x4.splat(0);
  let b = a;
  let c = a;
  let d = a;
  for (let f = 0; f < rowBytes; f += 16) {
    const u = v128.load(user + f);
    a = f32x4.add(a, f32x4.mul(u, v128.load(q0 + f)));
    b = f32x4.add(b, f32x4.mul(u, v128.load(q1 + f)));
    c = f32x4.add(c, f32x4.mul(u, v128.load(q2 + f)));
    d = f32x4.add(d, f32x4.mul(u, v128.load(q3 + f)));
  }
  return addPairs(addPairs(a, b), addPairs(c, d));
}

/** p ← keepUser p + Σ size_k q_k, and q_k ← keep q_k + size_k p. */
function move(
  rowBytes: i32,
  user: usize,
  rows: v128,
  sizes: v128,
  keepUser: v128,
  keep: v128,
): void {
  const q0 = <usize>i32x4.extract_lane(rows, 0);
  const q1 = <usize>i32x4.extract_lane(rows, 1);
  const q2 = <usize>i32x4.extract_lane(rows, 2);
  const q3 = <usize>i32x4.extract_lane(rows, 3);
  const a = v128.shuffle<f32>(sizes, sizes, 0, 0, 0, 0);
  const b = v128.shuffle<f32>(sizes, sizes, 1, 1, 1, 1);
  const c = v128.shuffle<f32>(sizes, sizes, 2, 2, 2, 2);
  const d = v128.shuffle<f32>(sizes, sizes, 3, 3, 3, 3);
  for (let f = 0; f < rowBytes; f += 16) {
    const u = v128.load(user + f);
    let next = f32x4.mul(keepUser, u);
    next = f32x4.add(next, moveItem(q0 + f, keep, a, u));
    next = f32x4.add(next, moveItem(q1 + f, keep, b, u));
    next = f32x4.add(next, moveItem(q2 + f, keep, c, u));
    v128.store(user + f, f32x4.add(next, moveItem(q3 + f, keep, d, u)));
  }
}

/** Moves four factors of an item, and returns their term of the user's step. */
function moveItem(at: usize, keep: v128, size: v128, u: v128): v128 {
  const v = v128.load(at);
  v128.store(at, f32x4.add(f32x4.mul(keep, v), f32x4.mul(size, u)));
  return f32x4.mul(size, v);
}
