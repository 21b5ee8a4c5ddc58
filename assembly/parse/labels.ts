// Hash table of the distinct label texts of one block. Rows store only label indices, so TypeScript decodes each text
// once.
//
//   table    0 i32 count    SLOTS … i32 slots: entry + 1, open addressing
//            LABEL_ENTRIES … the entries
//
// Entries point into the input text. The slots must be 0 at the start of a block.

import { trimCellStart, trimCellEnd, hashText, isSameText } from './cells';
import { LONG_LABEL, MANY_LABELS, fail } from './codes';

const SLOTS: usize = 64;
const SLOT_MASK: u32 = 8191;
@binding const LABEL_ENTRIES: usize = SLOTS + 4 * (SLOT_MASK + 1);
@binding const MAX_LABELS: usize = (SLOT_MASK + 1) / 2;
@binding const LABEL_TABLE_BYTES: usize = LABEL_ENTRIES + MAX_LABELS * offsetof<Label>();

/** A distinct label: its text in the input, and the line of its first use. */
@binding
@unmanaged
class Label {
  text: u32;
  bytes: i32;
  line: i32;
  hash: u32;
}

@inline
function labelAt(at: usize): Label {
  return changetype<Label>(at);
}

/** Writes the index of the label [at, end) to `out`. Returns false if it is too long or the table is full. */
export function storeLabel(
  state: usize, table: usize, labelsMax: i32, labelBytesMax: i32, at: usize, end: usize, line: i32,
  field: i32, out: usize,
): bool {
  if (at < end) {
    end = trimCellEnd(at, end);
    at = trimCellStart(at, end);
  }
  const bytes = <i32>(end - at);
  let code = LONG_LABEL;
  if (bytes <= labelBytesMax) {
    const id = internLabel(table, labelsMax, at, bytes, line);
    store<i32>(out, id);
    if (id >= 0) return true;
    code = MANY_LABELS;
  }
  fail(state, code, at, line, field);
  return false;
}

/**
 * Returns the number of the label [at, at + bytes), which is added if it is new; −1 if there would be more than
 * `labelsMax` ≤ 4096 labels.
 */
function internLabel(table: usize, labelsMax: i32, at: usize, bytes: i32, line: i32): i32 {
  const hash = <u32>hashText(at, at + bytes, 0);
  let slot = hash & SLOT_MASK;
  for (;;) {
    const entry = load<i32>(table + SLOTS + (<usize>slot << 2));
    if (entry == 0) break;
    const record = table + LABEL_ENTRIES + <usize>(entry - 1) * offsetof<Label>();
    if (labelAt(record).hash == hash && labelAt(record).bytes == bytes) {
      if (isSameText(labelAt(record).text, at, bytes)) return entry - 1;
    }
    slot = (slot + 1) & SLOT_MASK;
  }
  const count = load<i32>(table);
  if (count >= labelsMax) return -1;
  const record = table + LABEL_ENTRIES + <usize>count * offsetof<Label>();
  labelAt(record).text = <u32>at;
  labelAt(record).bytes = bytes;
  labelAt(record).line = line;
  labelAt(record).hash = hash;
  store<i32>(table + SLOTS + (<usize>slot << 2), count + 1);
  store<i32>(table, count + 1);
  return count;
}
