// Packs the word-topic table of a block in place, before the block goes to another host. Most counts are 1, most words
// have few topics, and rows have unused room. Packed numbers are below 2^31, and can be read from the end:
//
//   number   one u16 if below 2^15; else two: the upper bits, then the lower 15 bits with bit 15 set
//   rows     capacity of each word's row     lengths   number of topics of each word
//   entries  for each topic k: the number 2k if n_kw = 1; else two numbers, n_kw and 2k + 1
//
// No packed number is longer than the original. So packing, from the start, and unpacking, from the end, never
// overwrite cells that are still to be read.

// @ts-ignore: decorator
@inline
function writeNumber(at: usize, value: i32): usize {
  if (value < 0x8000) {
    store<u16>(at, value);
    return at + 2;
  }
  store<u16>(at, value >> 15);
  store<u16>(at, value | 0x8000, 2);
  return at + 4;
}

/** The number that ends at `end`. */
// @ts-ignore: decorator
@inline
function readNumberBefore(end: usize): i32 {
  const low = <i32>load<u16>(end - 2);
  return low < 0x8000 ? low : (<i32>load<u16>(end - 4) << 15) | (low & 0x7fff);
}

/** Start address of the number that ends at `end`. */
// @ts-ignore: decorator
@inline
function numberStart(end: usize): usize {
  return end - 2 - (<usize>(load<u16>(end - 2) >> 15) << 1);
}

/** Packs the table of v words (sample.ts). `sizes`, i32 × 3, gets the bytes of packed rows, lengths and entries. */
export function lda_pack(v: i32, rows: usize, lengths: usize, entries: usize, sizes: usize): void {
  let capacityCursor = rows, length = lengths, entry = entries, first = load<i32>(rows);
  for (let w: usize = 0; w < <usize>v << 2; w += 4) {
    const next = load<i32>(rows + w, 4), n = load<i32>(lengths + w);
    const end = entries + (<usize>(first + n) << 3);
    for (let at = entries + (<usize>first << 3); at < end; at += 8) {
      const topic = load<i32>(at), count = load<i32>(at, 4);
      if (count != 1) entry = writeNumber(entry, count);
      entry = writeNumber(entry, (topic << 1) | i32(count != 1));
    }
    capacityCursor = writeNumber(capacityCursor, next - first);
    length = writeNumber(length, n);
    first = next;
  }
  store<i32>(sizes, <i32>(capacityCursor - rows));
  store<i32>(sizes, <i32>(length - lengths), 4);
  store<i32>(sizes, <i32>(entry - entries), 8);
}

/** Undoes lda_pack. `all`: total entries of all rows. `sizes`: as written by lda_pack. */
export function lda_unpack(
  v: i32, all: i32, rows: usize, lengths: usize, entries: usize, sizes: usize,
): void {
  let capacityCursor = rows + <usize>load<i32>(sizes), length = lengths + <usize>load<i32>(sizes, 4);
  let entry = entries + <usize>load<i32>(sizes, 8), first = all;
  store<i32>(rows + (<usize>v << 2), all);
  for (let w = <usize>v << 2; w > 0; w -= 4) {
    const n = readNumberBefore(length), capacity = readNumberBefore(capacityCursor);
    length = numberStart(length);
    capacityCursor = numberStart(capacityCursor);
    first -= capacity;
    store<i32>(rows + w - 4, first);
    store<i32>(lengths + w - 4, n);
    const begin = entries + (<usize>first << 3);
    for (let at = begin + (<usize>n << 3); at > begin; ) {
      at -= 8;
      const code = readNumberBefore(entry);
      entry = numberStart(entry);
      let count = 1;
      if (code & 1) {
        count = readNumberBefore(entry);
        entry = numberStart(entry);
      }
      store<i32>(at, code >> 1);
      store<i32>(at, count, 4);
    }
  }
}
