// Data augmentation: random shifts and flips of training images, new in each pass.
import type { ImageShape } from '../../engine/dataset/dataset.ts';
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
  { net_move }: Kernels,
  net: Net,
  part: BatchPart,
  { image, shift, flip }: Augmentation,
  work: number,
): void {
  const { width, height, channels } = image;
  const args = [part.seed, part.first, shift, Number(flip), width, height, channels] as const;
  net_move(
    part.count,
    ...args,
    paddedRowBytes(net.features),
    activationAddress(net, part, 'a', -1),
    work,
  );
}
