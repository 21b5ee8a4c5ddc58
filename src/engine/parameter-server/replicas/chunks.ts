// The mailbox's side of the chunks under way: their memory, the operands of their tasks (chunk-tasks.ts), and the sums over hosts.
// A payload has the chunk's segments one after the other (assembly/tables/replicas.ts).
import { assert } from '../../../base/assert.ts';
import { copyBytes } from '../../../base/copy.ts';
import { sumBy, upTo } from '../../../base/lists.ts';
import { createReusableBuffer, type BufferAllocator } from '../../memory/arena.ts';
import {
  HISTORY_NORM_BYTES,
  POOL_ROWS,
  replica_merge,
  replica_sum,
  SOURCE_BYTES,
  SUM_NORM_BYTES,
} from '../../memory/bindings/tables/replicas.ts';
import { acquirePayloadCopy } from '../../transport/payloads.ts';
import { notFiniteError } from '../fold.ts';
import type { KernelAccess, TablePlan } from '../types.ts';
import { createSegmentDescriber, headerCells, locateSegment, segmentCells } from './chunk-tasks.ts';
import type { ReplicationPlan } from './plan.ts';
import type { Chunk } from './rounds.ts';

/** Kernels touch this many bytes past a segment. */
const slackBytes = 16;

type Describer = ReturnType<typeof createSegmentDescriber>;

/** A payload in the shared memory, with the bytes of each segment. */
export type Staged = { readonly at: number; readonly sizes: readonly number[] };

/** A child's payload. `isSum`: it stands for several hosts. */
export type Contribution = { readonly payload: Uint8Array; readonly isSum: boolean };

/** A chunk from its packing until it has been applied. `sent` and `merged` have room for a payload in which every row has changed. */
export type OpenChunk = Readonly<Record<'operands' | 'sent' | 'merged' | 'capacity', number>> & {
  readonly chunk: Chunk;
  readonly segments: readonly ReturnType<Describer>[];
};

export class ChunkStore {
  readonly #memory: KernelAccess;
  readonly #tables: readonly TablePlan[];
  readonly #describe: Describer;
  readonly #slots: readonly BufferAllocator[];
  readonly #inputs: BufferAllocator;

  constructor(memory: KernelAccess, tables: readonly TablePlan[], plan: ReplicationPlan) {
    this.#memory = memory;
    this.#tables = tables;
    this.#describe = createSegmentDescriber(memory, tables, {
      replicated: plan.tables,
      workRows: POOL_ROWS,
    });
    this.#slots = upTo(plan.board.slots).map(() => createReusableBuffer(memory.arena));
    this.#inputs = createReusableBuffer(memory.arena);
  }

  /** Writes the operands for packing a chunk, in place of the slot's previous one. */
  open(slot: number, chunk: Chunk): OpenChunk {
    const { u32 } = this.#memory.arena;
    const segments = chunk.map(({ table, first, count }) => this.#describe(table, first, count));
    const countBytes = (normBytes: number) =>
      slackBytes +
      sumBy(
        segments,
        ({ count, recordBytes }) => Math.ceil(count / 8) + count * (recordBytes + normBytes),
      );
    const operandBytes = 4 * locateSegment(0, chunk.length);
    const sentBytes = countBytes(0);
    const capacity = countBytes(HISTORY_NORM_BYTES);
    const operands = this.#slots[slot]!(operandBytes + sentBytes + capacity);
    const sent = (u32[operands / 4 + headerCells.sent] = operands + operandBytes);
    const merged = (u32[operands / 4 + headerCells.merged] = sent + sentBytes);
    u32[operands / 4 + headerCells.segments] = chunk.length;
    chunk.forEach(({ table, first, count }, i) => {
      const cell = locateSegment(operands, i);
      u32[cell + segmentCells.table] = table;
      u32[cell + segmentCells.first] = first;
      u32[cell + segmentCells.count] = count;
    });
    return { chunk, segments, operands, sent, merged, capacity };
  }

  /** This host's differences, once they are packed. @throws ERR_NOT_FINITE */
  readPacked({ chunk, operands, sent }: OpenChunk, clock: number): Staged {
    const sizes = chunk.map(({ table }, i) => {
      const bytes = this.#memory.arena.i32[locateSegment(operands, i) + segmentCells.sentBytes]!;
      if (bytes < 0) throw notFiniteError(this.#tables[table]!, -1 - bytes, clock);
      return bytes;
    });
    return { at: sent, sizes };
  }

  /** Sums this host's differences and its children's. The root, which passes the number of all `hosts`, merges them. */
  reduce(
    open: OpenChunk,
    { own, children }: { readonly own: Staged; readonly children: readonly Contribution[] },
    hosts?: number,
  ): Staged {
    const { kernels } = this.#memory;
    const listBytes = SOURCE_BYTES * (1 + children.length);
    const list = this.#inputs(
      listBytes + sumBy(children, ({ payload }) => payload.length) + slackBytes,
    );
    kernels.replica_open_source(0, own.at, list);
    let at = list + listBytes;
    children.forEach(({ payload, isSum }, i) => {
      const normBytes = isSum ? SUM_NORM_BYTES : 0;
      this.#stage(open, payload, { at, normBytes, historyNormBytes: normBytes });
      kernels.replica_open_source(normBytes, at, list + SOURCE_BYTES * (1 + i));
      at += payload.length;
    });
    let out = open.merged;
    const sizes = open.segments.map((segment) => {
      segment.sources = 1 + children.length;
      segment.segments = list;
      segment.hosts = hosts ?? 0;
      segment.out = out;
      const bytes = (hosts === undefined ? replica_sum : replica_merge)(kernels, segment);
      out += bytes;
      return bytes;
    });
    return { at: open.merged, sizes };
  }

  stageMerged(open: OpenChunk, payload: Uint8Array): Staged {
    assert(payload.length + slackBytes <= open.capacity, 'a payload fits its chunk');
    return this.#stage(open, payload, {
      at: open.merged,
      normBytes: 0,
      historyNormBytes: HISTORY_NORM_BYTES,
    });
  }

  /** Writes the operands for applying a chunk. `clock`: the clocks that all hosts had finished when they packed it. */
  prepareApply({ operands }: OpenChunk, merged: Staged, clock: number): void {
    const { i32 } = this.#memory.arena;
    i32[operands / 4 + headerCells.clock] = clock;
    merged.sizes.forEach(
      (bytes, i) => (i32[locateSegment(operands, i) + segmentCells.mergedBytes] = bytes),
    );
  }

  toPayload({ at, sizes }: Staged): Uint8Array {
    return acquirePayloadCopy(this.#memory.arena.u8.subarray(at, at + sumBy(sizes)));
  }

  /** Copies a payload to `at`, and checks it. Its records end with `normBytes`, or `historyNormBytes` if they have a history. */
  #stage(
    { segments }: OpenChunk,
    payload: Uint8Array,
    {
      at,
      normBytes,
      historyNormBytes,
    }: Readonly<Record<'at' | 'normBytes' | 'historyNormBytes', number>>,
  ): Staged {
    const { arena, kernels } = this.#memory;
    copyBytes(payload, arena.u8, at);
    let offset = 0;
    const sizes = segments.map(({ count, recordBytes, history }) => {
      assert(offset + count / 8 <= payload.length, 'a payload has all segments of its chunk');
      const bytes = kernels.replica_measure(
        count,
        recordBytes + (history ? historyNormBytes : normBytes),
        at + offset,
      );
      offset += bytes;
      return bytes;
    });
    assert(offset === payload.length, 'a payload has the records that its bits announce');
    return { at, sizes };
  }
}
