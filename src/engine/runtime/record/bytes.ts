// Writes and reads the numbers of a recording as varints: one byte for a number below 128.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { limits } from '../../../base/limits.ts';

export function recordingFullError(what: string): SystemError {
  const rule = `a record has room for ${limits.recordBytes} ${what} of a host`;
  return new SystemError(
    'ERR_LIMIT',
    msg`${rule}: record a run with fewer clocks, as with a smaller --max-iter`,
  );
}

export function divergedError(where: string, what: string): SystemError {
  const remedy = 'the data, the program or the recording has changed since the run was recorded';
  return new SystemError('ERR_PROGRAM', `the replay diverged at ${where}: ${what}\n${remedy}`);
}

export class ByteWriter {
  #bytes = new Uint8Array(4096);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** Removes everything after the first `length` bytes. */
  truncate(length: number): void {
    this.#length = length;
  }

  /** @throws ERR_LIMIT when the recording is full. */
  write(value: number): void {
    let rest = value;
    for (; rest >= 128; rest = Math.floor(rest / 128)) this.#byte((rest % 128) | 128);
    this.#byte(rest);
  }

  bytes(): Uint8Array {
    return this.#bytes.slice(0, this.#length);
  }

  #byte(value: number): void {
    if (this.#length >= limits.recordBytes) throw recordingFullError('bytes of decisions');
    if (this.#length === this.#bytes.length) {
      const longer = new Uint8Array(2 * this.#length);
      longer.set(this.#bytes);
      this.#bytes = longer;
    }
    this.#bytes[this.#length++] = value;
  }
}

export class ByteReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Byte offset of the next number. */
  get offset(): number {
    return this.#at;
  }

  /** The next number; undefined at the end. */
  read(): number | undefined {
    let value = 0;
    let unit = 1;
    for (let at = this.#at; at < this.#bytes.length; at++) {
      const byte = this.#bytes[at] ?? 0;
      value += (byte & 127) * unit;
      unit *= 128;
      if (byte >= 128) continue;
      this.#at = at + 1;
      return value;
    }
    return undefined;
  }

  /** The next number, without consuming it. */
  peek(): number | undefined {
    const at = this.#at;
    const value = this.read();
    this.#at = at;
    return value;
  }
}
