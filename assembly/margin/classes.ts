// Multiclass SVM (Crammer and Singer 2001) by dual coordinate ascent. A step updates all classes of one row.
//
//   primal  Σ c_i max_k (z_ik + [k ≠ y_i] − z_iy) + l2/2 ‖W‖²          z = Wᵀx + b
//   dual    Σ (c_i − α_iy) − l2/2 ‖W‖²,   W = (1/l2) Σ x_i (c_i e_y − α_i)ᵀ,  α_i ≥ 0, Σ_k α_ik = c_i
//
// With all other rows fixed, a row's best α is the projection of α + u/q onto that simplex, where u_k = z_k + [k ≠ y]
// and q = ‖x‖²/l2. `list`, `line`, replicas and the intercept work as in ascent.ts; cell 10 of `line` is Σ (c − α_y). For
// most rows, most classes score far too low to matter. They are deactivated for that row (simplex.ts) until
// classes_measure reactivates them, and the few active classes are scored individually.
import { addGradient, computeScores } from '../models/row-products';
import { openRow, rowColumns, rowValues } from '../data';
import { removeRow, nextRandom, groupStart, pickRow } from './order';
import { computeRowGap, MIN_SCORE, minActiveScore, deactivateClasses, INACTIVE, project, reactivateClasses, findThreshold, addMargins } from './simplex';

/** Initializes α ← c e_y, which corresponds to W = 0. costs: c for each row, here and below. */
export function classes_begin(
  count: i32, directory: usize, K: i32, rowBytes: i32, costs: usize, alpha: usize,
): void {
  memory.fill(alpha, 0, <usize>count * <usize>rowBytes);
  for (let i = 0; i < count; i++) {
    const y = <usize>load<i32>(directory + (<usize>i << 4), 12) << 3;
    store<f64>(alpha + <usize>i * <usize>rowBytes + y, load<f64>(costs + (<usize>i << 3)));
  }
}

/** W += x uᵀ. Goes class by class if few classes have changed, which is the usual case. */
// @ts-ignore: decorator
@inline
function addChanges(n: i32, columns: usize, values: usize, K: i32, changed: i32, u: usize, w: usize, bytes: usize): void {
  if (4 * changed > K) {
    addGradient<f64>(n, columns, values, u, w, bytes);
    return;
  }
  for (let k: usize = 0; k < <usize>K << 3; k += 8) {
    const change = load<f64>(u + k), column = w + k;
    if (change == 0) continue;
    for (let at: usize = 0; at < <usize>n << 2; at += 4) {
      const cell = column + <usize>load<u32>(columns + at) * bytes;
      store<f64>(cell, load<f64>(cell) + change * <f64>load<f32>(values + at));
    }
  }
}

/** Writes the byte offsets of a row's active classes to `offsets`. Returns their count. */
// @ts-ignore: decorator
@inline
function listActiveClasses(K: i32, alpha: usize, offsets: usize): i32 {
  let to = offsets;
  for (let k: usize = 0; k < <usize>K << 3; k += 8) {
    store<u32>(to, <u32>k);
    to += select<usize>(4, 0, load<f64>(alpha + k) != INACTIVE);
  }
  return <i32>((to - offsets) >> 2);
}

/** u ← scores of the `count` classes in `offsets`, four at a time. `offsets` needs space for three more. */
// @ts-ignore: decorator
@inline
function scoreFew(
  n: i32, columns: usize, values: usize, w: usize, bytes: usize, bias: usize, count: i32, offsets: usize, u: usize,
): void {
  const end = offsets + (<usize>count << 2);
  for (let at = end; at < end + 12; at += 4) store<u32>(at, 0);
  for (; offsets < end; offsets += 16, u += 32) {
    const k0 = load<u32>(offsets), k1 = load<u32>(offsets, 4), k2 = load<u32>(offsets, 8), k3 = load<u32>(offsets, 12);
    let a = load<f64>(bias + k0), b = load<f64>(bias + k1), c = load<f64>(bias + k2), e = load<f64>(bias + k3);
    for (let at: usize = 0; at < <usize>n << 2; at += 4) {
      const row = w + <usize>load<u32>(columns + at) * bytes, x = <f64>load<f32>(values + at);
      a += x * load<f64>(row + k0);
      b += x * load<f64>(row + k1);
      c += x * load<f64>(row + k2);
      e += x * load<f64>(row + k3);
    }
    store<f64>(u, a);
    store<f64>(u, b, 8);
    store<f64>(u, c, 16);
    store<f64>(u, e, 24);
  }
}

/** W += x uᵀ and bias += boost · u for the classes in `offsets`. Copies their α from `few` back to `alpha`. */
// @ts-ignore: decorator
@inline
function addFew(
  n: i32, columns: usize, values: usize, w: usize, bytes: usize, bias: usize, boost: f64, count: i32, offsets: usize,
  u: usize, few: usize, alpha: usize,
): void {
  for (let i: usize = 0; i < <usize>count; i++) {
    const offset = <usize>load<u32>(offsets + (i << 2)), change = load<f64>(u + (i << 3)), column = w + offset;
    store<f64>(alpha + offset, load<f64>(few + (i << 3)));
    if (change == 0) continue;
    for (let at: usize = 0; at < <usize>n << 2; at += 4) {
      const cell = column + <usize>load<u32>(columns + at) * bytes;
      store<f64>(cell, load<f64>(cell) + change * <f64>load<f32>(values + at));
    }
    store<f64>(bias + offset, load<f64>(bias + offset) + boost * change);
  }
}

/**
 * Like margin_ascent. w: d + 1 rows, the last for the intercepts. work: three buffers of rowBytes + 32 bytes (scores,
 * α, class offsets), then 2 (d + 16) · 4 bytes.
 */
export function classes_ascent(
  first: i32, last: i32, groups: i32, group: i32, hop: i32, start: i32, mixed: i32, storage: i32, directory: usize, d: i32,
  scale: f32, K: i32, rowBytes: i32, costs: usize, inverse: f64, boost: f64, lanes: f64, list: usize, alpha: usize,
  norms: usize, w: usize, line: usize, work: usize,
): void {
  const bytes = <usize>rowBytes, bias = w + <usize>d * bytes, factor = lanes * inverse;
  const u = work, few = u + bytes + 32, offsets = few + bytes + 32, pairs = offsets + bytes + 32;
  const size = <i32>load<f64>(line), limit = load<f64>(line, 24);
  let maxViolation = load<f64>(line, 16), gapEstimate = load<f64>(line, 32);
  let random = <u32>load<f64>(line, 48);
  for (let j = first; j < last; j++) {
    const from = groupStart(j, groups, group, hop, start), end = min(from + group, size);
    for (let s = from; s < end; s++) {
      random = nextRandom(random);
      const row = pickRow(s, end, mixed, random, list);

      const entry = directory + (<usize>row << 4), rowAlpha = alpha + <usize>row * bytes;
      const n = openRow(storage, entry, d, scale, pairs);
      const columns = rowColumns(storage, entry, pairs), values = rowValues(storage, entry, d, pairs);
      let y = <usize>load<i32>(entry, 12) << 3;
      const c = load<f64>(costs + (<usize>row << 3)), count = listActiveClasses(K, rowAlpha, offsets), isFew = 4 * count <= K;
      if (c == 0) {
        removeRow(s, list);
        continue;
      }
      let a = rowAlpha, activeBytes = bytes, classes = K;
      if (isFew) {
        classes = count;
        activeBytes = <usize>((count + 1) & ~1) << 3;
        a = few;
        store<f64>(few + (<usize>count << 3), 0);
        let at: usize = 0;
        for (let i: usize = 0; i < <usize>count; i++) {
          const offset = <usize>load<u32>(offsets + (i << 2));
          store<f64>(few + (i << 3), load<f64>(rowAlpha + offset));
          if (offset == y) at = i << 3;
        }
        y = at;
        scoreFew(n, columns, values, w, bytes, bias, count, offsets, u);
      } else computeScores<f64>(n, columns, values, w, bytes, bias, u);

      const next = addMargins(classes, activeBytes, y, u), z = load<f64>(u + y), maxScore = max<f64>(z, next);
      const minScore = minActiveScore(activeBytes, u, a), violation = maxScore - minScore;
      if (violation <= 0 && z - next > limit) {
        removeRow(s, list);
        continue;
      }
      gapEstimate += computeRowGap(activeBytes, maxScore, u, a);
      deactivateClasses(activeBytes, y, minScore - limit, u, a);
      // For a row with a norm near 0, dividing by q would make Σ α inaccurate, so q has a lower bound. All of such
      // a row's α moves to one class.
      const q = max<f64>(factor * (load<f64>(norms + (<usize>row << 3)) + boost), 1e-7 / c);
      if (violation > 1e-12) {
        maxViolation = max<f64>(maxViolation, violation);
        const theta = findThreshold(classes, activeBytes, c, 1 / q, a, u), changed = project(activeBytes, theta, factor, a, u);
        if (!isFew) {
          addChanges(n, columns, values, K, changed, u, w, bytes);
          for (let k: usize = 0; k < bytes; k += 8) store<f64>(bias + k, load<f64>(bias + k) + boost * load<f64>(u + k));
        }
      } else if (isFew) memory.fill(u, 0, activeBytes);
      if (isFew) addFew(n, columns, values, w, bytes, bias, boost, count, offsets, u, few, rowAlpha);
    }
  }
  store<f64>(line, maxViolation, 16);
  store<f64>(line, gapEstimate, 32);
  store<f64>(line, <f64>random, 48);
}

/** Like margin_measure. Also off (K f64) += Σ_i (c_i e_y − α_i), which is 0 at an optimum with intercepts. */
export function classes_measure(
  storage: i32, first: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, rowBytes: i32,
  costs: usize, mask: usize, alpha: usize, w: usize, line: usize, listed: i32, list: usize, off: usize,
  stride: i32, held: usize, work: usize,
): i32 {
  const bytes = <usize>rowBytes, pairs = work + bytes, limit = load<f64>(line, 24), u = work;
  let loss: f64 = 0, wrong: f64 = 0, value: f64 = 0, next = list + (<usize>listed << 2);
  for (let i = 0; i < count; i++) {
    const entry = directory + (<usize>i << 4), y = <usize>load<i32>(entry, 12) << 3;
    const n = openRow(storage, entry, d, scale, pairs);
    const columns = rowColumns(storage, entry, pairs), values = rowValues(storage, entry, d, pairs);
    computeScores<f64>(n, columns, values, w, bytes, w + <usize>d * bytes, u);
    if (mask && load<f64>(mask + (<usize>i << 3)) == 0) {
      const to = held + <usize>i * <usize>stride;
      for (let k: usize = 0; k < <usize>K; k++) store<f32>(to + (k << 2), <f32>load<f64>(u + (k << 3)));
      continue;
    }
    const a = alpha + <usize>i * bytes, c = load<f64>(costs + (<usize>i << 3)), z = load<f64>(u + y);
    if (c == 0) continue;
    reactivateClasses(bytes, a);
    const other = addMargins(K, bytes, y, u), maxScore = max<f64>(z, other), spare = z - other;
    loss += c * (maxScore - z);
    wrong += f64(spare <= -1);
    value += c - load<f64>(a + y);
    for (let k: usize = 0; k < <usize>K << 3; k += 8) {
      store<f64>(off + k, load<f64>(off + k) + (k == y ? c : 0) - load<f64>(a + k));
    }
    const minScore = minActiveScore(bytes, u, a);
    deactivateClasses(bytes, y, minScore - limit, u, a);
    if (maxScore - minScore > 0 || spare <= limit) {
      store<i32>(next, first + i);
      next += 4;
    }
  }
  store<f64>(line, load<f64>(line, 64) + loss, 64);
  store<f64>(line, load<f64>(line, 72) + wrong, 72);
  store<f64>(line, load<f64>(line, 80) + value, 80);
  return <i32>((next - list) >> 2);
}
