// The arguments that the row solvers of mf (mf-rows.ts, mf-cg.ts) get in memory, and the sizes of their work memory.

@binding
@unmanaged
export class RowsPlan {
  /** Lanes of a block. */
  b: i32;
  blocks: i32;
  // The bytes of a row at `other`, and the number of rows there.
  otherBytes: i32;
  otherRows: i32;
  // The lane of the constant 1, and that of the bias, which has no penalty; −1: none.
  fixed: i32;
  free: i32;
  flags: i32;
  /** Room for gathered rows: at least CHUNK blocks. If all of a row's ratings fit, they are gathered only once. */
  gatherBytes: i32;
  lambda: f32;
  omega: f32;
  own: usize;
  other: usize;
  // The last changes of a block, [rows][b], or 0.
  ownDeltas: usize;
  otherDeltas: usize;
  /** G, or 0. */
  moments: usize;
  work: usize;
}

// The bits of `flags`.
@binding
export const NON_NEGATIVE: i32 = 1;
@binding
export const PENALTY_PER_RATING: i32 = 2;

/** The ratings of a part, row by row. Only the caller uses `unit` and `bytes`, their place in a file. */
@binding
@unmanaged
export class PartRatings {
  unit: u32;
  // Each row's index range in the other arrays, i32.
  starts: usize;
  ends: usize;
  ids: usize;
  values: usize;
  /** √w, or 0. */
  weights: usize;
  /** 0 if they are not stored. */
  residuals: usize;
  bytes: u32;
}

/** Largest number of ratings whose rows are gathered at once. */
@binding
export const CHUNK: i32 = 256;

/** Work memory of mf_rows, for rows of up to `longest` ratings: p, H, g, d, the diagonal, gathered rows, residuals. */
@binding
function rowsWorkBytes(b: i32, blocks: i32, gatherBytes: i32, longest: i32): i32 {
  return 4 * b * blocks + (b + 3) * (4 * b + 16) + gatherBytes + 4 * longest + 16;
}

/** Work memory of mf_rows_cg: three vectors of the lanes, and four of the ratings. */
@binding
function cgWorkBytes(lanes: i32, longest: i32): i32 {
  return 12 * lanes + 16 * (longest + 3);
}
