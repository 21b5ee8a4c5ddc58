// Chooses the convolutions that are trained by Winograd's algorithm (assembly/nets/winograd.ts). Its rounding errors are
// larger than those of direct convolution, so predictions do not use it.
import type { Layer, Net } from './network.ts';
import { winogradBytes } from '../../engine/memory/bindings/nets/winograd.ts';

/** The kernel of the weight gradient takes a multiple of this many channels. */
export const winogradChannels = 4;
/** With fewer channels or filters, or a shorter side, the transforms cost about as much as they save. */
const [minChannels, minSide] = [16, 6];
/** Limit on channels × filters: each thread has its own transformed weights, 144 bytes for each pair. */
const maxPairs = 128 * 128;

function suitsWinograd({ kind, window, units }: Layer): boolean {
  if (kind !== 'conv') return false;
  const { across, down, stride, left, width, height, image } = window!;
  if (across !== 3 || down !== 3 || stride !== 1 || left !== 1) return false;
  const isWide = [image.channels, units].every((count) => count >= minChannels && count % 8 === 0);
  return isWide && image.channels * units <= maxPairs && Math.min(width, height) >= minSide;
}

export const withWinograd = (net: Net): Net => ({
  ...net,
  layers: net.layers.map((layer) =>
    suitsWinograd(layer) ? { ...layer, kind: 'winograd' } : layer,
  ),
});

export function winogradWorkBytes({ window, units }: Layer): number {
  const { width, channels } = window!.image;
  return winogradBytes(width, channels, units);
}
