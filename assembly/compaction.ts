// The table for compacting vectors without a branch, in data.ts and trees/histograms.ts.

/** For each 4-bit lane mask, the swizzle that moves these lanes to the front. −1 is an empty lane. Never written. */
export const TO_FRONT: usize = memory.data<i32>([
  -1, -1, -1, -1,
  0x03020100, -1, -1, -1,
  0x07060504, -1, -1, -1,
  0x03020100, 0x07060504, -1, -1,
  0x0b0a0908, -1, -1, -1,
  0x03020100, 0x0b0a0908, -1, -1,
  0x07060504, 0x0b0a0908, -1, -1,
  0x03020100, 0x07060504, 0x0b0a0908, -1,
  0x0f0e0d0c, -1, -1, -1,
  0x03020100, 0x0f0e0d0c, -1, -1,
  0x07060504, 0x0f0e0d0c, -1, -1,
  0x03020100, 0x07060504, 0x0f0e0d0c, -1,
  0x0b0a0908, 0x0f0e0d0c, -1, -1,
  0x03020100, 0x0b0a0908, 0x0f0e0d0c, -1,
  0x07060504, 0x0b0a0908, 0x0f0e0d0c, -1,
  0x03020100, 0x07060504, 0x0b0a0908, 0x0f0e0d0c,
], 16);
