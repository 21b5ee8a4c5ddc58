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
  sums({ kernels, layer, count, x, xBytes, panels, z, work }) {
    const { units, inputs, rowBytes } = layer;
    kernels.gemm_sparse(0, 0, count, units, inputs, xBytes, x, panels, rowBytes, z, work);
  },
  backward({ kernels, layer, count, xBytes, z, back, work }, gradient, add) {
    const { units, inputs, rowBytes } = layer;
    const sizes = [Number(add), count, inputs, units] as const;
    kernels.gemm_sparse(0, ...sizes, rowBytes, z, back, xBytes, gradient, work);
  },
  gradient({ kernels, layer, count, x, xBytes, work }, { first, last, panels }, to, add) {
    const { units, rowBytes } = layer;
    const operands = [last - first, units, count, xBytes, x + 4 * first] as const;
    kernels.gemm_sparse(1, Number(add), ...operands, panels, rowBytes, to, work);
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
  sums({ kernels, layer, window, count, x, panels, z, work }) {
    const { units, rowBytes } = layer;
    kernels.net_conv(window, count, x, units, panels, rowBytes, z, work);
  },
  backward(args, gradient, add) {
    const { kernels, layer, window, count, z, back, work } = args;
    clearUnlessAdding(args, gradient, add);
    kernels.net_conv_back(window, count, layer.units, layer.rowBytes, z, back, gradient, work);
  },
  gradient({ kernels, layer, window, count, x, z, work }, { first, last }, to, add) {
    const { units, rowBytes } = layer;
    const operands = [count, first, last, x, units, rowBytes, z] as const;
    kernels.net_conv_gradient(window, Number(add), ...operands, to, work);
  },
};

const winograd: LayerOps = {
  sums({ kernels, layer, count, x, weights, z, work }) {
    const { width, height, channels } = layer.window!.image;
    kernels.net_winograd(0, 0, count, width, height, channels, layer.units, x, weights, z, work);
  },
  backward({ kernels, layer, count, weights, z, work }, gradient, add) {
    const { width, height, channels } = layer.window!.image;
    const sizes = [count, width, height, layer.units, channels] as const;
    kernels.net_winograd(1, Number(add), ...sizes, z, weights, gradient, work);
  },
  gradient({ kernels, layer, count, x, z, work }, { first, last }, to, add) {
    const { width, height, channels } = layer.window!.image;
    const sizes = [count, width, height, channels, last - first, layer.units] as const;
    kernels.net_winograd_gradient(Number(add), ...sizes, x + 4 * first, z, to, work);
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
