// A network as data: a list of layers, each with its input, its sizes and its parameters. kinds.ts computes a
// layer, pass.ts passes rows through all of them.
//
//   z_l = sums of a layer over a_from        a_l = φ(normalized z_l + a_plus)        loss(a_L, y)
//
//   table of a layer, a column for each unit     rows 0 … inputs − 1    W
//                                                inputs                 b, or β of a normalized one
//                                                inputs + 1 … + 3       γ, and the running mean and variance
import { sumBy } from '../../base/lists.ts';
import type { Window } from './windows.ts';
import { align } from '../../engine/memory/address.ts';
import { GELU, RELU, SIGMOID, TANH } from '../../engine/memory/bindings/nets/layers.ts';

export const activations = {
  none: 0,
  relu: RELU,
  tanh: TANH,
  sigmoid: SIGMOID,
  gelu: GELU,
} as const;
export type Activation = keyof typeof activations;

export type Layer = {
  readonly kind: 'dense' | 'conv' | 'winograd' | 'max' | 'mean' | 'own';
  /** Index of the layer whose output is this one's input; −1 for the data's columns. */
  readonly from: number;
  /** Inputs per unit, which is also the number of weight rows. 0 for a layer without weights. */
  readonly inputs: number;
  readonly units: number;
  /** A sample's output has one row per pixel. `rowBytes` is the size of such a row, and of a row of the table. */
  readonly pixels: number;
  readonly rowBytes: number;
  readonly activation: Activation;
  readonly normed: boolean;
  /** Share of the layer's outputs that dropout keeps. */
  readonly keep: number;
  /** Skip connection: index of the layer whose output is added to the sums. */
  readonly plus?: number;
  /** The window of a convolution or pooling layer. */
  readonly window?: Window;
  /** For a layer with a user's kernels: their name, the inputs for each pixel, and the number of rows of weights. */
  readonly own?: { readonly name: string; readonly inputs: number; readonly rows: number };
  /** The layer's role in a residual block. */
  readonly block?: 'shortcut' | 'conv1' | 'conv2';
};

export type Net = {
  readonly layers: readonly Layer[];
  readonly features: number;
  /** True if rows have few nonzero values in very many columns: then the first layer reads only these values. */
  readonly sparse: boolean;
};

export const paddedRowBytes = (columns: number): number => align(columns * 4, 16);

type TableShape = Pick<Layer, 'inputs' | 'normed' | 'own'>;

/** Number of rows of a layer's table; 0 for layers without a table. */
export function tableRows({ inputs, normed, own }: TableShape): number {
  if (inputs === 0) return own?.rows ?? 0;
  return inputs + (normed ? 4 : 1);
}

/** Bytes of the tables of all layers, or of the layers before index `before`. */
export const tableBytes = ({ layers }: Net, before = layers.length): number =>
  layers.slice(0, before).reduce((sum, layer) => sum + tableRows(layer) * layer.rowBytes, 0);

/** Bytes of a layer's outputs for a sample; index −1 stands for the input columns. */
export function sampleBytes({ layers, features }: Net, l: number): number {
  const layer = l < 0 ? undefined : layers[l];
  return layer === undefined ? paddedRowBytes(features) : layer.pixels * layer.rowBytes;
}

/** Rough time of a step on one thread, in nanoseconds: three multiplications for each weight, pixel and row. */
export const estimateStepNs = ({ layers }: Net, rows: number): number =>
  (3 * rows * sumBy(layers, ({ inputs, units, pixels }) => inputs * units * pixels)) / 20;
