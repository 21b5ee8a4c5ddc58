// Ranks the categories of a column by their labels, so that a split between two ranks is a subset. For two classes, and
// for numbers, the best subset is among these (Fisher 1958). With more classes, each class gets a score, and the mean
// score decides: categories with similar classes become neighbours.
//
//   `cells`   │ {mean, weight} (f64) for each code │ the codes in order │ the ranks in the open node │
import { mix } from '../math';
import { MISSING } from './bins';
import { ForestJob } from './job';
import { locateClass } from './side-sums';

/** 256 bytes: see `hasNodeRanks` of the job. */
// @ts-ignore: decorator
@inline
export function nodeRanks(job: ForestJob): usize {
  return job.cells + 4352;
}

/** Writes the mean and the weight of each code from `first` to `last`. The scores of the classes are in `left`. */
function averageLabels(job: ForestJob, lo: i32, m: i32, first: i32, last: i32): void {
  const codes = job.codes, cells = job.cells, K = job.classes, top = job.top, scores = job.left;
  const targets = job.treeTargets + (<usize>lo << 2), weights = job.treeWeights + (<usize>lo << 2);
  const begin = cells + (<usize>first << 4), end = cells + (<usize>(last + 1) << 4);
  for (let cell = begin; cell < end; cell += 16) v128.store(cell, f64x2.splat(0));
  v128.store(cells + (<usize>MISSING << 4), f64x2.splat(0));
  for (let i: usize = 0; i < <usize>m; i++) {
    const cell = cells + (<usize>load<u8>(codes + i) << 4), w = <f64>load<f32>(weights + (i << 2));
    const label = load<i32>(targets + (i << 2));
    const y = K == 0 ? <f64>reinterpret<f32>(label) : K > 2 ? load<f64>(scores + (<usize>label << 3)) : <f64>i32(label == top);
    v128.store(cell, f64x2.add(v128.load(cell), f64x2(w * y, w)));
  }
  for (let cell = begin; cell < end; cell += 16) store<f64>(cell, load<f64>(cell) / load<f64>(cell, 8));
}

/**
 * Scores each class by the means of its rows' categories. This is a step of the power iteration towards the first principal
 * component of the categories' class shares, along which they differ most (Coppersmith, Hong and Hosking 1999).
 */
function rescoreClasses(job: ForestJob, lo: i32, m: i32, first: i32, last: i32): void {
  const codes = job.codes, cells = job.cells, scores = job.left;
  const targets = job.treeTargets + (<usize>lo << 2), weights = job.treeWeights + (<usize>lo << 2);
  let sum: f64 = 0, W: f64 = 0;
  for (let cell = cells + (<usize>first << 4); cell <= cells + (<usize>last << 4); cell += 16) {
    const weight = load<f64>(cell, 8);
    if (weight > 0) sum += weight * load<f64>(cell);
    W += weight;
  }
  const mean = sum / W;
  for (let i = min(job.classes, m) - 1; i >= 0; i--) store<f64>(scores + locateClass(job, lo, m, i), 0);
  for (let i: usize = 0; i < <usize>m; i++) {
    const code = <i32>load<u8>(codes + i), score = scores + (load<usize>(targets + (i << 2)) << 3);
    if (code != MISSING) store<f64>(score, load<f64>(score) + <f64>load<f32>(weights + (i << 2)) * (load<f64>(cells + (<usize>code << 4)) - mean));
  }
}

/**
 * Ranks the `codes` of a node's rows, which are between `first` and `last`, or MISSING. Ties keep their order, and codes
 * without rows get the rank MISSING. ranks: 256 bytes.
 */
export function rankCategories(job: ForestJob, lo: i32, m: i32, first: i32, last: i32, ranks: usize): void {
  const cells = job.cells, hasScores = job.classes > 2;
  for (let i = min(job.classes, m) - 1; i >= 0 && hasScores; i--) {
    const k = locateClass(job, lo, m, i);
    store<f64>(job.left + k, <f64>mix(job.classSeed, <i32>(k >> 3)));
  }
  averageLabels(job, lo, m, first, last);
  for (let round = 0; round < job.scoringRounds && hasScores; round++) {
    rescoreClasses(job, lo, m, first, last);
    averageLabels(job, lo, m, first, last);
  }
  // Insertion sort of the categories by mean.
  const order = cells + 4096;
  let n: usize = 0;
  for (let code = first; code <= last; code++) {
    const cell = cells + (<usize>code << 4), mean = load<f64>(cell);
    if (load<f64>(cell, 8) == 0) continue;
    let at = order + n++;
    for (; at > order && load<f64>(cells + (<usize>load<u8>(at - 1) << 4)) > mean; at--) store<u8>(at, load<u8>(at - 1));
    store<u8>(at, code);
  }
  for (let i: usize = 0; i < 256; i += 16) v128.store(ranks + i, i8x16.splat(<i8>MISSING));
  for (let i: usize = 0; i < n; i++) store<u8>(ranks + load<u8>(order + i), <u8>i);
}

/** Replaces m codes, which are between `first` and `last` or MISSING, by their ranks. It overwrites up to 15 more. */
export function replaceByRanks(codes: usize, m: i32, first: i32, last: i32, ranks: usize): void {
  for (const end = codes + <usize>m; codes < end; codes += 16) {
    const own = v128.load(codes);
    let ranked = i8x16.eq(own, i8x16.splat(<i8>MISSING));
    for (let from = first & ~15; from <= last; from += 16) {
      ranked = v128.or(ranked, i8x16.swizzle(v128.load(ranks + <usize>from), i8x16.sub(own, i8x16.splat(<i8>from))));
    }
    v128.store(codes, ranked);
  }
}

/** Gives each of `count` codes that has no rank that of the nearest code with one. */
export function fillAbsentRanks(count: i32, ranks: usize): void {
  let before = -1;
  for (let code = 0; code <= count; code++) {
    if (code < count && load<u8>(ranks + code) == MISSING) continue;
    for (let absent = before + 1; absent < code; absent++) {
      const isLower = code == count || (before >= 0 && absent - before < code - absent);
      store<u8>(ranks + absent, load<u8>(ranks + (isLower ? before : code)));
    }
    before = code;
  }
}
