// The rotation of item parts in sgd's G × G grid (Gemulla et al. 2011). Block (a, a + t) of stratum t must follow two
// blocks of stratum t − 1: that of user part a, and that of user part a + 1, which had its items. Any order that keeps
// this rule gives the same result.
//
// A round is one clock. Where workers on several hosts have three or more user parts each, a round covers `depth` strata
// of each part. Later parts run ahead, so that the worker passes `depth` item parts through all of its user parts:
//
//   round of each block     stratum   0 1 2 3 4 5 6 7
//   worker's parts          p         0 0 0 1 1 1 2 2      items leave after a block of p
//   (G = 8, depth 3)        p + 1     0 0 1 1 1 2 2 2
//                           p + 2     0 1 1 1 2 2 2 3
//                           p + 3     0 1 1 1 2 2 2 3      items arrive, from the next worker's p
//
// Item parts are processed in the order in which they leave, and each is sent while the worker computes the next.
import { upTo } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { ranges } from '../../../engine/scheduler/rotation.ts';
import {
  blockConflict,
  firstWorkerOfPart,
  hostOfWorker,
  onStratum,
  rangeItems,
  type Assignment,
} from '../../core/parallel/phases.ts';
import type { MfContext } from './context.ts';
import { getRatings, mfShape, type MfOptions } from './layout.ts';

type RotationSetup = Pick<Setup<MfOptions>, 'data' | 'options' | 'hosts' | 'workers'>;

/** Bytes of the item parts that a host may receive in a round, before it has sent its own. One part is always allowed. */
const maxRoundBytes = 16 * 2 ** 20;

/** Number of strata in a round. It is less than a worker's parts, so that some work follows the last send. */
function chooseDepth(setup: RotationSetup): number {
  if (setup.hosts.length === 1) return 1;
  const { grid, rowBytes } = mfShape(setup);
  const fitting = maxRoundBytes / ((getRatings(setup).items / grid) * rowBytes);
  return Math.max(1, Math.floor(Math.min(grid / setup.workers - 1, fitting)));
}

export const findStratum = (block: number, grid: number): number =>
  ((block % grid) - Math.floor(block / grid) + grid) % grid;

/** The blocks of a worker's user parts in a round: by item part, each from the last user part to the first. */
function listRoundBlocks(
  parts: Range,
  round: number,
  { grid, depth }: Record<'grid' | 'depth', number>,
) {
  const cells = rangeItems(parts).flatMap((row) => {
    const first = round * depth - Math.min(depth - 1, row - parts.first);
    const strata = { first: Math.max(0, first), last: Math.min(grid, first + depth) };
    return rangeItems(strata).map((t) => ({ row, column: row + t }));
  });
  cells.sort((a, b) => a.column - b.column || b.row - a.row);
  return cells.map(({ row, column }) => row * grid + (column % grid));
}

/**
 * The rounds of a pass, which visits each block once and leaves the items on their home hosts. Rounds of a single
 * stratum are balanced over a host's workers by the `cost` of the blocks at that time.
 */
export function* iterateRounds(
  setup: RotationSetup,
  cost: (block: number) => number,
): Generator<Assignment, void> {
  const { grid } = mfShape(setup);
  const depth = chooseDepth(setup);
  if (depth > 1) {
    for (const round of upTo(Math.ceil((grid - 1) / depth) + 1)) {
      yield ranges(grid, setup.workers).map((parts) =>
        listRoundBlocks(parts, round, { grid, depth }),
      );
    }
    return;
  }
  for (const t of upTo(grid)) {
    // The items of a host's first user part leave the host, so that block comes first.
    yield onStratum(setup, { grid, t }, cost).map((blocks) => blocks.toSorted((a, b) => a - b));
  }
}

/** Says why two blocks must not be in one round, if they conflict. A worker's own blocks run one after the other. */
export function findRoundConflict(setup: RotationSetup, a: number, b: number): string | undefined {
  const { grid } = mfShape(setup);
  const findWorker = (block: number) =>
    ranges(grid, setup.workers).findIndex(({ last }) => block < last * grid);
  if (chooseDepth(setup) > 1 && a !== b && findWorker(a) === findWorker(b)) return undefined;
  return blockConflict([a, b], { grid, rows: 'user', columns: 'item' });
}

/** After a block: starts sending the named pieces of its items, if another host needs them next. */
export function forwardItems(ctx: MfContext, block: number, names: readonly string[]): void {
  const { shape, host } = ctx.state;
  const { grid } = shape;
  const next = firstWorkerOfPart(ctx, grid, (Math.floor(block / grid) + grid - 1) % grid);
  if (hostOfWorker(ctx, next) === host) return;
  for (const name of names) ctx.pass(name, block % grid, next);
  ctx.flush();
}
