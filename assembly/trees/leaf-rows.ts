// The minimum rows of a leaf, where weights include class weights and so cannot count them. A row's size is its weight without
// that of its class. Before a column is tried, the sizes are summed by code, and `offerSplit` looks up each side.
import { MISSING } from './bins';
import { ForestJob } from './job';

/** The size of row i of the tree. */
@inline
function measureRow(job: ForestJob, i: i32): f64 {
  const at = <usize>i << 2;
  return <f64>load<f32>(job.treeWeights + at) / <f64>load<f32>(job.classWeights + (load<usize>(job.treeTargets + at) << 2));
}

/** Sets the size of the open node. Returns true if it is too small for two leaves. */
export function measureNode(job: ForestJob, lo: i32, m: i32): bool {
  let size: f64 = 0;
  for (let i = lo; i < lo + m; i++) size += measureRow(job, i);
  job.size = size;
  return size < 2 * job.minSize;
}

@inline
function addSize(job: ForestJob, code: i32, size: f64): void {
  const at = job.leftSizes + (<usize>code << 3);
  store<f64>(at, load<f64>(at) + size);
}

@inline
function clearSizes(job: ForestJob, minCode: i32, maxCode: i32): void {
  memory.fill(job.leftSizes + (<usize>minCode << 3), 0, <usize>(maxCode - minCode + 1) << 3);
}

/** Turns the size of each code into that of all codes up to it. MISSING keeps its own. */
function accumulateSizes(job: ForestJob, minCode: i32, maxCode: i32): void {
  for (let code = minCode; code < min(maxCode, MISSING - 1); code++) addSize(job, code + 1, load<f64>(job.leftSizes + (<usize>code << 3)));
}

/** Fills `leftSizes` from the node's `codes`. */
export function sumCodeSizes(job: ForestJob, lo: i32, m: i32, minCode: i32, maxCode: i32): void {
  clearSizes(job, minCode, maxCode);
  for (let i = 0; i < m; i++) addSize(job, load<u8>(job.codes + i), measureRow(job, lo + i));
  accumulateSizes(job, minCode, maxCode);
}

/** Fills `leftSizes` from the listed rows of a sparse column (sparse-split.ts), whose bins span `zeroBin` too. */
export function sumListedSizes(job: ForestJob, lo: i32, list: usize, count: i32, zeroBin: i32, minBin: i32, maxBin: i32): void {
  clearSizes(job, minBin, maxBin);
  let rest = job.size;
  for (let i: usize = 0; i < <usize>count; i++) {
    const entry = load<u32>(list + (i << 2)), size = measureRow(job, lo + <i32>(entry >> 8));
    addSize(job, entry & 255, size);
    rest -= size;
  }
  addSize(job, zeroBin, rest);
  accumulateSizes(job, minBin, maxBin);
}

/** True if both sides of the split whose last left code is `bin` have the minimum size. */
@inline
export function hasLeafSizes(job: ForestJob, bin: i32, missingLeft: i32): bool {
  const left = load<f64>(job.leftSizes + (<usize>bin << 3)) + (missingLeft ? load<f64>(job.leftSizes + (<usize>MISSING << 3)) : 0);
  return min(left, job.size - left) >= job.minSize;
}
