// Scans text for input that the parsers cannot read: invalid UTF-8, characters that are not in NFC, and bare carriage
// returns as line ends. ASCII is checked at cache speed, other text ten times as fast as it is parsed.

/** Bits of the result. */
@binding const NOT_UTF8: i32 = 1;
@binding const MAYBE_NOT_NFC: i32 = 2;
@binding const BARE_CR: i32 = 4;

/**
 * Lookup tables for byte pairs that may begin a character that is not in NFC. The first four are indexed by the high
 * and low nibble of the first byte, then of the second. Each kind of pair has a bit:
 *
 *   1   CC, CD           combining accents         2   D9 93–95          Arabic madda, hamza
 *   4   E0 A0–AF         Devanagari to Tamil       8   E0 B0–B7, BC–BF   Telugu to Sinhala, Tibetan
 *   16  E1 80, 85–87, …  Myanmar, Hangul, Greek   32   E2 84             Ohm, Kelvin, Ångström
 *   64  EF A4–AD         compatibility letters   128   ED A0–BF          surrogates
 *
 * The last two tables are a prefilter on the first byte alone. They include E3, which begins Japanese voiced marks.
 */
const TABLES: usize = memory.data<u8>([
  0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 252, 0,
  12, 16, 32, 0, 0, 0, 0, 0, 0, 2, 0, 0, 1, 129, 0, 64,
  0, 0, 0, 0, 0, 0, 0, 0, 49, 3, 213, 153, 0, 0, 0, 0,
  157, 141, 141, 143, 239, 223, 221, 221, 197, 197, 197, 197, 221, 221, 157, 157,
  0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 4, 0,
  4, 4, 4, 4, 0, 0, 0, 0, 0, 2, 0, 0, 1, 5, 0, 4,
], 16);

@inline
function lookUp(table: i32, nibbles: v128): v128 {
  return i8x16.swizzle(v128.load(TABLES + (table << 4)), nibbles);
}

@inline
function highNibble(x: v128): v128 {
  return v128.and(i16x8.shr_u(x, 4), i8x16.splat(15));
}

@inline
function lowNibble(x: v128): v128 {
  return v128.and(x, i8x16.splat(15));
}

/** UTF-8 check of the 16 bytes at p + 3: sets a lane's high bit for an unexpected or missing continuation byte. */
@inline
function findInvalidUtf8(p: usize): v128 {
  const second = i8x16.sub_sat_u(v128.load(p, 2), i8x16.splat(0x40));
  const third = i8x16.sub_sat_u(v128.load(p, 1), i8x16.splat(0x60));
  const fourth = i8x16.sub_sat_u(v128.load(p), i8x16.splat(0x70));
  const continues = i8x16.lt_s(v128.load(p, 3), i8x16.splat(-64));
  return v128.xor(continues, v128.or(second, v128.or(third, fourth)));
}

/** Nonzero if one of the 16 bytes at p may be the first byte of a pair in TABLES. */
@inline
function findNonNfcLead(p: usize): v128 {
  const x = v128.load(p);
  return v128.and(lookUp(4, highNibble(x)), lookUp(5, lowNibble(x)));
}

/** Nonzero if one of the 16 bytes at p forms a pair in TABLES with the next byte. */
@inline
function findNonNfcPair(p: usize): v128 {
  const x = v128.load(p), next = v128.load(p, 1);
  const pair = v128.and(
    v128.and(lookUp(0, highNibble(x)), lookUp(1, lowNibble(x))),
    v128.and(lookUp(2, highNibble(next)), lookUp(3, lowNibble(next))),
  );
  // E3 82 99 and E3 82 9A are voiced marks. The third byte is needed, since common kana also begin with E3 82.
  const voiced = v128.and(
    v128.and(i8x16.eq(x, v128.splat<u8>(0xe3)), i8x16.eq(next, v128.splat<u8>(0x82))),
    i8x16.eq(v128.or(v128.load(p, 2), i8x16.splat(3)), v128.splat<u8>(0x9b)),
  );
  return v128.or(pair, voiced);
}

/** Nonzero if one of the 16 bytes at p is a CR that is not followed by LF or another CR. */
@inline
function findBareCr(p: usize): v128 {
  const cr = i8x16.splat(13), next = v128.load(p, 1);
  const joined = v128.or(i8x16.eq(next, i8x16.splat(10)), i8x16.eq(next, cr));
  return v128.andnot(i8x16.eq(v128.load(p), cr), joined);
}

/**
 * Returns bits for the lines [p, end): 1 for invalid UTF-8; 2 for characters that may be surrogates or not in NFC; 4
 * for a bare carriage return. The byte before `end` must be a line feed. The 16 bytes before p must be text of the same
 * file, or 0.
 */
export function text_oddities(p: usize, end: usize): i32 {
  const cr = i8x16.splat(13);
  let invalid = i64x2.splat(0), nonNfc = invalid, ends = invalid;
  for (; p + 64 <= end; p += 64) {
    const a = v128.load(p), b = v128.load(p, 16), c = v128.load(p, 32), d = v128.load(p, 48);
    const returns = v128.or(
      v128.or(i8x16.eq(a, cr), i8x16.eq(b, cr)), v128.or(i8x16.eq(c, cr), i8x16.eq(d, cr)),
    );
    // A character can begin in the last 3 bytes of the previous step.
    const before = p - 3;
    const wide = v128.or(v128.or(v128.or(a, b), v128.or(c, d)), v128.load(before));
    if (i8x16.bitmask(v128.or(wide, returns)) == 0) continue;
    if (v128.any_true(returns)) {
      ends = v128.or(
        ends, v128.or(v128.or(findBareCr(p), findBareCr(p + 16)), v128.or(findBareCr(p + 32), findBareCr(p + 48))),
      );
    }
    if (i8x16.bitmask(wide) == 0) continue;
    invalid = v128.or(
      invalid,
      v128.or(
        v128.or(findInvalidUtf8(before), findInvalidUtf8(before + 16)),
        v128.or(findInvalidUtf8(before + 32), findInvalidUtf8(before + 48)),
      ),
    );
    const begins = v128.or(
      v128.or(findNonNfcLead(p), findNonNfcLead(p + 16)), v128.or(findNonNfcLead(p + 32), findNonNfcLead(p + 48)),
    );
    if (!v128.any_true(begins)) continue;
    nonNfc = v128.or(
      nonNfc, v128.or(v128.or(findNonNfcPair(p), findNonNfcPair(p + 16)), v128.or(findNonNfcPair(p + 32), findNonNfcPair(p + 48))),
    );
  }
  while (p < end) {
    p = min(p, end - 16);
    ends = v128.or(ends, findBareCr(p));
    invalid = v128.or(invalid, findInvalidUtf8(p - 3));
    nonNfc = v128.or(nonNfc, findNonNfcPair(p));
    p += 16;
  }
  return (i8x16.bitmask(invalid) != 0 ? NOT_UTF8 : 0) | (v128.any_true(nonNfc) ? MAYBE_NOT_NFC : 0) |
    (v128.any_true(ends) ? BARE_CR : 0);
}
