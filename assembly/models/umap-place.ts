// The places of new rows in a UMAP embedding. A place y minimizes the attraction Σ_j w_j log(1 + a s_j^b) of the row's neighbours,
// where s_j = ‖y − y_j‖² + PLACE_SMOOTHING. Iteratively reweighted means find it, starting at the mean with the weights w:
//
//   y ← Σ_j c_j y_j / Σ_j c_j      c_j = w_j a s_j^b / (s_j (1 + a s_j^b))
import { exp64, log64 } from '../math';
import { item } from '../tables/lists';
import { float, padWeights, setFloat } from './umap-graph';

@binding const PLACE_STEPS = 20;
@binding const PLACE_SMOOTHING: f64 = 0.001;
/** A row is a copy of its nearest point if their distance is at most this share of that of its farthest neighbour. */
@binding const COPY_SHARE: f64 = 1e-6;

/** `embedding` and `out` have `dimensions` f32 a row, without padding. `weights`: see `umap_weigh`. `sums`: `dimensions` f64. */
@binding
export function umap_place(
  count: i32, k: i32, dimensions: i32, a: f64, b: f64, distances: usize, indices: usize, weights: usize, embedding: usize, sums: usize, out: usize,
): void {
  const rowBytes = <usize>dimensions << 2;
  for (let row = 0; row < count; row++, out += rowBytes) {
    const used = <f64>float(distances, row * k) <= COPY_SHARE * <f64>float(distances, row * k + k - 1) ? 1 : k;
    for (let step = 0; step <= (used > 1 ? PLACE_STEPS : 0); step++) {
      let total: f64 = 0;
      for (let j = 0; j < used; j++) {
        const point = embedding + <usize>item(indices, row * k + j) * rowBytes;
        let c = used > 1 ? <f64>float(weights, row * padWeights(k) + j) : 1;
        if (step > 0) {
          let s = PLACE_SMOOTHING;
          for (let t = 0; t < dimensions; t++) {
            const delta = <f64>float(out, t) - <f64>float(point, t);
            s += delta * delta;
          }
          c *= a / (s * (a + exp64(-b * log64(s))));
        }
        total += c;
        for (let t = 0, at = sums; t < dimensions; t++, at += 8) store<f64>(at, (j > 0 ? load<f64>(at) : 0) + c * <f64>float(point, t));
      }
      for (let t = 0; t < dimensions; t++) setFloat(out, t, <f32>(load<f64>(sums + (<usize>t << 3)) / total));
    }
  }
}
