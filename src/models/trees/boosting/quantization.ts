// The precision of the gradients: the kind of the histograms' cells (assembly/trees/cells.ts), and the scales at which
// gradients and hessians are rounded to integers.
import { collective } from '../../../base/collective.ts';
import { limits } from '../../../base/limits.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { PACKED_CELL, WIDE_CELL } from '../../../engine/memory/bindings/trees/cells.ts';
import type { Session } from '../../core/model.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { BinnedRows } from '../bins.ts';
import { createHistogramLayout } from './layout.ts';
import { maxLogStep } from './loss.ts';
import type { RoundParams } from './phases.ts';
import type { BoostOptions } from './worker-group.ts';

async function findMaxWeight({ host, world }: Session, data: Samples, at: number) {
  if (at === 0) return 1;
  const weights = host.arena.f32.subarray(at / 4, at / 4 + countLocalRows(data));
  let local = 0;
  for (let row = 0; row < weights.length; row++) local = Math.max(local, weights[row]!);
  return Math.max(...(await collective(world, 'weights', (comm) => comm.allGather(local))));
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
    maxWeight: isWide ? await findMaxWeight(session, data, weights) : undefined,
  };
}

/** What is known of a round's gradients before they are quantized. */
export type GradientBounds = {
  turn: number;
  /** Loss of the previous round. */
  loss: number;
  /** For rankings and log links: bounds on the sums of |gradients| and of hessians, and on either in a single row. */
  sizes: readonly [gradients: number, hessians: number, row?: number];
  /** The total weight of all rows. */
  readonly weight: number;
};

type Options = Pick<BoostOptions, 'loss' | 'maxWeight'>;

/** Bounds on the |gradients| and hessians that must fit into 32 bits: of all rows together, or with wide cells of one row. */
function boundCell(
  { loss: { kind, shape }, maxWeight }: Options,
  { turn, loss, sizes: [gradients, hessians, row = gradients], weight: total }: GradientBounds,
): readonly [gradients: number, hessians: number] {
  const weight = maxWeight ?? total;
  switch (kind) {
    case 'squared':
      return [4 * Math.sqrt(2 * loss * weight), weight];
    case 'huber':
      return [shape * weight, weight];
    case 'rank':
    case 'tweedie': {
      // A log link has the sizes of the previous round, whose tree has changed a score by at most `maxLogStep`.
      const growth = kind === 'rank' || turn === 0 ? 1 : Math.exp(maxLogStep);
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

/** The largest scales at which no cell can overflow. */
export function computeScales(options: Options, bounds: GradientBounds): RoundParams['scales'] {
  const [gradients, hessians] = boundCell(options, bounds);
  // A wide cell reads a row's hessian as signed.
  const range = options.maxWeight === undefined ? 2 ** 31 : 2 ** 30;
  // A power of two, so that integer weights stay exact.
  const h = 2 ** Math.floor(Math.log2(range / Math.max(hessians, 1e-30)));
  return [2 ** 30 / Math.max(gradients, 1e-30), h];
}
