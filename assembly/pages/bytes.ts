// Checks and copies that the decoders share. Copies may write 16 bytes beyond their end.

/** Traps, in every build, if the input is damaged. */
@inline
export function check(isValid: bool): void {
  if (!isValid) unreachable();
}

@inline
export function copyLiterals(to: usize, from: usize, length: usize): void {
  v128.store(to, v128.load(from));
  for (let i: usize = 16; i < length; i += 16) v128.store(to + i, v128.load(from + i));
}

/** Repeats the output from `distance` bytes back. */
@inline
export function copyMatch(to: usize, distance: usize, length: usize): void {
  const from = to - distance;
  if (distance >= 8) {
    store<u64>(to, load<u64>(from));
    for (let i: usize = 8; i < length; i += 8) store<u64>(to + i, load<u64>(from + i));
  } else for (let i: usize = 0; i < length; i++) store<u8>(to + i, load<u8>(from + i));
}

/** A little-endian integer of 0 to 4 bytes. */
@inline
export function loadBytes(at: usize, count: usize): u32 {
  return load<u32>(at) & <u32>((<u64>1 << (count << 3)) - 1);
}

/** Up to 31 bits, from bit number `bit` after `at` on. */
@inline
export function loadBits(at: usize, bit: i32, count: i32): i32 {
  return <i32>(load<u64>(at + (bit >> 3)) >> (bit & 7)) & (1 << count) - 1;
}
