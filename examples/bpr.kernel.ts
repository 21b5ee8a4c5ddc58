// The SGD steps of 12-bpr.ts, in AssemblyScript. Rows are padded with zeros to a multiple of four factors.

/** Takes an SGD step for each of `count` triples. The three lists hold addresses of rows. Returns the loss. */
export function step(
  count: i32,
  width: i32,
  rate: f32,
  lambda: f32,
  users: usize,
  chosen: usize,
  others: usize,
): f64 {
  let loss: f64 = 0;
  const keep: f32 = 1 - rate * lambda;
  for (let i = 0; i < count; i++) {
    const user = load<usize>(users + 4 * i);
    const liked = load<usize>(chosen + 4 * i);
    const other = load<usize>(others + 4 * i);
    if (liked == other) continue;
    let sums = f32x4.splat(0);
    for (let f = 0; f < 4 * width; f += 16) {
      const difference = f32x4.sub(v128.load(liked + f), v128.load(other + f));
      sums = f32x4.add(sums, f32x4.mul(v128.load(user + f), difference));
    }
    sums = f32x4.add(sums, v128.shuffle<f32>(sums, sums, 2, 3, 2, 3));
    const score = f32x4.extract_lane(sums, 0) + f32x4.extract_lane(sums, 1);
    const odds = Mathf.exp(min<f32>(20, -score));
    const size: f32 = (rate * odds) / (1 + odds);
    loss += Mathf.log(1 + odds);
    for (let f = 0; f < 4 * width; f += 16) {
      const u = v128.load(user + f);
      const p = v128.load(liked + f);
      const n = v128.load(other + f);
      v128.store(user + f, combine(keep, u, size, f32x4.sub(p, n)));
      v128.store(liked + f, combine(keep, p, size, u));
      v128.store(other + f, combine(keep, n, -size, u));
    }
  }
  return loss;
}

/** a x + b y */
function combine(a: f32, x: v128, b: f32, y: v128): v128 {
  return f32x4.add(f32x4.mul(f32x4.splat(a), x), f32x4.mul(f32x4.splat(b), y));
}
