// Windows of convolution and pooling layers: the input pixels that each output pixel sees.
//
//   ┌─────────┐      stride      a window of 3 × 3 that moves by 1; beyond the border it sees zeros (`samePaddedWindow`),
//   │ ▢▢▢▢▢   │  ▢▢▢ ────▶ ▢▢▢   or it stays inside (`validWindow`), and the output has fewer pixels
import type { ImageShape } from '../../engine/dataset/dataset.ts';
import { align } from '../../engine/memory/address.ts';
import { GEMM_WORK_BYTES, panelBytes, DEPTH } from '../../engine/memory/bindings/linalg/gemm.ts';
import {
  OFFSETS_BYTES,
  windowProductsBytes,
  WindowShape,
} from '../../engine/memory/bindings/nets/windows.ts';

export type Window = {
  /** The input image, and the bytes from one pixel to the next. */
  readonly image: ImageShape;
  readonly pixelBytes: number;
  readonly across: number;
  readonly down: number;
  readonly stride: number;
  /** Zero padding on the left and at the top, in pixels. */
  readonly left: number;
  readonly top: number;
  /** Size of the output in pixels. */
  readonly width: number;
  readonly height: number;
};

type Sizes = Pick<Window, 'across' | 'down' | 'stride'>;
type Input = Pick<Window, 'image' | 'pixelBytes'>;

/** "Same" padding: a window centred on each pixel, or on every `stride`-th pixel. */
export function samePaddedWindow(
  { image, pixelBytes }: Input,
  { stride, ...sizes }: Sizes,
): Window {
  // Larger windows would only see more zeros.
  const across = Math.min(sizes.across, 2 * image.width - 1);
  const down = Math.min(sizes.down, 2 * image.height - 1);
  return {
    image,
    pixelBytes,
    across,
    down,
    stride,
    left: (across - 1) >> 1,
    top: (down - 1) >> 1,
    width: Math.ceil(image.width / stride),
    height: Math.ceil(image.height / stride),
  };
}

/** "Valid" padding: windows stay inside the image. A window larger than the image shrinks to fit. */
export function validWindow({ image, pixelBytes }: Input, sizes: Sizes): Window {
  const [across, down] = [Math.min(sizes.across, image.width), Math.min(sizes.down, image.height)];
  const { stride } = sizes;
  return {
    image,
    pixelBytes,
    across,
    down,
    stride,
    left: 0,
    top: 0,
    width: Math.floor((image.width - across) / stride) + 1,
    height: Math.floor((image.height - down) / stride) + 1,
  };
}

/** Number of images that are copied together: enough pixels for a product. */
const imagesPerCopy = ({ width, height }: Window) =>
  Math.max(1, Math.round(DEPTH / width / height));

/** Offsets in the work memory of a layer's kernels. */
function computeWorkLayout(window: Window, units: number) {
  const { image, across, down, stride, width, height } = window;
  const weights = across * down * image.channels;
  const row = ((width - 1) * stride + across) * image.channels * 4;
  const images = imagesPerCopy(window) * ((height - 1) * stride + down) * row;
  const offsets = GEMM_WORK_BYTES;
  const products = offsets + OFFSETS_BYTES;
  const panels = products + windowProductsBytes(weights);
  const copies = panels + panelBytes(DEPTH, units);
  return { offsets, products, panels, images: copies, bytes: copies + images + 16 };
}

export const windowWorkBytes = (window: Window, units: number): number =>
  computeWorkLayout(window, units).bytes;

/** The kernels' argument `window`. */
export function windowRecord(window: Window, units: number): Int32Array {
  const { image, pixelBytes } = window;
  const values: Record<keyof typeof WindowShape.fields, number> = {
    ...window,
    ...computeWorkLayout(window, units),
    ...image,
    sampleBytes: align(image.width * image.height * pixelBytes, 16),
    outWidth: window.width,
    outHeight: window.height,
    imagesPerCopy: imagesPerCopy(window),
  };
  const record = new Int32Array(WindowShape.bytes / 4);
  for (const [name, { offset }] of Object.entries(WindowShape.fields))
    record[offset / 4] = values[name as keyof typeof values];
  return record;
}
