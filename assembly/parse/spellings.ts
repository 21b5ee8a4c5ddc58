// Other spellings of a value in a cell, as in src/data/cells/categories.ts.
import { countDigits } from './letters';

/** See src/data/cells/lists.ts. */
const TAG_SEPARATOR: u8 = 11;

/** The end of the integer in a text such as 7.0 or -7.00; `end` for any other text. */
function trimZeroFraction(at: usize, end: usize): usize {
  if (at == end) return end;
  const first = at + (load<u8>(at) == 45 ? 1 : 0), point = first + countDigits(first, end);
  if (point == first || end - point < 2 || load<u8>(point) != 46) return end;
  for (let p = point + 1; p < end; p++) if (load<u8>(p) != 48) return end;
  return point;
}

/** Rewrites the text [at, end) in place for a second lookup, and returns its end. Spaces replace the separators of tags. */
export function normalizeSpelling(at: usize, end: usize): usize {
  for (let p = at; p < end; p++) if (load<u8>(p) == TAG_SEPARATOR) store<u8>(p, 32);
  return trimZeroFraction(at, end);
}

/** 1 for true, True and TRUE; 0 for false, False and FALSE; NaN for any other text. */
export function parseBoolean(at: usize, end: usize): f64 {
  if (end - at == 4) {
    const word = load<u32>(at);
    return word == 0x65757274 || word == 0x65757254 || word == 0x45555254 ? 1 : NaN;
  }
  if (end - at != 5) return NaN;
  const first = load<u8>(at), rest = load<u32>(at, 1);
  return (rest == 0x65736c61 && (first | 32) == 102) || (rest == 0x45534c41 && first == 70) ? 0 : NaN;
}
