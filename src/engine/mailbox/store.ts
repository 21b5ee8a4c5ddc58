// A host's tables as its member uses them: cuts out local deltas, applies other hosts' deltas, and installs values. It
// runs on the mailbox thread, and takes the table lock for memory that workers may be using.
import { assert } from '../../base/assert.ts';
import { createPrng } from '../../base/prng.ts';
import { rangeOf, type Range } from '../../base/ranges.ts';
import type { Steps } from '../../base/steps.ts';
import type { Arena } from '../memory/arena.ts';
import { openDeltaLog, recordKind, type DeltaRecord } from '../parameter-server/delta-log.ts';
import { foldRows, forget } from '../parameter-server/fold.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import { addPayload } from '../parameter-server/wire/apply.ts';
import { takeDeltas, takeTouched, type Cut } from '../parameter-server/wire/deltas.ts';
import { checkPayload, HEADER_BYTES, padded, sectionsOf } from '../parameter-server/wire/format.ts';
import { takeSlotDeltas } from '../parameter-server/wire/slots.ts';
import { setPayload } from '../parameter-server/wire/set.ts';
import { packLog, packValues } from '../parameter-server/wire/values.ts';
import { cachesOf, foldPlaceOf, type Ground } from '../runtime/context.ts';
import { adoptTables, openCreatedTables } from '../runtime/created-tables.ts';
import type { ShardTable } from '../parameter-server/shard.ts';
import { logAt, partitionsOf, type ClusterPlan } from '../runtime/plan.ts';
import type { MemberStore, Payloads, TouchedRows } from './ports.ts';

/** Bytes that an early cut takes for each owner; the rest is left for later cuts. */
const earlyBytesMax = 100 * 1024;

/** Stream of random numbers for the rows that an early cut draws. */
const drawStream = -2;

/** The facts about a table that the shard needs. */
export function shardTableOf({ rows, access, cache, reducer }: TablePlan): ShardTable {
  return {
    rows,
    held: access !== 'rows',
    bounded: cache !== undefined,
    reduced: reducer !== undefined,
  };
}

/** The rows of [first, last) that a record of a delta log changes. */
function rowsIn(
  { i32 }: Arena,
  { table, kind, first, count, keys }: DeltaRecord,
  range: Range,
): TouchedRows[] {
  if (kind === recordKind.range) {
    const from = Math.max(first, range.first);
    const rows = Math.min(first + count, range.last) - from;
    return rows > 0 ? [{ table, rows: { first: from, count: rows } }] : [];
  }
  const all =
    kind === recordKind.rows ? i32.subarray(keys / 4, keys / 4 + count) : Int32Array.of(first);
  const rows = all.filter((row) => row >= range.first && row < range.last);
  return rows.length > 0 ? [{ table, rows: { rows } }] : [];
}

/** The range of a table's rows that host `owner` owns. */
const rowsOf =
  ({ size }: ClusterPlan, owner: number) =>
  (table: TablePlan) =>
    rangeOf(table.rows, size, owner);

/** State that the functions of a store share. */
type Common = {
  /** Ranks of all hosts, in order. */
  readonly ranks: readonly number[];
  readonly place: ReturnType<typeof foldPlaceOf>;
  readonly caches: ReturnType<typeof cachesOf>;
  /** Counts payloads as sent. */
  count(payloads: Payloads): Payloads;
};

/** Bytes of rows that are packed in one step. */
const stepBytes = 2 ** 22;
const stepRows = ({ rowBytes }: TablePlan) => Math.max(1, Math.floor(stepBytes / rowBytes));

/** Cuts deltas and changed rows out of the accumulators; an early cut takes `earlyBytes` for each owner. */
function openCut(
  { plan, lock }: Ground,
  cluster: ClusterPlan,
  { ranks, place, caches, count, earlyBytes }: Common & { readonly earlyBytes: number },
): MemberStore['cut'] {
  const { tables } = plan;
  const { size, rank, replicas, sending } = cluster;
  const prng = createPrng(plan.seed, drawStream);
  /**
   * The deltas of all tables for an owner. With a byte limit, a table is not split into steps, because the rows to send
   * are chosen from all of its rows.
   */
  function* deltasFor(owner: number, how: Cut): Steps<Payloads> {
    const payloads: Uint8Array[] = [];
    for (const table of tables) {
      const replica = replicas[table.id];
      if (replica?.deltas === undefined) continue;
      const range = rangeOf(table.rows, size, owner);
      const cached = caches()[table.id];
      const from = { table, deltas: replica.deltas, marks: replica.touched };
      const most = how.bytesMax === undefined ? stepRows(table) : table.rows;
      for (let first = range.first; first < range.last; first += most) {
        const some = { first, last: Math.min(range.last, first + most) };
        const taken = cached
          ? takeSlotDeltas(place, cached, some)
          : takeDeltas(place, from, some, how);
        payloads.push(...count(taken));
        yield;
      }
    }
    return payloads;
  }
  return ({ early, last }) =>
    lock.inSteps('write', function* () {
      const cutting = {
        // The last cut uses full precision, so that it includes the rounding errors that earlier cuts held back.
        encoding: last ? 'full' : sending.encoding,
        order: sending.order,
        ...(early && { bytesMax: earlyBytes }),
        prng,
      };
      const parts: Payloads[] = [];
      for (const owner of ranks) {
        parts.push(owner === rank ? [] : yield* deltasFor(owner, cutting));
      }
      const own = tables.flatMap((table): TouchedRows[] => {
        const marks = replicas[table.id]?.touched ?? 0;
        const rows = takeTouched(place, marks, rangeOf(table.rows, size, rank));
        return rows.length === 0 ? [] : [{ table: table.id, rows: { rows } }];
      });
      return { parts, own };
    });
}

/** Packs the values of this host's rows for the hosts that cache them. */
const openValues =
  ({ plan: { tables }, lock }: Ground, { place, count }: Common): MemberStore['values'] =>
  (pushed) =>
    lock.inSteps('read', function* () {
      const payloads: Uint8Array[] = [];
      for (const { table, rows } of pushed) {
        const spec = tables[table];
        const [list, most] = [rows.toRows(), spec ? stepRows(spec) : 1];
        for (let from = 0; spec && from < list.length; from += most) {
          const some = list.subarray(from, from + most);
          payloads.push(...count(packValues(place, spec, some)));
          yield;
        }
      }
      return payloads;
    });

/** Sends and folds the delta logs of this host's partitions, in an ordered run. */
function openLogs(
  { arena, plan, control }: Ground,
  cluster: ClusterPlan,
  { ranks, place, count }: Common,
): Pick<MemberStore, 'cutOrdered' | 'forget' | 'foldOwn'> {
  const { tables } = plan;
  const { rank, size } = cluster;
  const partitions: Range = {
    first: partitionsOf(plan, 0).first,
    last: partitionsOf(plan, plan.workers - 1).last,
  };
  const logs = Array.from({ length: partitions.last - partitions.first }, (_, i) =>
    openDeltaLog(arena, logAt(plan, partitions.first + i), plan.logs.bytes),
  );
  return {
    *cutOrdered() {
      const parts = ranks.map((): Uint8Array[] => []);
      for (const [owner, payloads] of parts.entries()) {
        for (const log of owner === rank ? [] : logs) {
          payloads.push(...count(packLog(place, log, tables, rowsOf(cluster, owner))));
          yield;
        }
      }
      return { parts, silent: logs.every((log) => log.isEmpty()) };
    },
    forget: () =>
      forget(place, tables, { index: rank, of: size }).map(({ table, rows: { first, last } }) => ({
        table,
        rows: { first, count: last - first },
      })),
    *foldOwn() {
      const touched: TouchedRows[] = [];
      const mine = rowsOf(cluster, rank);
      for (const log of logs) {
        const clock = control.minClock();
        foldRows(place, tables, log, { rowsOf: (table) => [mine(table)], clock });
        for (const record of log.records(tables)) {
          const spec = tables[record.table];
          if (spec !== undefined) touched.push(...rowsIn(arena, record, mine(spec)));
        }
        yield;
      }
      return touched;
    },
  };
}

export function openStore(
  stage: Ground,
  cluster: ClusterPlan,
  earlyBytes = earlyBytesMax,
): MemberStore {
  const { arena, plan, lock } = stage;
  const { tables } = plan;
  const { rank, replicas } = cluster;
  const place = foldPlaceOf(stage);
  const caches = cachesOf(stage);
  const created = openCreatedTables(stage);
  const bytesSent: number[] = tables.map(() => 0);
  const deltas = () => replicas.map((replica) => replica.deltas);
  const count = (payloads: Payloads) => {
    for (const { table, bodyBytes } of payloads.flatMap(sectionsOf)) {
      bytesSent[table] = (bytesSent[table] ?? 0) + HEADER_BYTES + padded(bodyBytes);
    }
    return payloads;
  };
  const ranks = Array.from({ length: cluster.size }, (_, owner) => owner);
  const common = { ranks, place, caches, count };
  const clockNow = () => stage.control.minClock();
  const check = (payload: Uint8Array, owner: number) => {
    const wrong = checkPayload(payload, tables, rowsOf(cluster, owner));
    if (wrong) throw wrong;
  };

  return {
    bytesSent,
    cut: openCut(stage, cluster, { ...common, earlyBytes }),
    ...openLogs(stage, cluster, common),
    apply(payload) {
      check(payload, rank);
      const touched = lock.write(() => addPayload(place, payload, tables, clockNow()));
      return touched.map(({ table, ...rows }) => ({ table, rows }));
    },
    values: openValues(stage, common),
    install(payload, from, replay) {
      check(payload, from);
      const own = { replay, accumulators: deltas(), cached: caches(), clock: clockNow() };
      lock.write(() => setPayload(place, payload, tables, own));
    },
    newTables: () =>
      adoptTables(stage, Infinity).map((created) => {
        const adopted = tables[bytesSent.push(0) - 1];
        assert(adopted !== undefined, 'a table that was taken over is in the plan');
        return { created, table: shardTableOf(adopted) };
      }),
    learnTable: (index, known) => created.learn(index, known),
    takeDrops() {
      const cached = caches().filter((of) => of !== undefined);
      if (!cached.some(({ cache }) => cache.hasGone())) return [];
      return lock.write(() =>
        cached
          .map(({ cache }) => ({ table: cache.table.id, rows: cache.takeGone() }))
          .filter(({ rows }) => rows.length > 0),
      );
    },
    markFresh(table, rows, clock) {
      const clocks = replicas[table]?.rowClocks ?? 0;
      for (const row of rows) arena.i32[clocks / 4 + row] = clock + 1;
    },
  };
}
