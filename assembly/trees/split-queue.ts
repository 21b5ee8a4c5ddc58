// The splits that a best-first tree can take next: a binary heap of entries like those of the stack, by their gains.
import { ForestJob } from './job';

/** Of equal gains, the earlier node comes first. */
function isBefore(job: ForestJob, first: v128, second: v128): bool {
  const a = i32x4.extract_lane(first, 0), b = i32x4.extract_lane(second, 0);
  const x = load<f32>(job.nodeStats + (<usize>a << 3)), y = load<f32>(job.nodeStats + (<usize>b << 3));
  return x == y ? a < b : x > y;
}

@inline
function locateEntry(job: ForestJob, index: i32): usize {
  return job.queue + (<usize>index << 4);
}

// @ts-ignore: decorator
@inline
export function enqueueSplit(job: ForestJob, entry: v128): void {
  let index = job.queued++;
  for (; index > 0 && isBefore(job, entry, v128.load(locateEntry(job, index - 1 >> 1))); index = index - 1 >> 1) {
    v128.store(locateEntry(job, index), v128.load(locateEntry(job, index - 1 >> 1)));
  }
  v128.store(locateEntry(job, index), entry);
}

export function dequeueSplit(job: ForestJob): v128 {
  const size = --job.queued, best = v128.load(job.queue), last = v128.load(locateEntry(job, size));
  let index = 0;
  for (let child = 1; child < size; index = child, child = 2 * index + 1) {
    if (child + 1 < size && isBefore(job, v128.load(locateEntry(job, child + 1)), v128.load(locateEntry(job, child)))) child++;
    if (!isBefore(job, v128.load(locateEntry(job, child)), last)) break;
    v128.store(locateEntry(job, index), v128.load(locateEntry(job, child)));
  }
  v128.store(locateEntry(job, index), last);
  return best;
}
