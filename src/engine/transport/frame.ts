// Frames: the units of a connection between two hosts. Fixed prefix, small header, raw payload.
//
//   byte 0   u32  magic, with the version of this format       24  u64  incarnation of the receiver
//        4   u8   kind                                         32  u64  sequence number
//        5   u8   flags: 1 = the payload has a checksum        40  u64  cumulative acknowledgement
//        6   u16  bytes of the header                          48  u64  credit
//        8   u32  bytes of the payload                         56  u32  0
//       12   u32  0                                           60  u32  CRC-32 of bytes 0…59, header
//       16   u64  incarnation of the sender
//       64   header (MessagePack, or packed), zeros to a multiple of 8; then the payload, if any, and its
//            tail: zeros and a u32 (CRC-32 of the payload, or 0), ending at a multiple of 8
//
// Little-endian; a u64 is at most 2^53 − 1. The payload's checksum comes last, so that a sender can compute it
// incrementally while writing to the socket. It is omitted under TLS, which has a stronger check. On any input, the
// parser returns frames or an error message, and buffers at most one frame of legal size and its read-ahead.
import { crc32 } from 'node:zlib';
import { isError } from '../../base/built-ins.ts';
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { packMessage, unpackMessage } from './packed-messages.ts';
import { createValueDecoder, createValueEncoder } from '../../base/message-pack.ts';
import { align } from '../memory/address.ts';

/** Kinds of frames. On the wire, a kind is its 1-based index in this list. */
const kinds = [
  // Handshake, before a session.
  'challenge',
  'hello',
  'welcome',
  'refuse',
  // Within a session.
  'resume',
  'packet',
  'ack',
  'gap',
  'goodbye',
] as const;

export type FrameKind = (typeof kinds)[number];

export type Frame = {
  readonly kind: FrameKind;
  /** A restarted rank has a greater incarnation. */
  readonly fromIncarnation: number;
  readonly toIncarnation: number;
  readonly seq: number;
  readonly ack: number;
  readonly credit: number;
  /** MessagePack; see encodeHeader. */
  readonly header: Uint8Array;
  readonly payload: Uint8Array;
};

const MAGIC = 0x31545050; // "PPT1"
const PREFIX_BYTES = 64;
const WITH_CHECKSUM = 1;
const TWO_32 = 2 ** 32;
assert(limits.frameHeaderBytesMax < 65536, 'the length of a header fits its field');
assert(limits.frameHeaderBytesMax % 8 === 0, 'a padded header keeps the limit');

const encoder = createValueEncoder();
const decoder = createValueDecoder();

const padded = (bytes: number): number => align(bytes, 8);

/** Size of a frame on the wire, which also counts against the receiver's credit. */
export function frameBytes(headerBytes: number, payloadBytes: number): number {
  return PREFIX_BYTES + padded(headerBytes) + payloadBytes + countTailBytes(payloadBytes);
}

const countTailBytes = (payloadBytes: number): number =>
  payloadBytes === 0 ? 0 : padded(payloadBytes + 4) - payloadBytes;

/** Plain data as the header of a frame. @throws ERR_LIMIT when it is too long. */
export function encodeHeader(header: unknown): Uint8Array {
  const bytes = packMessage(header) ?? encoder.encode(header);
  if (bytes.length <= limits.frameHeaderBytesMax) return bytes;
  const rule = `a header is at most ${limits.frameHeaderBytesMax} bytes`;
  throw new SystemError('ERR_LIMIT', `${rule}, got ${bytes.length}: put arrays into the payload`);
}

type Decoded = { readonly value: unknown } | { readonly problem: string };

/** Decodes the data of a header. Byte strings in it are copies, not views of `bytes`. */
export function decodeHeader(bytes: Uint8Array): Decoded {
  try {
    return { value: unpackMessage(bytes) ?? decoder.decode(new Uint8Array(bytes)) };
  } catch (error) {
    return { problem: isError(error) ? error.message : String(error) };
  }
}

/** Bytes before the payload. */
export function headBytes(frame: Frame): number {
  return PREFIX_BYTES + padded(frame.header.length);
}

/** Bytes after the payload; `crc` is its checksum, or 0. */
export function encodeTail(frame: Frame, crc: number): Buffer {
  const tail = Buffer.alloc(countTailBytes(frame.payload.length));
  if (tail.length > 0) tail.writeUInt32LE(crc, tail.length - 4);
  return tail;
}

/** The prefix that is being written. Its words are set directly: Buffer's methods cost far more. */
const outgoing = new Uint8Array(PREFIX_BYTES);
const outgoingWords = new Uint32Array(outgoing.buffer);

const checked = new Uint8Array(PREFIX_BYTES + limits.frameHeaderBytesMax);

/** Joins prefix and header first, which is cheaper than a second call into zlib. */
function computeHeadCrc(prefix: Uint8Array, header: Uint8Array): number {
  checked.set(prefix);
  checked.set(header, PREFIX_BYTES - 4);
  return crc32(checked.subarray(0, PREFIX_BYTES - 4 + header.length));
}

/** Copies `bytes` to `at`, followed by zeros up to `end`. */
function writePadded(target: Uint8Array, bytes: Uint8Array, at: number, end: number): number {
  target.set(bytes, at);
  for (let i = at + bytes.length; i < end; i++) target[i] = 0;
  return end;
}

/** Writes prefix and header at `at`, with padding, and returns where the payload goes. */
export function writeHead(target: Buffer, at: number, frame: Frame, checksum: boolean): number {
  const { header, payload } = frame;
  const words = outgoingWords;
  const flags = checksum && payload.length > 0 ? WITH_CHECKSUM : 0;
  words[0] = MAGIC;
  words[1] = (kinds.indexOf(frame.kind) + 1) | (flags << 8) | (header.length << 16);
  words[2] = payload.length;
  writeUint64(words, 4, frame.fromIncarnation);
  writeUint64(words, 6, frame.toIncarnation);
  writeUint64(words, 8, frame.seq);
  writeUint64(words, 10, frame.ack);
  writeUint64(words, 12, frame.credit);
  words[15] = computeHeadCrc(outgoing, header);
  target.set(outgoing, at);
  return writePadded(target, header, at + PREFIX_BYTES, at + headBytes(frame));
}

/** Writes a whole frame at `at`, and returns its end offset. For small frames, since the payload is copied. */
export function writeFrame(target: Buffer, at: number, frame: Frame, checksum: boolean): number {
  const { payload } = frame;
  const payloadAt = writeHead(target, at, frame, checksum);
  if (payload.length === 0) return payloadAt;
  const end = payloadAt + payload.length + countTailBytes(payload.length);
  writePadded(target, payload, payloadAt, end);
  if (checksum) target.writeUInt32LE(crc32(payload), end - 4);
  return end;
}

/** Storing a number in a Uint32Array truncates it, and takes it modulo 2^32. */
function writeUint64(words: Uint32Array, index: number, value: number): void {
  words[index] = value;
  words[index + 1] = value / TWO_32;
}

const readUint64 = (words: Uint32Array, index: number): number =>
  words[index]! + words[index + 1]! * TWO_32;

type ParserOptions = {
  /** Refuses payloads without a checksum. For links that have no integrity check of their own. */
  readonly checksum: boolean;
  /**
   * Called for each frame, from within `feed`. Header and payload are the parser's own memory and
   * valid during the call only; the payload starts at a multiple of 8.
   */
  readonly onFrame: (frame: Frame) => void;
};

/** Bytes that one read may take beyond the current frame. Those of an incomplete frame are moved once. */
const READ_AHEAD_BYTES = 128 * 1024;

/**
 * Parses a byte stream, in chunks of any size, into frames. It parses them in place, so a socket that reads into
 * `reserve()` delivers payloads without a copy.
 */
export class FrameParser {
  readonly #options: ParserOptions;
  /** Grows to the largest frame. Between calls, the current frame starts at byte 0. */
  #bytes = new Uint8Array(16 * 1024);
  #words = new Uint32Array(this.#bytes.buffer);
  #filled = 0;
  /** Bytes of the current frame that must arrive before it is parsed again. */
  #needed = 0;
  #payloadBytesMax = 0;
  #problem: string | undefined;

  constructor(options: ParserOptions) {
    this.#options = options;
  }

  /** The limit is initially 0. */
  setPayloadLimit(payloadBytesMax: number): void {
    this.#payloadBytesMax = payloadBytesMax;
  }

  /** Where the next bytes of the stream go; never empty. Call `commit` when some have been written. */
  reserve(): Uint8Array {
    return this.#bytes.subarray(this.#filled, this.#needed + READ_AHEAD_BYTES);
  }

  /** Parses `count` more bytes. Returns an error message if the stream is invalid; after that it stays invalid. */
  commit(count: number): string | undefined {
    if (this.#problem !== undefined) return this.#problem;
    const end = this.#filled + count;
    let at = 0;
    while (this.#needed <= end - at) {
      const size = this.#parse(at, end - at);
      if (typeof size === 'string') return (this.#problem = size);
      if (at + size > end) this.#needed = size;
      else {
        at += size;
        this.#needed = 1;
      }
    }
    this.#filled = end - at;
    if (this.#needed > this.#bytes.length) {
      const grown = new Uint8Array(this.#needed + Math.min(this.#needed, READ_AHEAD_BYTES));
      grown.set(this.#bytes.subarray(at, end));
      this.#bytes = grown;
      this.#words = new Uint32Array(grown.buffer);
    } else if (at > 0 && at < end) this.#bytes.copyWithin(0, at, end);
    return undefined;
  }

  /** Copies a chunk and parses it, like `commit`. */
  feed(chunk: Uint8Array): string | undefined {
    for (let at = 0; at < chunk.length && this.#problem === undefined;) {
      const count = Math.min(chunk.length - at, this.#bytes.length - this.#filled);
      this.#bytes.set(count < chunk.length ? chunk.subarray(at, at + count) : chunk, this.#filled);
      this.commit(count);
      at += count;
    }
    return this.#problem;
  }

  /** Delivers the frame at `at` if it is complete. Returns its size as far as that is known, or an error message. */
  #parse(at: number, available: number): number | string {
    const bytes = this.#bytes;
    const words = this.#words;
    const word = at / 4;
    if (available < 4) return 4;
    // Checked early: a TLS alert is shorter than a prefix.
    if (words[word] !== MAGIC) return describeBadMagic(words[word]!);
    if (available < PREFIX_BYTES) return PREFIX_BYTES;
    const kind = kinds[bytes[at + 4]! - 1];
    if (kind === undefined) return `no frame has the kind ${bytes[at + 4]}`;
    const headerBytes = words[word + 1]! >>> 16;
    if (headerBytes > limits.frameHeaderBytesMax)
      return `a header has at most ${limits.frameHeaderBytesMax} bytes, got ${headerBytes}`;
    const head = PREFIX_BYTES + padded(headerBytes);
    if (available < head) return head;
    const header = bytes.subarray(at + PREFIX_BYTES, at + PREFIX_BYTES + headerBytes);
    // The parser waits for more than the head only after it has checked it.
    const problem = this.#needed > head ? undefined : this.#checkHead(at, header);
    if (problem !== undefined) return problem;
    const payloadBytes = words[word + 2]!;
    const size = head + payloadBytes + countTailBytes(payloadBytes);
    if (available < size) return size;
    const payload = bytes.subarray(at + head, at + head + payloadBytes);
    if (payloadBytes > 0) {
      if (!this.#isZero(at + head + payloadBytes, at + size - 4)) return 'the padding is not zero';
      const crc = bytes[at + 5] === WITH_CHECKSUM ? crc32(payload) : 0;
      if (crc !== words[word + size / 4 - 1]) return 'the checksum of the payload does not match';
    }
    this.#options.onFrame({
      kind,
      fromIncarnation: readUint64(words, word + 4),
      toIncarnation: readUint64(words, word + 6),
      seq: readUint64(words, word + 8),
      ack: readUint64(words, word + 10),
      credit: readUint64(words, word + 12),
      header,
      payload,
    });
    return size;
  }

  /** Verifies the head's checksum before trusting its lengths and numbers. */
  #checkHead(at: number, header: Uint8Array): string | undefined {
    const words = this.#words;
    const word = at / 4;
    if (computeHeadCrc(this.#bytes.subarray(at, at + PREFIX_BYTES), header) !== words[word + 15])
      return 'the checksum of the head does not match';
    const headerEnd = at + PREFIX_BYTES + header.length;
    if (!this.#isZero(headerEnd, padded(headerEnd))) return 'the padding is not zero';
    const bytes = words[word + 2]!;
    const flags = this.#bytes[at + 5]!;
    const unused = words[word + 3]! | words[word + 14]!;
    if (flags > WITH_CHECKSUM || unused !== 0) return 'unknown flags are set';
    if (this.#options.checksum && bytes > 0 && flags !== WITH_CHECKSUM)
      return 'the payload has no checksum';
    if (bytes > this.#payloadBytesMax)
      return `a payload has at most ${this.#payloadBytesMax} bytes here, got ${bytes}`;
    for (let field = 16; field < 56; field += 8) {
      if (words[word + field / 4 + 1]! >= 2 ** 21)
        return `the number at byte ${field} is too large`;
    }
    return undefined;
  }

  #isZero(from: number, to: number): boolean {
    for (let i = from; i < to; i++) if (this.#bytes[i] !== 0) return false;
    return true;
  }
}

function describeBadMagic(magic: number): string {
  const first = magic & 0xff;
  if (first === 0x15 || first === 0x16) return 'the peer uses TLS, but this host does not';
  return `no frame of this version starts with ${hex(magic)}`;
}

const hex = (value: number): string => `0x${value.toString(16).padStart(8, '0')}`;
