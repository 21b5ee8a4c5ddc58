// Loss of a network for the rows of a part, from its outputs.
import type { Kernels } from '../../engine/memory/signatures.ts';
import { paddedRowBytes, type Net } from './network.ts';
import { activationAddress, type BatchPart } from './activations.ts';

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

/** Σ loss; replaces the outputs by the gradients. */
export function computeLoss(
  kernels: Kernels,
  { net, loss, part, directory, sampleWeights, share }: LossArgs,
): number {
  const { count } = part;
  const { units, rowBytes } = net.layers.at(-1)!;
  const z = activationAddress(net, part, 'z', net.layers.length - 1);
  const { kind, target, mean, factor } = loss;
  if (typeof target === 'object') {
    const { count: T, sizes, place } = target;
    const args = [Number(kind === 'huber'), count, directory, T, sizes, place] as const;
    return kernels.net_targets_loss(...args, rowBytes, sampleWeights, share, z);
  }
  if (target === 'class') {
    const code = kind === 'logistic' ? 1 : 0;
    return kernels.net_classes_loss(
      code,
      count,
      directory,
      units,
      rowBytes,
      sampleWeights,
      share,
      z,
    );
  }
  const code = kind === 'huber' ? 1 : 0;
  if (target === 'number') {
    const args = [count, directory, mean, factor] as const;
    return kernels.net_numbers_loss(code, ...args, rowBytes, sampleWeights, share, z);
  }
  const x = activationAddress(net, part, 'a', -1);
  return kernels.net_columns_loss(
    code,
    count,
    units,
    paddedRowBytes(net.features),
    x,
    rowBytes,
    sampleWeights,
    share,
    z,
  );
}
