// A bzip2 decoder, since Node has none. It inflates one block at a time, about as fast as the bzip2 command.
//
// The coding of a block, in this order: run lengths, Burrows-Wheeler transform, move-to-front, runs of 0 as numbers
// in base 2, Huffman codes.

const BLOCK = 0x314159;
const BLOCK_END = 0x265359;
const END = 0x177245;
const END_END = 0x385090;
/** Maximum code length in bits, and number of consecutive symbols that share a Huffman table. */
const MAX_CODE_BITS = 20;
const GROUP = 50;

const crcTable = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte << 24;
  for (let i = 0; i < 8; i++) crc = (crc << 1) ^ (crc < 0 ? 0x04c11db7 : 0);
  return crc;
});

const damaged = () => new RangeError('bzip2: the data is corrupt');

function createBitReader(nextChunk: () => Uint8Array | undefined) {
  let bytes: Uint8Array = new Uint8Array(0);
  let at = 0;
  let buffer = 0;
  let count = 0;
  const fill = (needed: number) => {
    while (count < needed) {
      if (at === bytes.length) {
        bytes = nextChunk() ?? new Uint8Array(0);
        at = 0;
        if (bytes.length === 0) throw damaged();
      }
      buffer = (buffer << 8) | bytes[at++]!;
      count += 8;
    }
  };
  return {
    /** At most 24 bits. */
    read(bits: number): number {
      fill(bits);
      count -= bits;
      return (buffer >>> count) & ((1 << bits) - 1);
    },
    /** Returns the next bits without consuming them; at most 24. */
    peek(bits: number): number {
      fill(bits);
      return (buffer >>> (count - bits)) & ((1 << bits) - 1);
    },
    skip: (bits: number) => void (count -= bits),
    /** Skips to the next byte boundary, where a new stream can start. */
    align: () => void (count -= count % 8),
    /** True if no input is left. */
    isAtEnd(): boolean {
      while (count === 0 && at === bytes.length) {
        const next = nextChunk();
        if (next === undefined) return true;
        bytes = next;
        at = 0;
      }
      return false;
    },
  };
}

type BitReader = ReturnType<typeof createBitReader>;

/** A canonical Huffman table, indexed by code length: the upper limit of the codes, and their offset into `symbols`. */
type HuffmanTable = {
  readonly limits: Int32Array;
  readonly bases: Int32Array;
  readonly symbols: number[];
};

function readHuffmanTable(bits: BitReader, symbols: number): HuffmanTable {
  let length = bits.read(5);
  const lengths = Array.from({ length: symbols }, () => {
    while (bits.read(1) === 1) length += bits.read(1) === 0 ? 1 : -1;
    if (length < 1 || length > MAX_CODE_BITS) throw damaged();
    return length;
  });
  const limits = new Int32Array(MAX_CODE_BITS + 2);
  const bases = new Int32Array(MAX_CODE_BITS + 2);
  const ordered: number[] = [];
  let code = 0;
  for (let size = 1; size <= MAX_CODE_BITS; size++) {
    bases[size] = code - ordered.length;
    lengths.forEach((length, symbol) => length === size && ordered.push(symbol));
    code = bases[size]! + ordered.length;
    limits[size] = code << (MAX_CODE_BITS - size);
    code <<= 1;
  }
  limits[MAX_CODE_BITS + 1] = 1 << 30;
  return { limits, bases, symbols: ordered };
}

/** The byte values that occur in the block, ascending. */
function readAlphabet(bits: BitReader): number[] {
  const groups = bits.read(16);
  const used: number[] = [];
  for (let group = 0; group < 16; group++) {
    if (((groups >> (15 - group)) & 1) === 0) continue;
    const members = bits.read(16);
    for (let i = 0; i < 16; i++) if ((members >> (15 - i)) & 1) used.push(group * 16 + i);
  }
  return used;
}

/** Moves the element at index `index` to the front, and returns it. */
function moveToFront(list: Uint8Array | number[], index: number): number {
  const value = list[index]!;
  for (let i = index; i > 0; i--) list[i] = list[i - 1]!;
  list[0] = value;
  return value;
}

/** Reads the index of the Huffman table for each group of symbols. */
function readSelectors(bits: BitReader, tables: number): Uint8Array {
  const order = Array.from({ length: tables }, (_, i) => i);
  return Uint8Array.from({ length: bits.read(15) }, () => {
    let index = 0;
    while (bits.read(1) === 1) if (++index >= tables) throw damaged();
    return moveToFront(order, index);
  });
}

/** Decodes a block into the low bytes of `sorted`, counts each byte value in `counts`, and returns the size. */
function readSorted(bits: BitReader, sorted: Uint32Array, counts: Int32Array): number {
  const mtfList = Uint8Array.from(readAlphabet(bits));
  const tables = bits.read(3);
  if (tables < 2 || tables > 6 || mtfList.length === 0) throw damaged();
  const selectors = readSelectors(bits, tables);
  const end = mtfList.length + 1;
  const codes = Array.from({ length: tables }, () => readHuffmanTable(bits, end + 1));
  let size = 0;
  let run = 0;
  let weight = 1;
  for (const selector of selectors) {
    const { limits, bases, symbols } = codes[selector]!;
    for (let i = 0; i < GROUP; i++) {
      const next = bits.peek(MAX_CODE_BITS);
      let length = 1;
      while (next >= limits[length]!) length += 1;
      if (length > MAX_CODE_BITS) throw damaged();
      bits.skip(length);
      const symbol = symbols[(next >> (MAX_CODE_BITS - length)) - bases[length]!]!;
      if (symbol < 2) {
        run += weight << symbol;
        weight <<= 1;
        if (run > sorted.length) throw damaged();
        continue;
      }
      if (run > 0) {
        const byte = mtfList[0]!;
        if (size + run > sorted.length) throw damaged();
        sorted.fill(byte, size, size + run);
        counts[byte]! += run;
        size += run;
        run = 0;
        weight = 1;
      }
      if (symbol === end) return size;
      if (size >= sorted.length) throw damaged();
      const byte = moveToFront(mtfList, symbol - 1);
      sorted[size++] = byte;
      counts[byte]! += 1;
    }
  }
  throw damaged();
}

/** Undoes the Burrows-Wheeler transform and the run-length coding of a block, into `out`. Returns the CRC. */
function writeBlock(sorted: Uint32Array, size: number, first: number, out: Output): number {
  let at = sorted[first]! >>> 8;
  let crc = -1;
  let repeated = 0;
  let before = -1;
  for (let left = size; left > 0; left--) {
    const entry = sorted[at]!;
    const byte = entry & 255;
    at = entry >>> 8;
    if (repeated === 4) {
      for (let i = 0; i < byte; i++) {
        out.byte(before);
        crc = (crc << 8) ^ crcTable[(crc >>> 24) ^ before]!;
      }
      repeated = 0;
      before = -1;
      continue;
    }
    repeated = byte === before ? repeated + 1 : 1;
    before = byte;
    out.byte(byte);
    crc = (crc << 8) ^ crcTable[(crc >>> 24) ^ byte]!;
  }
  return ~crc;
}

type Output = { byte(byte: number): void };

function createOutput(write: (chunk: Uint8Array) => void) {
  const chunk = new Uint8Array(1024 * 1024);
  let used = 0;
  const flush = () => {
    write(chunk.subarray(0, used));
    used = 0;
  };
  return {
    byte(byte: number) {
      chunk[used++] = byte;
      if (used === chunk.length) flush();
    },
    flush,
  };
}

const readCrc = (bits: BitReader) => (bits.read(16) << 16) | bits.read(16);

/** Returns the CRC of the block. */
function inflateBlock(bits: BitReader, sorted: Uint32Array, out: Output): number {
  const expectedCrc = readCrc(bits);
  // Randomized blocks are not supported; bzip2 has not written them since 1999.
  if (bits.read(1) === 1) throw damaged();
  const first = bits.read(24);
  const counts = new Int32Array(256);
  const size = readSorted(bits, sorted, counts);
  if (first >= size) throw damaged();
  let sum = 0;
  const starts = counts.map((count) => (sum += count) - count);
  for (let i = 0; i < size; i++) {
    const index = starts[sorted[i]! & 255]!++;
    sorted[index]! |= i << 8;
  }
  if (writeBlock(sorted, size, first, out) !== expectedCrc) throw damaged();
  return expectedCrc;
}

/** Inflates one or more concatenated streams, read from `nextChunk`. @throws RangeError for damaged or truncated data */
export function inflateBzip2(
  nextChunk: () => Uint8Array | undefined,
  write: (chunk: Uint8Array) => void,
): void {
  const bits = createBitReader(nextChunk);
  const out = createOutput(write);
  while (!bits.isAtEnd()) {
    if (bits.read(24) !== 0x425a68) throw damaged();
    const level = bits.read(8) - 48;
    if (level < 1 || level > 9) throw damaged();
    const sorted = new Uint32Array(level * 100_000);
    let crc = 0;
    for (;;) {
      const [begins, ends] = [bits.read(24), bits.read(24)];
      if (begins === END && ends === END_END) break;
      if (begins !== BLOCK || ends !== BLOCK_END) throw damaged();
      crc = ((crc << 1) | (crc >>> 31)) ^ inflateBlock(bits, sorted, out);
    }
    if (readCrc(bits) !== crc) throw damaged();
    bits.align();
  }
  out.flush();
}
