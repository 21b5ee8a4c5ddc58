// Calls the WebAssembly decoders of Parquet pages (assembly/pages), and allocates the arrays of one chunk of rows in
// their memory. A new typed array for each page would cost more than decoding it.
//
//   │ work area of the module │ arrays, up to limits.decodingBufferBytes │ copies of other arrays, during a call │
import { limits } from '../../../base/limits.ts';
import { allocateNewArray, type AllocateArray } from '../../columns/buffers.ts';
import { pagesModule } from './parquet-packages.ts';

type Decoders = Record<
  'decodeHybrid' | 'gatherNumbers' | 'numberValues' | 'unpackSnappy' | 'unpackZstd',
  (...args: number[]) => number
>;

const PAGE_BYTES = 2 ** 16;
const ARRAYS_AT = 2 ** 20;
const COPIES_AT = ARRAYS_AT + limits.decodingBufferBytes;

/** Decoders may write 32 bytes beyond an array. */
const pad = (bytes: number) => Math.ceil(bytes / 16) * 16 + 32;

const toBytes = ({ buffer, byteOffset, byteLength }: ArrayBufferView) =>
  new Uint8Array(buffer, byteOffset, byteLength);

/** The decoder of this thread while no reader has it. It is collected once loading has ended. */
let idle: WeakRef<PageDecoder> | undefined;
let compiled: WebAssembly.Module | undefined;

export class PageDecoder {
  // Unlike other memory, shared memory keeps its arrays valid when it grows.
  readonly #memory = new WebAssembly.Memory({
    initial: COPIES_AT / PAGE_BYTES,
    maximum: 2 ** 16,
    shared: true,
  }) as WebAssembly.Memory & { grow(pages: number): number };
  readonly #buffer: ArrayBufferLike = this.#memory.buffer;
  readonly #decoders = new WebAssembly.Instance(
    (compiled ??= new WebAssembly.Module(pagesModule)),
    {
      env: { memory: this.#memory },
    },
  ).exports as Decoders;
  #used = ARRAYS_AT;

  /** Borrows the thread's decoder. Its arrays are valid until `release`. */
  static borrow(): PageDecoder {
    const decoder = idle?.deref() ?? new PageDecoder();
    idle = undefined;
    return decoder;
  }

  release(): void {
    this.#used = ARRAYS_AT;
    idle = new WeakRef(this);
  }

  /** Arrays that do not fit are allocated as usual. */
  readonly allocate: AllocateArray = (Type, length) => {
    const bytes = pad(length * Type.BYTES_PER_ELEMENT);
    if (this.#used + bytes > COPIES_AT) return allocateNewArray(Type, length);
    const array = new Type(this.#buffer as ArrayBuffer, this.#used, length);
    this.#used += bytes;
    return array;
  };

  /** Calls a decoder with the addresses of the arrays in `args`. The last of them is its output. */
  #call(name: keyof Decoders, ...args: (ArrayBufferView | number)[]): number {
    const memory = this.#memory;
    const last = args.findLastIndex((arg) => typeof arg !== 'number');
    let end = COPIES_AT;
    const numbers = args.map((arg, i) => {
      if (typeof arg === 'number') return arg;
      if (arg.buffer === this.#buffer) return arg.byteOffset;
      const at = end;
      end += pad(arg.byteLength);
      const lacking = end - memory.buffer.byteLength;
      if (lacking > 0) memory.grow(Math.ceil(lacking / PAGE_BYTES));
      if (i < last) new Uint8Array(memory.buffer, at).set(toBytes(arg));
      return at;
    });
    try {
      const result = this.#decoders[name](...numbers);
      const output = args[last] as ArrayBufferView;
      if (output.buffer !== this.#buffer)
        toBytes(output).set(new Uint8Array(memory.buffer, numbers[last], output.byteLength));
      return result;
    } catch (cause) {
      throw new RangeError('a page cannot be decoded', { cause });
    }
  }

  /** Fills `page`, and returns it. @throws RangeError unless that is the size of the data */
  unpack(codec: 'SNAPPY' | 'ZSTD', packed: Uint8Array, page: Uint8Array): Uint8Array {
    const name = codec === 'SNAPPY' ? 'unpackSnappy' : 'unpackZstd';
    this.#call(name, packed, packed.length, page, page.length);
    return page;
  }

  /** Decodes runs of `width` bits. @throws RangeError unless they have `count` values, all below `limit` */
  decodeHybrid(
    bytes: Uint8Array,
    { width, count, limit }: Record<'width' | 'count' | 'limit', number>,
  ): Int32Array {
    if (width > 24) throw new RangeError(`codes have ${width} bits`);
    const values = this.allocate(Int32Array, count);
    const largest =
      width === 0
        ? (values.fill(0)[0] ?? -1)
        : this.#call('decodeHybrid', bytes, bytes.length, values, count, width);
    if (largest >= limit) throw new RangeError('a code is out of range');
    return values;
  }

  /** From definition levels: the number of values, and for each row the index of its value, or −1 for a null. */
  locateValues(levels: Uint8Array, rows: number) {
    const places = this.decodeHybrid(levels, { width: 1, count: rows, limit: 2 });
    const count = this.#call('numberValues', places, rows, places);
    return { count, places: count === rows ? undefined : places };
  }

  /** The values at `indices`; −1 gives NaN. Undefined if they are in other memory, and not worth copying. */
  gatherNumbers(from: Float64Array, indices: Int32Array): Float64Array | undefined {
    if (from.buffer !== this.#buffer && from.length > indices.length) return undefined;
    const values = this.allocate(Float64Array, indices.length);
    this.#call('gatherNumbers', indices, indices.length, from, values);
    return values;
  }
}
