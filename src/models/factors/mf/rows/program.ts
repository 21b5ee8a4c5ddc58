// mf by alternating least squares and by coordinate descent: model-parallel, schedule and push. The objective,
// explicit or implicit, is in ../model.ts; rows are solved by assembly/models/mf-rows.ts.
//
//   als    all users, then all items. A row begins with its values of the previous pass, and takes a few steps of
//          conjugate gradients (assembly/models/mf-cg.ts), or solves its blocks one after the other: see `usesCg`.
//   ccd    block by block: the users' rows of a block, then the items' (CCD++, Yu et al. 2012, with b factors in
//          place of one). Residuals of all ratings are stored twice, for users and for items. A phase first applies
//          the previous phase's changes to its own copy. Residuals are too large for checkpoints, so a run can resume
//          only at every eighth pass, where they are recomputed.
//
// A phase solves rows of one side, each from its own ratings and the fixed other side, so the result does not depend
// on workers and hosts. Parts of about equal cost are distributed over the workers of all hosts; a host has the
// ratings and the rows of its user parts and of its item parts, and temporary copies of other rows: row-cache.ts.
//
// There are two differences from plain alternation. Steps are ω times as long as the exact ones (successive
// over-relaxation, which still never raises the objective). With many ratings, the first passes (the pilot) use an
// eighth of the users, and find good initial values at an eighth of the cost.
import { withReplicableSchedule } from '../../../../engine/program/internals.ts';
import { onParts, definePhases, type PhaseSteps } from '../../../core/parallel/phases.ts';
import { defineTypedProgram } from '../../../core/solver/typed-program.ts';
import { learnChoices } from '../choices.ts';
import { resolveLambda, getRatings, writeResults, sides, computeRatingStats } from '../layout.ts';
import { sortTestRatings } from '../test-error.ts';
import { countAndOrder, sortRatings } from '../prepare.ts';
import { rowsPieces, rowsShape, type RowsOptions, countRounds } from './layout.ts';
import { rowsBuffers, type RowsBuffers } from './buffers.ts';
import {
  fetchNeededRows,
  findNeededRows,
  allocateRowCaches,
  assignRoundParts,
} from './row-cache.ts';
import { startRowsWorker } from './prepare.ts';
import type { RowsState, RowsScheduler } from './context.ts';
import { findLongestRow, selectChoiceRows } from './solve.ts';
import { phases, run } from './phases.ts';
import { computeObjective } from './objective.ts';
import { runPasses } from './passes.ts';

/** Computes the objective in f64 at the final parameters. */
function* finish(ctx: RowsScheduler): PhaseSteps<void> {
  for (const side of sides) {
    for (let round = 0; round < countRounds(ctx); round++) {
      if (side === 'user') yield* fetchNeededRows(ctx, { side, name: 's', block: -1 }, round);
      yield* run('measure', assignRoundParts(ctx, round), { side });
    }
  }
  const { errors, objective } = computeObjective(ctx, 'user');
  writeResults(ctx, { objective, rmse: Math.sqrt(errors / getRatings(ctx).count) });
  ctx.shareArray(ctx.buffers.results);
}

/** For load balancing, a row's fixed cost equals 8 ratings. Seeds of 0 leave the ids unshuffled. */
const orderOptions = { rowCost: 8, seeds: { user: 0, item: 0 } };

/** Computes the mean and standard deviation of the ratings. The deviation sets the initial λ (penalty.ts). */
function computeRatingScale(ctx: RowsScheduler): void {
  const { mean, deviation } = computeRatingStats(getRatings(ctx), ctx.buffers.chunkSums);
  const { implicit, bias, from } = ctx.options;
  ctx.buffers.results.fill(0);
  writeResults(ctx, {
    mean: implicit ? 0 : (from?.mean ?? (bias ? mean : 0)),
    scale: deviation,
    lambda: resolveLambda(ctx.options, deviation > 0 ? deviation : 1),
    longest: findLongestRow(ctx),
  });
  ctx.shareArray(ctx.buffers.results);
}

/** Learns the choice factors from all users. The pilot's are ranges of ids, which may miss whole groups of users. */
const learnRowChoices = (ctx: RowsScheduler) =>
  learnChoices(ctx, rowsShape(ctx).grid, function* (task) {
    for (let round = 0; round < countRounds(ctx); round++) {
      yield* fetchNeededRows(ctx, selectChoiceRows(task.side), round);
      yield* run('choose', assignRoundParts(ctx, round), task);
    }
  });

function* steps(ctx: RowsScheduler): PhaseSteps<void> {
  const { grid } = rowsShape(ctx);
  yield* countAndOrder(ctx, orderOptions);
  computeRatingScale(ctx);
  for (const side of sides) {
    yield* sortRatings(ctx, { side, isLast: side === 'item' });
    yield* findNeededRows(ctx, side);
    yield* run('build', onParts(ctx, grid), { side });
  }
  yield* sortTestRatings(ctx);
  yield* allocateRowCaches(ctx);
  yield* runPasses(ctx);
  yield* learnRowChoices(ctx);
  yield* finish(ctx);
}

const defineRowsProgram = (name: string) =>
  defineTypedProgram({
    name,
    canRepartition: () => true,
    buffers: rowsBuffers,
    pieces: rowsPieces,
    start: startRowsWorker,
    conflict(ctx, a, b) {
      const { grid } = rowsShape(ctx);
      if (a === b) return `the same part of ${a < grid ? 'users' : 'items'}, twice`;
      return a < grid === b < grid
        ? undefined
        : 'users and items, which are solved from each other';
    },
    ...withReplicableSchedule(() => true),
    ...definePhases<RowsOptions, RowsState, RowsBuffers>(phases, steps),
  });

export const mfRows = defineRowsProgram('mf-rows');
/** The rows of an update are longer, so it does not resume from the states of `mfRows`. */
export const mfUpdate = defineRowsProgram('mf-update');
