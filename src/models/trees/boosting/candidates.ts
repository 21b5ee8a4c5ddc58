// Finds each node's best split among the candidates of all workers, and gives it to every worker. A candidate is a record
// of 96 bytes: the results of boost_find (assembly/trees/find.ts), then its score. In the buffer `candidates`:
//
//   │ a slot for each worker of the host │ a slot for each host │      a slot has a record per node
//
// Slots are in the order of their columns, and of equal candidates the first wins.
import { upTo } from '../../../base/lists.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { GrowSteps } from './phases.ts';
import type { Split, Sums } from './tree.ts';
import { candidateBytes, candidateSlotBytes, locateInGroup } from './worker-group.ts';
import type { WorkerContext } from './worker.ts';

export type SplitResult = { readonly sums: Sums; readonly split: Split | undefined };

/** Byte offset of the results in boost_find's job; those of the column and of the score in a record. */
const [resultsAt, columnAt, scoreAt] = [48, 40, 88];

function readCandidate({ f64, i32 }: Arena, record: number): SplitResult {
  const [at, words] = [record / 8, (record + columnAt) / 4];
  const sums = { G: f64[at + 1]!, H: f64[at + 2]! };
  const [column, missingSide] = [i32[words]!, i32[words + 2]!];
  if (column < 0) return { sums, split: undefined };
  const left = { G: f64[at + 3]!, H: f64[at + 4]! };
  // If no training row has a missing value here, missing values go to the heavier child.
  const missingLeft = missingSide === 2 ? 2 * left.H > sums.H : missingSide === 1;
  const set = i32[words + 3] === 0 ? undefined : [...i32.subarray(words + 4, words + 12)];
  return { sums, split: { gain: f64[at]!, column, bin: i32[words + 1]!, missingLeft, left, set } };
}

/** Addresses of the best record for each of `nodes` nodes, among `slots` slots that are `stride` bytes apart. */
const pickBest = (
  { f64 }: Arena,
  { at, slots, stride }: Readonly<Record<'at' | 'slots' | 'stride', number>>,
  nodes: number,
): number[] =>
  upTo(nodes).map((node) => {
    let best = at + node * candidateBytes;
    for (let slot = 1, record = best + stride; slot < slots; slot++, record += stride) {
      if (f64[(record + scoreAt) / 8]! > f64[(best + scoreAt) / 8]!) best = record;
    }
    return best;
  });

export function openCandidates(ctx: WorkerContext) {
  const { arena, hosts } = ctx;
  const { host, index, count } = locateInGroup(ctx);
  const ofWorkers = { at: ctx.buffer('candidates'), slots: count, stride: candidateSlotBytes(ctx) };
  const locate = (node: number) => ofWorkers.at + index * ofWorkers.stride + node * candidateBytes;

  function* pickAcrossHosts(nodes: number): GrowSteps<number[]> {
    const [at, stride] = [ofWorkers.at + count * ofWorkers.stride, nodes * candidateBytes];
    if (index === 0) {
      pickBest(arena, ofWorkers, nodes).forEach((record, node) =>
        arena.copy(at + host * stride + node * candidateBytes, record, candidateBytes),
      );
    }
    yield ctx.allGather({ at, shards: upTo(hosts.length + 1).map((rank) => rank * stride) });
    return pickBest(arena, { at, slots: hosts.length, stride }, nodes);
  }

  return {
    /** Records what boost_find has written to `job`, and returned as `score`. `first`: the number of its column 0. */
    offer(node: number, job: number, { score, first }: Record<'score' | 'first', number>): void {
      const record = locate(node);
      arena.copy(record, job + resultsAt, scoreAt);
      const isSplit = arena.i32[(record + columnAt) / 4]! >= 0;
      if (isSplit) arena.i32[(record + columnAt) / 4]! += first;
      // Without a split, the record still has the node's sums.
      arena.f64[(record + scoreAt) / 8] = isSplit ? score : -Number.MAX_VALUE;
    },
    /** Records that this worker has no column to search for a node. */
    skip(node: number): void {
      arena.i32[(locate(node) + columnAt) / 4] = -1;
      arena.f64[(locate(node) + scoreAt) / 8] = -Infinity;
    },
    *selectBest(nodes: number): GrowSteps<readonly SplitResult[]> {
      if (ctx.workers > hosts.length) yield;
      const records =
        hosts.length > 1 ? yield* pickAcrossHosts(nodes) : pickBest(arena, ofWorkers, nodes);
      return records.map((record) => readCandidate(arena, record));
    },
  };
}
