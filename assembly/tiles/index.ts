// The wide tiles (../linalg/tile.ts), in a module of their own: only this one is compiled with V8's revectorizer. The host
// copies these functions to the kernels' table, in the order in which `findWideSlot` counts them.
import { ADJACENT, INDEXED, multiplyWideRows, PACKED, SEPARATE } from '../linalg/tile';

export function separateFloats(
  add: i32, rows: i32, bytes: usize, a: usize, b: usize, c: usize, d: usize, first: usize, along: usize, end: usize,
  B: usize, bBytes: usize, panelBytes: usize, cBytes: usize, C: usize,
): void {
  multiplyWideRows<f32, f32>(SEPARATE, add, rows, bytes, a, b, c, d, first, along, end, B, bBytes, panelBytes, cBytes, C);
}

export function indexedFloats(
  add: i32, rows: i32, bytes: usize, a: usize, b: usize, c: usize, d: usize, first: usize, along: usize, end: usize,
  B: usize, bBytes: usize, panelBytes: usize, cBytes: usize, C: usize,
): void {
  multiplyWideRows<f32, f32>(INDEXED, add, rows, bytes, a, b, c, d, first, along, end, B, bBytes, panelBytes, cBytes, C);
}

export function adjacentFloats(
  add: i32, rows: i32, bytes: usize, a: usize, b: usize, c: usize, d: usize, first: usize, along: usize, end: usize,
  B: usize, bBytes: usize, panelBytes: usize, cBytes: usize, C: usize,
): void {
  multiplyWideRows<f32, f32>(ADJACENT, add, rows, bytes, a, b, c, d, first, along, end, B, bBytes, panelBytes, cBytes, C);
}

export function packedFloats(
  add: i32, rows: i32, bytes: usize, a: usize, b: usize, c: usize, d: usize, first: usize, along: usize, end: usize,
  B: usize, bBytes: usize, panelBytes: usize, cBytes: usize, C: usize,
): void {
  multiplyWideRows<f32, f32>(PACKED, add, rows, bytes, a, b, c, d, first, along, end, B, bBytes, panelBytes, cBytes, C);
}

export function separateMixed(
  add: i32, rows: i32, bytes: usize, a: usize, b: usize, c: usize, d: usize, first: usize, along: usize, end: usize,
  B: usize, bBytes: usize, panelBytes: usize, cBytes: usize, C: usize,
): void {
  multiplyWideRows<f32, f64>(SEPARATE, add, rows, bytes, a, b, c, d, first, along, end, B, bBytes, panelBytes, cBytes, C);
}

export function separateDoubles(
  add: i32, rows: i32, bytes: usize, a: usize, b: usize, c: usize, d: usize, first: usize, along: usize, end: usize,
  B: usize, bBytes: usize, panelBytes: usize, cBytes: usize, C: usize,
): void {
  multiplyWideRows<f64, f64>(SEPARATE, add, rows, bytes, a, b, c, d, first, along, end, B, bBytes, panelBytes, cBytes, C);
}

export function adjacentDoubles(
  add: i32, rows: i32, bytes: usize, a: usize, b: usize, c: usize, d: usize, first: usize, along: usize, end: usize,
  B: usize, bBytes: usize, panelBytes: usize, cBytes: usize, C: usize,
): void {
  multiplyWideRows<f64, f64>(ADJACENT, add, rows, bytes, a, b, c, d, first, along, end, B, bBytes, panelBytes, cBytes, C);
}

export function separateShorts(
  add: i32, rows: i32, bytes: usize, a: usize, b: usize, c: usize, d: usize, first: usize, along: usize, end: usize,
  B: usize, bBytes: usize, panelBytes: usize, cBytes: usize, C: usize,
): void {
  multiplyWideRows<i16, i16>(SEPARATE, add, rows, bytes, a, b, c, d, first, along, end, B, bBytes, panelBytes, cBytes, C);
}

export function adjacentShorts(
  add: i32, rows: i32, bytes: usize, a: usize, b: usize, c: usize, d: usize, first: usize, along: usize, end: usize,
  B: usize, bBytes: usize, panelBytes: usize, cBytes: usize, C: usize,
): void {
  multiplyWideRows<i32, i16>(ADJACENT, add, rows, bytes, a, b, c, d, first, along, end, B, bBytes, panelBytes, cBytes, C);
}

export function separateBytes(
  add: i32, rows: i32, bytes: usize, a: usize, b: usize, c: usize, d: usize, first: usize, along: usize, end: usize,
  B: usize, bBytes: usize, panelBytes: usize, cBytes: usize, C: usize,
): void {
  multiplyWideRows<i8, i8>(SEPARATE, add, rows, bytes, a, b, c, d, first, along, end, B, bBytes, panelBytes, cBytes, C);
}
