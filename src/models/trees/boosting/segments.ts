// The rows from which each worker of a host must fill the histograms of a level. A worker that is done with its own
// rows takes chunks of the others' (work stealing). Sums of cells are exact, so it does not matter who adds a row.
//
//   a worker's list, i32   │ chunks left │ chunks │ k, first, last │ k, first, last │ …
import type { Range } from '../../../base/ranges.ts';
import { locateInGroup, segmentListBytes, type GroupContext } from './worker-group.ts';

/** Rows of a node of tree k, as a range of that tree's part of the buffer `order`. */
export type Segment = Range & { readonly k: number };

/** Rows per kernel call. */
export const chunkRows = 8192;

const countChunks = ({ first, last }: Range) => Math.ceil((last - first) / chunkRows);

export function openSegmentLists(ctx: GroupContext & { readonly worker: number }) {
  const { i32 } = ctx.arena;
  const { index, count } = locateInGroup(ctx);
  const [base, words] = [ctx.buffer('segments') / 4, segmentListBytes(ctx) / 4];
  const read = (worker: number, part: number): Segment => {
    const at = base + worker * words + 2 + 3 * part;
    return { k: i32[at]!, first: i32[at + 1]!, last: i32[at + 2]! };
  };
  /** The other workers' lists hold garbage until they have published one, as all have after the first level. */
  let validLists = 1;
  return {
    read,
    /** Replaces this worker's list. No worker may still be reading the previous one. */
    publish(segments: readonly Segment[]): void {
      const list = base + index * words;
      let chunks = 0;
      segments.forEach((segment, part) => {
        i32.set([segment.k, segment.first, segment.last], list + 2 + 3 * part);
        chunks += countChunks(segment);
      });
      i32[list + 1] = chunks;
      Atomics.store(i32, list, chunks);
    },
    /** Visits chunks until no published list has any left, this worker's first. Each chunk goes to one worker. */
    takeChunks(visit: (part: number, chunk: Segment) => void): void {
      for (let step = 0; step < validLists; step++) {
        const worker = (index + step) % count;
        const list = base + worker * words;
        let [part, before] = [0, 0];
        for (let left; (left = Atomics.sub(i32, list, 1)) > 0;) {
          const chunk = i32[list + 1]! - left;
          let segment = read(worker, part);
          while (chunk >= before + countChunks(segment)) {
            before += countChunks(segment);
            segment = read(worker, ++part);
          }
          const first = segment.first + (chunk - before) * chunkRows;
          visit(part, { k: segment.k, first, last: Math.min(segment.last, first + chunkRows) });
        }
      }
      validLists = count;
    },
  };
}
