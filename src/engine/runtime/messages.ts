// Messages in a host's mailboxes, one union per conversation, as MessagePack records.
//
//   scheduler ── Assignment ──▶ worker        what to update next
//   worker    ── Report     ──▶ scheduler     the partial result of one assignment
//   actor     ── Event      ──▶ supervisor    progress, log lines and phases of schedules
//   worker    ── RowRequestMessage ──▶ mailbox   rows of other hosts that a read misses
//
// For a scheduled program on several hosts all of them pass through the mailboxes:
//
//   scheduler ── SchedulerMessage ──▶ mailbox of rank 0 ══▶ mailbox of rank r ── Assignment ──▶ worker
//   scheduler ◀── ReportBatch ── mailbox of rank 0 ◀══ mailbox of rank r ◀── WorkerMessage ── worker
//
// Mailboxes only forward work and partial results, so these pass them as bytes (`encodeForwarded`).
//
// Plain readonly data; arrays of numbers stay in shared memory and travel as byte offsets.
import { concatArrays } from '../../base/concat.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Progress, ScheduleEvent } from '../program/events.ts';
import type { RingReader, RingWriter } from '../memory/ring.ts';
import {
  escapeByte,
  firstPackedKind,
  packMessage,
  unpackMessage,
} from '../transport/packed-messages.ts';
import type { OrderBatch } from './scheduled/batches.ts';
import { cloneValue, createValueDecoder, createValueEncoder } from '../../base/message-pack.ts';

type WorkOrder = {
  readonly kind: 'work';
  readonly clock: number;
  readonly work: unknown;
  /** Number of workers that have work in this clock; absent if all do. */
  readonly active?: number | undefined;
};

export type Assignment = WorkOrder | { readonly kind: 'end' };

export type Report<Partial = unknown> = {
  readonly kind: 'report';
  readonly clock: number;
  readonly partial: Partial;
  /** Time that the push took. */
  readonly pushMs: number;
};

/**
 * Bytes for other hosts, as quadruples [at, space, from, bytes]: `at` is their address on this host; the other three
 * locate them in a space (src/engine/runtime/spaces.ts).
 */
export type SharedBytes = {
  readonly kind: 'shared';
  /** Rank of the receiver, or `allHosts`. */
  readonly to: number;
  readonly ranges: readonly number[];
};

/** A piece of sharded state that moves to rank `to`. */
export type PieceTransfer = {
  readonly kind: 'passed';
  readonly to: number;
  readonly space: number;
  readonly bytes: number;
};

/** A signal for a worker on another host. */
export type Signal = { readonly kind: 'signal'; readonly worker: number };

/** One step of a collective operation. */
export type ExchangeRequest = {
  readonly kind: 'exchange';
  readonly clock: number;
  /** Hash of the clock's calls, which must be equal on all hosts. */
  readonly signature: number;
  /** Triples [rank, at, bytes]. */
  readonly sends: readonly number[];
  readonly receives: readonly number[];
  /** Address of a u32 that the mailbox sets to 1 at the end. The size of each received message follows it. */
  readonly replyAt: number;
};

/** In a replicated schedule, the report may precede a push's last collectives. This message then ends the clock. */
export type Finished = { readonly kind: 'finished'; readonly clock: number };

/** Messages of a worker to its mailbox. Its report is the last of a clock, unless `Finished` is. */
export type WorkerMessage<Partial = unknown> =
  | Finished
  | ExchangeRequest
  | SharedBytes
  | PieceTransfer
  | Signal
  | Report<Partial>;

/** Messages of the scheduler to its mailbox. Workers are numbered through all hosts. */
export type SchedulerMessage =
  | SharedBytes
  | PieceTransfer
  | OrderBatch
  | { readonly kind: 'end'; readonly totalClocks: number };

const [forwardedEncoder, forwardedDecoder] = [createValueEncoder(), createValueDecoder()];

/** No bytes stand for undefined, which MessagePack would turn into null. */
export const encodeForwarded = (value: unknown): Uint8Array =>
  value === undefined ? new Uint8Array(0) : forwardedEncoder.encode(value);

export const decodeForwarded = (bytes: Uint8Array): unknown =>
  bytes.length === 0 ? undefined : forwardedDecoder.decode(bytes);

/** A request for remote rows: `count` row numbers (i32) at `at`, which stay valid until the request is granted. */
export type RowRequestMessage = {
  readonly id: number;
  readonly table: number;
  readonly at: number;
  /** −1: all rows of the table. */
  readonly count: number;
  readonly required: number;
  /** For a prefetch: index of an i32 to decrement when the rows have arrived. Absent if the worker waits for them. */
  readonly pending?: number;
};

export type Event =
  | { readonly kind: 'progress'; readonly clock: number; readonly values: Progress }
  /** `more`: the line goes on in the next event. */
  | { readonly kind: 'log'; readonly line: string; readonly more?: true }
  | ScheduleEvent;

export type Sender<M> = { /** False when the mailbox is full. */ offer(message: M): boolean };
export type Receiver<M> = { take(): M | undefined };

/** A queue that replaces a ring between two loops on the same thread. Messages are copied, not encoded. */
function createLocalQueue<M, Taken = M>(): Sender<M> & Receiver<Taken> {
  const waiting: Taken[] = [];
  return {
    offer: (message) => waiting.push(cloneValue(message) as Taken) > 0,
    take: () => waiting.shift(),
  };
}

/** The two queues between the scheduler and a worker that share a thread. */
export type LocalChannel = {
  readonly inbox: Sender<Assignment> & Receiver<Assignment>;
  readonly reports: Sender<WorkerMessage> & Receiver<Report>;
};

export const createLocalChannel = (): LocalChannel => ({
  inbox: createLocalQueue(),
  reports: createLocalQueue<WorkerMessage, Report>(),
});

/** A typed sender over a ring. Unlike with `createLongSender`, the caller may drop a message that the ring refuses. */
export function createSender<M>(ring: RingWriter): Sender<M> {
  const encoder = createValueEncoder();
  return {
    offer(message) {
      const record = encoder.encodeSharedRef(message);
      checkLength(record.length, limits.messageBytesMax);
      return ring.offer(record);
    },
  };
}

/** @throws ERR_LIMIT */
function checkLength(bytes: number, maxBytes: number): void {
  if (bytes <= maxBytes) return;
  const remedy = 'put arrays into a shared buffer and send their address';
  throw new SystemError(
    'ERR_LIMIT',
    `a message is at most ${maxBytes} bytes, got ${bytes}: ${remedy}`,
  );
}

/** Each fragment of a long message starts with `escapeByte`. The second byte is 1 if more follow. */
const fragmentBytes = limits.messageBytesMax - 2;

function* splitIntoFragments(message: Uint8Array): Generator<Uint8Array> {
  for (let from = 0; from < message.length; from += fragmentBytes) {
    const to = Math.min(from + fragmentBytes, message.length);
    const fragment = new Uint8Array(2 + to - from);
    fragment.set([escapeByte, to < message.length ? 1 : 0]);
    fragment.set(message.subarray(from, to), 2);
    yield fragment;
  }
}

/**
 * A typed sender that splits long messages into several records. The caller must offer the same message again until
 * it is taken; `wake` tells the reader that a full ring holds a part of the message.
 */
export function createLongSender<M>(ring: RingWriter, wake: () => void): Sender<M> {
  const encoder = createValueEncoder();
  /** Records of the current message that the ring has not taken yet. */
  let rest: Uint8Array[] = [];
  return {
    offer(message) {
      if (rest.length === 0) {
        const record = packMessage(message) ?? encoder.encodeSharedRef(message);
        checkLength(record.length, limits.framePayloadBytesMax);
        rest = record.length <= limits.messageBytesMax ? [record] : [...splitIntoFragments(record)];
      }
      const before = rest.length;
      while (rest[0] !== undefined && ring.offer(rest[0])) rest.shift();
      if (rest.length > 0 && rest.length < before) wake();
      return rest.length === 0;
    },
  };
}

/** A typed receiver. Both ends run the same version, so every decoded record is an M. */
export function createReceiver<M>(ring: RingReader): Receiver<M> {
  const decoder = createValueDecoder();
  const decode = (bytes: Uint8Array) => (unpackMessage(bytes) ?? decoder.decode(bytes)) as M;
  let fragments: Uint8Array[] = [];
  return {
    take() {
      for (let record = ring.take(); record !== undefined; record = ring.take()) {
        if (record[0] !== escapeByte || record[1]! >= firstPackedKind) return decode(record);
        fragments.push(record.subarray(2));
        if (record[1] === 1) continue;
        const whole = concatArrays(fragments, Uint8Array);
        fragments = [];
        return decode(whole);
      }
      return undefined;
    },
  };
}
