// Data augmentation: random shifts and flips of training images, new in each pass.
import type { ImageShape } from '../../engine/dataset/dataset.ts';
import type { Kernels } from '../../engine/memory/signatures.ts';
import { padded, type Net } from './network.ts';
import { placeIn, type Part } from './rooms.ts';

export type Motion = {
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
export function moveImages(
  { net_move }: Kernels,
  net: Net,
  part: Part,
  { image, shift, flip }: Motion,
  work: number,
): void {
  const { width, height, channels } = image;
  const how = [part.seed, part.first, shift, Number(flip), width, height, channels] as const;
  net_move(part.count, ...how, padded(net.features), placeIn(net, part, 'a', -1), work);
}
