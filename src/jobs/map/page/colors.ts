// The colours of a map's points, as 0xRRGGBB. They are of medium lightness, for light and dark paper alike.
import type { Coloring } from './types.ts';

/** Later categories repeat these. */
const palette = [
  0x2f7ed8, 0xf08a24, 0x2ea043, 0xdc3c46, 0x9460d0, 0x17b5c4, 0xe767b4, 0xb5b021, 0x9a6640,
  0x17806d, 0x86b4f5, 0xf5b971, 0x86d06e, 0xf58f86, 0xc4a3ee, 0x4a4fc4, 0xb02878, 0x6d8219,
  0xe8c61c, 0x5fd6b0,
];

export const paletteSize = palette.length;
export const scaleStops = [0x5b3fb5, 0x2f74c8, 0x1fa79b, 0x84c341, 0xf0bb1e];
/** Noise, and missing values. */
export const noColor = 0x9aa0a6;

export const getCategoryColor = (code: number) =>
  code < 0 ? noColor : palette[code % paletteSize]!;

export const toCssColor = (color: number) => `#${color.toString(16).padStart(6, '0')}`;

/** `weight`: the share of `over`, from 0 to 256. Red and blue are mixed in one product. */
export function mixColors(under: number, over: number, weight: number): number {
  const rest = 256 - weight;
  const outer = ((under & 0xff00ff) * rest + (over & 0xff00ff) * weight) >>> 8;
  const green = ((under & 0xff00) * rest + (over & 0xff00) * weight) >>> 8;
  return (outer & 0xff00ff) | (green & 0xff00);
}

function getScaleColor(fraction: number): number {
  const position = Math.min(1, Math.max(0, fraction)) * (scaleStops.length - 1);
  const stop = Math.min(scaleStops.length - 2, Math.floor(position));
  return mixColors(scaleStops[stop]!, scaleStops[stop + 1]!, Math.round(256 * (position - stop)));
}

export function listRowColors(coloring: Coloring): Int32Array {
  if (coloring.kind === 'categories') return new Int32Array(coloring.codes).map(getCategoryColor);
  const { values, from, to } = coloring;
  return new Int32Array(
    values.map((value) =>
      value === null ? noColor : getScaleColor(to > from ? (value - from) / (to - from) : 0.5),
    ),
  );
}
