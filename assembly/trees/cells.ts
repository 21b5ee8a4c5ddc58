// The cells of boosting's histograms: exact sums of the rows' quantized gradients g and hessians h (gradients.ts).
//
//   packed   i64: Σ g · 2^32 + Σ h, like a row's cell     all rows share 32 bits, so each gets fewer as they multiply
//   wide     v128: Σ h and Σ g, an i64 each               a row may have 30 bits, up to 2^32 rows
//
// `Cell` is one of these two types. Both add up as arrays of i64.

/** Bytes of a cell. */
@binding export const PACKED_CELL: usize = 8, WIDE_CELL: usize = 16;

@inline
export function emptyCell<Cell>(): Cell {
  if (isVector<Cell>()) return <Cell>i64x2.splat(0);
  else return <Cell>0;
}

/** Reads a row's gradient and hessian. */
@inline
export function loadRow<Cell>(at: usize): Cell {
  if (isVector<Cell>()) return <Cell>v128.load32x2_s(at);
  else return load<Cell>(at);
}

@inline
export function addCells<Cell>(a: Cell, b: Cell): Cell {
  if (isVector<Cell>()) return <Cell>i64x2.add(<v128>a, <v128>b);
  else return <Cell>(<i64>a + <i64>b);
}

@inline
export function subtractCells<Cell>(a: Cell, b: Cell): Cell {
  if (isVector<Cell>()) return <Cell>i64x2.sub(<v128>a, <v128>b);
  else return <Cell>(<i64>a - <i64>b);
}

@inline
export function addToCell<Cell>(at: usize, cell: Cell): void {
  store<Cell>(at, addCells<Cell>(load<Cell>(at), cell));
}

@inline
export function isEmpty<Cell>(cell: Cell): bool {
  if (isVector<Cell>()) return !v128.any_true(<v128>cell);
  else return <i64>cell == 0;
}

@inline
export function cellGradient<Cell>(cell: Cell): f64 {
  if (isVector<Cell>()) return <f64>i64x2.extract_lane(<v128>cell, 1);
  else return <f64><i32>(<i64>cell >> 32);
}

@inline
export function cellHessian<Cell>(cell: Cell): i64 {
  if (isVector<Cell>()) return i64x2.extract_lane(<v128>cell, 0);
  else return <i64><u32>cell;
}
