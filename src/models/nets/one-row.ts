// Evaluates a network for one row in the caller's thread; src/models/nets/pass.ts does the same for many rows.
import { maxBy } from '../../base/lists.ts';
import { lastItem } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { createSparseSummer, type EncodedRow } from '../core/predict/sparse-row.ts';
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
type Values = Float64Array;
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

/** Adds the products of the inputs and their rows of weights to the sums. Four rows at a time save loads and stores of the sums. */
function addProducts(x: Values, weights: Float32Array, sums: Float64Array): void {
  const units = sums.length;
  const nonzero: number[] = [];
  for (let j = 0; j < x.length; j++) if (x[j] !== 0) nonzero.push(j);
  let i = 0;
  for (; i + 4 <= nonzero.length; i += 4) {
    const a = x[nonzero[i]!]!;
    const b = x[nonzero[i + 1]!]!;
    const c = x[nonzero[i + 2]!]!;
    const d = x[nonzero[i + 3]!]!;
    const rowA = nonzero[i]! * units;
    const rowB = nonzero[i + 1]! * units;
    const rowC = nonzero[i + 2]! * units;
    const rowD = nonzero[i + 3]! * units;
    for (let k = 0; k < units; k++) {
      const half = sums[k]! + a * weights[rowA + k]! + b * weights[rowB + k]!;
      sums[k] = half + c * weights[rowC + k]! + d * weights[rowD + k]!;
    }
  }
  for (; i < nonzero.length; i++) {
    const value = x[nonzero[i]!]!;
    for (let k = 0, row = nonzero[i]! * units; k < units; k++)
      sums[k]! += value * weights[row + k]!;
  }
}

function computeSums(layer: Layer, x: Values, parameters: LayerWeights): Float64Array {
  const { kind, units, inputs, pixels, window } = layer;
  const sums = new Float64Array(pixels * units);
  // The inputs of one pixel, in the order of the weights.
  const patch = window
    ? new Float64Array(window.across * window.down * window.image.channels)
    : x.subarray(0, inputs);
  for (let pixel = 0; pixel < pixels; pixel++) {
    const to = pixel * units;
    if (inputs > 0) {
      sums.set(parameters.bias, to);
      if (window !== undefined) {
        const { channels } = window.image;
        patch.fill(0);
        forEachWindowPixel(layer, pixel, (position, at) => {
          for (let c = 0; c < channels; c++) patch[position * channels + c] = x[at + c]!;
        });
      }
      addProducts(patch, parameters.weights, sums.subarray(to, to + units));
      continue;
    }
    for (let k = 0; k < units; k++) {
      const values: number[] = [];
      forEachWindowPixel(layer, pixel, (_, at) => values.push(x[at + k]!));
      const sum = values.reduce((total, value) => total + value, 0);
      sums[to + k] = kind === 'max' ? maxBy(values) : sum / values.length;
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
  const standardize = (j: number, x: number) => scales[j]! * (x * scale - means[j]!);
  const summers = net.layers.map(({ units, window }, l) => {
    const { weights, bias } = parameters[l]!;
    const term = (k: number, j: number, x: number) => weights[j * units + k]! * standardize(j, x);
    const sum = createSparseSummer(units, facts.features, term);
    return (row: EncodedRow) => (window ? undefined : sum(row)?.map((z, k) => z + bias[k]!));
  });
  return (row) => {
    const layerOutputs: Float64Array[] = [];
    for (const [l, layer] of net.layers.entries()) {
      const input = layerOutputs[layer.from];
      const sums =
        (input ? undefined : summers[l]!(row)) ??
        computeSums(
          layer,
          input ?? new Float64Array(means).map((_, j) => standardize(j, row[j]!)),
          parameters[l]!,
        );
      const shortcut = layer.plus === undefined ? undefined : layerOutputs[layer.plus]!;
      const activate = activationFunctions[layer.activation];
      layerOutputs.push(sums.map((z, i) => activate(z + (shortcut?.[i] ?? 0))));
      if (l === code) return [...layerOutputs[l]!];
    }
    const result = [...lastItem(layerOutputs)];
    if (task === 'regression') return [mean + deviation * result[0]!];
    return outputs === 1 ? [0, ...result] : result;
  };
}
