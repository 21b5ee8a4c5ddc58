// Dual ascent of the squared losses of ascent.ts on sparse rows, as one replica of assembly/linear/consensus.ts. Each
// column has its own step s_j. The replica's weights are never stored:
//
//   w_j = start_j + s_j change_j / l2          change = Σ Δβ_i x_i over the rows visited so far
//
// A row has `outputs` duals, f32: one for each one-vs-rest class, from class `wanted` on. Vectors are laid out as in
// consensus.ts. `sums` is three f64: Σ of the rows' duality gaps, Σ loss, and the number of wrong outputs.
import { addGradient, computeScores } from '../models/row-products';
import { scores64 } from '../models/softmax';
import { computeExcess, loadLabel, NUMBERS } from './ascent';
import { groupStart } from './order';

/** A row's duality gap, without its loss. */
// @ts-ignore: decorator
@inline
function computeDualTerms(beta: f64, z: f64, y: f64, epsilon: f64, D: f64): f64 {
  return beta * (z - y) + epsilon * abs(beta) + 0.5 * D * beta * beta;
}

/** Scores a row for a single output: z ← x·w. Returns Σ s_j x_j². */
// @ts-ignore: decorator
@inline
function scoreSingle(n: i32, columns: usize, values: usize, d: i32, inverse: f32, start: usize, change: usize, z: usize): f32 {
  let fixed = load<f32>(start + (<usize>d << 3)), norm = load<f32>(start + (<usize>d << 3), 4);
  let moved = norm * load<f32>(change + (<usize>d << 2));
  for (let at: usize = 0; at < <usize>n << 2; at += 4) {
    const j = <usize>load<u32>(columns + at), x = load<f32>(values + at);
    const pair = start + (j << 3), scaled = x * load<f32>(pair, 4);
    fixed += x * load<f32>(pair);
    moved += scaled * load<f32>(change + (j << 2));
    norm += scaled * x;
  }
  store<f32>(z, fixed + inverse * moved);
  return norm;
}

/** Like scoreSingle, for rows of `bytes` bytes. `scaled`: space for n f32. */
// @ts-ignore: decorator
@inline
function scoreSeveral(
  n: i32, columns: usize, values: usize, d: i32, bytes: usize, inverse: f32, start: usize, steps: usize, change: usize,
  z: usize, scaled: usize,
): f32 {
  let norm = load<f32>(steps + (<usize>d << 2));
  const last = <usize>d * bytes, factor = f32x4.splat(inverse * norm);
  for (let k: usize = 0; k < bytes; k += 16) {
    v128.store(z + k, f32x4.add(v128.load(start + last + k), f32x4.mul(factor, v128.load(change + last + k))));
  }
  for (let at: usize = 0; at < <usize>n << 2; at += 4) {
    const x = load<f32>(values + at), product = x * load<f32>(steps + (<usize>load<u32>(columns + at) << 2));
    store<f32>(scaled + at, inverse * product);
    norm += product * x;
  }
  computeScores<f32>(n, columns, values, start, bytes, z, z);
  computeScores<f32>(n, columns, scaled, change, bytes, z, z);
  return norm;
}

/**
 * Runs steps [first, last) of a pass over `count` rows in groups (order.ts). Gap and loss are measured before each
 * row's step. work: 2 width + d f32.
 */
export function replica_ascent(
  first: i32, last: i32, groups: i32, group: i32, hop: i32, offset: i32, count: i32, directory: usize, d: i32,
  outputs: i32, width: i32, wanted: i32, epsilon: f64, inverse: f32, costs: usize, beta: usize, start: usize,
  steps: usize, change: usize, sums: usize, work: usize,
): void {
  const bytes = <usize>width << 2, z = work, moves = work + bytes;
  memory.fill(moves, 0, bytes);
  let gap: f64 = 0, loss: f64 = 0;
  for (let j = first; j < last; j++) {
    const from = groupStart(j, groups, group, hop, offset);
    for (let i = <usize>from; i < <usize>min(from + group, count); i++) {
      const c = load<f64>(costs + (i << 3));
      if (c == 0) continue;
      const entry = directory + (i << 4);
      const columns = load<usize>(entry), values = load<usize>(entry, 4), n = load<i32>(entry, 8);
      const norm = width == 1
        ? scoreSingle(n, columns, values, d, inverse, start, change, z)
        : scoreSeveral(n, columns, values, d, bytes, inverse, start, steps, change, z, moves + bytes);
      const D = 0.5 / c, rate = 1 / (<f64>(inverse * norm) + D);
      let hasMoved = false;
      for (let k = 0; k < outputs; k++) {
        const at = <usize>k << 2, dual = beta + ((i * <usize>outputs) << 2) + at;
        const y = loadLabel(entry, wanted + k), score = <f64>load<f32>(z + at), old = <f64>load<f32>(dual);
        const excess = computeExcess(y - score, y, wanted, epsilon);
        loss += c * excess * excess;
        gap += computeDualTerms(old, score, y, epsilon, D);
        const free = old - rate * (score + D * old - y), size = abs(free) - rate * epsilon;
        const updated: f32 = size > 0 && (wanted == NUMBERS || free * y > 0) ? <f32>copysign(size, free) : 0;
        store<f32>(dual, updated);
        store<f32>(moves + at, updated - <f32>old);
        if (updated != <f32>old) hasMoved = true;
      }
      if (!hasMoved) continue;
      const intercepts = change + <usize>d * bytes;
      for (let k: usize = 0; k < bytes; k += 4) store<f32>(intercepts + k, load<f32>(intercepts + k) + load<f32>(moves + k));
      if (width > 1) {
        addGradient<f32>(n, columns, values, moves, change, bytes);
        continue;
      }
      const move = load<f32>(moves);
      for (let at: usize = 0; at < <usize>n << 2; at += 4) {
        const cell = change + (<usize>load<u32>(columns + at) << 2);
        store<f32>(cell, load<f32>(cell) + move * load<f32>(values + at));
      }
    }
  }
  store<f64>(sums, load<f64>(sums) + gap + loss);
  store<f64>(sums, load<f64>(sums, 8) + loss, 8);
}

/** Adds the sums of `count` rows at the given weights, in f64. work: width f64. */
export function replica_measure(
  count: i32, directory: usize, d: i32, outputs: i32, width: i32, wanted: i32, epsilon: f64, costs: usize, beta: usize,
  weights: usize, sums: usize, work: usize,
): void {
  const bytes = <usize>width << 2, intercepts = weights + <usize>d * bytes;
  let gap: f64 = 0, loss: f64 = 0, wrong = 0;
  for (let i: usize = 0; i < <usize>count; i++) {
    const c = load<f64>(costs + (i << 3));
    if (c == 0) continue;
    const entry = directory + (i << 4);
    const columns = load<usize>(entry), values = load<usize>(entry, 4), n = load<i32>(entry, 8);
    if (width == 1) {
      let sum = <f64>load<f32>(intercepts);
      for (let at: usize = 0; at < <usize>n << 2; at += 4) {
        sum += <f64>load<f32>(values + at) * <f64>load<f32>(weights + (<usize>load<u32>(columns + at) << 2));
      }
      store<f64>(work, sum);
    } else scores64(n, columns, values, weights, bytes, intercepts, work);
    for (let k = 0; k < outputs; k++) {
      const y = loadLabel(entry, wanted + k), z = load<f64>(work + (<usize>k << 3));
      const excess = computeExcess(y - z, y, wanted, epsilon);
      loss += c * excess * excess;
      gap += computeDualTerms(<f64>load<f32>(beta + ((i * <usize>outputs + <usize>k) << 2)), z, y, epsilon, 0.5 / c);
      wrong += i32(y > 0 ? z <= 0 : z > 0);
    }
  }
  store<f64>(sums, load<f64>(sums) + gap + loss);
  store<f64>(sums, load<f64>(sums, 8) + loss, 8);
  store<f64>(sums, load<f64>(sums, 16) + <f64>wrong, 16);
}
