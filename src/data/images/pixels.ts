// A decoded image, as every decoder returns it.

/** RGBA, four values per pixel, each from 0 to the maximum of the array's element type. */
export type Pixels = {
  readonly width: number;
  readonly height: number;
  readonly data: Uint8Array | Uint16Array;
};
