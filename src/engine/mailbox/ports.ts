// The parts of its host that a server node uses: the tables (store.ts), and the control words that workers wait on.
import { assert } from '../../base/assert.ts';
import type { Range } from '../../base/ranges.ts';
import type { Steps } from '../../base/steps.ts';
import type { CreatedTable } from '../runtime/created-tables.ts';
import type { RowList } from '../parameter-server/row-set.ts';
import type { PushedRows, ShardTable } from '../parameter-server/shard.ts';
import type { TablePlan } from '../parameter-server/types.ts';

export type TouchedRows = { readonly table: number; readonly rows: RowList };
export type Payloads = readonly Uint8Array[];

/** A host's tables, as the server node uses them: store.ts. */
export type NodeStore = {
  /**
   * Takes the deltas of all finished clocks, by owner, and the changed rows of this host's shard. An early flush takes
   * only some deltas, the most important first. The last flush takes all. `tables`: by default all.
   */
  flush(options: {
    readonly early: boolean;
    readonly last: boolean;
    readonly tables?: readonly TablePlan[];
  }): Steps<{
    readonly parts: readonly Payloads[];
    readonly own: readonly TouchedRows[];
  }>;
  /** Takes the deltas of this clock by owner, in the order of partitions, for an ordered run. */
  flushOrdered(): Steps<{ readonly parts: readonly Payloads[]; readonly silent: boolean }>;
  /** Ordered runs: call it before a clock's deltas are added. Clears the owned rows that these deltas replace. */
  clearReplaced(): readonly TouchedRows[];
  /** Ordered runs: adds this host's deltas of this clock to the rows that it owns. */
  foldLocal(): Steps<readonly TouchedRows[]>;
  /** Adds other hosts' deltas to those that this host has not sent yet. Its copy of the tables does not change. */
  addSums(payload: Uint8Array): void;
  /** Takes these sums for the rows of some owners, which may include this host. `isExact`: they are not rounded. */
  takeSums(options: {
    readonly tables: readonly TablePlan[];
    readonly owners: Range;
    readonly isExact: boolean;
  }): Steps<Payloads>;
  /** Adds a batch's deltas to the rows that this host owns. */
  apply(payload: Uint8Array): readonly TouchedRows[];
  /** Current values of rows. The final ones are never rounded. */
  values(rows: readonly PushedRows[], isFinal: boolean): Steps<Payloads>;
  /** Sets rows that other hosts own, then adds this host's deltas on top. */
  install(payload: Uint8Array, from: number, replay: Payloads): void;
  /** Those of the rows that host `owner` owns. */
  selectOwned(table: number, rows: Int32Array, owner: number): Int32Array;
  /** Marks requested rows of `table` as fresh up to `clock`. */
  markFresh(table: number, rows: Int32Array, clock: number): void;
  /** Rows that caches have dropped since the last call. */
  takeEvictedRows(): readonly { readonly table: number; readonly rows: Int32Array }[];
  /** Tables that were created since the last call. */
  newTables(): readonly { readonly created: CreatedTable; readonly table: ShardTable }[];
  /** Records the index-th created table, as another host describes it. */
  registerTable(index: number, created: CreatedTable): void;
  countSent(payloads: Payloads): void;
  /** Bytes sent, by table. */
  readonly bytesSent: readonly number[];
};

/** The control words that workers wait on. */
export type NodeControl = {
  /** Number of clocks that all workers of this host have finished. In an ordered run, a clock counts once pushed. */
  hostClock(): number;
  /** Sum of the clocks that the workers of this host have finished. */
  foldedClocks(): number;
  /** The clock after which the run ends early; 0 if it does not. */
  lastClock(): number;
  setLastClock(clock: number): void;
  setShardClock(clock: number): void;
  setTableClock(table: number, clock: number): void;
  grant(requestId: number): void;
  /** Wakes all workers that wait for one of these words. They see all values that were set before. */
  wake(): void;
};

/** The clock of a cached row whose owner pushes every change. Such a row never has to be requested again. */
export const alwaysFreshClock = 0x7fff_fffe;

export function decodeRowIds(payload: Uint8Array): Int32Array {
  assert(payload.length % 4 === 0, 'rows are i32');
  return new Int32Array(payload.slice().buffer);
}
