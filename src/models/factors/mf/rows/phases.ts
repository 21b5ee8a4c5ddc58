// The phases of als and ccd that workers carry out.
import {
  onParts,
  runPhase,
  type Run,
  type Scheduler,
  type Walk,
} from '../../../core/parallel/parts.ts';
import { choicePhases } from '../choices.ts';
import { choiceBytes } from '../choice-sizes.ts';
import { sizeOf } from '../layout.ts';
import { testPhases } from '../measure.ts';
import { commonPhases } from '../prepare.ts';
import { rankRowsPart } from '../rank.ts';
import { showItems, type Named } from '../spread.ts';
import { rowsShape, type RowsOptions } from './layout.ts';
import { nearPhases } from './near.ts';
import { buildRows, firstRows } from './prepare.ts';
import { chooseRows, measureRows, solvePart, sumMoments } from './solve.ts';

export const phases = {
  ...commonPhases,
  ...testPhases,
  ...nearPhases,
  ...choicePhases,
  build: buildRows,
  first: firstRows,
  solve: solvePart,
  moments: sumMoments,
  choose: chooseRows,
  show: showItems,
  measure: measureRows,
  rank: rankRowsPart,
};

export const run: Run<typeof phases> = runPhase;

/** With several hosts, copies the rows of items to all of them. */
export function* showAll(ctx: Scheduler<RowsOptions>, name: Named['name']): Walk<void> {
  if (ctx.hosts.length === 1) return;
  const { grid, rowBytes: own } = rowsShape(ctx);
  const rowBytes = name === 'items' ? own : choiceBytes(ctx);
  yield* run('show', onParts(ctx, grid), { name, rowBytes });
  ctx.share('shownItems', 0, sizeOf(ctx, 'item') * rowBytes);
}
