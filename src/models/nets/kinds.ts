// The computations of each kind of layer, by kernels: a network is a list of layers.
//
//   sums        z ← W x                              dense        all inputs at once: a product of matrices
//   backward    G ← Wᵀ D, or G + Wᵀ D                conv         the window of each pixel, by the same product
//   gradient    some rows of Σ x Dᵀ over a batch     max, mean    the window of each pixel, without weights
//                                                    own          a user's kernel for each pixel
//                                                    winograd     conv with fewer multiplications (winograd.ts)
import type { Kernels } from '../../engine/memory/signatures.ts';
import type { Context } from '../../engine/program/program.ts';
import type { Layer } from './network.ts';
import { forEachRowGroup, type BatchPart } from './activations.ts';
import { callKernel } from '../core/solver/buffers.ts';

export type UserKernels = Context<unknown>['userKernels'];

/** A layer, its samples, and private memory of a thread. */
export type LayerArgs = {
  readonly kernels: Kernels;
  readonly userKernels: UserKernels;
  readonly layer: Layer;
  readonly part: BatchPart;
  readonly count: number;
  /** Address of the input, and its size per sample. */
  readonly x: number;
  readonly xBytes: number;
  /** Address of the layer's output. In the backward pass it holds D, the gradient with respect to the output. */
  readonly z: number;
  readonly weights: number;
  /** Packed weights for products, and packed transposed weights. */
  readonly panels: number;
  readonly back: number;
  /** The layer's window, as kernels read it. */
  readonly window: number;
  /** Scratch for matrix products. */
  readonly work: number;
  /** Weight gradients of a user's kernel, one for each group of rows. */
  readonly sums: number;
};

/** Rows [first, last) of the weights; for `winograd`, input channels. `panels`: packed D, for kinds that need it. */
export type WeightRange = {
  readonly first: number;
  readonly last: number;
  readonly panels: number;
};

type LayerOps = {
  sums(args: LayerArgs): void;
  /** Writes the gradient with respect to x; with `add`, adds it to the gradient that other layers have written. */
  backward(args: LayerArgs, gradient: number, add: boolean): void;
  /** Writes the gradient of the weights, as rows of the layer's table; `add`: adds it to earlier samples' gradient. */
  gradient(args: LayerArgs, range: WeightRange, to: number, add: boolean): void;
};

const dense: LayerOps = {
  sums(args) {
    const { layer, count: m, x: A, xBytes: aBytes, panels, z: C, work } = args;
    const { units: n, inputs: k, rowBytes: cBytes } = layer;
    callKernel(args, 'gemm_sparse', {
      transposed: 0,
      add: 0,
      m,
      n,
      k,
      aBytes,
      A,
      panels,
      cBytes,
      C,
      work,
    });
  },
  backward(args, C, adds) {
    const { layer, count: m, xBytes: cBytes, z: A, back: panels, work } = args;
    const [{ units: k, inputs: n, rowBytes: aBytes }, add] = [layer, Number(adds)];
    callKernel(args, 'gemm_sparse', {
      transposed: 0,
      add,
      m,
      n,
      k,
      aBytes,
      A,
      panels,
      cBytes,
      C,
      work,
    });
  },
  gradient(args, { first, last, panels }, C, adds) {
    const { layer, count: k, x, xBytes: aBytes, work } = args;
    const { units: n, rowBytes: cBytes } = layer;
    const [add, m, A] = [Number(adds), last - first, x + 4 * first];
    callKernel(args, 'gemm_sparse', {
      transposed: 1,
      add,
      m,
      n,
      k,
      aBytes,
      A,
      panels,
      cBytes,
      C,
      work,
    });
  },
};

/** Zeroes the gradient unless `add` is set. Convolution, pooling and user kernels always add to the gradient. */
function clearUnlessAdding(
  { kernels, count, xBytes }: LayerArgs,
  gradient: number,
  add: boolean,
): void {
  if (!add) kernels.bytes_zero(count * xBytes, gradient);
}

const conv: LayerOps = {
  sums(args) {
    const { units, rowBytes } = args.layer;
    callKernel(args, 'net_conv', { units, rowBytes }, args);
  },
  backward(args, G, add) {
    const { units, rowBytes } = args.layer;
    clearUnlessAdding(args, G, add);
    callKernel(args, 'net_conv_back', { units, rowBytes, D: args.z, panels: args.back, G }, args);
  },
  gradient(args, { first, last }, G, add) {
    const { units, rowBytes } = args.layer;
    const operands = { add, first, last, units, rowBytes, D: args.z, G };
    callKernel(args, 'net_conv_gradient', operands, args);
  },
};

const winograd: LayerOps = {
  sums(args) {
    const { layer, count, x, weights: W, z, work } = args;
    const operands = { back: 0, add: 0, count, units: layer.units, x, W, z, work };
    callKernel(args, 'net_winograd', operands, layer.window!.image);
  },
  backward(args, gradient, add) {
    const { layer, count, weights: W, z, work } = args;
    const { width, height, channels } = layer.window!.image;
    const sizes = { count, width, height, channels: layer.units, units: channels };
    callKernel(args, 'net_winograd', { back: 1, add, x: z, W, z: gradient, work }, sizes);
  },
  gradient(args, { first, last }, G, add) {
    const { layer, count, x, z: D, work } = args;
    const [taken, { units }] = [last - first, layer];
    const operands = { add, count, taken, units, x: x + 4 * first, D, G, work };
    callKernel(args, 'net_winograd_gradient', operands, layer.window!.image);
  },
};

const pool = (mean: 0 | 1): LayerOps => ({
  sums({ kernels, layer, window, count, x, z }) {
    kernels.net_pool(mean, window, count, x, layer.rowBytes, z);
  },
  backward(args, gradient, add) {
    const { kernels, layer, window, count, x, z } = args;
    clearUnlessAdding(args, gradient, add);
    kernels.net_pool_back(mean, window, count, x, layer.rowBytes, z, gradient);
  },
  gradient: () => undefined,
});

/** A user's kernels: NAME computes the layer, and NAME_back adds to the gradients. */
const custom: LayerOps = {
  sums({ userKernels, layer, count, x, weights, z }) {
    const { units, pixels, own: spec } = layer;
    const { name, inputs } = spec!;
    userKernels[name]!(count * pixels, inputs, units, x, weights, z);
  },
  backward(args, gradient, add) {
    const { kernels, userKernels, layer, part, x, xBytes, weights, z, sums } = args;
    const { units, pixels, rowBytes, own: spec } = layer;
    const { name, inputs, rows } = spec!;
    clearUnlessAdding(args, gradient, add);
    forEachRowGroup(part, (group, first, size) => {
      const groupSums = sums + group * rows * rowBytes;
      if (rows > 0) kernels.bytes_zero(rows * rowBytes, groupSums);
      const [from, to, D] = [
        x + first * xBytes,
        gradient + first * xBytes,
        first * pixels * rowBytes,
      ];
      const sizes = [size * pixels, inputs, units] as const;
      userKernels[`${name}_back`]!(...sizes, from, weights, z + D, to, groupSums);
    });
  },
  gradient: () => undefined,
};

export const layerOps: Readonly<Record<Layer['kind'], LayerOps>> = {
  dense,
  conv,
  winograd,
  max: pool(0),
  mean: pool(1),
  own: custom,
};
