// The results of a parse kernel. They begin its `state`, whose rest is scratch.

@binding
@unmanaged
export class ParseState {
  /** A code of codes.ts, and the address of the offending byte. */
  code: i32;
  at: u32;
  lines: i32;
  rows: i32;
  entries: i32;
  /** The range of the indices, or of the users. */
  lowest: i32;
  highest: i32;
  /** Entries or rows that were left out. */
  dropped: i32;
  /** The number of the offending field. */
  field: i32;
  /** The range of the items. `table_encode` counts its incomplete rows in `lowestItem`. */
  lowestItem: i32;
  highestItem: i32;
  /** 1 if every value is an integer in 0..255. */
  bytesOnly: i32;
  sum: f64;
  minimum: f32;
  maximum: f32;
  /** The last number read. */
  number: f64;
  unknownWords: i32;
  /** Bytes that are not UTF-8. */
  invalidBytes: i32;
  /** Bits for texts that were not read literally. */
  notes: i32;
  spare: i32;
  /** The first line that was left out, and the reason. Its address and field are stored as for errors. */
  skippedLine: i32;
  skippedCode: i32;
  // Lines without a row, by reason. The caller clears these counts.
  blankLines: i32;
  commentLines: i32;
  unratedLines: i32;
}

@inline
export function stateAt(at: usize): ParseState {
  return changetype<ParseState>(at);
}
