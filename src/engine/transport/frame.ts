// Frames: the units of a connection between two hosts. Fixed prefix, small header, raw payload.
//
//   byte 0   u32  magic, with the version of this format       24  u64  incarnation of the receiver
//        4   u8   kind                                         32  u64  sequence number
//        5   u8   flags: 1 = the payload has a checksum        40  u64  cumulative acknowledgement
//        6   u16  bytes of the header                          48  u64  credit
//        8   u32  bytes of the payload                         56  u32  0
//       12   u32  0                                           60  u32  CRC-32 of bytes 0…59, header
//       16   u64  incarnation of the sender
//       64   header (MessagePack), zeros to a multiple of 8; then the payload, if any, and its
//            tail: zeros and a u32 (CRC-32 of the payload, or 0), ending at a multiple of 8
//
// Little-endian; a u64 is at most 2^53 − 1. The payload's checksum comes last, so that a sender can compute it
// incrementally while writing to the socket. It is omitted under TLS, which has a stronger check. On any input, the
// parser returns frames or an error message, and buffers at most one head and one payload of legal size.
import { crc32 } from 'node:zlib';
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { createValueDecoder, createValueEncoder } from './values.ts';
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
const TAIL_BYTES_MAX = 11;
const HEAD_BYTES_MAX = PREFIX_BYTES + limits.frameHeaderBytesMax;
assert(limits.frameHeaderBytesMax < 65536, 'the length of a header fits its field');
assert(limits.frameHeaderBytesMax % 8 === 0, 'a padded header keeps the limit');

const empty = new Uint8Array(0);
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
  const bytes = encoder.encode(header);
  if (bytes.length <= limits.frameHeaderBytesMax) return bytes;
  const rule = `a header is at most ${limits.frameHeaderBytesMax} bytes`;
  throw new SystemError('ERR_LIMIT', `${rule}, got ${bytes.length}: put arrays into the payload`);
}

type Decoded = { readonly value: unknown } | { readonly problem: string };

/** Decodes the data of a header. Byte strings in it are copies, not views of `bytes`. */
export function decodeHeader(bytes: Uint8Array): Decoded {
  try {
    return { value: decoder.decode(new Uint8Array(bytes)) };
  } catch (error) {
    return { problem: error instanceof Error ? error.message : String(error) };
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

/** Views of a prefix at the start of `bytes`. Its words are read and written directly: Buffer's methods cost far more. */
const viewPrefix = ({ buffer }: Uint8Array) => ({
  words: new Uint32Array(buffer, 0, PREFIX_BYTES / 4),
  checked: new Uint8Array(buffer, 0, PREFIX_BYTES - 4),
});

const outgoing = new Uint8Array(PREFIX_BYTES);
const outgoingViews = viewPrefix(outgoing);

const computeHeadCrc = (checked: Uint8Array, header: Uint8Array): number =>
  header.length > 0 ? crc32(header, crc32(checked)) : crc32(checked);

/** Copies `bytes` to `at`, followed by zeros up to `end`. */
function writePadded(target: Uint8Array, bytes: Uint8Array, at: number, end: number): number {
  target.set(bytes, at);
  for (let i = at + bytes.length; i < end; i++) target[i] = 0;
  return end;
}

/** Writes prefix and header at `at`, with padding, and returns where the payload goes. */
export function writeHead(target: Buffer, at: number, frame: Frame, checksum: boolean): number {
  const { header, payload } = frame;
  const { words, checked } = outgoingViews;
  const flags = checksum && payload.length > 0 ? WITH_CHECKSUM : 0;
  words[0] = MAGIC;
  words[1] = (kinds.indexOf(frame.kind) + 1) | (flags << 8) | (header.length << 16);
  words[2] = payload.length;
  writeUint64(words, 4, frame.fromIncarnation);
  writeUint64(words, 6, frame.toIncarnation);
  writeUint64(words, 8, frame.seq);
  writeUint64(words, 10, frame.ack);
  writeUint64(words, 12, frame.credit);
  words[15] = computeHeadCrc(checked, header);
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

type ParserState = 'prefix' | 'header' | 'payload' | 'tail';

/** Parses a byte stream, in chunks of any size, into frames. Each payload byte is copied once. */
export class FrameParser {
  readonly #options: ParserOptions;
  readonly #head = new Uint8Array(HEAD_BYTES_MAX);
  readonly #prefix = viewPrefix(this.#head);
  #header = empty;
  #payloadBytesMax = 0;
  readonly #tail = Buffer.alloc(TAIL_BYTES_MAX);
  #state: ParserState = 'prefix';
  /** Bytes of the current part of the frame: `#filled` have arrived, out of `#expected`. */
  #filled = 0;
  #expected = PREFIX_BYTES;
  /** Grows to the largest payload, and is reused for every frame. */
  #payload = empty;
  #payloadBytes = 0;
  #crc = 0;
  #problem: string | undefined;

  constructor(options: ParserOptions) {
    this.#options = options;
  }

  /** The limit is initially 0. */
  setPayloadLimit(payloadBytesMax: number): void {
    this.#payloadBytesMax = payloadBytesMax;
  }

  /** Parses a chunk. Returns an error message if the stream is invalid; after that it stays invalid. */
  feed(chunk: Uint8Array): string | undefined {
    let at = 0;
    while (this.#problem === undefined) {
      const take = Math.min(chunk.length - at, this.#expected - this.#filled);
      if (take > 0) this.#take(chunk, at, take);
      at += take;
      if (this.#filled < this.#expected || this.#problem !== undefined) break;
      this.#problem = this.#next();
    }
    return this.#problem;
  }

  get #headerBytes(): number {
    return this.#prefix.words[1]! >>> 16;
  }

  #take(chunk: Uint8Array, at: number, bytes: number): void {
    const part = chunk.subarray(at, at + bytes);
    if (this.#state === 'prefix') {
      this.#head.set(part, this.#filled);
      const enough = this.#filled + bytes >= 4; // check early: a TLS alert is shorter than a prefix
      if (enough && this.#prefix.words[0] !== MAGIC) this.#problem = this.#describeBadMagic();
    } else if (this.#state === 'header') this.#head.set(part, PREFIX_BYTES + this.#filled);
    else if (this.#state === 'payload') {
      this.#payload.set(part, this.#filled);
      if ((this.#head[5] ?? 0) === WITH_CHECKSUM) this.#crc = crc32(part, this.#crc);
    } else this.#tail.set(part, this.#filled);
    this.#filled += bytes;
  }

  /** Checks a part of the frame that is complete, and goes on to the next. */
  #next(): string | undefined {
    switch (this.#state) {
      case 'prefix':
        return this.#checkPrefix() ?? this.#enter('header', padded(this.#headerBytes));
      case 'header':
        return this.#checkHead() ?? this.#enter('payload', this.#payloadBytes);
      case 'payload':
        return this.#enter('tail', countTailBytes(this.#payloadBytes));
      case 'tail': {
        const problem = this.#checkTail();
        if (problem !== undefined) return problem;
        this.#enter('prefix', PREFIX_BYTES);
        this.#options.onFrame(this.#frame());
        return undefined;
      }
    }
  }

  #enter(state: ParserState, bytes: number): undefined {
    this.#state = state;
    this.#filled = 0;
    this.#expected = bytes;
  }

  #describeBadMagic(): string {
    const [first = 0] = this.#head;
    if (first === 0x15 || first === 0x16) return 'the peer uses TLS, but this host does not';
    return `no frame of this version starts with ${hex(this.#prefix.words[0]!)}`;
  }

  #checkPrefix(): string | undefined {
    const head = this.#head;
    if (kinds[(head[4] ?? 0) - 1] === undefined) return `no frame has the kind ${head[4]}`;
    const headerBytes = this.#headerBytes;
    if (headerBytes > limits.frameHeaderBytesMax)
      return `a header has at most ${limits.frameHeaderBytesMax} bytes, got ${headerBytes}`;
    return undefined;
  }

  /** Verifies the head's checksum before trusting its lengths and numbers, then allocates the payload buffer. */
  #checkHead(): string | undefined {
    const head = this.#head;
    const { words, checked } = this.#prefix;
    const headerEnd = PREFIX_BYTES + this.#headerBytes;
    this.#header = head.subarray(PREFIX_BYTES, headerEnd);
    if (computeHeadCrc(checked, this.#header) !== words[15])
      return 'the checksum of the head does not match';
    for (let i = headerEnd; i % 8 !== 0; i++) {
      if (head[i] !== 0) return 'the padding is not zero';
    }
    const bytes = words[2]!;
    const flags = head[5] ?? 0;
    const unused = words[3]! | words[14]!;
    if (flags > WITH_CHECKSUM || unused !== 0) return 'unknown flags are set';
    if (this.#options.checksum && bytes > 0 && flags !== WITH_CHECKSUM)
      return 'the payload has no checksum';
    if (bytes > this.#payloadBytesMax)
      return `a payload has at most ${this.#payloadBytesMax} bytes here, got ${bytes}`;
    for (let at = 16; at < 56; at += 8) {
      if (words[at / 4 + 1]! >= 2 ** 21) return `the number at byte ${at} is too large`;
    }
    this.#payloadBytes = bytes;
    this.#crc = 0;
    if (this.#payload.length < bytes) {
      const capacity = 2 ** Math.ceil(Math.log2(bytes)); // powers of two, so that it rarely grows
      this.#payload = new Uint8Array(Math.min(Math.max(capacity, 4096), this.#payloadBytesMax));
    }
    return undefined;
  }

  #checkTail(): string | undefined {
    const zeros = this.#expected - 4;
    if (zeros < 0) return undefined; // no payload, no tail
    for (let i = 0; i < zeros; i++) if (this.#tail[i] !== 0) return 'the padding is not zero';
    const sum = this.#tail.readUInt32LE(zeros);
    return sum === this.#crc ? undefined : 'the checksum of the payload does not match';
  }

  #frame(): Frame {
    const { words } = this.#prefix;
    return {
      kind: kinds[(this.#head[4] ?? 1) - 1] ?? 'refuse',
      fromIncarnation: readUint64(words, 4),
      toIncarnation: readUint64(words, 6),
      seq: readUint64(words, 8),
      ack: readUint64(words, 10),
      credit: readUint64(words, 12),
      header: this.#header,
      payload: this.#payload.subarray(0, this.#payloadBytes),
    };
  }
}

const hex = (value: number): string => `0x${value.toString(16).padStart(8, '0')}`;
