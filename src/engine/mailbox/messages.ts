// Messages between hosts in a run: one union for data-parallel programs (server-node.ts), one for scheduled ones
// (schedule-router.ts). Rows are sent as payloads of the packets (src/engine/parameter-server/wire).
//
//   client ── batch ──▶ owner                     deltas, in parts, the last one marked
//   client ── ask ──▶ owner                       rows that a read misses
//   client ── drop ──▶ owner                      rows that its cache has evicted
//   client ◀── values ── owner                    rows, in parts, with the client's batches up to `appliedEpoch`
//   host ── deltas, sums ──▶ host, ◀── merged ──  changes of replicated tables (replica-node.ts)
//   host ── round ──▶ partner                     on many hosts: deltas or values of several owners (round-node.ts)
//   host ── table ──▶ everyone                    a table that was created during the run
//   rank 0 ── last ──▶ everyone                   the clock after which the run ends early
//   host ── ending ──▶ rank 0                     a request to end the run early
//   host ── fault ──▶ everyone                    a run that fails on one host ends on all
//
//   parent ── order, end ──▶ child, ◀── relayed   what the scheduler hands out (order-relay.ts)
//   host ── piece ──▶ host                        announces a piece, so that the receiver allocates it
//   host ── shared ──▶ host                       bytes of spaces (src/engine/runtime/spaces.ts)
//   host ── flush ──▶ host, ◀── flushed ──        confirms that all earlier shared bytes have arrived
//   host ── signal ──▶ host                       lets a worker continue (src/engine/runtime/scheduled/signals.ts)
//   host ── segment ──▶ host, ◀── posted ──       messages of collectives (collective-exchange.ts)
//   child ── reports ──▶ parent                   the partial results of a subtree (report-collector.ts)
import type { CreatedTable } from '../runtime/created-tables.ts';
import type { OrderBatch, ReportBatch } from '../runtime/scheduled/batches.ts';
import type { Fault } from '../../base/errors.ts';

type Body =
  | {
      readonly kind: 'batch';
      readonly epoch: number;
      /** Includes the clocks of this batch. `epoch` numbers the sender's batches. */
      readonly clock: number;
      readonly last: boolean;
      readonly silent: boolean;
    }
  | {
      readonly kind: 'values';
      readonly clock: number;
      readonly includes: number;
      readonly answers: readonly number[];
      readonly last: boolean;
      /** All hosts have finished: no more values follow. */
      readonly final: boolean;
    }
  | {
      readonly kind: 'ask';
      readonly id: number;
      readonly table: number;
      readonly required: number;
      /** If false, the payload lists the row numbers (i32). */
      readonly whole: boolean;
    }
  /** A table created in this run. Every host sends this to all others before any rows of the table. */
  | { readonly kind: 'table'; readonly creationIndex: number; readonly definition: CreatedTable }
  /** The run ends early. Rank 0 sends this before any host reaches `totalClocks`. */
  | { readonly kind: 'last'; readonly totalClocks: number }
  /** To rank 0: this host was asked to end the run early. */
  | { readonly kind: 'ending'; readonly reasonCode: number }
  /** The sender no longer caches the rows (i32) of the payload. */
  | { readonly kind: 'drop'; readonly table: number }
  | { readonly kind: 'fault'; readonly fault: Fault };

/** A message of run `run` of the job: one host may be a run ahead of another. */
export type PeerMessage = Body & { readonly run: number };
export type PeerMessageBody = Body;

/** A chunk of a round of the replicated tables: see ../parameter-server/replicas/exchange.ts. */
export type ReplicaMessage = {
  readonly kind: 'deltas' | 'sums' | 'merged';
  readonly round: number;
  readonly chunk: number;
  /** The clocks that all hosts whose differences it has had finished. */
  readonly clock: number;
  /** The fewest clocks that one of them wants a round to cover. */
  readonly period: number;
  /** The one of them whose differences came last. */
  readonly straggler: number;
  /** The clocks of a run that ends early, else 0. Rank 0's own notice could be overtaken by way of a third host. */
  readonly lastClock: number;
  /** Of the sender's frequency classes. */
  readonly hash: number;
  readonly run: number;
};

/** A packet of one step of a round of owned rows: see round-node.ts. */
export type RoundMessage = {
  readonly kind: 'round';
  /** Triples [owner, from, bytes]; the payload has their bytes, one after the other. */
  readonly parts: readonly number[];
  /** The sender's last packet of this step. */
  readonly last: boolean;
  /** In a bulk-synchronous run: none of the hosts that the sender has heard of had deltas. */
  readonly silent: boolean;
} & Pick<ReplicaMessage, 'clock' | 'straggler' | 'lastClock' | 'run'>;

/** A part of a message of a collective operation; the payload has its bytes. */
export type Segment = {
  readonly kind: 'segment';
  /** Number of the exchange in the run. */
  readonly sequence: number;
  readonly clock: number;
  readonly signature: number;
  /** Size of the whole message. */
  readonly bytes: number;
};

/** The scheduler's bytes go down the control tree, and name their receiver `to`, or `allHosts`. A worker's go directly. */
export type SharedData = { readonly to?: number } & (
  | {
      readonly kind: 'piece';
      readonly spaceId: number;
      readonly bytes: number;
      readonly capacityBytes: number;
    }
  | {
      readonly kind: 'shared';
      /** Triples [spaceId, offset, bytes]; the payload has their bytes, one after the other. */
      readonly ranges: readonly number[];
    }
);

export type RelayedMessage =
  | (SharedData & { readonly to: number })
  | OrderBatch
  | { readonly kind: 'end'; readonly totalClocks: number };

export type RouterMessageBody =
  | RelayedMessage
  | SharedData
  | ReportBatch
  | Segment
  | { readonly kind: 'relayed'; readonly bytes: number }
  | { readonly kind: 'posted'; readonly sequence: number }
  | { readonly kind: 'flush' | 'flushed'; readonly clock: number }
  | { readonly kind: 'signal'; readonly worker: number };

export type RouterMessage = RouterMessageBody & { readonly run: number };
