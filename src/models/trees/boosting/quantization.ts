// The precision of the gradients: the kind of the histograms' cells (assembly/trees/cells.ts), and the scales at which
// gradients and hessians are rounded to integers.
import { maxBy } from '../../../base/lists.ts';
import { collective } from '../../../base/collective.ts';
import { limits } from '../../../base/limits.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { PACKED_CELL, WIDE_CELL } from '../../../engine/memory/bindings/trees/cells.ts';
import type { Session } from '../../core/model.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { BinnedRows } from '../bins.ts';
import { createHistogramLayout } from './layout.ts';
import { getMaxLeafValue, maxLogStep } from './loss.ts';
import type { RoundParams } from './phases.ts';
import type { BoostOptions } from './worker-group.ts';

async function findMaxWeight({ host, world }: Session, data: Samples, at: number) {
  if (at === 0) return 1;
  const weights = host.arena.f32.subarray(at / 4, at / 4 + countLocalRows(data));
  let local = 0;
  for (let row = 0; row < weights.length; row++) local = Math.max(local, weights[row]!);
  return maxBy(await collective(world, 'weights', (comm) => comm.allGather(local)));
}

/** Packed cells take half the cache and half the traffic, so they are used while they suffice. All hosts must call this. */
export async function planHistograms(
  session: Session,
  data: Samples,
  { kinds, weights }: Pick<BinnedRows, 'kinds' | 'weights'>,
) {
  const isWide = data.rows > limits.packedHistogramRowsMax;
  const shape = { columns: data.columns, cellBytes: isWide ? WIDE_CELL : PACKED_CELL };
  return {
    ...createHistogramLayout(session.host.arena, kinds, shape),
    wide: isWide
      ? { rows: data.rows, maxWeight: await findMaxWeight(session, data, weights) }
      : undefined,
  };
}

/** What is known of a round's gradients before they are quantized. */
export type GradientBounds = {
  turn: number;
  /** Loss of the previous round. */
  loss: number;
  /** For rankings, custom objectives and log links: bounds on the sums of |gradients| and of hessians, and on either in a single row. */
  sizes: readonly [gradients: number, hessians: number, row?: number];
  /** Huber's δ in this round, if it follows the residuals. */
  delta?: number;
  /** The total weight of all rows. */
  readonly weight: number;
};

type Options = Pick<BoostOptions, 'loss' | 'wide' | 'leafRows' | 'learningRate' | 'maxDeltaStep'>;

/** True if a log link measures its gradients before the round. Otherwise those of the previous round bound them. */
export const needsDryRound = (options: Options, turn: number): boolean =>
  options.loss.kind === 'tweedie' &&
  (turn === 0 || getMaxLeafValue(options) > maxLogStep / options.learningRate);

/** Bounds on the |gradients| and the hessians of all rows together. With `maxWeight`, on those of any single row. */
function boundGradients(
  options: Options,
  {
    turn,
    loss,
    delta,
    sizes: [gradients, hessians, row = gradients],
    weight: total,
  }: GradientBounds,
  maxWeight?: number,
): readonly [gradients: number, hessians: number] {
  const [{ kind, shape }, weight] = [options.loss, maxWeight ?? total];
  switch (kind) {
    case 'squared':
      return [4 * Math.sqrt(2 * loss * weight), weight];
    case 'huber':
      return [(delta ?? shape) * weight, weight];
    case 'rank':
    case 'custom':
    case 'tweedie': {
      // A log link has the sizes of the previous round, whose tree has changed a score by at most `maxLogStep`.
      const growth = kind !== 'tweedie' || needsDryRound(options, turn) ? 1 : Math.exp(maxLogStep);
      return maxWeight === undefined
        ? [growth * gradients, growth * hessians]
        : [growth * row, growth * row];
    }
    case 'logistic':
    case 'quantile':
    case 'softmax':
      return [weight, weight];
  }
}

/** The largest scales at which gradients and hessians within these bounds fit into their ranges. */
const fitScales = (
  [gradients, hessians]: readonly [number, number],
  [gradientRange, hessianRange]: readonly [number, number],
): RoundParams['scales'] => [
  gradientRange / Math.max(gradients, 1e-30),
  // A power of two, so that integer weights stay exact.
  2 ** Math.floor(Math.log2(hessianRange / Math.max(hessians, 1e-30))),
];

/** The range of an average row with wide cells, as that of 16,384 rows in packed ones. More bits would only add traffic. */
const rowRange = 2 ** 16;

/** The scales of a round. No cell can overflow at them. */
export function computeScales(options: Options, bounds: GradientBounds): RoundParams['scales'] {
  const { wide, leafRows } = options;
  const sums = boundGradients(options, bounds);
  if (wide === undefined) return fitScales(sums, [2 ** 30, 2 ** 31]);
  const range = rowRange * wide.rows;
  const wanted = fitScales(sums, [range, range * 2 ** (leafRows?.bits ?? 0)]);
  // A wide cell reads a row's hessian as signed.
  const largest = fitScales(boundGradients(options, bounds, wide.maxWeight), [2 ** 30, 2 ** 30]);
  return [Math.min(wanted[0], largest[0]), Math.min(wanted[1], largest[1])];
}
