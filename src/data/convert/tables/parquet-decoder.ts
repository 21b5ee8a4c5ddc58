// Calls the WebAssembly decoders of Parquet pages (assembly/pages), and allocates the arrays of one chunk of rows in
// their memory. A new typed array for each page would cost more than decoding it.
//
//   │ work area of the module │ arrays, up to limits.decodingBufferBytes │ copies of other arrays, during a call │
import { isErrorType } from '../../../base/built-ins.ts';
import { attempt } from '../../../base/attempt.ts';
import { limits } from '../../../base/limits.ts';
import { allocateNewArray, type AllocateArray } from '../../columns/buffers.ts';
import { instantiateDecoders, padArray, WORK_AREA_BYTES } from '../compression/decoder-module.ts';
import { decodeZstdBlocks } from '../compression/zstd.ts';
import { toBytes } from './parquet-values.ts';

const COPIES_AT = WORK_AREA_BYTES + limits.decodingBufferBytes;
const DAMAGED_PAGE = 'a page cannot be decoded';

export const countBits = (value: number) => 32 - Math.clz32(value);

/** The decoder of this thread while no reader has it. It is collected once loading has ended. */
let idle: WeakRef<PageDecoder> | undefined;

export class PageDecoder {
  readonly #module = instantiateDecoders();
  readonly #decoders = this.#module.decoders;
  readonly #buffer = this.#module.view(0, COPIES_AT).buffer;
  #used = WORK_AREA_BYTES;

  /** Borrows the thread's decoder. Its arrays are valid until `release`. */
  static borrow(): PageDecoder {
    const decoder = idle?.deref() ?? new PageDecoder();
    idle = undefined;
    return decoder;
  }

  release(): void {
    this.#used = WORK_AREA_BYTES;
    idle = new WeakRef(this);
  }

  /** Arrays that do not fit are allocated as usual. */
  readonly allocate: AllocateArray = (Type, length) => {
    const bytes = padArray(length * Type.BYTES_PER_ELEMENT);
    if (this.#used + bytes > COPIES_AT) return allocateNewArray(Type, length);
    const array = new Type(this.#buffer as ArrayBuffer, this.#used, length);
    this.#used += bytes;
    return array;
  };

  /** Calls a decoder with the addresses of the arrays in `args`. The last of them is its output. */
  #call(decode: (...args: number[]) => number, ...args: (ArrayBufferView | number)[]): number {
    const { view } = this.#module;
    const last = args.findLastIndex((arg) => typeof arg !== 'number');
    let end = COPIES_AT;
    const copies = new Map<ArrayBufferView, number>();
    const numbers = args.map((arg, i) => {
      if (typeof arg === 'number') return arg;
      if (arg.buffer === this.#buffer) return arg.byteOffset;
      if (copies.has(arg)) return copies.get(arg)!;
      const at = end;
      copies.set(arg, at);
      end += padArray(arg.byteLength);
      const copy = view(at, arg.byteLength);
      if (i < last) copy.set(toBytes(arg));
      return at;
    });
    try {
      const result = decode(...numbers);
      const output = args[last] as ArrayBufferView;
      if (output.buffer !== this.#buffer)
        toBytes(output).set(view(numbers[last]!, output.byteLength));
      return result;
    } catch (cause) {
      throw isErrorType(cause, WebAssembly.RuntimeError)
        ? new RangeError(DAMAGED_PAGE, { cause })
        : cause;
    }
  }

  /** Fills `page`, and returns it. @throws RangeError unless that is the size of the data */
  unpack(codec: 'SNAPPY' | 'ZSTD', packed: Uint8Array, page: Uint8Array): Uint8Array {
    const unpackZstd = (from: number, size: number, to: number) => {
      const load = (at: number, bytes: number) => this.#module.view(from + at, bytes);
      const output = { start: to, to, end: to + page.length };
      Array.from(decodeZstdBlocks(this.#decoders, { size, load }, output));
      if (output.to < output.end) throw new RangeError(DAMAGED_PAGE);
      return page.length;
    };
    const unpack = codec === 'SNAPPY' ? this.#decoders.unpackSnappy : unpackZstd;
    this.#call(unpack, packed, packed.length, page, page.length);
    return page;
  }

  /** Decodes runs of `width` bits. @throws RangeError unless they have `count` values, all below `limit` */
  decodeHybrid(
    bytes: Uint8Array,
    { width, count, limit }: Record<'width' | 'count' | 'limit', number>,
  ): Int32Array {
    if (width > 32) throw new RangeError(`codes have ${width} bits`);
    const values = this.allocate(Int32Array, count);
    const largest =
      width === 0
        ? (values.fill(0)[0] ?? 0)
        : this.#call(this.#decoders.decodeHybrid, bytes, bytes.length, values, count, width);
    if (count > 0 && largest >>> 0 >= limit) throw new RangeError('a code is out of range');
    return values;
  }

  decodeLevels(bytes: Uint8Array, count: number, levelMax: number): Int32Array {
    return this.decodeHybrid(bytes, { width: countBits(levelMax), count, limit: levelMax + 1 });
  }

  /** From `count` repetition levels: the entries that begin a row. */
  findRowStarts(bytes: Uint8Array, count: number, levelMax: number): Int32Array {
    const { view } = this.#module;
    view(COPIES_AT, bytes.length).set(bytes);
    const { buffer, byteOffset: at } = view(COPIES_AT + padArray(bytes.length), 4 * count);
    const decode = () =>
      this.#decoders.decodeHybrid(COPIES_AT, bytes.length, at, count, countBits(levelMax));
    if ((attempt(decode) ?? Infinity) > levelMax) throw new RangeError(DAMAGED_PAGE);
    return new Int32Array(buffer, at, this.#decoders.findZeros(at, count)).slice();
  }

  /** From definition levels: the number of values, and for each entry the index of its value, or −1 for a null. */
  locateValues(levels: Uint8Array, entries: number, levelMax: number) {
    const positions = this.decodeLevels(levels, entries, levelMax);
    const count = this.#call(this.#decoders.numberValues, positions, entries, levelMax, positions);
    return { count, positions: count === entries ? undefined : positions };
  }

  /** The values at `indices`; −1 gives NaN. Undefined if they are in other memory, and not worth copying. */
  gatherNumbers(from: Float64Array, indices: Int32Array): Float64Array | undefined {
    if (from.buffer !== this.#buffer && 2 * from.length > indices.length) return undefined;
    const values = this.allocate(Float64Array, indices.length);
    this.#call(this.#decoders.gatherNumbers, indices, indices.length, from, values);
    return values;
  }
}
