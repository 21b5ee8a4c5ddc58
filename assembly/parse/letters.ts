// Digits and letters in a text that ends at `end`.

@inline
export function peekByte(p: usize, end: usize): u32 {
  return p < end ? <u32>load<u8>(p) : 0;
}

export function countDigits(p: usize, end: usize): i32 {
  let n = 0;
  while (peekByte(p + n, end) - 48 <= 9) n++;
  return n;
}

export function countLetters(p: usize, end: usize): i32 {
  let n = 0;
  while ((peekByte(p + n, end) | 32) - 97 <= 25) n++;
  return n;
}
