// The build writes this file from assembly/nets/winograd.ts.
export function countTiles(pixels: number): number {
  return Math.floor((pixels + 3) / 2 ** 2);
}
export function planeBytes(rows: number, columns: number): number {
  return (((((4 * Math.floor((rows + 3) / 4))) * columns) * 2 ** 2)) + 64;
}
export function winogradBytes(width: number, channels: number, units: number): number {
  const tiles = Math.max(32, countTiles(width));
  const planes = planeBytes(channels, units) + planeBytes(tiles, channels) + planeBytes(tiles, units);
  return 36 * planes + (6 * (4 * countTiles(width) + 2) * 4 * Math.max(channels, units));
}
