// Packs, merges and applies the chunks of a round, on the mailbox thread. A payload has the chunk's segments one after the other
// (assembly/tables/replicas.ts). Workers go on meanwhile, without locks, as they do among themselves.
import { assert } from '../../../base/assert.ts';
import { sumBy } from '../../../base/lists.ts';
import { createReusableBuffer } from '../../memory/arena.ts';
import {
  POOL_ROWS,
  replica_apply,
  replica_merge,
  replica_pack,
} from '../../memory/bindings/tables/replicas.ts';
import { acquirePayloadCopy } from '../../transport/payloads.ts';
import { notFiniteError } from '../fold.ts';
import type { KernelAccess, TablePlan } from '../types.ts';
import type { ReplicatedTable } from './plan.ts';
import type { Chunk, Segment } from './rounds.ts';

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
    const shape = { first, count, values: columns - accumulators, accumulators, rowBytes };
    return { table, shape, ...replicated.find((each) => each.id === id)! };
  };
  return {
    describe,
    work: arena.allocate(POOL_ROWS * Math.max(...replicated.map(({ id }) => tables[id]!.rowBytes))),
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
          const { count, values, accumulators } = describe(segment).shape;
          at += kernels.replica_measure(count, values, accumulators, at);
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
        const bytes = replica_pack(kernels, {
          ...shape,
          order,
          replica: table.at,
          base,
          work,
          out: at,
        });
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
        return replica_merge(kernels, {
          ...shape,
          hosts: hosts.length,
          segments: list,
          history: state,
          work,
          out: at,
        });
      });
    },
    /** `clock`: the clocks that all hosts had finished when they packed the chunk. */
    apply(chunk: Chunk, sent: Uint8Array, merged: Uint8Array, clock: number): void {
      const [own, all] = stage(chunk, [sent, merged]);
      chunk.forEach((segment, i) => {
        const { shape, order, table, base, audit } = describe(segment);
        replica_apply(kernels, {
          ...shape,
          order,
          replica: table.at,
          base,
          sent: own![i]!,
          merged: all![i]!,
        });
        if (audit) kernels.replica_stamp(segment.first, segment.count, clock, order, audit.stamps);
      });
    },
  };
}
