// Data augmentation: random shifts and flips of training images, new in each pass.
import type { ImageShape } from '../../engine/dataset/dataset.ts';
import { net_move } from '../../engine/memory/bindings/nets/augmentation.ts';
import type { Kernels } from '../../engine/memory/signatures.ts';
import { paddedRowBytes, type Net } from './network.ts';
import { activationAddress, type BatchPart } from './activations.ts';

export type Augmentation = {
  readonly image: ImageShape;
  /** Largest shift in pixels, in each direction. */
  readonly shift: number;
  /** True if half of the images are mirrored. */
  readonly flip: boolean;
};

/**
 * Shifts and flips a part's images at random. The result depends on the part's seed and on each image's index in the
 * batch. `work`: scratch for one image.
 */
export function augmentImages(
  kernels: Kernels,
  net: Net,
  part: BatchPart,
  { image, shift, flip }: Augmentation,
  work: number,
): void {
  const { width, height, channels } = image;
  net_move(kernels, {
    count: part.count,
    seed: part.seed,
    first: part.first,
    shift,
    flip: Number(flip),
    width,
    height,
    channels,
    rowBytes: paddedRowBytes(net.features),
    x: activationAddress(net, part, 'a', -1),
    work,
  });
}
