// Messages between hosts in a run: one union for data-parallel programs (server-node.ts), one for scheduled ones
// (schedule-router.ts). Rows are sent as payloads of the packets (src/engine/parameter-server/wire).
//
//   client ── batch {epoch, clock} ──▶ owner      deltas, in parts, the last one marked
//   client ── ask ──▶ owner                       rows that a read misses
//   client ── drop ──▶ owner                      rows that its cache has evicted
//   client ◀── values {clock, includes} ── owner  rows, in parts, the last one marked
//   host ── table ──▶ everyone                    a table that was created during the run
//   rank 0 ── last ──▶ everyone                   the clock after which the run ends early
//   host ── ending ──▶ rank 0                     a request to end the run early
//   host ── fault ──▶ everyone                    a run that fails on one host ends on all
//
//   rank 0 ── work, end ──▶ rank of the worker    what the scheduler hands out
//   host ── piece ──▶ host                        announces a piece, so that the receiver allocates it
//   host ── shared ──▶ host                       bytes of spaces (src/engine/runtime/spaces.ts)
//   host ── flush ──▶ host, ◀── flushed ──        confirms that all earlier shared bytes have arrived
//   host ── report ──▶ rank 0                     the partial result of a worker
import type { CreatedTable } from '../runtime/created-tables.ts';
import type { Fault } from '../../base/errors.ts';

type Body =
  | {
      readonly kind: 'batch';
      readonly epoch: number;
      /** Clocks that the sender has finished, including this batch. */
      readonly clock: number;
      readonly last: boolean;
      /** The sender has changed no rows at all. */
      readonly silent: boolean;
    }
  | {
      readonly kind: 'values';
      readonly clock: number;
      readonly includes: number;
      readonly answers: readonly number[];
      readonly last: boolean;
      /** The last values of the run: all hosts have finished. */
      readonly final: boolean;
    }
  | {
      readonly kind: 'ask';
      readonly id: number;
      readonly table: number;
      readonly required: number;
      /** True asks for all of the owner's rows. If false, the payload lists the row numbers (i32). */
      readonly whole: boolean;
    }
  /** The index-th table created in this run. Every host sends this to all others before any rows of the table. */
  | { readonly kind: 'table'; readonly index: number; readonly created: CreatedTable }
  /** The run ends early, after this many clocks. Rank 0 sends this before any host gets that far. */
  | { readonly kind: 'last'; readonly clocks: number }
  /** To rank 0: this host was asked to end the run early; `code` names the request. */
  | { readonly kind: 'ending'; readonly code: number }
  /** The sender no longer caches the rows (i32) of the payload. */
  | { readonly kind: 'drop'; readonly table: number }
  | { readonly kind: 'fault'; readonly fault: Fault };

/** A message of run `run` of the job: one host may be a run ahead of another. */
export type PeerMessage = Body & { readonly run: number };
export type PeerMessageBody = Body;

export type RouterMessageBody =
  | {
      readonly kind: 'piece';
      readonly space: number;
      readonly bytes: number;
      readonly room: number;
    }
  | {
      readonly kind: 'shared';
      /** Triples [space, from, bytes]; the payload has their bytes, one after the other. */
      readonly parts: readonly number[];
    }
  | { readonly kind: 'flush' | 'flushed'; readonly worker: number }
  | {
      readonly kind: 'work';
      readonly worker: number;
      readonly clock: number;
      /** The work, unless it is long and goes into the payload (long-values.ts). */
      readonly work?: unknown;
    }
  | {
      readonly kind: 'report';
      readonly worker: number;
      readonly clock: number;
      /** The partial result, unless it is long and goes into the payload. */
      readonly partial?: unknown;
      readonly pushMs: number;
    }
  | { readonly kind: 'end'; readonly clocks: number };

export type RouterMessage = RouterMessageBody & { readonly run: number };
