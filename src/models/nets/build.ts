// Builds a network from its description: each layer takes the output of the previous one, except in residual blocks,
// whose shortcut skips layers.
//
//   residual     ┌── conv 1 × 1, where sizes differ ──┐
//             ───┴── conv ── φ ── conv ───────────────+── φ ──▶
import { SystemError } from '../../base/errors.ts';
import type { ImageShape } from '../../engine/dataset/dataset.ts';
import type { LayerDescription } from './description.ts';
import { paddedRowBytes, type Layer, type Net } from './network.ts';
import { samePaddedWindow, validWindow, type Window } from './windows.ts';

type NetSpec = {
  readonly features: number;
  /** Image shape of the input. If absent, the columns are the channels of a single pixel. */
  readonly image?: ImageShape;
  readonly items: readonly LayerDescription[];
  readonly outputs: number;
};

type LayerSettings = Pick<Layer, 'activation' | 'normed' | 'keep'>;

/** Input of the next layer: the index of the layer that produces it, and its shape. */
type LayerInput = Pick<Window, 'image' | 'pixelBytes'> & { readonly from: number };

const linear: LayerSettings = { activation: 'none', normed: false, keep: 1 };

type NetBuilder = { readonly layers: Layer[]; readonly usual: LayerSettings };

type LayerSpec = LayerSettings & Pick<Layer, 'units' | 'plus' | 'block'>;

function pushLayer(
  { layers }: NetBuilder,
  layer: Layer,
  { width, height }: Omit<ImageShape, 'channels'>,
) {
  layers.push(layer);
  const image = { width, height, channels: layer.units };
  return { from: layers.length - 1, image, pixelBytes: layer.rowBytes };
}

function addWindowLayer(
  builder: NetBuilder,
  { kind, from }: { readonly kind: 'conv' | 'max' | 'mean'; readonly from: number },
  window: Window,
  settings: LayerSpec,
): LayerInput {
  const { across, down, width, height, image } = window;
  const inputs = kind === 'conv' ? across * down * image.channels : 0;
  const sizes = { inputs, pixels: width * height, rowBytes: paddedRowBytes(settings.units) };
  return pushLayer(builder, { kind, from, ...sizes, ...settings, window }, window);
}

function addDenseLayer(builder: NetBuilder, input: LayerInput, settings: LayerSpec): LayerInput {
  const { width, height, channels } = input.image;
  const { from } = input;
  // Pixels are padded to 16 bytes. A dense layer cannot skip that padding, so use a convolution over the whole image.
  if (from >= 0 && width * height > 1 && channels % 4 > 0) {
    const fullWindow = validWindow(input, { across: width, down: height, stride: 1 });
    return addWindowLayer(builder, { kind: 'conv', from }, fullWindow, settings);
  }
  const sizes = {
    inputs: width * height * channels,
    pixels: 1,
    rowBytes: paddedRowBytes(settings.units),
  };
  return pushLayer(
    builder,
    { kind: 'dense', from, ...sizes, ...settings },
    { width: 1, height: 1 },
  );
}

function addResidualBlock(
  builder: NetBuilder,
  input: LayerInput,
  stride: number,
  settings: LayerSpec,
): LayerInput {
  const addConv = (from: LayerInput, size: number, convStride: number, settings: LayerSpec) => {
    const window = samePaddedWindow(from, { across: size, down: size, stride: convStride });
    return addWindowLayer(builder, { kind: 'conv', from: from.from }, window, settings);
  };
  const isIdentity = input.from >= 0 && stride === 1 && settings.units === input.image.channels;
  const shortcut = isIdentity
    ? input
    : addConv(input, 1, stride, { ...settings, activation: 'none', block: 'shortcut' });
  const first = addConv(input, 3, stride, { ...settings, block: 'conv1' });
  return addConv(first, 3, 1, { ...settings, plus: shortcut.from, block: 'conv2' });
}

function addLayer(builder: NetBuilder, input: LayerInput, item: LayerDescription): LayerInput {
  const { layers, usual } = builder;
  const { from, image } = input;
  const settings = { ...usual, activation: item.activation ?? usual.activation };
  switch (item.kind) {
    case 'dense':
      return addDenseLayer(builder, input, { ...settings, units: item.units });
    case 'conv': {
      const window = (item.validPadding ? validWindow : samePaddedWindow)(input, item);
      return addWindowLayer(builder, { kind: 'conv', from }, window, {
        ...settings,
        keep: 1,
        units: item.units,
      });
    }
    case 'residual':
      return addResidualBlock(builder, input, item.stride, {
        ...settings,
        keep: 1,
        units: item.units,
      });
    case 'max':
    case 'mean': {
      const fullWindow = { across: image.width, down: image.height, stride: 1 };
      const window = validWindow(input, item.across > 0 ? item : fullWindow);
      return addWindowLayer(builder, { kind: item.kind, from }, window, {
        ...linear,
        units: image.channels,
      });
    }
    case 'own': {
      if (from < 0) {
        throw new SystemError('ERR_CONFIG', 'layers: own needs a layer before it');
      }
      const { name, rows, units = image.channels } = item;
      const customFields = { own: { name, inputs: image.channels, rows }, inputs: 0, units };
      const sizes = { pixels: image.width * image.height, rowBytes: paddedRowBytes(units) };
      const { activation = 'none' } = item;
      return pushLayer(
        builder,
        { ...linear, activation, kind: 'own', from, ...customFields, ...sizes },
        image,
      );
    }
    case 'dropout': {
      const last = layers.pop();
      if (last === undefined) {
        throw new SystemError('ERR_CONFIG', 'layers: dropout needs a layer before it');
      }
      layers.push({ ...last, keep: 1 - item.share });
      return input;
    }
  }
}

export function buildNet(
  { features, image, items, outputs }: NetSpec,
  { sparse, ...usual }: LayerSettings & Pick<Net, 'sparse'>,
): Net {
  const builder: NetBuilder = { layers: [], usual };
  const columns = image ?? { width: 1, height: 1, channels: features };
  const first = { from: -1, image: columns, pixelBytes: 4 * columns.channels };
  const last = items.reduce<LayerInput>((input, item) => addLayer(builder, input, item), first);
  addDenseLayer(builder, last, { ...linear, units: outputs });
  return { layers: builder.layers, features, sparse };
}
