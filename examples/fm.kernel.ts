// The gradient of a factorization machine with log loss, for docs/distributed/embedding-tables.md. A table row has
// `rank` factors, a multiple of 4, and then the linear weight.

/**
 * Adds the gradient of a batch to `gradients`, and returns its loss. `sums` has room for `rank` floats.
 * @profile rank=16 rowBytes=80 rowStart=i32[rows+1]+39 position=i32[rows*39]<10000 value=f32[rows*39] table=f32[10000*20] gradients=f32[10000*20] sums=f32[16]
 */
export function gradient(
  rows: i32,
  rank: i32,
  rowBytes: i32,
  rowStart: usize,
  position: usize,
  value: usize,
  target: usize,
  table: usize,
  gradients: usize,
  sums: usize,
): f64 {
  const rankBytes = 4 * rank;
  let loss: f64 = 0;
  for (let i = 0; i < rows; i++) {
    const first = load<i32>(rowStart + 4 * i),
      last = load<i32>(rowStart + 4 * i, 4);
    // The score: each entry interacts with the sum of the entries before it.
    let score: f32 = 0,
      pairs = f32x4.splat(0);
    for (let f = 0; f < rankBytes; f += 16) v128.store(sums + f, pairs);
    for (let j = first; j < last; j++) {
      const row = table + rowBytes * load<i32>(position + 4 * j),
        x = load<f32>(value + 4 * j);
      score += x * load<f32>(row + rankBytes);
      for (let f = 0; f < rankBytes; f += 16) {
        const term = f32x4.mul(v128.load(row + f), f32x4.splat(x)),
          before = v128.load(sums + f);
        pairs = f32x4.add(pairs, f32x4.mul(term, before));
        v128.store(sums + f, f32x4.add(before, term));
      }
    }
    score +=
      f32x4.extract_lane(pairs, 0) +
      f32x4.extract_lane(pairs, 1) +
      f32x4.extract_lane(pairs, 2) +
      f32x4.extract_lane(pairs, 3);
    const sign: f32 = load<i32>(target + 4 * i) == 1 ? 1 : -1;
    const odds = Mathf.exp(min<f32>(30, -sign * score)),
      slope = (-sign * odds) / (1 + odds);
    loss += Mathf.log(1 + odds);
    // The gradient of an entry's factors is slope · x times the sum of the other entries.
    for (let j = first; j < last; j++) {
      const offset = rowBytes * load<i32>(position + 4 * j),
        x = load<f32>(value + 4 * j),
        out = gradients + offset;
      store<f32>(out + rankBytes, load<f32>(out + rankBytes) + slope * x);
      for (let f = 0; f < rankBytes; f += 16) {
        const others = f32x4.sub(
          v128.load(sums + f),
          f32x4.mul(v128.load(table + offset + f), f32x4.splat(x)),
        );
        v128.store(
          out + f,
          f32x4.add(v128.load(out + f), f32x4.mul(others, f32x4.splat(slope * x))),
        );
      }
    }
  }
  return loss;
}
