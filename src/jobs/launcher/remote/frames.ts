// Framing of messages over the standard streams of ssh: u32 length, little-endian, then JSON. The two sides may run
// different versions of Node, so nothing here depends on the engine.
//
// JSON has no bytes and no non-finite numbers, so they are written as { "$bytes": base64 } and { "$number": "NaN" }. No
// message has keys that begin with $.
import { isUint8Array } from '../../../base/built-ins.ts';
import { SystemError } from '../../../base/errors.ts';

/** Real frames stay far below this limit: even predictions are sent in chunks of 64 KiB. */
const frameBytesMax = 16 * 1024 * 1024;
const prefixBytes = 4;

function toJson(this: Readonly<Record<string, unknown>>, key: string, value: unknown): unknown {
  // Reads the original value, because `value` has already been through a Buffer's toJSON.
  const bytes = this[key];
  if (isUint8Array(bytes)) return { $bytes: Buffer.from(bytes).toString('base64') };
  if (typeof value === 'number' && !Number.isFinite(value)) return { $number: String(value) };
  return value;
}

function fromJson(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if ('$bytes' in value) return new Uint8Array(Buffer.from(String(value.$bytes), 'base64'));
  return '$number' in value ? Number(value.$number) : value;
}

export function encodeFrame(message: unknown): Buffer {
  const body = Buffer.from(JSON.stringify(message, toJson));
  const frame = Buffer.allocUnsafe(prefixBytes + body.length);
  frame.writeUInt32LE(body.length);
  body.copy(frame, prefixBytes);
  return frame;
}

/** Takes bytes in chunks of any size, and returns whole messages. */
export class FrameReader {
  #chunks: Buffer[] = [];
  #bytes = 0;

  /** @throws ERR_INTERNAL for bytes that are not frames */
  push(chunk: Buffer): unknown[] {
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    const messages: unknown[] = [];
    for (;;) {
      const body = this.#take();
      if (body === undefined) return messages;
      messages.push(parse(body));
    }
  }

  #take(): Buffer | undefined {
    if (this.#bytes < prefixBytes) return undefined;
    const [first] = this.#chunks;
    const head = first && first.length >= prefixBytes ? first : this.#join();
    const end = prefixBytes + head.readUInt32LE();
    if (end > frameBytesMax) throw protocolError(`a frame of ${end} bytes`);
    if (this.#bytes < end) return undefined;
    const all = this.#join();
    this.#chunks = all.length > end ? [all.subarray(end)] : [];
    this.#bytes = all.length - end;
    return all.subarray(prefixBytes, end);
  }

  #join(): Buffer {
    const [first] = this.#chunks;
    const all = first && this.#chunks.length === 1 ? first : Buffer.concat(this.#chunks);
    this.#chunks = [all];
    return all;
  }
}

function parse(body: Buffer): unknown {
  try {
    return JSON.parse(body.toString(), fromJson);
  } catch {
    throw protocolError(`"${body.subarray(0, 40).toString()}"`);
  }
}

function protocolError(actual: string): SystemError {
  const rule = 'the connection to a host must carry frames of perpetuum';
  return new SystemError('ERR_INTERNAL', `${rule}, got ${actual}`);
}
