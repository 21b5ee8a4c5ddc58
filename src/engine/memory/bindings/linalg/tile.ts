// The build writes this file from assembly/linalg/tile.ts.
export const WIDE_TILES_AT = 512;
