// The entropy coders of Zstandard (RFC 8878, section 4): finite state entropy (FSE) and Huffman codes. Their streams
// are read backwards; a position in one is its number of unread bits.
//
//   FSE table       i32 accuracy log, or −1 without a table; for each state: u8 symbol, u8 bits to read, u16 next base
//   Huffman table   for each 11 bits: u8 length of the code, u8 symbol
import { check, loadBits } from './bytes';

export const FSE_TABLE_BYTES: usize = 4 + 512 * 4;
const COUNTS: usize = 0x9000, NEXT_STATES: usize = 0x9200, WEIGHTS: usize = 0x9400, WEIGHT_TABLE: usize = 0x9600;
const HUFFMAN_TABLE: usize = 0xa000, CODE_BITS: i32 = 11;

@inline
function log2(x: i32): i32 {
  return 31 - clz(x);
}

/** The bits of the stream [at, end), without the marker at its end. */
export function countStreamBits(at: usize, end: usize): i32 {
  check(at < end && load<u8>(end - 1) != 0);
  return (<i32>(end - 1 - at) << 3) + log2(load<u8>(end - 1));
}

/** `counts`: an i16 per symbol, its number of states; −1 gives it one at the end of the table. */
export function buildFseTable(counts: usize, symbols: i32, log: i32, table: usize): void {
  const size = 1 << log, step = (size >> 1) + (size >> 3) + 3;
  let spread = size;
  store<i32>(table, log);
  for (let symbol = 0; symbol < symbols; symbol++) {
    const count: i32 = load<i16>(counts + (symbol << 1));
    store<i16>(NEXT_STATES + (symbol << 1), abs(count));
    if (count < 0) store<u8>(table + (--spread << 2), symbol, 4);
  }
  for (let symbol = 0, state = 0; symbol < symbols; symbol++) {
    for (let count: i32 = load<i16>(counts + (symbol << 1)); count > 0; count--) {
      store<u8>(table + (state << 2), symbol, 4);
      do state = state + step & size - 1;
      while (state >= spread);
    }
  }
  for (let at = table + 4; at <= table + (size << 2); at += 4) {
    const cell = NEXT_STATES + (<usize>load<u8>(at) << 1), next: i32 = load<i16>(cell), bits = log - log2(next);
    store<i16>(cell, next + 1);
    store<u8>(at, bits, 1);
    store<u16>(at, (next << bits) - size, 2);
  }
}

/** Builds the FSE table that is described at `at`. Returns the end of the description. */
export function readFseTable(at: usize, symbolsMax: i32, logMax: i32, table: usize): usize {
  const log = loadBits(at, 0, 4) + 5;
  check(log <= logMax);
  memory.fill(COUNTS, 0, 512);
  let bit = 4, symbol = 0;
  for (let remaining = 1 << log; remaining > 0; ) {
    check(symbol < symbolsMax);
    // The smallest values take one bit less.
    const bits = log2(remaining + 1), shortValues = (2 << bits) - 2 - remaining;
    let value = loadBits(at, bit, bits);
    bit += bits;
    if (value >= shortValues && loadBits(at, bit++, 1) != 0) value += (1 << bits) - shortValues;
    store<i16>(COUNTS + (symbol++ << 1), value - 1);
    remaining -= abs(value - 1);
    for (let zeros = 3; value == 1 && zeros == 3 && symbol < symbolsMax; bit += 2) {
      zeros = loadBits(at, bit, 2);
      symbol += zeros;
    }
  }
  buildFseTable(COUNTS, symbol, log, table);
  return at + ((bit + 7) >> 3);
}

/** The address of a state's entry. */
@inline
export function locateState(table: usize, state: i32): usize {
  return table + 4 + (state << 2);
}

/** The entry that follows `entry`, whose bits begin at `bit`. */
@inline
export function followState(table: usize, entry: usize, stream: usize, bit: i32): usize {
  return locateState(table, <i32>load<u16>(entry, 2) + loadBits(stream, bit, load<u8>(entry, 1)));
}

/** Decodes the weights of a Huffman code, for which two FSE states take turns. Returns their number. */
function decodeWeights(at: usize, end: usize): i32 {
  at = readFseTable(at, 256, 6, WEIGHT_TABLE);
  const log = load<i32>(WEIGHT_TABLE);
  let bit = countStreamBits(at, end) - 2 * log, count = 0;
  let entry = locateState(WEIGHT_TABLE, loadBits(at, bit + log, log)), other = locateState(WEIGHT_TABLE, loadBits(at, bit, log));
  while (bit >= 0) {
    check(count < 254);
    store<u8>(WEIGHTS + count++, load<u8>(entry));
    bit -= load<u8>(entry, 1);
    const next = followState(WEIGHT_TABLE, entry, at, bit);
    entry = other;
    other = next;
  }
  store<u8>(WEIGHTS + count, load<u8>(entry));
  return count + 1;
}

/** The weight of one more symbol completes the code. */
function buildHuffmanTable(count: i32): void {
  let total = 0, to = HUFFMAN_TABLE;
  for (let symbol = 0; symbol < count; symbol++) {
    const weight: i32 = load<u8>(WEIGHTS + symbol);
    check(weight <= CODE_BITS);
    total += 1 << weight >> 1;
  }
  const longest = log2(total) + 1, rest = (1 << longest) - total;
  check(total > 0 && longest <= CODE_BITS && popcnt(rest) == 1);
  store<u8>(WEIGHTS + count, log2(rest) + 1);
  for (let bits = longest; bits > 0; bits--) {
    for (let symbol = 0; symbol <= count; symbol++) {
      if (<i32>load<u8>(WEIGHTS + symbol) != longest + 1 - bits) continue;
      for (const end = to + (2 << CODE_BITS - bits); to < end; to += 2) store<u16>(to, symbol << 8 | bits);
    }
  }
}

/** Builds the Huffman table that is described at `at`. Returns the end of the description. */
export function readHuffmanTable(at: usize): usize {
  const header: i32 = load<u8>(at++), isDirect = header >= 128, count = isDirect ? header - 127 : decodeWeights(at, at + header);
  for (let i = 0; isDirect && i < count; i++) store<u8>(WEIGHTS + i, loadBits(at, (i ^ 1) << 2, 4));
  buildHuffmanTable(count);
  return at + (isDirect ? (count + 1) >> 1 : header);
}

export function forgetHuffmanTable(): void {
  store<u8>(HUFFMAN_TABLE, 0);
}

/** Decodes the symbol at the top of a window of bits, and shifts it out. */
@inline
function takeSymbol(window: u64, to: usize): u64 {
  const entry: u32 = load<u16>(<usize>(window >> 64 - CODE_BITS) << 1, HUFFMAN_TABLE);
  store<u8>(to, entry >> 8);
  return window << entry;
}

/** The next 56 bits or more. The lowest bit is set, so the trailing zeros count the bits that were shifted out. */
@inline
function openWindow(stream: usize, bit: i32): u64 {
  return load<u64>(stream + ((bit - 57) >> 3)) << (-bit & 7) | 1;
}

/** Decodes five symbols, and returns the new position. */
@inline
function takeFive(stream: usize, bit: i32, to: usize): i32 {
  const window = takeSymbol(takeSymbol(openWindow(stream, bit), to), to + 1);
  return bit - <i32>ctz(takeSymbol(takeSymbol(takeSymbol(window, to + 2), to + 3), to + 4));
}

/** Fills [to, end) from a Huffman stream, which must then be at its first byte, `first`. */
export function finishStream(stream: usize, bit: i32, first: usize, to: usize, end: usize): void {
  for (; to < end; to++) bit -= <i32>ctz(takeSymbol(openWindow(stream, bit), to));
  check(load<u8>(HUFFMAN_TABLE) != 0 && bit == <i32>(first - stream) << 3);
}

/** Decodes `count` symbols from four streams, which begin with the sizes of three. */
export function decodeFourStreams(at: usize, end: usize, to: usize, count: usize): void {
  const second = at + 6 + load<u16>(at), third = second + load<u16>(at, 2), fourth = third + load<u16>(at, 4), part = (count + 3) >> 2;
  check(fourth < end && part * 3 <= count);
  let a = countStreamBits(at, second), b = countStreamBits(at, third), c = countStreamBits(at, fourth), d = countStreamBits(at, end);
  let next = to;
  for (const last = to + count - 3 * part - 5; next <= last; next += 5) {
    a = takeFive(at, a, next);
    b = takeFive(at, b, next + part);
    c = takeFive(at, c, next + 2 * part);
    d = takeFive(at, d, next + 3 * part);
  }
  finishStream(at, a, at + 6, next, to + part);
  finishStream(at, b, second, next + part, to + 2 * part);
  finishStream(at, c, third, next + 2 * part, to + 3 * part);
  finishStream(at, d, fourth, next + 3 * part, to + count);
}
