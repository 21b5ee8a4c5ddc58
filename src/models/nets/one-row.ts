// Evaluates a network for one row in the caller's thread; src/models/nets/pass.ts does the same for many rows.
import { lastItem } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import type { Tensors } from '../store/tensors.ts';
import type { Activation, Layer } from './network.ts';
import { codeLayer, netFromFacts, listTensorNumbers, type NetFacts } from './stored.ts';

const gelu = (x: number) => x / (1 + Math.exp(-1.5957691216057308 * (x + 0.044715 * x ** 3)));

const activationFunctions: Readonly<Record<Activation, (x: number) => number>> = {
  none: (x) => x,
  relu: (x) => Math.max(x, 0),
  tanh: Math.tanh,
  sigmoid: (x) => 1 / (1 + Math.exp(-x)),
  gelu,
};

/** Layout: height × width × channels. */
type Values = ArrayLike<number>;
type LayerWeights = { readonly weights: Float32Array; readonly bias: Float32Array };

/** Calls `visit` for each position in a pixel's window that is inside the image. `at` indexes its first channel. */
function forEachWindowPixel(
  { window }: Layer,
  pixel: number,
  visit: (position: number, at: number) => void,
): void {
  const { image, across, down, stride, left, top, width } = window!;
  const [column, row] = [pixel % width, Math.floor(pixel / width)];
  for (let y = 0; y < down; y++) {
    const imageY = row * stride + y - top;
    for (let x = 0; imageY >= 0 && imageY < image.height && x < across; x++) {
      const imageX = column * stride + x - left;
      if (imageX < 0 || imageX >= image.width) continue;
      visit(y * across + x, (imageY * image.width + imageX) * image.channels);
    }
  }
}

/** Adds products of inputs and weights to the sums, from a given row of the weights on. */
function createAccumulator(
  sums: Float64Array,
  to: number,
  units: number,
  { weights }: LayerWeights,
) {
  return (x: Values, at: number, count: number, row: number) => {
    for (let j = 0; j < count; j++) {
      const value = x[at + j]!;
      const rowStart = (row + j) * units;
      for (let k = 0; value !== 0 && k < units; k++)
        sums[to + k]! += value * weights[rowStart + k]!;
    }
  };
}

function computeSums(layer: Layer, x: Values, parameters: LayerWeights): Float64Array {
  const { kind, units, inputs, pixels, window } = layer;
  const sums = new Float64Array(pixels * units);
  for (let pixel = 0; pixel < pixels; pixel++) {
    const to = pixel * units;
    if (inputs > 0) {
      sums.set(parameters.bias, to);
      const add = createAccumulator(sums, to, units, parameters);
      const channels = window?.image.channels ?? 0;
      if (window === undefined) add(x, 0, inputs, 0);
      else
        forEachWindowPixel(layer, pixel, (position, at) =>
          add(x, at, channels, position * channels),
        );
      continue;
    }
    for (let k = 0; k < units; k++) {
      const values: number[] = [];
      forEachWindowPixel(layer, pixel, (_, at) => values.push(x[at + k]!));
      const sum = values.reduce((total, value) => total + value, 0);
      sums[to + k] = kind === 'max' ? Math.max(...values) : sum / values.length;
    }
  }
  return sums;
}

/**
 * Returns a function for the outputs of a row: a number; the scores of the classes, whose softmax is their
 * probability; or a code. @throws ERR_CONFIG for layers with a user's kernels
 */
export function createNetPredictor(
  facts: NetFacts & { readonly scale: number },
  { floats }: Tensors,
): (row: ArrayLike<number>) => number[] {
  const { task, mean, deviation, scale, outputs } = facts;
  const [means, scales] = [floats('means', facts.features), floats('scales')];
  const net = netFromFacts(facts);
  if (net.layers.some(({ own }) => own !== undefined)) {
    const rule = 'custom layers only run in batches: use predict';
    throw new SystemError('ERR_CONFIG', rule);
  }
  const code = task === 'autoencoder' ? codeLayer(facts) : -1;
  const parameters = listTensorNumbers(net).map((number) => {
    return { weights: floats(`weights${number}`), bias: floats(`bias${number}`) };
  });
  return (row) => {
    const columns = Float64Array.from(means, (m, j) => scales[j]! * (row[j]! * scale - m));
    const layerOutputs: Float64Array[] = [];
    for (const [l, layer] of net.layers.entries()) {
      const sums = computeSums(layer, layerOutputs[layer.from] ?? columns, parameters[l]!);
      const shortcut = layer.plus === undefined ? undefined : layerOutputs[layer.plus]!;
      layerOutputs.push(
        sums.map((z, i) => activationFunctions[layer.activation](z + (shortcut?.[i] ?? 0))),
      );
      if (l === code) return [...layerOutputs[l]!];
    }
    const result = [...lastItem(layerOutputs)];
    if (task === 'regression') return [mean + deviation * result[0]!];
    return outputs === 1 ? [0, ...result] : result;
  };
}
