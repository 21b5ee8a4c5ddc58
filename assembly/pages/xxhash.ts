// XXH64 with seed 0, the content checksum of Zstandard: see doc/xxhash_spec.md of Cyan4973/xxHash.

const P1: u64 = 0x9e3779b185ebca87, P2: u64 = 0xc2b2ae3d27d4eb4f, P3: u64 = 0x165667b19e3779f9;
const P4: u64 = 0x85ebca77c2b2ae63, P5: u64 = 0x27d4eb2f165667c5;

/** In the work area: four accumulators, and the number of bytes so far (u64). */
const LANES: usize = 0x40000, LENGTH: usize = LANES + 32;

@inline
function mixLane(lane: u64, input: u64): u64 {
  return rotl<u64>(lane + input * P2, 31) * P1;
}

export function beginHash(): void {
  store<u64>(LANES, P1 + P2);
  store<u64>(LANES, P2, 8);
  store<u64>(LANES, 0, 16);
  store<u64>(LANES, 0 - P1, 24);
  store<u64>(LENGTH, 0);
}

/** Adds the bytes [at, end). The last 31 bytes of the earlier input must precede them. */
export function updateHash(at: usize, end: usize): void {
  const length = load<u64>(LENGTH);
  let a = load<u64>(LANES), b = load<u64>(LANES, 8), c = load<u64>(LANES, 16), d = load<u64>(LANES, 24);
  store<u64>(LENGTH, length + <u64>(end - at));
  for (at -= <usize>length & 31; at + 32 <= end; at += 32) {
    a = mixLane(a, load<u64>(at));
    b = mixLane(b, load<u64>(at, 8));
    c = mixLane(c, load<u64>(at, 16));
    d = mixLane(d, load<u64>(at, 24));
  }
  store<u64>(LANES, a);
  store<u64>(LANES, b, 8);
  store<u64>(LANES, c, 16);
  store<u64>(LANES, d, 24);
}

/** The low 32 bits of the hash. `end`: the end of the last input. */
export function finishHash(end: usize): u32 {
  const length = load<u64>(LENGTH);
  let hash = P5, at = end - (<usize>length & 31);
  if (length >= 32) {
    hash = rotl<u64>(load<u64>(LANES), 1) + rotl<u64>(load<u64>(LANES, 8), 7) + rotl<u64>(load<u64>(LANES, 16), 12) + rotl<u64>(load<u64>(LANES, 24), 18);
    for (let lane = LANES; lane < LENGTH; lane += 8) hash = (hash ^ mixLane(0, load<u64>(lane))) * P1 + P4;
  }
  hash += length;
  for (; at + 8 <= end; at += 8) hash = rotl<u64>(hash ^ mixLane(0, load<u64>(at)), 27) * P1 + P4;
  for (; at + 4 <= end; at += 4) hash = rotl<u64>(hash ^ <u64>load<u32>(at) * P1, 23) * P2 + P3;
  for (; at < end; at++) hash = rotl<u64>(hash ^ <u64>load<u8>(at) * P5, 11) * P1;
  hash = (hash ^ hash >> 33) * P2;
  hash = (hash ^ hash >> 29) * P3;
  return <u32>(hash ^ hash >> 32);
}
