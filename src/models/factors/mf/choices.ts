// Learns the choice factors: a second set of factors that models which items people choose and like. `recommend` ranks
// items by them, while the main factors predict ratings. The formulas are in assembly/models/mf-choices.ts.
//
//   a turn   users' rows from items' ──▶ items' rows from users' ──▶ moments ──▶ new directions
//
// The directions are found on a sample of the users, since more users change them little. The last turn takes all
// users, so that each item gets a row, however rare it is. Each solver supplies its own loop over the ratings.
import {
  onParts,
  onStratum,
  runPhase,
  type Run,
  type Scheduler,
  type Walk,
} from '../../core/parallel/parts.ts';
import { openTall } from '../tall.ts';
import {
  codeOf,
  mfShape,
  openGridBlock,
  ratingsIn,
  ratingsOf,
  sides,
  type MfOptions,
  type Side,
} from './layout.ts';
import type { MfContext } from './context.ts';
import { idsOf, makePiece, passItems, rowsOf, showItems } from './spread.ts';
import { choiceRank, choiceBytes, choiceLanes } from './choice-sizes.ts';
import { call } from '../../core/parallel/call.ts';

/** Approximate number of ratings in the sample. */
const sampleRatings = 500_000;
/** Number of turns (iterations) that use only the sample of users. */
const sampleTurns = 3;
/** Directions weaker than this share of the mean strength count as noise, even if there are few of them. */
const noiseShare = 0.25;

/**
 * Writes the matrix that orthonormalises the item rows. In the last turn it yields the final factors instead: each
 * direction is shrunk according to the noise level, and directions that are only noise become 0.
 */
function planTurn(ctx: Scheduler<MfOptions>, grid: number, isLast: boolean): void {
  const { arena, kernels } = ctx;
  const { users, items } = ratingsOf(ctx);
  const [lanes, rank] = [choiceLanes(ctx), choiceRank(ctx)];
  const cells = lanes * lanes;
  const sums = ctx.buffer('choiceMoments');
  for (let part = 1; part < grid; part++) kernels.f32_add(cells, sums + part * cells * 4, sums);
  const { eigen } = openTall(ctx, { d: 0, most: lanes, work: ctx.buffer('choiceWork') });
  const { values, vectors } = eigen(lanes, (i, j) => arena.f32[sums / 4 + i * lanes + j]!);
  // The rows were multiplied by XᵀX, so `values` are the squared eigenvalues of XᵀX.
  const strengths = values.map((value) => Math.sqrt(Math.max(0, value)));
  const mean = strengths.reduce((sum, one) => sum + one, 0) / Math.min(users, items);
  const noise = Math.max(strengths[rank]!, noiseShare * mean);
  const scales = strengths.map((strength, t) => {
    if (!(strength > 1e-4 * strengths[0]!)) return 0;
    if (!isLast) return 1 / strength;
    return t < rank && strength > noise ? Math.sqrt(1 - noise / strength) / strength : 0;
  });
  const turn = ctx.buffer('choiceTurn');
  for (let i = 0; i < lanes; i++) {
    for (let t = 0; t < lanes; t++) {
      arena.f32[turn / 4 + i * lanes + t] = vectors(i, t) * scales[t]!;
    }
  }
  ctx.share('choiceTurn', 0, cells * 4);
}

/** The items of a part, for the phases below. */
function itemsIn(ctx: MfContext, part: number) {
  const rowBytes = choiceBytes(ctx);
  return { rowBytes, ...rowsOf(ctx, 'item', part, 'itemChoices') };
}

/** Phases on the items of one part, shared by all solvers. */
export const choicePhases = {
  startChoices(ctx: MfContext, part: number) {
    const each = choiceBytes(ctx);
    for (const side of sides) makePiece(ctx, `${side}Choices`, { side, part, each });
    const { rows, rowBytes, count } = itemsIn(ctx, part);
    const { ids } = idsOf(ctx, 'item', part);
    call(ctx, 'mf_start_rows', {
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
    const { rows, rowBytes, count } = itemsIn(ctx, part);
    const bytes = (rowBytes * rowBytes) / 4;
    ctx.kernels.mf_moments(count, rowBytes, rows, ctx.buffer('choiceMoments') + part * bytes);
    ctx.share('choiceMoments', part * bytes, bytes);
  },
  turnChoices(ctx: MfContext, part: number) {
    const { rows, rowBytes, count } = itemsIn(ctx, part);
    const room = ctx.state.rooms.take(rowBytes);
    ctx.kernels.mf_choice_turn(count, rowBytes, rows, ctx.buffer('choiceTurn'), room.at);
    ctx.state.rooms.give(room);
  },
  scoreChoices(ctx: MfContext, part: number) {
    const { rows, rowBytes, count } = itemsIn(ctx, part);
    ctx.kernels.mf_choice_scores(count, rowBytes, rows);
  },
};

/**
 * Learns the choice factors of users and items. The callback `choose` computes the rows of one side from the rows of
 * the other, using the ratings of the given share of the users.
 */
export function* learnChoices(
  ctx: Scheduler<MfOptions>,
  grid: number,
  choose: (side: Side, share: number) => Walk<void>,
): Walk<void> {
  if (choiceBytes(ctx) === 0) return;
  const run: Run<typeof choicePhases> = runPhase;
  const parts = onParts(ctx, grid);
  const sample = Math.min(1, sampleRatings / ratingsOf(ctx).count);
  yield* run('startChoices', parts);
  for (let turn = 0; turn <= sampleTurns; turn++) {
    const isLast = turn === sampleTurns;
    for (const side of sides) yield* choose(side, isLast ? 1 : sample);
    yield* run('turnMoments', parts);
    planTurn(ctx, grid, isLast);
    yield* run('turnChoices', parts);
  }
  yield* choose('user', 1);
  yield* run('scoreChoices', parts);
}

/** The phases for sgd, which visits the ratings block by block in its grid. */
export const gridChoicePhases = {
  ...choicePhases,
  /** Adds a block's ratings to the user or item rows. Then sends the block's items to the host that needs them next. */
  choose(
    ctx: MfContext,
    block: number,
    { side, share }: { readonly side: Side; readonly share: number },
  ) {
    const { arena } = ctx;
    const { grid } = ctx.state.shape;
    const [row, column] = [Math.floor(block / grid), block % grid];
    const rowBytes = choiceBytes(ctx);
    const users = rowsOf(ctx, 'user', row, 'userChoices');
    const items = rowsOf(ctx, 'item', column, 'itemChoices');
    const own = side === 'user' ? users : items;
    // The first stratum (the diagonal) starts new sums, so the rows are cleared.
    if (row === column) arena.wipe(own.rows, own.count * rowBytes);
    call(ctx, side === 'user' ? 'mf_choice_users' : 'mf_choice_items', {
      ...openGridBlock(ctx, block),
      end: Math.ceil(users.count * share),
      rowBytes,
      users: users.rows,
      items: items.rows,
      code: codeOf(ctx),
    });
    passItems(ctx, 'itemChoices', block);
  },
  showChoices(ctx: MfContext, part: number) {
    showItems(ctx, part, { name: 'itemChoices', rowBytes: choiceBytes(ctx) });
  },
};

/**
 * `learnChoices` for sgd. On several hosts items rotate as in its passes. On a single host a worker processes all
 * blocks of a part, in the order of the strata, without waiting for other workers.
 */
export function* learnGridChoices(ctx: Scheduler<MfOptions>): Walk<void> {
  const { grid } = mfShape(ctx);
  const run: Run<typeof gridChoicePhases> = runPhase;
  const strata = Array.from({ length: grid }, (_, t) => t);
  const blocksOf = (side: Side, part: number) =>
    strata.map((t) =>
      side === 'user'
        ? part * grid + ((part + t) % grid)
        : ((part + grid - t) % grid) * grid + part,
    );
  yield* learnChoices(ctx, grid, function* (side, share) {
    if (ctx.hosts.length === 1) {
      const parts = onParts(ctx, grid);
      const blocks = parts.map((own) => own.flatMap((part) => blocksOf(side, part)));
      yield* run('choose', blocks, { side, share });
      return;
    }
    for (const t of strata) {
      const blocks = onStratum(ctx, { grid, t }, (block) => ratingsIn(ctx, block));
      yield* run('choose', blocks, { side, share });
    }
  });
  if (ctx.options.test === undefined || ctx.hosts.length === 1) return;
  // Each host ranks items for its own users.
  yield* run('showChoices', onParts(ctx, grid));
  ctx.share('shownItems', 0, ratingsOf(ctx).items * choiceBytes(ctx));
}
