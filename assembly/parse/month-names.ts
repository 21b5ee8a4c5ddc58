// Month names in English, German, French, Spanish, Italian, Portuguese, Dutch, Danish and Swedish, and weekday names in
// the first four. A text may have the whole name or its first three letters. Accents are ignored, so août is aout.
// src/data/cells/month-names.ts has the same names.

/** The code for any weekday. Months are 1 to 12. */
export const WEEKDAY: i32 = 13;

/**
 * Two u32 per name. The first holds the name's first three letters. The second holds the month in its low 4 bits, and
 * has bit (length + 1) set for each length that the name can have. Never written.
 */
const NAMES: usize = memory.data<u32>([
  0x6a616e, 0x1a1, 0x656e65, 0x041, 0x67656e, 0x101, 0x666562, 0x302,
  0x666576, 0x522, 0x6d6172, 0x063, 0x6d6161, 0x043, 0x6d727a, 0x013,
  0x6d7274, 0x013, 0x617072, 0x0c4, 0x617672, 0x044, 0x616272, 0x044,
  0x6d6179, 0x035, 0x6d616a, 0x015, 0x6d6169, 0x035, 0x6d6569, 0x015, 0x6d6167, 0x085,
  0x6a756e, 0x066, 0x6a7569, 0x026, 0x676975, 0x086, 0x6a756c, 0x067,
  0x6a7569, 0x107, 0x6c7567, 0x087, 0x617567, 0x388, 0x616f75, 0x028,
  0x61676f, 0x088, 0x736570, 0xc29, 0x736574, 0x629, 0x6f6374, 0x10a,
  0x6f6b74, 0x10a, 0x6f7474, 0x10a, 0x6f7574, 0x10a, 0x6e6f76, 0x60b,
  0x646563, 0x20c, 0x64657a, 0x20c, 0x646963, 0x60c, 0x6d6f6e, 0x08d,
  0x747565, 0x10d, 0x776564, 0x40d, 0x746875, 0x20d, 0x667269, 0x08d,
  0x736174, 0x20d, 0x73756e, 0x08d, 0x646965, 0x20d, 0x6d6974, 0x20d,
  0x646f6e, 0x80d, 0x667265, 0x10d, 0x73616d, 0x18d, 0x736f6e, 0x10d,
  0x6c756e, 0x04d, 0x6d6572, 0x20d, 0x6a6575, 0x04d, 0x76656e, 0x20d,
  0x64696d, 0x20d, 0x6d6172, 0x08d, 0x6d6965, 0x40d, 0x6a7565, 0x08d,
  0x766965, 0x10d, 0x736162, 0x08d, 0x646f6d, 0x10d,
]);
const NAME_COUNT: usize = 60;
/** The ambiguous prefixes "jui" (juin, juillet) and "mar" (March, mardi), as packed ASCII. */
const JUI: u32 = 0x6a7569, MAR: u32 = 0x6d6172;

/** Maps UTF-8 c3 80 … 9f, and likewise c3 a0 … bf, to the unaccented letter, or to 0. Never written. */
const UNACCENTED: usize = memory.data<u8>([
  97, 97, 97, 97, 97, 97, 0, 99, 101, 101, 101, 101, 105, 105, 105, 105,
  0, 110, 111, 111, 111, 111, 111, 0, 0, 117, 117, 117, 117, 121, 0, 0,
]);

/** The letter at p in lower case and without its accent, or 0 for a non-letter. Accented letters take two bytes. */
function readLetter(p: usize, end: usize): u32 {
  if (p >= end) return 0;
  const c: u32 = load<u8>(p);
  if ((c | 32) - 97 <= 25) return c | 32;
  const isAccented = c == 0xc3 && p + 1 < end && (load<u8>(p, 1) & 0xc0) == 0x80;
  return isAccented ? load<u8>(UNACCENTED + (load<u8>(p, 1) & 31)) : 0;
}

/** Returns the month of a word, or WEEKDAY, by its first letters and its length; 0 for other words. */
function lookUpName(letters: u32, fourth: u32, length: i32): i32 {
  if (length < 3 || length > 10) return 0;
  // juil. is July, while juin is June; mardi is a weekday, while march is a month.
  if (letters == JUI && length == 4 && fourth == 108) return 7;
  if (letters == MAR && length == 5 && fourth == 100) return WEEKDAY;
  for (let i: usize = 0; i < NAME_COUNT; i++) {
    const name = NAMES + (i << 3), info = load<i32>(name, 4);
    if (load<u32>(name) != letters) continue;
    if (length == 3 || (info & (1 << (length + 1))) != 0) return info & 15;
  }
  return 0;
}

/** Returns (byte length of the word at p) << 4 | (its month, WEEKDAY or 0). Returns 0 if there is no word. */
export function readDateWord(p: usize, end: usize): i32 {
  let at = p, length = 0;
  let letters: u32 = 0, fourth: u32 = 0;
  for (;;) {
    const letter = readLetter(at, end);
    if (letter == 0) break;
    if (length < 3) letters = (letters << 8) | letter;
    else if (length == 3) fourth = letter;
    at += load<u8>(at) == 0xc3 ? 2 : 1;
    length++;
  }
  return (<i32>(at - p) << 4) | lookUpName(letters, fourth, length);
}
