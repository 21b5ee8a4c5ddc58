// Packs and applies a chunk, on any thread of a host (task-board.ts). Pushes go on meanwhile, without locks, as they do among
// themselves. The operands of both tasks are i32 in the shared memory:
//
//   segments, clock, address of the own payload, of the merged one │ for each segment: table, first, count, own bytes, merged bytes
import { maxBy } from '../../../base/lists.ts';
import { replica_apply, replica_pack } from '../../memory/bindings/tables/replicas.ts';
import type { KernelAccess, TablePlan } from '../types.ts';
import type { ReplicatedTable } from './plan.ts';
import type { TaskRunner } from './task-board.ts';

export const headerCells = { segments: 0, clock: 1, sent: 2, merged: 3 } as const;
/** `sentBytes` is the result of `replica_pack`. */
export const segmentCells = { table: 0, first: 1, count: 2, sentBytes: 3, mergedBytes: 4 } as const;

/** The first cell of a segment's operands. */
export const locateSegment = (operands: number, segment: number): number =>
  operands / 4 + 4 + 5 * segment;

/** Returns a function that gives a segment's arguments for all kernels. The caller fills in the addresses of payloads. */
export function createSegmentDescriber(
  { arena }: KernelAccess,
  tables: readonly TablePlan[],
  {
    replicated,
    workRows,
  }: { readonly replicated: readonly ReplicatedTable[]; readonly workRows: number },
) {
  const byId = new Map(replicated.map((table) => [table.id, table]));
  const work = arena.allocate(workRows * maxBy(replicated, ({ id }) => tables[id]!.rowBytes));
  return (id: number, first: number, count: number) => {
    const { columns, accumulators, rowBytes, at: replica } = tables[id]!;
    const { order, base, history, historyRows, recordBytes, audit } = byId.get(id)!;
    return {
      first,
      count,
      values: columns - accumulators,
      accumulators,
      rowBytes,
      recordBytes,
      order,
      replica,
      base,
      history: first < historyRows ? history : 0,
      stamps: audit?.stamps,
      work,
      sent: 0,
      merged: 0,
      sources: 0,
      segments: 0,
      hosts: 0,
      out: 0,
    };
  };
}

export function createTaskRunner(
  memory: KernelAccess,
  tables: readonly TablePlan[],
  replicated: readonly ReplicatedTable[],
): TaskRunner {
  const { kernels } = memory;
  const { i32, u32 } = memory.arena;
  const describe = createSegmentDescriber(memory, tables, { replicated, workRows: 1 });
  const { table, first, count, sentBytes, mergedBytes } = segmentCells;
  const readSegment = (cell: number) =>
    describe(i32[cell + table]!, i32[cell + first]!, i32[cell + count]!);
  const readHeader = (operands: number, name: keyof typeof headerCells) =>
    u32[operands / 4 + headerCells[name]]!;
  return {
    pack(operands) {
      let sent = readHeader(operands, 'sent');
      for (let i = 0; i < readHeader(operands, 'segments'); i++) {
        const cell = locateSegment(operands, i);
        const segment = readSegment(cell);
        segment.out = sent;
        const bytes = (i32[cell + sentBytes] = replica_pack(kernels, segment));
        if (bytes < 0) return;
        sent += bytes;
      }
    },
    apply(operands) {
      let sent = readHeader(operands, 'sent');
      let merged = readHeader(operands, 'merged');
      const clock = readHeader(operands, 'clock');
      for (let i = 0; i < readHeader(operands, 'segments'); i++) {
        const cell = locateSegment(operands, i);
        const segment = readSegment(cell);
        segment.sent = sent;
        segment.merged = merged;
        replica_apply(kernels, segment);
        if (segment.stamps)
          kernels.replica_stamp(segment.first, segment.count, clock, segment.order, segment.stamps);
        sent += i32[cell + sentBytes]!;
        merged += i32[cell + mergedBytes]!;
      }
    },
  };
}
