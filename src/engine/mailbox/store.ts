// A host's tables as its server node uses them: flushes local deltas, applies other hosts' deltas, and installs values.
// It runs on the mailbox thread, and takes the table lock for memory that workers may be using.
import { pushAll } from '../../base/lists.ts';
import { assert } from '../../base/assert.ts';
import { concatArrays } from '../../base/concat.ts';
import { limits } from '../../base/limits.ts';
import { createPrng } from '../../base/prng.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import type { Steps } from '../../base/steps.ts';
import {
  listRecordRows,
  openDeltaLog,
  recordKind,
  type DeltaRecord,
} from '../parameter-server/delta-log.ts';
import { foldRows, clearReplacedTables } from '../parameter-server/fold.ts';
import type { FoldContext, TablePlan } from '../parameter-server/types.ts';
import { addPayload } from '../parameter-server/wire/apply.ts';
import {
  accumulatePayload,
  takeDeltas,
  takeTouched,
  type FlushOptions,
} from '../parameter-server/wire/deltas.ts';
import {
  checkPayload,
  HEADER_BYTES,
  padded,
  parseSections,
} from '../parameter-server/wire/format.ts';
import { joinPayloads } from '../parameter-server/wire/join.ts';
import { takeSlotDeltas } from '../parameter-server/wire/slots.ts';
import { setPayload } from '../parameter-server/wire/set.ts';
import { getStaging, listRows } from '../parameter-server/wire/writer.ts';
import { packLog, packValues } from '../parameter-server/wire/values.ts';
import { createCacheLookup, createFoldContext, type ActorContext } from '../runtime/context.ts';
import { adoptTables, openTableDirectory } from '../runtime/created-tables.ts';
import { isOnDemand } from '../runtime/remote-rows.ts';
import { hasOptimizer } from '../parameter-server/optimizers.ts';
import { selectRows } from '../parameter-server/row-lists.ts';
import type { ShardTable } from '../parameter-server/shard.ts';
import {
  logAddress,
  findOwnedRows,
  findWorkerPartitions,
  type ClusterPlan,
  type RunPlan,
} from '../runtime/plan.ts';
import type { NodeStore, Payloads, TouchedRows } from './ports.ts';

/** Bytes that an early flush takes for each owner; the rest is left for later flushes. */
const earlyBytesMax = 100 * 1024;

/** Stream of random numbers for the rows that an early flush draws. */
const drawStream = -2;

export function toShardTable(plan: RunPlan, table: TablePlan): ShardTable {
  const { rows, access, cache, reducer } = table;
  // The rows of a replicated table have no owner.
  const { first, last } = findOwnedRows(plan.cluster, access === 'replicated' ? 0 : rows);
  return {
    first,
    rows: last - first,
    isFullyCached: access !== 'rows',
    bounded: cache !== undefined,
    reduced: reducer !== undefined,
    optimized: hasOptimizer(table),
    onDemand: isOnDemand(plan, table),
  };
}

/** The rows of [first, last) that a record of a delta log changes. */
function findTouchedRows(ctx: FoldContext, record: DeltaRecord, range: Range): TouchedRows[] {
  const { table, kind, first, count } = record;
  if (kind === recordKind.range) {
    const from = Math.max(first, range.first);
    const rows = Math.min(first + count, range.last) - from;
    return rows > 0 ? [{ table, rows: { first: from, count: rows } }] : [];
  }
  return Array.from(selectRows(ctx, listRecordRows(record), { range, rowBytes: 4 }), (chunk) => ({
    table,
    rows: { rows: ctx.arena.i32.slice(chunk.rows / 4, chunk.rows / 4 + chunk.count) },
  }));
}

/** The range of a table's rows that host `owner` owns. */
const ownedRows =
  ({ size }: ClusterPlan, owner: number) =>
  (table: TablePlan) =>
    splitRange(table.rows, size, owner);

type StoreContext = {
  /** Ranks of all hosts, in order. */
  readonly ranks: readonly number[];
  readonly foldContext: ReturnType<typeof createFoldContext>;
  readonly caches: ReturnType<typeof createCacheLookup>;
  readonly joinBytes: number;
};

/** Bytes of rows that are packed in one step. */
const stepBytes = 2 ** 22;
const countStepRows = ({ rowBytes }: TablePlan) => Math.max(1, Math.floor(stepBytes / rowBytes));

/**
 * Takes the deltas of tables for the rows of some owners out of the accumulators; the caller holds the lock. With a byte limit,
 * a table is not split into steps, because the rows to send are chosen from all of its rows.
 */
function* packDeltas(
  { size, remoteRows }: ClusterPlan,
  { foldContext, caches, joinBytes }: StoreContext,
  { tables, owners }: { readonly tables: readonly TablePlan[]; readonly owners: Range },
  options: FlushOptions,
): Steps<Payloads> {
  const payloads: Uint8Array[] = [];
  for (const table of tables) {
    const remote = remoteRows[table.id];
    if (remote?.deltas === undefined) continue;
    const { last } = splitRange(table.rows, size, owners.last - 1);
    const cached = caches()[table.id];
    const from = { table, deltas: remote.deltas, marks: remote.touched };
    const rowsPerStep = options.bytesMax === undefined ? countStepRows(table) : table.rows;
    for (let { first } = splitRange(table.rows, size, owners.first); first < last;) {
      const count = foldContext.kernels.marks_prefix(last - first, rowsPerStep, from.marks + first);
      const slice = { first, last: (first += count) };
      const taken = cached
        ? takeSlotDeltas(foldContext, cached, slice)
        : takeDeltas(foldContext, from, slice, options);
      pushAll(payloads, taken);
      yield;
    }
  }
  return joinPayloads(payloads, joinBytes);
}

/** Takes deltas and changed rows out of the accumulators; an early flush takes `earlyBytes` for each owner. */
function createFlush(
  { plan, lock }: ActorContext,
  cluster: ClusterPlan,
  context: StoreContext & { readonly earlyBytes: number },
): NodeStore['flush'] {
  const { ranks, foldContext, earlyBytes } = context;
  const { size, rank, remoteRows, sending } = cluster;
  const prng = createPrng(plan.seed, drawStream);
  return ({ early, last, tables = plan.tables }) =>
    lock.inSteps('write', function* () {
      const options = {
        // The last flush uses full precision, so that it includes the rounding errors that earlier ones held back.
        encoding: last ? 'full' : sending.encoding,
        order: sending.order,
        ...(early && { bytesMax: earlyBytes }),
        prng,
      };
      const parts: Payloads[] = [];
      for (const owner of ranks) {
        const rows = { tables, owners: { first: owner, last: owner + 1 } };
        parts.push(owner === rank ? [] : yield* packDeltas(cluster, context, rows, options));
      }
      const localRows = tables.flatMap((table): TouchedRows[] => {
        const marks = remoteRows[table.id]?.touched ?? 0;
        if (marks === 0) return [];
        const rows = takeTouched(foldContext, marks, splitRange(table.rows, size, rank));
        return rows.length === 0 ? [] : [{ table: table.id, rows: { rows } }];
      });
      return { parts, own: localRows };
    });
}

/** Sums the deltas of several hosts in this host's accumulators. */
function createSums(
  { plan, lock, control }: ActorContext,
  cluster: ClusterPlan,
  context: StoreContext,
): Pick<NodeStore, 'addSums' | 'takeSums'> {
  const { remoteRows, sending } = cluster;
  const into = {
    deltas: remoteRows.map(({ deltas }) => deltas!),
    marks: remoteRows.map(({ touched }) => touched),
  };
  return {
    addSums(payload) {
      const error = checkPayload(payload, plan.tables.slice(0, plan.planned));
      if (error) throw error;
      lock.write(() => accumulatePayload(context.foldContext, payload, into, control.minClock()));
    },
    takeSums: ({ isExact, ...rows }) =>
      lock.inSteps('write', () =>
        packDeltas(cluster, context, rows, {
          encoding: isExact ? 'full' : sending.encoding,
          // If the deltas of two hosts cancel, each still has its own in its copy, and needs the owner's row.
          // The owned rows that this host has changed are empty here too.
          keepsEmptyRows: true,
        }),
      ),
  };
}

/** Packs the values of this host's rows for the hosts that cache them. */
const createValuePacker =
  (
    { plan: { tables }, lock }: ActorContext,
    { foldContext, joinBytes }: StoreContext,
  ): NodeStore['values'] =>
  (pushed, isFinal) =>
    lock.inSteps('read', function* () {
      const payloads: Uint8Array[] = [];
      for (const { table, rows } of pushed) {
        const spec = tables[table]!;
        const [encoding, rowsPerStep] = [
          isFinal ? 'full' : spec.encoding,
          countStepRows(spec),
        ] as const;
        for (let from = 0; from < rows.length; from += rowsPerStep) {
          const slice = rows.subarray(from, from + rowsPerStep);
          pushAll(payloads, packValues(foldContext, spec, slice, encoding));
          yield;
        }
      }
      return joinPayloads(payloads, joinBytes);
    });

/** Sends and folds the delta logs of this host's partitions, in an ordered run. */
function createLogFlush(
  { arena, plan, control }: ActorContext,
  cluster: ClusterPlan,
  { ranks, foldContext, joinBytes }: StoreContext,
): Pick<NodeStore, 'flushOrdered' | 'clearReplaced' | 'foldLocal'> {
  const { tables } = plan;
  const { rank, size } = cluster;
  const partitions: Range = {
    first: findWorkerPartitions(plan, 0).first,
    last: findWorkerPartitions(plan, plan.workers - 1).last,
  };
  const logs = Array.from({ length: partitions.last - partitions.first }, (_, i) =>
    openDeltaLog(arena, logAddress(plan, partitions.first + i), plan.logs.bytes),
  );
  return {
    *flushOrdered() {
      const parts = ranks.map((): Uint8Array[] => []);
      for (const [owner, payloads] of parts.entries()) {
        for (const log of owner === rank ? [] : logs) {
          pushAll(payloads, packLog(foldContext, log, tables, ownedRows(cluster, owner)));
          yield;
        }
      }
      return {
        parts: parts.map((payloads) => joinPayloads(payloads, joinBytes)),
        silent: logs.every((log) => log.isEmpty()),
      };
    },
    clearReplaced: () =>
      clearReplacedTables(foldContext, tables, { index: rank, sliceCount: size }).map(
        ({ table, rows: { first, last } }) => ({
          table,
          rows: { first, count: last - first },
        }),
      ),
    *foldLocal() {
      const touched: TouchedRows[] = [];
      const localRange = ownedRows(cluster, rank);
      for (const log of logs) {
        const clock = control.minClock();
        foldRows(foldContext, tables, log, { selectRows: (table) => [localRange(table)], clock });
        for (const record of log.records(tables)) {
          const spec = tables[record.table];
          if (spec !== undefined)
            pushAll(touched, findTouchedRows(foldContext, record, localRange(spec)));
        }
        yield;
      }
      return touched;
    },
  };
}

/** Operations on the row numbers of requests. */
function createRowLists(
  { arena, kernels, plan }: ActorContext,
  cluster: ClusterPlan,
  { foldContext }: StoreContext,
): Pick<NodeStore, 'selectOwned' | 'markFresh'> {
  const stage = function* (rows: Int32Array) {
    const { touched: at, counts: spare } = getStaging(foldContext);
    for (let done = 0; done < rows.length; done += listRows) {
      const part = rows.subarray(done, done + listRows);
      arena.i32.set(part, at / 4);
      yield { at, count: part.length, spare };
    }
  };
  return {
    selectOwned(table, rows, owner) {
      const { first, last } = ownedRows(cluster, owner)(plan.tables[table]!);
      const parts = Array.from(stage(rows), ({ at, count, spare }) =>
        arena.i32.slice(at / 4, at / 4 + kernels.rows_within(count, first, last, at, at, spare)),
      );
      return parts.length === 1 ? parts[0]! : concatArrays(parts, Int32Array);
    },
    markFresh(table, rows, clock) {
      const { rowClocks } = cluster.remoteRows[table]!;
      for (const { at, count } of stage(rows)) kernels.rows_stamp(count, clock + 1, at, rowClocks);
    },
  };
}

export type StoreTuning = { readonly earlyBytes?: number; readonly joinBytes?: number };

export function createNodeStore(
  actor: ActorContext,
  cluster: ClusterPlan,
  { earlyBytes = earlyBytesMax, joinBytes = limits.wireJoinBytes }: StoreTuning = {},
): NodeStore {
  const { plan, lock } = actor;
  const { tables } = plan;
  const { rank, remoteRows } = cluster;
  const foldContext = createFoldContext(actor);
  const caches = createCacheLookup(actor);
  const created = openTableDirectory(actor);
  const bytesSent: number[] = tables.map(() => 0);
  const deltas = () => remoteRows.map((remote) => remote.deltas);
  const ranks = Array.from({ length: cluster.size }, (_, owner) => owner);
  const shared = { ranks, foldContext, caches, joinBytes };
  const currentClock = () => actor.control.minClock();
  const check = (payload: Uint8Array, owner: number) => {
    const error = checkPayload(payload, tables, ownedRows(cluster, owner));
    if (error) throw error;
  };

  return {
    bytesSent,
    countSent(payloads) {
      for (const { table, bodyBytes } of payloads.flatMap(parseSections)) {
        bytesSent[table] = (bytesSent[table] ?? 0) + HEADER_BYTES + padded(bodyBytes);
      }
    },
    flush: createFlush(actor, cluster, { ...shared, earlyBytes }),
    ...createLogFlush(actor, cluster, shared),
    ...createSums(actor, cluster, shared),
    apply(payload) {
      check(payload, rank);
      const touched = lock.write(() => addPayload(foldContext, payload, tables, currentClock()));
      return touched.map(({ table, ...rows }) => ({ table, rows }));
    },
    values: createValuePacker(actor, shared),
    install(payload, from, replay) {
      check(payload, from);
      const localDeltas = {
        replay,
        accumulators: deltas(),
        cached: caches(),
        clock: currentClock(),
      };
      lock.write(() => setPayload(foldContext, payload, tables, localDeltas));
    },
    newTables: () =>
      adoptTables(actor, Infinity).map((created) => {
        const adopted = tables[bytesSent.push(0) - 1];
        assert(adopted !== undefined, 'a table that was taken over is in the plan');
        return { created, table: toShardTable(plan, adopted) };
      }),
    registerTable: (index, description) => created.register(index, description),
    takeEvictedRows() {
      const cached = caches().filter((entry) => entry !== undefined);
      if (!cached.some(({ cache }) => cache.hasEvicted())) return [];
      return lock.write(() =>
        cached
          .map(({ cache }) => ({ table: cache.table.id, rows: cache.takeEvicted() }))
          .filter(({ rows }) => rows.length > 0),
      );
    },
    ...createRowLists(actor, cluster, shared),
  };
}
