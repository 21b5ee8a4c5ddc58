// Losses of a network's outputs z, which are rows of rowBytes bytes. Each function returns Σ loss in f64, and
// replaces the outputs by the gradient multiplied by `share`. Labels are in the row directory. weights: 16-byte records
// as in the directory, with the row's weight (f32) in the label field; or 0 for weights of 1.
//
//   softmax    −ln softmax(z)_y                        squared   ½ e²
//   logistic   ln(1 + e^∓z) for class 1 and class 0    Huber     e² / 2δ up to |e| = δ, then |e| − δ/2
//
// `delta` is 0 for the squared loss. Huber's is divided by δ, so that the size of its gradients does not depend on δ.
import { exp64, log1p64, log64 } from '../math';
import { softmax } from '../models/softmax';

@binding const LOGISTIC: i32 = 1;

// @ts-ignore: decorator
@inline
function rowWeight(weights: usize, i: usize): f32 {
  return weights ? load<f32>(weights + (i << 4), 12) : 1;
}

/**
 * Classification loss, with K outputs; the logistic loss has one. A row with a negative label has no loss and no
 * gradient.
 */
export function net_classes_loss(
  kind: i32, count: i32, directory: usize, K: i32, rowBytes: i32, weights: usize, share: f32, z: usize,
): f64 {
  let loss: f64 = 0;
  for (let i: usize = 0; i < <usize>count; i++, directory += 16, z += rowBytes) {
    const label = load<i32>(directory, 12), c = rowWeight(weights, i), rowShare = share * c;
    if (label < 0) {
      memory.fill(z, 0, rowBytes);
      continue;
    }
    if (kind == LOGISTIC) {
      const s = <f64>load<f32>(z), e = exp64(-abs<f64>(s)), p = (s >= 0 ? 1 : e) / (1 + e);
      loss += c * (log1p64(e) + (label > 0 ? max<f64>(-s, 0) : max<f64>(s, 0)));
      store<f32>(z, rowShare * <f32>(p - <f64>label));
      continue;
    }
    loss += c * softmax(K, rowBytes, z, label);
    for (let k: usize = 0; k < <usize>K << 2; k += 4) store<f32>(z + k, rowShare * load<f32>(z + k));
    const targetAddress = z + (<usize>label << 2);
    store<f32>(targetAddress, load<f32>(targetAddress) - rowShare);
  }
  return loss;
}

/** Returns the loss of an error, and overwrites the output z with `share` times its derivative. */
// @ts-ignore: decorator
@inline
function errorLoss(delta: f32, error: f32, share: f32, z: usize): f64 {
  const size = abs<f64>(error), large = delta > 0 && size > delta, width: f32 = delta > 0 ? delta : 1;
  store<f32>(z, share * (large ? (error > 0 ? <f32>1 : <f32>-1) : error / width));
  return large ? size - 0.5 * <f64>width : 0.5 * size * size / <f64>width;
}

/** Regression loss, with one output and the error e = z − (y − mean) · factor. */
export function net_numbers_loss(
  delta: f32, count: i32, directory: usize, mean: f64, factor: f64, rowBytes: i32, weights: usize, share: f32, z: usize,
): f64 {
  let loss: f64 = 0;
  for (let i: usize = 0; i < <usize>count; i++, directory += 16, z += rowBytes) {
    const c = rowWeight(weights, i);
    const target = <f32>((<f64>load<f32>(directory, 12) - mean) * factor);
    loss += c * errorLoss(delta, load<f32>(z) - target, share * c, z);
  }
  return loss;
}

/**
 * Reconstruction loss of an autoencoder: the d outputs should equal the d columns of x (row stride xBytes). The loss of
 * a row is the mean over the columns.
 */
export function net_columns_loss(
  delta: f32, count: i32, d: i32, xBytes: i32, x: usize, rowBytes: i32, weights: usize, share: f32, z: usize,
): f64 {
  let loss: f64 = 0;
  for (let i: usize = 0; i < <usize>count; i++, x += xBytes, z += rowBytes) {
    const c = rowWeight(weights, i), rowShare = (share / <f32>d) * c;
    for (let j: usize = 0; j < <usize>d << 2; j += 4) {
      loss += c * errorLoss(delta, load<f32>(z + j) - load<f32>(x + j), rowShare, z + j);
    }
  }
  return loss / <f64>d;
}

/** Returns −ln softmax(z)_y, and replaces z by the gradient multiplied by `share`. */
// @ts-ignore: decorator
@inline
function classLoss(K: usize, y: usize, share: f32, z: usize): f64 {
  let maxLogit = load<f32>(z), sum: f64 = 0;
  for (let k: usize = 4; k < K << 2; k += 4) maxLogit = max(maxLogit, load<f32>(z + k));
  const targetLogit = <f64>load<f32>(z + (y << 2)) - <f64>maxLogit;
  for (let k: usize = 0; k < K << 2; k += 4) {
    const e = exp64(<f64>load<f32>(z + k) - <f64>maxLogit);
    store<f32>(z + k, <f32>e);
    sum += e;
  }
  const factor = <f64>share / sum;
  for (let k: usize = 0; k < K << 2; k += 4) store<f32>(z + k, <f32>(factor * <f64>load<f32>(z + k)));
  store<f32>(z + (y << 2), load<f32>(z + (y << 2)) - share);
  return log64(sum) - targetLogit;
}

/**
 * Sum of the losses of T targets, whose outputs are concatenated. sizes (i32): each target's number of classes, with
 * one output per class; or 0 for a numeric target, with one output. targets: T values per row, classes (i32) or numbers
 * (f32) on the scale of the outputs. The directory's label field holds the row's index into `targets`.
 */
export function net_targets_loss(
  delta: f32, count: i32, directory: usize, T: i32, sizes: usize, targets: usize, rowBytes: i32, weights: usize, share: f32, z: usize,
): f64 {
  let loss: f64 = 0;
  for (let i: usize = 0; i < <usize>count; i++, directory += 16, z += rowBytes) {
    const c = rowWeight(weights, i), rowTargets = targets + <usize>load<u32>(directory, 12) * (<usize>T << 2);
    let at = z;
    for (let t: usize = 0; t < <usize>T << 2; t += 4) {
      const K = load<i32>(sizes + t);
      if (K > 0) loss += c * classLoss(K, load<i32>(rowTargets + t), share * c, at);
      else loss += c * errorLoss(delta, load<f32>(at) - load<f32>(rowTargets + t), share * c, at);
      at += <usize>max(K, 1) << 2;
    }
  }
  return loss;
}
