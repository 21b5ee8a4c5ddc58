// The rotation of item parts in sgd's grid (src/models/core/parallel/rotation.ts).
import type { Setup } from '../../../engine/program/program.ts';
import { findNextWorker } from '../../core/parallel/phases.ts';
import { chooseDepth, listRounds, type Round } from '../../core/parallel/rotation.ts';
import type { MfContext } from './context.ts';
import { getRatings, mfShape, type MfOptions } from './layout.ts';

export function listPassRounds(
  setup: Pick<Setup<MfOptions>, 'data' | 'options' | 'hosts' | 'workers'>,
): readonly Round[] {
  const { grid, rowBytes } = mfShape(setup);
  return listRounds(grid, chooseDepth(setup, grid, (getRatings(setup).items / grid) * rowBytes));
}

/** After a block: passes the named pieces of its items to the host that needs them next. */
export function forwardItems(ctx: MfContext, block: number, names: readonly string[]): void {
  const { grid } = ctx.state.shape;
  const next = findNextWorker(ctx, grid, block);
  for (const name of names) ctx.pass(name, block % grid, next);
}
