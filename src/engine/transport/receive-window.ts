// The receiving half of a session: classifies a frame as next, duplicate or out of order, and tracks how many bytes the
// sender may still send. Pure.
import type { Frame } from './frame.ts';
import { frameBytes } from './frame.ts';

type Verdict = 'next' | 'seen' | 'early' | 'overrun';

/** Maximum number of out-of-order frames that are buffered; further ones are dropped, and will be resent. */
const EARLY_MAX = 256;

const countFrameBytes = (frame: Frame) => frameBytes(frame.header.length, frame.payload.length);

export class ReceiveWindow {
  readonly #windowBytes: number;
  #nextSeq = 1;
  /** Out-of-order frames. They are copies, since the parser reuses a frame's memory. */
  readonly #early = new Map<number, Frame>();
  #earlyBytes = 0;
  #receivedBytes = 0;
  #consumedBytes = 0;

  constructor(windowBytes: number) {
    this.#windowBytes = windowBytes;
  }

  /** Sequence number up to which everything has arrived, in order. */
  get ack(): number {
    return this.#nextSeq - 1;
  }
  /** Flow-control limit: the total number of bytes that the sender may send since the session began. */
  get credit(): number {
    return this.#consumedBytes + this.#windowBytes;
  }
  /** Bytes that are buffered out of order, or delivered but not yet consumed. */
  get bufferedBytes(): number {
    return this.#earlyBytes + this.#receivedBytes - this.#consumedBytes;
  }
  get earlyCount(): number {
    return this.#early.size;
  }
  /** Lowest sequence number among the out-of-order frames, if any: the frames before it are missing. */
  get firstOutOfOrderSeq(): number | undefined {
    let min: number | undefined;
    for (const seq of this.#early.keys()) if (min === undefined || seq < min) min = seq;
    return min;
  }

  /** Classifies a frame, and buffers it if it is early. The caller must deliver a 'next' frame now. */
  offer(frame: Frame): Verdict {
    const bytes = countFrameBytes(frame);
    if (frame.seq < this.#nextSeq || this.#early.has(frame.seq)) return 'seen';
    if (this.bufferedBytes + bytes > this.#windowBytes) return 'overrun';
    if (frame.seq > this.#nextSeq && this.#early.size >= EARLY_MAX) return 'overrun';
    if (frame.seq === this.#nextSeq) {
      this.#advance(bytes);
      return 'next';
    }
    const [header, payload] = [new Uint8Array(frame.header), new Uint8Array(frame.payload)];
    this.#early.set(frame.seq, { ...frame, header, payload });
    this.#earlyBytes += bytes;
    return 'early';
  }

  /** The next frame, if it came early. */
  takeBuffered(): Frame | undefined {
    const frame = this.#early.get(this.#nextSeq);
    if (frame === undefined) return undefined;
    this.#early.delete(frame.seq);
    const bytes = countFrameBytes(frame);
    this.#earlyBytes -= bytes;
    this.#advance(bytes);
    return frame;
  }

  consumed(bytes: number): void {
    this.#consumedBytes += bytes;
  }

  #advance(bytes: number): void {
    this.#nextSeq += 1;
    this.#receivedBytes += bytes;
  }
}
