// Decompresses raw Snappy blocks: see format_description.txt of google/snappy.
import { check, copyLiterals, copyMatch, loadBytes } from './bytes';

/** For each tag: u8 length, u8 bytes of input, u16 high bits and u32 mask of the distance. */
const TAGS: usize = 0x8000;

function describeTags(): void {
  for (let tag: usize = 0; tag < 256; tag++) {
    const kind = tag & 3, length = kind == 1 ? (tag >> 2 & 7) + 4 : (tag >> 2) + 1, at = TAGS + (tag << 3);
    store<u8>(at, length);
    store<u8>(at, kind == 0 ? length + 1 : kind == 3 ? 5 : kind + 1, 1);
    store<u16>(at, kind == 1 ? tag >> 5 << 8 : 0, 2);
    store<i32>(at, kind == 3 ? -1 : (1 << <i32>(kind << 3)) - 1, 4);
  }
}

/** Fills exactly `size` bytes at `start`. */
export function unpackSnappy(from: usize, bytes: usize, start: usize, size: usize): void {
  const end = from + bytes, toEnd = start + size;
  let to = start;
  if (load<u8>(TAGS) == 0) describeTags();
  // The block begins with its size, as a variable-length integer.
  while (load<i8>(from++) < 0) check(from < end);
  while (from < end) {
    const tag: usize = load<u8>(from), entry = tag << 3, isLiteral = usize((tag & 3) == 0);
    const distance = load<usize>(from, 1) & load<usize>(entry, TAGS + 4) | load<u16>(entry, TAGS + 2);
    let length: usize = load<u8>(entry, TAGS), next = from + load<u8>(entry, TAGS + 1);
    check(distance <= to - start && to < toEnd);
    // Pages of numbers alternate unpredictably between short literals and matches, so one path takes both.
    if (length <= 16 && (distance | -isLiteral) >= length) v128.store(to, v128.load(select<usize>(from + 1, to - distance, isLiteral)));
    else if (isLiteral) {
      const extra = length > 60 ? length - 60 : 0;
      if (extra > 0) length = loadBytes(from + 1, extra) + 1;
      check(length <= toEnd - to && length <= end - from);
      copyLiterals(to, from + 1 + extra, length);
      next = from + 1 + extra + length;
    } else {
      check(distance > 0 && length <= toEnd - to);
      copyMatch(to, distance, length);
    }
    from = next;
    to += length;
  }
  check(from == end && to == toEnd);
}
