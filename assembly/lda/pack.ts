// Packs the word-topic table of a block (sample.ts) for another host. Most counts are small, most words have few
// topics, and rows have unused room. A code is a u16 if a topic has at most 15 bits, else a u32:
//
//   lengths   a code for each word: the number of its topics
//   entries   a code for each topic k of each word: min(n_kw − 1, cap) << bits | k, where cap is the largest number
//             that fits. After a code with cap comes n_kw as an i32
//
// Nothing packed is longer than its original. So a table can be packed in place, range by range, while later words are
// still being sampled.

// @ts-ignore: decorator
@inline
function pack<Code>(first: i32, last: i32, bits: i32, at: usize, rows: usize, lengths: usize, entries: usize): usize {
  const cap = <i32>(<u32>(<Code>-1) >>> bits);
  for (let w = <usize>first; w < <usize>last; w++) {
    const n = load<i32>(lengths + (w << 2));
    store<Code>(lengths + w * sizeof<Code>(), <Code>n);
    let entry = entries + (<usize>load<i32>(rows + (w << 2)) << 3);
    for (const end = entry + (<usize>n << 3); entry < end; entry += 8) {
      const topic = load<i32>(entry), count = load<i32>(entry, 4);
      store<Code>(at, <Code>((min(count - 1, cap) << bits) | topic));
      at += sizeof<Code>();
      if (count <= cap) continue;
      store<i32>(at, count);
      at += 4;
    }
  }
  return at;
}

/**
 * Packs words [first, last) in place. The entries of the words before them take `offset` bytes packed. Returns the
 * bytes of all packed entries so far.
 */
export function lda_pack(
  first: i32, last: i32, bits: i32, offset: usize, rows: usize, lengths: usize, entries: usize,
): usize {
  const at = entries + offset;
  if (bits < 16) return pack<u16>(first, last, bits, at, rows, lengths, entries) - entries;
  return pack<u32>(first, last, bits, at, rows, lengths, entries) - entries;
}

// @ts-ignore: decorator
@inline
function unpack<Code>(v: i32, bits: i32, packedLengths: usize, at: usize, rows: usize, lengths: usize, entries: usize): void {
  const cap = <i32>(<u32>(<Code>-1) >>> bits), mask = (1 << bits) - 1;
  for (let w: usize = 0; w < <usize>v; w++) {
    const n = <i32>load<Code>(packedLengths + w * sizeof<Code>());
    store<i32>(lengths + (w << 2), n);
    let entry = entries + (<usize>load<i32>(rows + (w << 2)) << 3);
    for (const end = entry + (<usize>n << 3); entry < end; entry += 8) {
      const code = <u32>load<Code>(at);
      let count = <i32>(code >>> bits) + 1;
      at += sizeof<Code>();
      if (count > cap) {
        count = load<i32>(at);
        at += 4;
      }
      store<i32>(entry, code & mask);
      store<i32>(entry, count, 4);
    }
  }
}

/** Unpacks v words into `lengths` and `entries`, whose `rows` are laid out already. */
export function lda_unpack(
  v: i32, bits: i32, packedLengths: usize, packedEntries: usize, rows: usize, lengths: usize, entries: usize,
): void {
  if (bits < 16) unpack<u16>(v, bits, packedLengths, packedEntries, rows, lengths, entries);
  else unpack<u32>(v, bits, packedLengths, packedEntries, rows, lengths, entries);
}
