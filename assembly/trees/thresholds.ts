// Finds thresholds inside bins, from the exact values of a column. The rows of the two codes beside a split are spread over
// all codes, and the usual search runs again (codes.ts), until each of the two holds a single value:
//
//   before   │ lower codes │     below     ┃     above     │ higher codes │
//   after    │      0      │ 1 … LAST_LEFT ┃ … 253         │     254      │
import { STORAGE_F32, STORAGE_U8 } from '../data';
import { midpoint, MISSING } from './bins';
import { ForestJob } from './job';
import { fromSortKey, toSortKey } from './sort';

/** The last left code of a split that was spread. */
export const LAST_LEFT: i32 = 126;

/** Binary search: a column's value in the sparse row of a directory entry. */
function findEntry(entry: usize, column: i32): f32 {
  const index = load<usize>(entry);
  for (let first: usize = 0, end = load<usize>(entry, 8); first < end; ) {
    const middle = first + end >> 1, found = load<i32>(index + (middle << 2));
    if (found == column) return load<f32>(load<usize>(entry, 4) + (middle << 2));
    if (found < column) first = middle + 1;
    else end = middle;
  }
  return 0;
}

/** Writes a column of `count` rows as sort keys (sort.ts). Values above `ceiling` are lowered to it. */
export function forest_copy_values(storage: i32, count: i32, directory: usize, scale: f32, column: i32, ceiling: f32, keys: usize): void {
  for (; count > 0; count--, directory += 16, keys += 4) {
    const row = load<usize>(directory);
    let x: f32 = 0;
    if (storage == STORAGE_U8) x = <f32>load<u8>(row + column);
    else if (storage == STORAGE_F32) x = load<f32>(row + (<usize>column << 2));
    else x = findEntry(directory, column);
    // Adding 0 turns −0 into 0.
    store<u32>(keys, toSortKey(reinterpret<i32>(min(scale * x, ceiling) + 0)));
  }
}

/** The address of a column's exact values, or 0. */
// @ts-ignore: decorator
@inline
export function locateValues(job: ForestJob, column: i32): usize {
  return job.values ? load<usize>(job.values + (<usize>column << 2)) : 0;
}

/**
 * Sets `threshold` halfway between the two sides of the split whose last left code is `bin`. If a code beside the split holds
 * several values, rewrites `codes` and returns true.
 */
export function spreadCodes(job: ForestJob, column: i32, lo: i32, m: i32, bin: i32): bool {
  const codes = job.codes, keys = locateValues(job, column), rows = job.treeRows + (<usize>lo << 2);
  let below = -1, above = MISSING, lowest: u32 = 0, leftMax: u32 = 0, rightMin: u32 = 0, highest: u32 = 0;
  for (let i: usize = 0; i < <usize>m; i++) {
    const code = <i32>load<u8>(codes + i);
    if (<u32>(code - below) > <u32>(above - below) || code == MISSING) continue;
    const key = load<u32>(keys + (load<usize>(rows + (i << 2)) << 2));
    if (code <= bin) {
      lowest = code == below ? min(lowest, key) : key;
      leftMax = max(leftMax, key);
      below = code;
    } else {
      rightMin = above == MISSING ? key : min(rightMin, key);
      highest = code == above ? max(highest, key) : key;
      above = code;
    }
  }
  job.threshold = above == MISSING ? f32.POSITIVE_INFINITY : below < 0 ? f32.NEGATIVE_INFINITY : midpoint(fromSortKey(leftMax), fromSortKey(rightMin));
  if (lowest == leftMax && rightMin == highest) return false;
  const leftScale = <f64>LAST_LEFT / (<f64>(leftMax - lowest) + 1), rightScale = <f64>LAST_LEFT / (<f64>(highest - rightMin) + 1);
  for (let i: usize = 0; i < <usize>m; i++) {
    const code = <i32>load<u8>(codes + i);
    let spread = select<i32>(0, max(code, MISSING - 1), code < below);
    if (<u32>(code - below) <= <u32>(above - below) && code != MISSING) {
      const key = load<u32>(keys + (load<usize>(rows + (i << 2)) << 2));
      spread = code == below ? 1 + <i32>(leftScale * <f64>(key - lowest)) : LAST_LEFT + 1 + <i32>(rightScale * <f64>(key - rightMin));
    }
    store<u8>(codes + i, spread);
  }
  return true;
}
