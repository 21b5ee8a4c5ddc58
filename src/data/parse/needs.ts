// What a pass over a table needs of each field: a byte of these bits, which assembly/parse/split.ts explains.
import * as bits from '../../engine/memory/bindings/parse/split.ts';

export const fieldNeed = {
  used: bits.USED,
  numbers: bits.NUMBERS,
  dates: bits.DATES,
  spelled: bits.SPELLED,
  words: bits.WORDS,
  verbatim: bits.VERBATIM,
  exact: bits.EXACT,
} as const;
