// Learns the choice factors: a second set of factors that models which items people choose and like. `recommend` ranks
// items by them, while the main factors predict ratings. The formulas are in assembly/models/mf-choices.ts.
//
//   a round  users' rows from items' ──▶ items' rows from users' ──▶ moments ──▶ new directions
//
// The directions are found on a sample of the users, since more users change them little. The last round takes all
// users, so that each item gets a row, however rare it is. Each solver supplies its own loop over the ratings.
import { DISLIKE } from '../../../engine/memory/bindings/models/mf-choices.ts';
import {
  onParts,
  onRound,
  runPhase,
  runRound,
  type PhaseRunner,
  type PhaseSteps,
} from '../../core/parallel/phases.ts';
import { viewRecord, callKernel } from '../../core/solver/buffers.ts';
import { createTallOps } from '../tall.ts';
import { mfShape, getRatings, readResult, sides, type Side } from './layout.ts';
import type { MfContext, MfScheduler, SgdContext, SgdScheduler } from './context.ts';
import { forwardItems, listPassRounds } from './rotation.ts';
import { getPartIds, ensurePiece, getPartRows } from './shards.ts';
import { choiceRank, choiceRowBytes, choiceWidth } from './choice-sizes.ts';
import { countBlockRatings, openGridBlock, dequantizerAddress } from './grid.ts';

/** A rating is a dislike from this share of the way from the mean to the lowest rating, however common such ratings are. */
const dislikeShare = 0.4;

/** The `slope` of the kernels. */
export const computeSlope = (
  { mean, minimum }: Readonly<Record<'mean' | 'minimum', number>>,
  deviation: number,
): number =>
  mean > minimum ? Math.max(1, ((1 - DISLIKE) * deviation) / (dislikeShare * (mean - minimum))) : 1;

/** Which rows to compute from those of the other side, from which `share` of the users. `slope`: see the kernels. */
export type ChoiceTask = { readonly side: Side } & Readonly<Record<'share' | 'slope', number>>;

/** Approximate number of ratings in the sample. */
const sampleRatings = 500_000;
/** Number of rounds that use only the sample of users. */
const sampleRounds = 3;
/** Directions weaker than this share of the mean strength count as noise, even if there are few of them. */
const noiseShare = 0.25;

/**
 * Writes the matrix that orthonormalises the item rows. In the last round it yields the final factors instead: each
 * direction is shrunk according to the noise level, and directions that are only noise become 0.
 */
function computeRotation(ctx: MfScheduler, grid: number, isLast: boolean): void {
  const { choiceMoments: sums, choiceTurn: rotation, choiceWork } = ctx.buffers;
  const { users, items } = getRatings(ctx);
  const [width, nComponents] = [choiceWidth(ctx), choiceRank(ctx)];
  const cells = width * width;
  for (let part = 1; part < grid; part++)
    ctx.kernels.f32_add(cells, viewRecord(sums, part, cells).byteOffset, sums.byteOffset);
  const { eigen } = createTallOps(ctx, { d: 0, maxColumns: width, work: choiceWork.byteOffset });
  const { values, vectors } = eigen(width, (i, j) => sums[i * width + j]!);
  // The rows were multiplied by XᵀX, so `values` are the squared eigenvalues of XᵀX.
  const strengths = values.map((value) => Math.sqrt(Math.max(0, value)));
  const mean = strengths.reduce((sum, value) => sum + value, 0) / Math.min(users, items);
  const noise = Math.max(strengths[nComponents]!, noiseShare * mean);
  const scales = strengths.map((strength, t) => {
    if (!(strength > 1e-4 * strengths[0]!)) return 0;
    if (!isLast) return 1 / strength;
    return t < nComponents && strength > noise ? Math.sqrt(1 - noise / strength) / strength : 0;
  });
  for (let i = 0; i < width; i++) {
    for (let t = 0; t < width; t++) rotation[i * width + t] = vectors(i, t) * scales[t]!;
  }
  ctx.shareArray(rotation);
}

/** The items of a part, for the phases below. */
function getItemChoiceRows(ctx: MfContext, part: number) {
  const rowBytes = choiceRowBytes(ctx);
  return { rowBytes, ...getPartRows(ctx, 'item', part, 'itemChoices') };
}

/** Phases on the items of one part, shared by all solvers. */
export const choiceFactorPhases = {
  startChoices(ctx: MfContext, part: number) {
    const bytesPerRow = choiceRowBytes(ctx);
    for (const side of sides) ensurePiece(ctx, `${side}Choices`, { side, part, bytesPerRow });
    const { rows, rowBytes, count } = getItemChoiceRows(ctx, part);
    const { ids } = getPartIds(ctx, 'item', part);
    callKernel(ctx, 'mf_start_rows', {
      n: count,
      rowBytes,
      lanes: rowBytes / 4,
      seed: ctx.seed,
      spread: 1,
      one: -1,
      ids,
      sums: 0,
      rows,
    });
  },
  turnMoments(ctx: MfContext, part: number) {
    const { rows, rowBytes, count } = getItemChoiceRows(ctx, part);
    const moments = viewRecord(ctx.buffers.choiceMoments, part, (rowBytes / 4) ** 2);
    ctx.kernels.mf_moments(count, rowBytes, rows, moments.byteOffset);
    ctx.shareArray(moments);
  },
  turnChoices(ctx: MfContext, part: number) {
    const { rows, rowBytes, count } = getItemChoiceRows(ctx, part);
    const scratch = ctx.state.scratchPool.acquire(rowBytes);
    ctx.kernels.mf_choice_turn(
      count,
      rowBytes,
      rows,
      ctx.buffers.choiceTurn.byteOffset,
      scratch.at,
    );
    ctx.state.scratchPool.release(scratch);
  },
  scoreChoices(ctx: MfContext, part: number) {
    const { rows, rowBytes, count } = getItemChoiceRows(ctx, part);
    ctx.kernels.mf_choice_scores(count, rowBytes, rows);
  },
};

/** Learns the choice factors of users and items. `accumulate` is the solver's loop over the ratings. */
export function* learnChoices(
  ctx: MfScheduler,
  grid: number,
  accumulate: (task: ChoiceTask) => PhaseSteps<void>,
): PhaseSteps<void> {
  if (choiceRowBytes(ctx) === 0) return;
  const run: PhaseRunner<typeof choiceFactorPhases> = runPhase;
  const parts = onParts(ctx, grid);
  const sample = Math.min(1, sampleRatings / getRatings(ctx).count);
  yield* run('startChoices', parts);
  for (let round = 0; round <= sampleRounds; round++) {
    const isLast = round === sampleRounds;
    for (const side of sides) yield* accumulate({ side, share: isLast ? 1 : sample, slope: 0 });
    yield* run('turnMoments', parts);
    computeRotation(ctx, grid, isLast);
    yield* run('turnChoices', parts);
  }
  const slope = computeSlope(getRatings(ctx), readResult(ctx, 'scale'));
  yield* accumulate({ side: 'user', share: 1, slope });
  yield* run('scoreChoices', parts);
}

/** The phases for sgd, which visits the ratings block by block in its grid. */
export const gridChoicePhases = {
  ...choiceFactorPhases,
  /** Adds a block's ratings to the user or item rows. Then sends the block's items to the host that needs them next. */
  choose(ctx: SgdContext, block: number, { side, share, slope }: ChoiceTask) {
    const { arena } = ctx;
    const { grid } = ctx.state.shape;
    const [row, column] = [Math.floor(block / grid), block % grid];
    const rowBytes = choiceRowBytes(ctx);
    const users = getPartRows(ctx, 'user', row, 'userChoices');
    const items = getPartRows(ctx, 'item', column, 'itemChoices');
    const target = side === 'user' ? users : items;
    // The first stratum (the diagonal) starts new sums, so the rows are cleared.
    if (row === column) arena.wipe(target.rows, target.count * rowBytes);
    callKernel(ctx, side === 'user' ? 'mf_choice_users' : 'mf_choice_items', {
      ...openGridBlock(ctx, block),
      end: Math.ceil(users.count * share),
      rowBytes,
      users: users.rows,
      items: items.rows,
      code: dequantizerAddress(ctx),
      slope,
    });
    forwardItems(ctx, block, ['itemChoices']);
  },
};

/**
 * `learnChoices` for sgd. On several hosts items rotate as in its passes. On a single host a worker processes all
 * blocks of a part, in the order of the strata, without waiting for other workers.
 */
export function* learnGridChoices(ctx: SgdScheduler): PhaseSteps<void> {
  const { grid } = mfShape(ctx);
  const run: PhaseRunner<typeof gridChoicePhases> = runPhase;
  const strata = Array.from({ length: grid }, (_, t) => t);
  const listBlocks = (side: Side, part: number) =>
    strata.map((t) =>
      side === 'user'
        ? part * grid + ((part + t) % grid)
        : ((part + grid - t) % grid) * grid + part,
    );
  yield* learnChoices(ctx, grid, function* (task) {
    if (ctx.hosts.length === 1) {
      const parts = onParts(ctx, grid);
      const blocks = parts.map((workerParts) =>
        workerParts.flatMap((part) => listBlocks(task.side, part)),
      );
      yield* run('choose', blocks, task);
      return;
    }
    for (const round of listPassRounds(ctx)) {
      const blocks = onRound(ctx, round, (block) => countBlockRatings(ctx, block));
      yield* runRound<void>('choose', { round, blocks }, task);
    }
  });
}
