// The phases of als and ccd that workers carry out.
import {
  onParts,
  runPhase,
  type PhaseRunner,
  type Scheduler,
  type PhaseSteps,
} from '../../../core/parallel/phases.ts';
import { choiceFactorPhases } from '../choices.ts';
import { choiceRowBytes } from '../choice-sizes.ts';
import { countUsersOrItems } from '../layout.ts';
import { testPhases } from '../test-error.ts';
import { commonPhases } from '../prepare.ts';
import { rankRowsPart } from '../rank-phases.ts';
import { broadcastItemBlock, type RowSet } from '../shards.ts';
import { rowsShape, type RowsOptions } from './layout.ts';
import { rowCachePhases } from './row-cache.ts';
import { buildRows, initializePartRows } from './prepare.ts';
import { computeChoiceRows, measureRows, solvePart, sumMoments } from './solve.ts';

export const phases = {
  ...commonPhases,
  ...testPhases,
  ...rowCachePhases,
  ...choiceFactorPhases,
  build: buildRows,
  first: initializePartRows,
  solve: solvePart,
  moments: sumMoments,
  choose: computeChoiceRows,
  show: broadcastItemBlock,
  measure: measureRows,
  rank: rankRowsPart,
};

export const run: PhaseRunner<typeof phases> = runPhase;

/** With several hosts, copies the rows of items to all of them. */
export function* broadcastItemRows(
  ctx: Scheduler<RowsOptions>,
  name: RowSet['name'],
): PhaseSteps<void> {
  if (ctx.hosts.length === 1) return;
  const { grid, rowBytes: factorRowBytes } = rowsShape(ctx);
  const rowBytes = name === 'items' ? factorRowBytes : choiceRowBytes(ctx);
  yield* run('show', onParts(ctx, grid), { name, rowBytes });
  ctx.share('shownItems', 0, countUsersOrItems(ctx, 'item') * rowBytes);
}
