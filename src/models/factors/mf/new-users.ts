// Fold-in of new users, whose ratings are not in the training data. Item factors stay fixed. One least-squares solve
// gives a user's row for predicting ratings. A sum over the user's items gives the row for ranking
// (assembly/models/mf-choices.ts).
//
//   explicit   Σ_i (r_i − μ − b_i − b − p·q_i)² + ρ (b² + ‖p‖²)      ρ = λ n + k mean(q²)
//   implicit   Σ_i c_i (t_i − p·q_i)² + λ ‖p‖²                       over all items, as in model.ts
//
// k: the shrinkage of sgd, which counts like k ratings of 0 for every row. λ and k come from the training.
import { viewStruct, allocateStruct } from '../../../engine/memory/struct.ts';
import {
  RowsPlan,
  PartRatings,
  CHUNK,
  rowsWorkBytes,
} from '../../../engine/memory/bindings/models/mf-plan.ts';
import type { UserRating, Session, TrainedModel } from '../../core/model.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import { computeSlope } from './choices.ts';
import {
  getMfFacts,
  getFitSettings,
  rankingFactors,
  packedRowBytes,
  type MfFacts,
} from './packed.ts';

/** Computes the Gram matrix of the item rows, Σ q qᵀ over all items, and returns its address. */
function computeItemGram({ host }: Session, facts: MfFacts, items: number): number {
  const { arena, kernels } = host;
  const rowBytes = packedRowBytes(facts);
  const width = rowBytes / 4;
  const moments = arena.allocate(rowBytes * width);
  kernels.mf_moments(facts.items, rowBytes, items, moments);
  return moments;
}

/** Addresses. `items`: the packed item rows. `to`: the output, one row per user. */
type RowAddresses = { readonly items: number; readonly to: number };

/** Writes the users' rows for predicting ratings. */
export function solveNewUserRows(
  session: Session,
  trained: TrainedModel<MfFacts>,
  users: readonly (readonly UserRating[])[],
  { items, to }: RowAddresses,
): void {
  const { arena, kernels } = session.host;
  const facts = getMfFacts(trained);
  const { lambda, confidence, shrinkage } = getFitSettings(trained);
  const { bias, mean, nComponents } = facts;
  const rowBytes = packedRowBytes(facts);
  const width = rowBytes / 4;
  const isImplicit = confidence > 0;
  const moments = isImplicit || shrinkage > 0 ? computeItemGram(session, facts, items) : 0;
  const skip = bias ? 2 : 0;
  const squares = Array.from({ length: moments === 0 ? 0 : nComponents }, (_, i) => {
    return arena.f32[moments / 4 + (skip + i) * (width + 1)] ?? 0;
  });
  const meanSquare = squares.reduce((sum, value) => sum + value, 0) / (nComponents * facts.items);
  const maxRatings = users.reduce((max, ratings) => Math.max(max, ratings.length), CHUNK);
  const allocateColumn = () => arena.allocate(maxRatings * 4 + 16);
  const [ids, values, weights] = [allocateColumn(), allocateColumn(), allocateColumn()];
  const gatherBytes = maxRatings * rowBytes;
  const work = arena.allocate(rowsWorkBytes(width, 1, gatherBytes, maxRatings));
  const [bounds, sums] = [arena.allocate(16), arena.allocate(16)];
  // Each row is one block with its own penalty, and the constant 1 is not solved for.
  const plan = allocateStruct(arena, RowsPlan, {
    b: width,
    blocks: 1,
    otherBytes: rowBytes,
    otherRows: facts.items,
    fixed: bias ? 1 : -1,
    free: -1,
    gatherBytes,
    omega: 1,
    other: items,
    moments: isImplicit ? moments : 0,
    work,
  });
  const part = allocateStruct(arena, PartRatings, {
    starts: bounds,
    ends: bounds + 4,
    ids,
    values,
    weights: isImplicit ? weights : 0,
  });
  const operands = { first: 0, last: 1, from: 0, to: 1, applied: -1, plan, part, sums };
  for (const [user, ratings] of users.entries()) {
    const n = ratings.length;
    const row = to + user * rowBytes;
    arena.f32.fill(0, row / 4, row / 4 + width);
    if (bias) arena.f32[row / 4 + 1] = 1;
    ratings.forEach(({ item, rating }, j) => {
      arena.i32[ids / 4 + j] = item;
      arena.f32[values / 4 + j] = rating - mean;
    });
    if (isImplicit) kernels.mf_confidence(n, confidence, values, weights);
    const ridge = isImplicit ? lambda : lambda * n + shrinkage * meanSquare;
    viewStruct(arena, RowsPlan, plan).set({ lambda: ridge, own: row });
    arena.i32.set([0, n], bounds / 4);
    callKernel(session.host, 'mf_rows', operands);
  }
}

/** Writes the users' rows for ranking items. */
export function sumNewUserChoices(
  session: Session,
  trained: TrainedModel<MfFacts>,
  users: readonly (readonly UserRating[])[],
  { items, to }: RowAddresses,
): void {
  const { arena } = session.host;
  const allRatings = users.flat();
  let end = 0;
  const ends = [0, ...users.map((ratings) => (end += ratings.length))];
  const starts = arena.allocate(ends.length * 4);
  const [ids, values] = [
    arena.allocate(allRatings.length * 4),
    arena.allocate(allRatings.length * 4),
  ];
  arena.i32.set(ends, starts / 4);
  allRatings.forEach(({ item, rating }, j) => {
    arena.i32[ids / 4 + j] = item;
    arena.f32[values / 4 + j] = rating;
  });
  const descriptor = allocateStruct(arena, PartRatings, { starts, ends: starts + 4, ids, values });
  const { mean = 0 } = getFitSettings(trained);
  const { choices, minimum } = getMfFacts(trained);
  const unit = choices?.deviation ?? 1;
  const rowBytes = packedRowBytes(rankingFactors(trained));
  callKernel(session.host, 'mf_choice_rows', {
    n: users.length,
    rowBytes,
    middle: mean,
    unit,
    areScores: true,
    part: descriptor,
    own: to,
    others: items,
    slope: computeSlope({ mean, minimum }, unit),
  });
}
