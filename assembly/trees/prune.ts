// Minimal cost-complexity pruning of a grown tree (Breiman et al. 1984, chapter 3): the smallest subtree that minimizes
// impurity + α · leaves. A split stays if its benefit is positive:
//
//   benefit(node) = max(0, gain − α + benefit(left) + benefit(right)),   0 for a leaf
//
// Splits store no prediction, so forest.ts computes the leaves again from their rows, which `splits` locates.
import { ForestJob } from './job';
import { CATEGORY } from './walk';

/** An entry of a job's `splits`. The left child has the rows from `first` to `middle`, and the right one the rest. */
@binding
@unmanaged
export class SplitRows {
  node: i32;
  first: i32;
  middle: i32;
  last: i32;
}

const DROPPED: i32 = -1;

// @ts-ignore: decorator
@inline
export function locateSplit(job: ForestJob, index: i32): SplitRows {
  return changetype<SplitRows>(job.splits + <usize>index * offsetof<SplitRows>());
}

/** A node's left child, or 0 for a leaf. */
// @ts-ignore: decorator
@inline
export function readChild(job: ForestJob, node: i32): i32 {
  return load<i32>(job.nodes + (<usize>node << 4), 8);
}

/** Four bytes of scratch space for a node: first its benefit (f32), then its new number. */
// @ts-ignore: decorator
@inline
function locateSlot(job: ForestJob, node: i32): usize {
  return job.spare + (<usize>node << 2);
}

export function recordSplit(job: ForestJob, node: i32, first: i32, middle: i32, last: i32): void {
  const split = locateSplit(job, job.splitCount++);
  split.node = node;
  split.first = first;
  split.middle = middle;
  split.last = last;
}

/** Detaches the children of each split without a benefit. Children come after their parent. */
function cutBranches(job: ForestJob, leafCost: f64): void {
  for (let node = job.nodeCount - 1; node >= 0; node--) {
    const child = readChild(job, node), below = locateSlot(job, child), gain = <f64>load<f32>(job.nodeStats + (<usize>node << 3));
    const benefit = child ? gain - leafCost + <f64>load<f32>(below) + <f64>load<f32>(below, 4) : 0;
    store<f32>(locateSlot(job, node), <f32>max(benefit, 0));
    if (benefit <= 0) store<i32>(job.nodes + (<usize>node << 4), 0, 8);
  }
}

/** Closes the gaps that detached nodes leave, and writes each node's new number, or DROPPED, to its slot. */
function compactNodes(job: ForestJob): void {
  memory.fill(job.spare, 255, <usize>job.nodeCount << 2);
  let count = 0;
  for (let node = 0; node < job.nodeCount; node++) {
    if (node > 0 && load<i32>(locateSlot(job, node)) == DROPPED) continue;
    const child = readChild(job, node);
    // Marks both children as reachable.
    if (child) store<i64>(locateSlot(job, child), 0);
    v128.store(job.nodes + (<usize>count << 4), v128.load(job.nodes + (<usize>node << 4)));
    store<i64>(job.nodeStats + (<usize>count << 3), load<i64>(job.nodeStats + (<usize>node << 3)));
    store<i32>(locateSlot(job, node), count++);
  }
  job.nodeCount = count;
  for (let node = 0; node < count; node++) store<i32>(job.nodes + (<usize>node << 4), load<i32>(locateSlot(job, readChild(job, node))), 8);
}

/** Keeps the entries of the remaining splits, and of the words only their sets of categories. Both have the same order. */
function compactSplits(job: ForestJob): void {
  const count = job.splitCount;
  job.splitCount = job.wordCount = 0;
  for (let i = 0; i < count; i++) {
    const split = locateSplit(job, i), node = load<i32>(locateSlot(job, split.node));
    if (node == DROPPED || readChild(job, node) == 0) continue;
    recordSplit(job, node, split.first, split.middle, split.last);
    const at = job.nodes + (<usize>node << 4);
    if (!(load<i32>(at, 12) & CATEGORY)) continue;
    memory.copy(job.words + (<usize>job.wordCount << 2), job.words + (<usize>load<i32>(at, 4) << 2), 32);
    store<i32>(at, job.wordCount, 4);
    job.wordCount += 8;
  }
}

/** Prunes the tree, whose leaves must then be written again. leafCost: α in the unit of the gains. */
export function pruneTree(job: ForestJob, leafCost: f64): void {
  cutBranches(job, leafCost);
  compactNodes(job);
  compactSplits(job);
  job.isPruned = 1;
}
