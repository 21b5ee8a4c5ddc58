// The build writes this file from assembly/nets/windows.ts.
export const WindowShape = {
  bytes: 68,
  fields: {
    channels: { type: 'u32', offset: 0 },
    pixelBytes: { type: 'u32', offset: 4 },
    sampleBytes: { type: 'u32', offset: 8 },
    width: { type: 'u32', offset: 12 },
    height: { type: 'u32', offset: 16 },
    across: { type: 'u32', offset: 20 },
    down: { type: 'u32', offset: 24 },
    stride: { type: 'u32', offset: 28 },
    left: { type: 'u32', offset: 32 },
    top: { type: 'u32', offset: 36 },
    outWidth: { type: 'u32', offset: 40 },
    outHeight: { type: 'u32', offset: 44 },
    imagesPerCopy: { type: 'u32', offset: 48 },
    offsets: { type: 'u32', offset: 52 },
    products: { type: 'u32', offset: 56 },
    panels: { type: 'u32', offset: 60 },
    images: { type: 'u32', offset: 64 },
  },
} as const;
export const OFFSETS_BYTES = 2064;
export function windowProductsBytes(weights: number): number {
  return (64 * 4 * ((8 * Math.floor((weights + 7) / 8))));
}
