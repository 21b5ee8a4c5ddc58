// The sending half of a session: packets in order, from offered to acknowledged. Pure.
//
//     acknowledged │ in flight      │ waiting
//     ─────────────┼────────────────┼────────────────▶ sequence numbers
//       forgotten  first            next         last
//
// Packets are kept until they are acknowledged, since they may have to be sent again.
import { frameBytes } from './frame.ts';

export type Entry = {
  readonly kind: 'packet' | 'goodbye';
  readonly seq: number;
  readonly header: Uint8Array;
  readonly payload: Uint8Array;
  /** Size on the connection. */
  readonly bytes: number;
  /** Total size of all packets up to and including this one, for comparison with the credit. */
  readonly endBytes: number;
  sentAtMs: number;
};

export class SendQueue {
  /** Entries before `#first` are acknowledged and cleared; the array is compacted occasionally. */
  #entries: (Entry | undefined)[] = [];
  #first = 0;
  #next = 0;
  #lastSeq = 0;
  #ackedSeq = 0;
  /** Highest sequence number that was ever sent. */
  #sentSeq = 0;
  #bytes = 0;
  #endBytes = 0;

  /** Bytes of all unacknowledged packets. */
  get bytes(): number {
    return this.#bytes;
  }
  get lastSeq(): number {
    return this.#lastSeq;
  }
  get ackedSeq(): number {
    return this.#ackedSeq;
  }
  get sentSeq(): number {
    return this.#sentSeq;
  }
  get inFlight(): number {
    return this.#next - this.#first;
  }
  /** True if all packets are acknowledged. */
  get isEmpty(): boolean {
    return this.#first === this.#entries.length;
  }

  push(kind: Entry['kind'], header: Uint8Array, payload: Uint8Array): void {
    const bytes = frameBytes(header.length, payload.length);
    this.#bytes += bytes;
    this.#endBytes += bytes;
    this.#lastSeq += 1;
    this.#entries.push({
      kind,
      header,
      payload,
      seq: this.#lastSeq,
      bytes,
      endBytes: this.#endBytes,
      sentAtMs: 0,
    });
  }

  /** The next packet to send, if `credit` covers it. */
  take(credit: number, nowMs: number): Entry | undefined {
    const entry = this.#entries[this.#next];
    if (entry === undefined || entry.endBytes > credit) return undefined;
    this.#next += 1;
    this.#sentSeq = Math.max(this.#sentSeq, entry.seq);
    entry.sentAtMs = nowMs;
    return entry;
  }

  /** Removes all packets up to `seq`. Returns true if any was newly acknowledged. */
  ack(seq: number): boolean {
    if (seq <= this.#ackedSeq) return false;
    const end = this.#first + (seq - this.#ackedSeq);
    for (let i = this.#first; i < end; i++) {
      this.#bytes -= this.#entries[i]?.bytes ?? 0;
      this.#entries[i] = undefined;
    }
    this.#first = end;
    this.#next = Math.max(this.#next, end);
    this.#ackedSeq = seq;
    if (this.#first > 1024 && this.#first * 2 > this.#entries.length) {
      this.#entries = this.#entries.slice(this.#first);
      this.#next -= this.#first;
      this.#first = 0;
    }
    return true;
  }

  /** Schedules all unacknowledged packets to be sent again. */
  rewind(): void {
    this.#next = this.#first;
  }

  /** Removes all packets, because the peer is gone. Returns their number. */
  clear(): number {
    const count = this.#entries.length - this.#first;
    this.ack(this.#lastSeq);
    return count;
  }

  /** Packets in flight from `fromSeq` to `toSeq`, both included. */
  listInFlight(fromSeq: number, toSeq: number): readonly Entry[] {
    const from = this.#first + Math.max(0, fromSeq - this.#ackedSeq - 1);
    const to = Math.min(this.#next, this.#first + (toSeq - this.#ackedSeq));
    return this.#entries.slice(from, Math.max(from, to)).filter((entry) => entry !== undefined);
  }
}
