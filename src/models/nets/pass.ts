// Passes rows through a network and back: for each layer first its sums (kinds.ts), then the steps that all layers
// share.
//
//   z ← sums     normalized over the rows of a group     + a of another layer     a ← φ(z + b), with dropout
//
// In the backward pass, z is overwritten with the gradients with respect to z.
import { maxBy } from '../../base/lists.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { SPARSE_GEMM_WORK_BYTES } from '../../engine/memory/bindings/linalg/gemm-sparse.ts';
import type { Kernels } from '../../engine/memory/signatures.ts';
import { layerOps, type UserKernels, type LayerArgs } from './kinds.ts';
import { activations, sampleBytes, type Layer, type Net } from './network.ts';
import {
  forEachRowGroup,
  groupMomentsAddress,
  activationAddress,
  type BatchPart,
} from './activations.ts';
import type { Weights } from './weights.ts';
import { windowRecord, windowWorkBytes } from './windows.ts';
import { winogradWorkBytes } from './winograd.ts';
import { callKernel } from '../core/solver/buffers.ts';

/** Sparse rows, whose zeros the first layer skips, in the form that kernels take. */
export type SparseRows = {
  readonly storage: number;
  readonly directory: number;
  readonly columns: number;
  readonly scale: number;
  readonly scales: number;
};

/** Private memory of a thread for a pass through the network, in addition to its rows. */
export type PassWorkspace = {
  readonly kernels: Kernels;
  readonly userKernels: UserKernels;
  /** Scratch for matrix products. */
  readonly work: number;
  /** Memory for an unpacked sparse row. */
  readonly row: number;
  /** The window of each layer, as kernels read it. */
  readonly windows: readonly number[];
  /** Addresses of the gradients with respect to each layer's output. */
  readonly gradients: readonly number[];
};

/** Allocators: `allocate` returns zeroed memory, `numbers` a copy of the given values. */
export type Allocator = {
  allocate(bytes: number): number;
  numbers(values: Int32Array): number;
};

export function createAllocator({ allocate, i32, u8 }: Arena): Allocator {
  return {
    allocate(bytes) {
      const at = allocate(bytes + 64);
      u8.fill(0, at, at + bytes + 64);
      return at;
    },
    numbers(values) {
      const at = allocate(values.byteLength);
      i32.set(values, at / 4);
      return at;
    },
  };
}

const feedsOnlyNext = ({ layers }: Net, l: number): boolean =>
  layers.every(({ from, plus }, other) => plus !== l && (from === l) === (other === l + 1));

/**
 * True if layer `l` leaves its bias and ReLU to the max pooling after it. They commute with the maximum, and the pooled
 * image has a quarter of the pixels. Pooling then reads the layer's z, and replaces it by its gradient.
 */
function defersActivation(net: Net, l: number): boolean {
  const next = net.layers[l + 1];
  if (next?.kind !== 'max') return false;
  const layer = net.layers[l];
  if (layer?.activation !== 'relu' || layer.keep < 1) return false;
  const { across, down, stride } = next.window!;
  return across === 2 && down === 2 && stride === 2 && feedsOnlyNext(net, l);
}

/** Address of the bias of layer `l`; 0 if it has none. */
function biasAddress({ layers }: Net, weights: Weights, l: number): number {
  const { normed, inputs, rowBytes } = layers[l]!;
  return normed || inputs === 0 ? 0 : weights.at[l]! + inputs * rowBytes;
}

function countWorkBytes(layer: Layer): number {
  if (layer.kind === 'winograd') return winogradWorkBytes(layer);
  return layer.kind === 'conv'
    ? windowWorkBytes(layer.window!, layer.units)
    : SPARSE_GEMM_WORK_BYTES;
}

/** Allocates the workspace for a pass with at most `rows` rows. */
export function allocateWorkspace(net: Net, rows: number, { allocate, numbers }: Allocator) {
  const { layers } = net;
  const bytes = layers.map((_, l) => (defersActivation(net, l) ? 0 : rows * sampleBytes(net, l)));
  // Layers that feed only the next layer share one gradient buffer: each gradient is consumed before the next is made.
  const common = allocate(Math.max(0, maxBy(bytes.filter((_, l) => feedsOnlyNext(net, l)))));
  return {
    work: allocate(maxBy(layers.map(countWorkBytes))),
    windows: layers.map(({ window, units }) => (window ? numbers(windowRecord(window, units)) : 0)),
    gradients: bytes.map((size, l) => {
      if (l === layers.length - 1) return 0;
      return feedsOnlyNext(net, l) ? common : allocate(size);
    }),
  };
}

/** Arguments for the computations of layer `l` on a part of the rows. */
export function createLayerArgs(
  workspace: PassWorkspace,
  net: Net,
  weights: Weights,
  part: BatchPart,
  l: number,
): LayerArgs {
  const layer = net.layers[l]!;
  const { kernels, userKernels, work, windows } = workspace;
  return {
    kernels,
    userKernels,
    work,
    layer,
    part,
    window: windows[l]!,
    count: part.count,
    weights: weights.at[l]!,
    sums: part.at + part.activations.own[l]!,
    x: activationAddress(net, part, defersActivation(net, layer.from) ? 'z' : 'a', layer.from),
    xBytes: sampleBytes(net, layer.from),
    z: activationAddress(net, part, 'z', l),
    panels: weights.panels[l]!,
    back: weights.back[l]!,
  };
}

/** Passes the part through all layers; returns the address of the output. */
export function forward(
  workspace: PassWorkspace,
  net: Net,
  weights: Weights,
  part: BatchPart,
  { rows }: { readonly rows?: SparseRows } = {},
): number {
  const { kernels } = workspace;
  let a = 0;
  net.layers.forEach((layer, l) => {
    const { inputs, rowBytes, normed, pixels, plus, from } = layer;
    const args = createLayerArgs(workspace, net, weights, part, l);
    const { z, count } = args;
    const parameters = weights.at[l]! + inputs * rowBytes;
    if (l === 0 && rows !== undefined) {
      const operands = {
        count,
        d: rows.columns,
        W: args.weights,
        rowBytes,
        z,
        work: workspace.row,
      };
      callKernel(workspace, 'net_sparse', operands, rows);
    } else layerOps[layer.kind].sums(args);
    if (normed) {
      const hat = activationAddress(net, part, 'hat', l);
      forEachRowGroup(part, (group, start, size) => {
        const usesRunningMoments = group < 0 ? 1 : 0;
        const moments = usesRunningMoments
          ? parameters + 2 * rowBytes
          : groupMomentsAddress(part, layer, l, group);
        const at = start * pixels * rowBytes;
        const options = [usesRunningMoments, size * pixels, rowBytes, parameters, moments] as const;
        kernels.net_normalize(...options, z + at, hat + at);
      });
    }
    const pixelCount = count * pixels;
    if (plus !== undefined) {
      kernels.f32_add((pixelCount * rowBytes) / 4, activationAddress(net, part, 'a', plus), z);
    }
    if (defersActivation(net, l)) return;
    const source = defersActivation(net, from) ? from : l;
    const { activation } = net.layers[source]!;
    // Dropout is for training only: a part without groups is being evaluated.
    const keep = part.groups === undefined ? 1 : layer.keep;
    a = l === net.layers.length - 1 ? z : activationAddress(net, part, 'a', l);
    const bias = biasAddress(net, weights, source);
    const [kind, seed, row] = [activations[activation], part.seed + l, part.first * pixels];
    callKernel(workspace, 'net_activate', {
      kind,
      count: pixelCount,
      rowBytes,
      bias,
      keep,
      seed,
      row,
      z,
      a,
    });
  });
  return a;
}

/** Backward pass: overwrites each layer's z with its gradient. `lossOf` has already done so for the last layer. */
export function backward(
  workspace: PassWorkspace,
  net: Net,
  weights: Weights,
  part: BatchPart,
): void {
  const { kernels, gradients } = workspace;
  const hasGradient = new Set<number>();
  for (let l = net.layers.length - 1; l >= 0; l--) {
    const layer = net.layers[l]!;
    const { inputs, rowBytes, keep, pixels, plus, from } = layer;
    const args = createLayerArgs(workspace, net, weights, part, l);
    const { z } = args;
    const pixelCount = args.count * pixels;
    const isFused = defersActivation(net, from);
    if (l < net.layers.length - 1 && !defersActivation(net, l)) {
      const { activation } = net.layers[isFused ? from : l]!;
      const [kind, seed, row] = [activations[activation], part.seed + l, part.first * pixels];
      const operands = {
        kind,
        count: pixelCount,
        rowBytes,
        keep,
        seed,
        row,
        gradient: gradients[l]!,
        z,
      };
      callKernel(workspace, 'net_activate_back', operands);
    }
    if (plus !== undefined) {
      if (!hasGradient.has(plus)) kernels.bytes_zero(pixelCount * rowBytes, gradients[plus]!);
      kernels.f32_add((pixelCount * rowBytes) / 4, z, gradients[plus]!);
      hasGradient.add(plus);
    }
    if (layer.normed) {
      const parameters = weights.at[l]! + inputs * rowBytes;
      const hat = activationAddress(net, part, 'hat', l);
      forEachRowGroup(part, (group, start, size) => {
        const moments = groupMomentsAddress(part, layer, l, group);
        const at = start * pixels * rowBytes;
        const addresses = [parameters, moments, hat + at, z + at, moments + 2 * rowBytes] as const;
        kernels.net_normalize_back(size * pixels, rowBytes, ...addresses);
      });
    }
    if (from < 0) continue;
    if (isFused) {
      const { width, height } = layer.window!.image;
      kernels.net_unpool(args.count, width, height, rowBytes, z, args.x);
    } else layerOps[layer.kind].backward(args, gradients[from]!, hasGradient.has(from));
    hasGradient.add(from);
  }
}
