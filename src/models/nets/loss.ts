// Loss of a network for the rows of a part, from its outputs.
import type { Arena } from '../../engine/memory/arena.ts';
import { FULL_ROW_LOSS } from '../../engine/memory/bindings/validation.ts';
import type { Kernels } from '../../engine/memory/signatures.ts';
import { paddedRowBytes, type Net } from './network.ts';
import { activationAddress, type BatchPart } from './activations.ts';
import { callKernel } from '../core/solver/buffers.ts';
import { LOGISTIC } from '../../engine/memory/bindings/nets/losses.ts';

/** Targets as kernels read them: assembly/nets/losses.ts. */
export type MultiTargets = {
  readonly count: number;
  readonly sizes: number;
  readonly place: number;
  /** Mean and standard deviation of each target's numbers, which are trained as (y − mean) / deviation. */
  readonly scales: readonly { readonly mean: number; readonly deviation: number }[];
};

export type Loss = {
  readonly kind: 'softmax' | 'logistic' | 'squared' | 'huber';
  /**
   * The target of the outputs: the class, the number, the input columns (autoencoder), or several targets, given by
   * their addresses.
   */
  readonly target: 'class' | 'number' | 'columns' | MultiTargets;
  /** Numbers are trained as (y − mean) · factor. */
  readonly mean: number;
  readonly factor: number;
  /** Huber's δ, in the unit of the outputs. Default 1. */
  readonly delta?: number | undefined;
};

type LossArgs = {
  readonly net: Net;
  readonly loss: Loss;
  readonly part: BatchPart;
  readonly directory: number;
  /** Address of the row weights, as records (assembly/nets/losses.ts); 0 if all are 1. */
  readonly sampleWeights: number;
  /** Scale factor of the output gradients: one row's weight in the mean loss. */
  readonly share: number;
};

/** Σ loss, or that of one `row`; replaces the outputs by the gradients. */
export function computeLoss(
  kernels: Kernels,
  { net, loss, part, directory, sampleWeights, share }: LossArgs,
  row?: number,
): number {
  const [first, count] = row === undefined ? [0, part.count] : [row, 1];
  const { units, rowBytes } = net.layers.at(-1)!;
  const z = activationAddress(net, part, 'z', net.layers.length - 1) + first * rowBytes;
  const { target, mean, factor } = loss;
  const kind = loss.kind === 'logistic' ? LOGISTIC : 0;
  const delta = loss.kind === 'huber' ? (loss.delta ?? 1) : 0;
  const ctx = { kernels };
  const records = {
    directory: directory + 16 * first,
    weights: sampleWeights && sampleWeights + 16 * first,
  };
  const common = { kind, delta, count, ...records, rowBytes, share, z };
  if (typeof target === 'object') {
    const { count: T, sizes, place: targets } = target;
    return callKernel(ctx, 'net_targets_loss', { T, sizes, targets }, common);
  }
  if (target === 'class') return callKernel(ctx, 'net_classes_loss', { K: units }, common);
  if (target === 'number') return callKernel(ctx, 'net_numbers_loss', { mean, factor }, common);
  const [x, xBytes] = [activationAddress(net, part, 'a', -1), paddedRowBytes(net.features)];
  return callKernel(ctx, 'net_columns_loss', { d: units, xBytes, x: x + first * xBytes }, common);
}

/** Σ loss of validation rows, with the bound of early stopping on each. */
export function computeBoundedLoss(
  { kernels, arena }: { readonly kernels: Kernels; readonly arena: Arena },
  args: LossArgs,
): number {
  const {
    loss: { target },
    part,
    sampleWeights,
  } = args;
  const limit = FULL_ROW_LOSS * (typeof target === 'object' ? target.count : 1);
  let total = 0;
  for (let row = 0; row < part.count; row++) {
    const weight = sampleWeights ? arena.f32[sampleWeights / 4 + 4 * row + 3]! : 1;
    total += kernels.bound_loss(computeLoss(kernels, args, row), weight * limit);
  }
  return total;
}
