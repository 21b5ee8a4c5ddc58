// Packs, merges and applies the chunks of a round, on the mailbox thread. A payload has the chunk's segments one after the other
// (assembly/tables/replicas.ts). Workers go on meanwhile, without locks, as they do among themselves.
import { assert } from '../../../base/assert.ts';
import { sumBy } from '../../../base/lists.ts';
import { createReusableBuffer } from '../../memory/arena.ts';
import { acquirePayloadCopy } from '../../transport/payloads.ts';
import { notFiniteError } from '../fold.ts';
import type { KernelAccess, TablePlan } from '../types.ts';
import type { ReplicatedTable } from './plan.ts';
import type { Chunk, Segment } from './rounds.ts';

/** As POOL_ROWS in assembly/tables/replicas.ts. */
const poolRows = 64;
/** Kernels touch this many bytes past a segment. */
const slackBytes = 16;

export type ChunkStore = ReturnType<typeof createChunkStore>;

/** The memory that the kernels work in, and the arguments that describe a segment to them. */
function createWorkspace(
  { arena, kernels }: KernelAccess,
  tables: readonly TablePlan[],
  replicated: readonly ReplicatedTable[],
) {
  const [inputs, output] = [createReusableBuffer(arena), createReusableBuffer(arena)];
  const describe = ({ table: id, first, count }: Segment) => {
    const table = tables[id]!;
    const { columns, accumulators, rowBytes } = table;
    const record = [columns - accumulators, accumulators] as const;
    const shape = [first, count, ...record, rowBytes] as const;
    return { table, record, shape, ...replicated.find((each) => each.id === id)! };
  };
  return {
    describe,
    work: arena.allocate(poolRows * Math.max(...replicated.map(({ id }) => tables[id]!.rowBytes))),
    /** Room for a chunk in which every row has changed. */
    allocateOutput: (chunk: Chunk) =>
      output(sumBy(chunk, (each) => each.count * (describe(each).recordBytes + 1)) + slackBytes),
    /** Copies payloads into the memory. Returns the address of each one's segments. */
    stage(chunk: Chunk, payloads: readonly Uint8Array[]): readonly (readonly number[])[] {
      let at = inputs(sumBy(payloads, ({ length }) => length) + slackBytes);
      return payloads.map((payload) => {
        const end = at + payload.length;
        arena.u8.set(payload, at);
        const starts = chunk.map((segment) => {
          assert(at + segment.count / 8 <= end, 'a payload has all segments of its chunk');
          const start = at;
          at += kernels.replica_measure(segment.count, ...describe(segment).record, at);
          return start;
        });
        assert(at === end, 'a payload has the records that its bits announce');
        return starts;
      });
    },
  };
}

export function createChunkStore(
  memory: KernelAccess,
  tables: readonly TablePlan[],
  replicated: readonly ReplicatedTable[],
) {
  const { arena, kernels } = memory;
  const { describe, work, allocateOutput, stage } = createWorkspace(memory, tables, replicated);
  const cursors = createReusableBuffer(arena);
  /** Calls `write` with each segment and its address; it returns the segment's bytes. */
  const build = (chunk: Chunk, write: (segment: Segment, at: number, i: number) => number) => {
    const start = allocateOutput(chunk);
    let end = start;
    const sizes = chunk.map((segment, i) => -end + (end += write(segment, end, i)));
    return { payload: acquirePayloadCopy(arena.u8.subarray(start, end)), sizes };
  };
  return {
    /** This host's differences. @throws ERR_NOT_FINITE */
    pack: (chunk: Chunk, clock: number) =>
      build(chunk, (segment, at) => {
        const { shape, order, table, base } = describe(segment);
        const bytes = kernels.replica_pack(...shape, order, table.at, base, work, at);
        if (bytes < 0) throw notFiniteError(table, -1 - bytes, clock);
        return bytes;
      }),
    /** `payloads`: the differences of all hosts, by rank. */
    merge(chunk: Chunk, payloads: readonly Uint8Array[]) {
      const [hosts, list] = [stage(chunk, payloads), cursors(8 * payloads.length)];
      return build(chunk, (segment, at, i) => {
        hosts.forEach((starts, rank) => (arena.u32[list / 4 + 2 * rank] = starts[i]!));
        const { shape, pinned, history } = describe(segment);
        const state = segment.first < pinned ? history : 0;
        return kernels.replica_merge(...shape, hosts.length, list, state, work, at);
      });
    },
    /** `clock`: the clocks that all hosts had finished when they packed the chunk. */
    apply(chunk: Chunk, sent: Uint8Array, merged: Uint8Array, clock: number): void {
      const [own, all] = stage(chunk, [sent, merged]);
      chunk.forEach((segment, i) => {
        const { shape, order, table, base, audit } = describe(segment);
        kernels.replica_apply(...shape, order, table.at, base, own![i]!, all![i]!);
        if (audit) kernels.replica_stamp(segment.first, segment.count, clock, order, audit.stamps);
      });
    },
  };
}
