// A connection: frames over one socket, for as long as it lasts.
//
// Frames that are written in one turn of the event loop are sent in one system call, since each call wakes the other
// end. Small frames are copied into one buffer; a long payload is passed to the socket without being copied or changed.
// When the socket is full, frames wait here until it drains.
import type { Socket } from 'node:net';
import { crc32 } from 'node:zlib';
import { isLoopback } from '../../../base/cluster-config.ts';
import { freeBuffer } from '../../../base/free.ts';
import { limits } from '../../../base/limits.ts';
import { FrameParser, frameBytes, headBytes, encodeTail, writeFrame, writeHead } from '../frame.ts';
import type { Frame } from '../frame.ts';
import { formatSocketError } from './security.ts';

type ConnectionHandlers = {
  /** The header and payload of the frame are valid during the call only. */
  readonly onFrame: (frame: Frame) => void;
  readonly heard?: () => void;
  /** Called once: the connection has ended, whichever end closed it. */
  readonly onClose: (reason: string) => void;
};

/** Payloads from this size on are not copied. */
const LONG_BYTES = 16 * 1024;
/** Small frames are collected up to about this size. */
const BATCH_BYTES = 64 * 1024;

/** Bytes of a payload that are checksummed at a time. */
const CHUNK_BYTES = 128 * 1024;

/** The socket counts as full from this many queued bytes on. Its own limit, 16 KiB, is too low for long payloads. */
const FULL_BYTES = 256 * 1024;

const empty = new Uint8Array(0);

/** Its `then` queues a microtask without the AsyncResource that `queueMicrotask` creates. */
const resolved = Promise.resolve();

const isLong = (frame: Frame) => frame.payload.length >= LONG_BYTES;

/** Address of a socket's other end. A listener on all interfaces sees an IPv4 address with the prefix `::ffff:`. */
export const readRemoteHost = ({ remoteAddress = '' }: Socket): string =>
  remoteAddress.replace(/^::ffff:(?=\d+\.)/, '');

export class Connection {
  readonly #socket: Socket;
  readonly #checksums: boolean;
  readonly #parser: FrameParser;
  #handlers: ConnectionHandlers;
  #pending: Frame[] = [];
  #reserved: Uint8Array | undefined;
  #blocked = false;
  #over = false;
  #ending = false;
  /** The tail of the last long payload, which has yet to be written. */
  #pendingTail: Uint8Array = empty;
  bytesSent = 0;
  bytesReceived = 0;

  /** `checksums`: true if payloads on this link have a checksum. */
  constructor(socket: Socket, checksums: boolean, handlers: ConnectionHandlers) {
    this.#socket = socket;
    this.#checksums = checksums;
    this.#handlers = handlers;
    const onFrame = (frame: Frame) => {
      if (!this.#over) this.#handlers.onFrame(frame);
    };
    this.#parser = new FrameParser({ checksum: checksums, onFrame });
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => {
      this.take(chunk);
      // Node allocates a buffer for each read.
      if (chunk.length === chunk.buffer.byteLength) freeBuffer(chunk);
    });
    socket.on('drain', () => {
      this.#blocked = false;
      this.#flush();
    });
    socket.on('error', (error) => this.#finish(formatSocketError(error)));
    socket.on('end', () => this.#finish('closed by the peer'));
    socket.on('close', () => this.#finish('it was closed'));
  }

  get isClosed(): boolean {
    return this.#over;
  }

  /** Address of the other end. */
  get remoteHost(): string {
    return readRemoteHost(this.#socket);
  }

  /** True if both ends are on this machine. */
  get isLocal(): boolean {
    return isLoopback(this.remoteHost) || this.#socket.remoteAddress === this.#socket.localAddress;
  }

  /** The other end has authenticated: new handlers take over, and payloads are allowed. */
  promote(handlers: ConnectionHandlers): void {
    this.#handlers = handlers;
    this.#parser.setPayloadLimit(limits.framePayloadBytesMax);
  }

  /** The memory into which the socket may read next, which saves a copy. */
  reserve(): Uint8Array {
    return (this.#reserved = this.#parser.reserve());
  }

  /** Takes `count` bytes that have arrived at the start of `buffer`. */
  take(buffer: Uint8Array, count = buffer.length): void {
    if (this.#over) return;
    this.bytesReceived += count;
    this.#handlers.heard?.();
    const problem =
      buffer === this.#reserved
        ? this.#parser.commit(count)
        : this.#parser.feed(count < buffer.length ? buffer.subarray(0, count) : buffer);
    if (problem !== undefined) this.#finish(`invalid data received: ${problem}`);
  }

  write(frame: Frame): void {
    if (this.#over || this.#ending) return;
    // Frames that are already pending wait for this microtask, or for the socket to drain.
    if (this.#pending.push(frame) === 1) void resolved.then(() => this.#flush());
  }

  /** Closes the connection at once; `onClose` is not called. */
  destroy(): void {
    this.#over = true;
    this.#pending = [];
    this.#socket.destroy();
  }

  /**
   * Sends all written frames, then closes; resolves when the other end has closed too, or after `graceMs`.
   * Destroying a socket at once could discard bytes that the other end has not read yet.
   */
  end(graceMs: number): Promise<void> {
    if (this.#socket.destroyed) return Promise.resolve();
    this.#flush();
    this.#ending = true;
    return new Promise((resolve) => {
      const timer = setTimeout(() => this.#socket.destroy(), graceMs);
      this.#socket.on('close', () => {
        clearTimeout(timer);
        resolve();
      });
      this.#socket.end();
    });
  }

  #finish(reason: string): void {
    if (this.#over) return;
    this.#over = true;
    this.#pending = [];
    if (!this.#ending) this.#socket.destroy();
    this.#handlers.onClose(reason);
  }

  #flush(): void {
    const frames = this.#pending;
    let next = 0;
    // Small frames go into one buffer anyway.
    const corks = frames.some(isLong);
    if (corks) this.#socket.cork();
    while (next < frames.length && !this.#blocked && !this.#over) next = this.#batch(frames, next);
    this.#pending = next === frames.length ? [] : frames.slice(next);
    if (this.#pendingTail.length > 0 && !this.#over) this.#put(this.#allocate(0));
    if (corks) this.#socket.uncork();
  }

  /** Writes one batch from index `next` on: small frames, and at most one long frame last. Returns the next index. */
  #batch(frames: readonly Frame[], next: number): number {
    let bytes = 0;
    let end = next;
    let long: Frame | undefined;
    for (; end < frames.length && bytes < BATCH_BYTES && long === undefined; end++) {
      const frame = frames[end]!;
      if (isLong(frame)) long = frame;
      bytes += long ? headBytes(long) : frameBytes(frame.header.length, frame.payload.length);
    }
    let at = this.#pendingTail.length;
    const buffer = this.#allocate(bytes);
    for (let i = next; i < (long ? end - 1 : end); i++)
      at = writeFrame(buffer, at, frames[i]!, this.#checksums);
    if (long === undefined) {
      this.#put(buffer);
      return end;
    }
    writeHead(buffer, at, long, this.#checksums);
    this.#pendingTail = encodeTail(long, this.#putLong(buffer, long.payload));
    return end;
  }

  /** Allocates a buffer that holds the pending tail, followed by `bytes` free bytes. */
  #allocate(bytes: number): Buffer {
    const buffer = Buffer.allocUnsafe(this.#pendingTail.length + bytes);
    if (this.#pendingTail.length > 0) buffer.set(this.#pendingTail, 0);
    this.#pendingTail = empty;
    return buffer;
  }

  #put(bytes: Uint8Array): void {
    this.bytesSent += bytes.length;
    this.#socket.write(bytes);
    if (this.#socket.writableLength >= FULL_BYTES) this.#blocked = true;
  }

  /**
   * Writes a head and a long payload, and returns the payload's checksum (0 if the link has none). A payload above
   * PIECE_BYTES is written in chunks. Each chunk is then still in the CPU cache when the operating system copies it,
   * and is sent while the next is checksummed.
   */
  #putLong(head: Buffer, payload: Uint8Array): number {
    this.#put(head);
    if (!this.#checksums) {
      this.#put(payload);
      return 0;
    }
    let crc = 0;
    const isSingleChunk = payload.length <= CHUNK_BYTES;
    if (!isSingleChunk) this.#socket.uncork();
    for (let at = 0; at < payload.length; at += CHUNK_BYTES) {
      const slice = payload.subarray(at, at + CHUNK_BYTES);
      crc = crc32(slice, crc);
      this.#put(slice);
    }
    if (!isSingleChunk) this.#socket.cork();
    return crc;
  }
}
