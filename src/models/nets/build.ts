// Builds a network from its description: each layer takes the output of the previous one, except in residual blocks,
// whose shortcut skips layers.
//
//   residual     ┌── conv 1 × 1, where sizes differ ──┐
//             ───┴── conv ── φ ── conv ───────────────+── φ ──▶
import { SystemError } from '../../base/errors.ts';
import type { ImageShape } from '../../engine/dataset/dataset.ts';
import type { Item } from './description.ts';
import { padded, type Layer, type Net } from './network.ts';
import { around, inside, type Window } from './windows.ts';

type Shape = {
  readonly features: number;
  /** Image shape of the input. If absent, the columns are the channels of a single pixel. */
  readonly image?: ImageShape;
  readonly items: readonly Item[];
  readonly outputs: number;
};

type How = Pick<Layer, 'activation' | 'normed' | 'keep'>;

/** Input of the next layer: the index of the layer that produces it, and its shape. */
type Here = Pick<Window, 'image' | 'pixelBytes'> & { readonly from: number };

const linear: How = { activation: 'none', normed: false, keep: 1 };

/** The layers so far. */
type Growing = { readonly layers: Layer[]; readonly usual: How };

type Own = How & Pick<Layer, 'units' | 'plus' | 'block'>;

function put({ layers }: Growing, layer: Layer, { width, height }: Omit<ImageShape, 'channels'>) {
  layers.push(layer);
  const image = { width, height, channels: layer.units };
  return { from: layers.length - 1, image, pixelBytes: layer.rowBytes };
}

/** Adds a convolution or pooling layer. */
function look(
  growing: Growing,
  { kind, from }: { readonly kind: 'conv' | 'max' | 'mean'; readonly from: number },
  window: Window,
  how: Own,
): Here {
  const { across, down, width, height, image } = window;
  const inputs = kind === 'conv' ? across * down * image.channels : 0;
  const sizes = { inputs, pixels: width * height, rowBytes: padded(how.units) };
  return put(growing, { kind, from, ...sizes, ...how, window }, window);
}

function dense(growing: Growing, here: Here, how: Own): Here {
  const { width, height, channels } = here.image;
  const { from } = here;
  // Pixels are padded to 16 bytes. A dense layer cannot skip that padding, so use a convolution over the whole image.
  if (from >= 0 && width * height > 1 && channels % 4 > 0) {
    const whole = inside(here, { across: width, down: height, stride: 1 });
    return look(growing, { kind: 'conv', from }, whole, how);
  }
  const sizes = { inputs: width * height * channels, pixels: 1, rowBytes: padded(how.units) };
  return put(growing, { kind: 'dense', from, ...sizes, ...how }, { width: 1, height: 1 });
}

function residual(growing: Growing, here: Here, stride: number, given: Own): Here {
  const conv = (from: Here, size: number, by: number, how: Own) => {
    const window = around(from, { across: size, down: size, stride: by });
    return look(growing, { kind: 'conv', from: from.from }, window, how);
  };
  const isSame = here.from >= 0 && stride === 1 && given.units === here.image.channels;
  const beside = isSame
    ? here
    : conv(here, 1, stride, { ...given, activation: 'none', block: 'shortcut' });
  const first = conv(here, 3, stride, { ...given, block: 'conv1' });
  return conv(first, 3, 1, { ...given, plus: beside.from, block: 'conv2' });
}

function add(growing: Growing, here: Here, item: Item): Here {
  const { layers, usual } = growing;
  const { from, image } = here;
  const how = { ...usual, activation: item.activation ?? usual.activation };
  switch (item.kind) {
    case 'dense':
      return dense(growing, here, { ...how, units: item.units });
    case 'conv': {
      const window = (item.inside ? inside : around)(here, item);
      return look(growing, { kind: 'conv', from }, window, { ...how, keep: 1, units: item.units });
    }
    case 'residual':
      return residual(growing, here, item.stride, { ...how, keep: 1, units: item.units });
    case 'max':
    case 'mean': {
      const whole = { across: image.width, down: image.height, stride: 1 };
      const window = inside(here, item.across > 0 ? item : whole);
      return look(growing, { kind: item.kind, from }, window, { ...linear, units: image.channels });
    }
    case 'own': {
      if (from < 0) {
        throw new SystemError('ERR_CONFIG', '--layers: own needs a layer before it');
      }
      const { name, rows, units = image.channels } = item;
      const own = { own: { name, inputs: image.channels, rows }, inputs: 0, units };
      const sizes = { pixels: image.width * image.height, rowBytes: padded(units) };
      const { activation = 'none' } = item;
      return put(growing, { ...linear, activation, kind: 'own', from, ...own, ...sizes }, image);
    }
    case 'dropout': {
      const last = layers.pop();
      if (last === undefined) {
        throw new SystemError('ERR_CONFIG', '--layers: dropout needs a layer before it');
      }
      layers.push({ ...last, keep: 1 - item.share });
      return here;
    }
  }
}

export function netOf(
  { features, image, items, outputs }: Shape,
  { sparse, ...usual }: How & Pick<Net, 'sparse'>,
): Net {
  const growing: Growing = { layers: [], usual };
  const columns = image ?? { width: 1, height: 1, channels: features };
  const first = { from: -1, image: columns, pixelBytes: 4 * columns.channels };
  const last = items.reduce<Here>((here, item) => add(growing, here, item), first);
  dense(growing, last, { ...linear, units: outputs });
  return { layers: growing.layers, features, sparse };
}
