// Run-length encoded samples in time order. Each run is a pair: a node of the stack tree, and its microseconds. Pure.

/** Longest run: it fits an i32. */
const usMax = 2 ** 30;

/** Appends a run, or extends the last run if it has the same node. */
export function addRun(runs: number[], node: number, us: number): void {
  for (let left = Math.round(us); left > 0; left -= usMax) {
    const part = Math.min(left, usMax);
    const last = runs.length - 1;
    if (runs[last - 1] === node && runs[last]! + part <= usMax) runs[last]! += part;
    else runs.push(node, part);
  }
}

/** Halves the number of runs by merging neighbours: the longer run of each pair gets the time of both. */
export function halveRuns(runs: readonly number[]): number[] {
  const fewer: number[] = [];
  for (let i = 0; i < runs.length; i += 4) {
    const [node = 0, us = 0, other = 0, otherUs = 0] = runs.slice(i, i + 4);
    addRun(fewer, otherUs > us ? other : node, us + otherUs);
  }
  return fewer;
}
