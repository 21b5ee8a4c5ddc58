// Evaluates a network for one row in the caller's thread; src/models/nets/pass.ts does the same for many rows.
import { lastItem } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import type { Tensors } from '../store/tensors.ts';
import type { Activation, Layer } from './network.ts';
import { codeLayer, netIn, numbersOf, type NetFacts } from './stored.ts';

const gelu = (x: number) => x / (1 + Math.exp(-1.5957691216057308 * (x + 0.044715 * x ** 3)));

const bends: Readonly<Record<Activation, (x: number) => number>> = {
  none: (x) => x,
  relu: (x) => Math.max(x, 0),
  tanh: Math.tanh,
  sigmoid: (x) => 1 / (1 + Math.exp(-x)),
  gelu,
};

/** Layout: height × width × channels. */
type Values = ArrayLike<number>;
type Weighted = { readonly weights: Float32Array; readonly bias: Float32Array };

/** Calls `see` for each position in a pixel's window that is inside the image. `at` indexes its first channel. */
function look({ window }: Layer, pixel: number, see: (place: number, at: number) => void): void {
  const { image, across, down, stride, left, top, width } = window!;
  const [column, row] = [pixel % width, Math.floor(pixel / width)];
  for (let y = 0; y < down; y++) {
    const above = row * stride + y - top;
    for (let x = 0; above >= 0 && above < image.height && x < across; x++) {
      const beside = column * stride + x - left;
      if (beside < 0 || beside >= image.width) continue;
      see(y * across + x, (above * image.width + beside) * image.channels);
    }
  }
}

/** Adds products of inputs and weights to the sums, from a given row of the weights on. */
function weigh(sums: Float64Array, to: number, units: number, { weights }: Weighted) {
  return (x: Values, at: number, count: number, row: number) => {
    for (let j = 0; j < count; j++) {
      const value = x[at + j]!;
      const own = (row + j) * units;
      for (let k = 0; value !== 0 && k < units; k++) sums[to + k]! += value * weights[own + k]!;
    }
  };
}

function sumsOf(layer: Layer, x: Values, own: Weighted): Float64Array {
  const { kind, units, inputs, pixels, window } = layer;
  const sums = new Float64Array(pixels * units);
  for (let pixel = 0; pixel < pixels; pixel++) {
    const to = pixel * units;
    if (inputs > 0) {
      sums.set(own.bias, to);
      const add = weigh(sums, to, units, own);
      const channels = window?.image.channels ?? 0;
      if (window === undefined) add(x, 0, inputs, 0);
      else look(layer, pixel, (place, at) => add(x, at, channels, place * channels));
      continue;
    }
    for (let k = 0; k < units; k++) {
      const seen: number[] = [];
      look(layer, pixel, (_, at) => seen.push(x[at + k]!));
      const sum = seen.reduce((all, value) => all + value, 0);
      sums[to + k] = kind === 'max' ? Math.max(...seen) : sum / seen.length;
    }
  }
  return sums;
}

/**
 * Returns a function for the outputs of a row: a number; the scores of the classes, whose softmax is their
 * probability; or a code. @throws ERR_CONFIG for layers with a user's kernels
 */
export function openNet(
  facts: NetFacts & { readonly scale: number },
  { floats }: Tensors,
): (row: ArrayLike<number>) => number[] {
  const { task, mean, deviation, scale, outputs } = facts;
  const [means, scales] = [floats('means', facts.features), floats('scales')];
  const net = netIn(facts);
  if (net.layers.some(({ own }) => own !== undefined)) {
    const rule = 'layers of your own are computed for many rows: use predict';
    throw new SystemError('ERR_CONFIG', rule);
  }
  const code = task === 'autoencoder' ? codeLayer(facts) : -1;
  const weighted = numbersOf(net).map((number) => {
    return { weights: floats(`weights${number}`), bias: floats(`bias${number}`) };
  });
  return (row) => {
    const columns = Float64Array.from(means, (m, j) => scales[j]! * (row[j]! * scale - m));
    const made: Float64Array[] = [];
    for (const [l, layer] of net.layers.entries()) {
      const sums = sumsOf(layer, made[layer.from] ?? columns, weighted[l]!);
      const beside = layer.plus === undefined ? undefined : made[layer.plus]!;
      made.push(sums.map((z, i) => bends[layer.activation](z + (beside?.[i] ?? 0))));
      if (l === code) return [...made[l]!];
    }
    const found = [...lastItem(made)];
    if (task === 'regression') return [mean + deviation * found[0]!];
    return outputs === 1 ? [0, ...found] : found;
  };
}
