// Reads and writes the encodings of a WebAssembly module: LEB128 numbers, and length-prefixed vectors.

export class Reader {
  readonly bytes: Uint8Array;
  at: number;

  constructor(bytes: Uint8Array, at = 0) {
    this.bytes = bytes;
    this.at = at;
  }

  /** @throws RangeError past the end, so that a damaged number cannot cause an endless loop */
  byte(): number {
    const value = this.bytes[this.at++];
    if (value === undefined) throw new RangeError('unexpected end of the module');
    return value;
  }

  unsigned(): number {
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const next = this.byte();
      value += (next & 127) * factor;
      if (next < 128) return value;
    }
  }

  signed(): bigint {
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const next = this.byte();
      value |= BigInt(next & 127) << shift;
      if (next < 128) return BigInt.asIntN(Number(shift) + 7, value);
    }
  }

  take(count: number): Uint8Array {
    this.at += count;
    return this.bytes.subarray(this.at - count, this.at);
  }

  name(): string {
    return new TextDecoder().decode(this.take(this.unsigned()));
  }

  list<T>(next: () => T): T[] {
    return Array.from({ length: this.unsigned() }, next);
  }
}

export function encodeUnsigned(value: number): number[] {
  const bytes: number[] = [];
  for (; value > 127; value = Math.floor(value / 128)) bytes.push((value % 128) + 128);
  return [...bytes, value];
}

export function encodeSigned(value: number | bigint): number[] {
  const bytes: number[] = [];
  for (let rest = BigInt(value); ; rest >>= 7n) {
    const low = Number(rest & 127n);
    if (rest >= -64n && rest < 64n) return [...bytes, low];
    bytes.push(low + 128);
  }
}

/** A vector: the number of its items, then each. */
export const encodeVector = (items: readonly (readonly number[])[]): number[] => [
  ...encodeUnsigned(items.length),
  ...items.flat(),
];

/** Prefixes bytes with their length. */
export const prefixLength = (bytes: readonly number[]): number[] => [
  ...encodeUnsigned(bytes.length),
  ...bytes,
];

export const encodeName = (name: string): number[] => prefixLength([...Buffer.from(name)]);

export const encodeSection = (id: number, items: readonly (readonly number[])[]): number[] => [
  id,
  ...prefixLength(encodeVector(items)),
];

/** The first bytes of every module. */
export const moduleHeader = [0, 97, 115, 109, 1, 0, 0, 0] as const;
