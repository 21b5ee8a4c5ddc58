// The metrics of nearest neighbours, and what a search ranks by.
//
//   Euclidean       ‖x − y‖²
//   Manhattan       ‖x − y‖₁
//   cosine          ‖x − y‖² = 2 (1 − cos), after rows and points were scaled to length 1
//   inner product   −x·y, which only the kernels of ../hnsw measure

@binding export const EUCLIDEAN: i32 = 0, MANHATTAN: i32 = 1, COSINE: i32 = 2, INNER_PRODUCT: i32 = 3;

/** A row of zeros has no direction. It gets this first coordinate, which is farther from any unit vector than its opposite. */
@binding export const NO_DIRECTION: f32 = 3;

/** Scales n values to length 1. Returns false if they are all 0. */
export function normalize(n: i32, x: usize): bool {
  const end = x + (<usize>n << 2);
  let squares: f64 = 0;
  for (let at = x; at < end; at += 4) squares += <f64>load<f32>(at) * <f64>load<f32>(at);
  if (squares == 0) return false;
  for (let at = x, factor = 1 / sqrt(squares); at < end; at += 4) store<f32>(at, <f32>(factor * <f64>load<f32>(at)));
  return true;
}

/** Scales `count` dense rows to length 1. */
export function near_normalize(count: i32, d: i32, rows: usize): void {
  for (; count > 0; count--, rows += <usize>d << 2) if (!normalize(d, rows)) store<f32>(rows, NO_DIRECTION);
}

/** The distance, from what a search ranks by. */
// @ts-ignore: decorator
@inline
export function toDistance(metric: i32, rank: f32): f32 {
  return metric == EUCLIDEAN ? sqrt(rank) : metric == COSINE ? min<f32>(rank / 2, 2) : rank;
}

/** Replaces what a search has ranked by with the squared distance, in `count` entries of lists. */
export function near_square_distances(count: i32, metric: i32, lists: usize): void {
  for (; count > 0 && metric != EUCLIDEAN; count--, lists += 8) {
    if (load<i32>(lists, 4) < 0) continue;
    const distance = toDistance(metric, load<f32>(lists));
    store<f32>(lists, distance * distance);
  }
}
