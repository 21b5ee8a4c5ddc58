// Fold-in of new users, whose ratings are not in the training data. Item factors stay fixed. One least-squares solve
// gives a user's row for predicting ratings. A sum over the user's items gives the row for ranking
// (assembly/models/mf-choices.ts).
//
//   explicit   Σ_i (r_i − μ − b_i − b − p·q_i)² + ρ (b² + ‖p‖²)      ρ = λ n + k mean(q²)
//   implicit   Σ_i c_i (t_i − p·q_i)² + λ ‖p‖²                       over all items, as in model.ts
//
// k: the shrinkage of sgd, which counts like k ratings of 0 for every row. λ and k come from the training.
import type { UserRating, Session, TrainedModel } from '../../core/model.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import {
  getMfFacts,
  getFitSettings,
  rankingFactors,
  packedRowBytes,
  type MfFacts,
} from './packed.ts';

/** Number of ratings that the kernel gathers at a time. */
const gatherSize = 256;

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
  trained: TrainedModel,
  users: readonly (readonly UserRating[])[],
  { items, to }: RowAddresses,
): void {
  const { arena, kernels } = session.host;
  const facts = getMfFacts(trained);
  const { lambda, confidence, shrinkage } = getFitSettings(trained);
  const { bias, mean, rank } = facts;
  const rowBytes = packedRowBytes(facts);
  const width = rowBytes / 4;
  const isImplicit = confidence > 0;
  const moments = isImplicit || shrinkage > 0 ? computeItemGram(session, facts, items) : 0;
  const skip = bias ? 2 : 0;
  const squares = Array.from({ length: moments === 0 ? 0 : rank }, (_, i) => {
    return arena.f32[moments / 4 + (skip + i) * (width + 1)] ?? 0;
  });
  const meanSquare = squares.reduce((sum, value) => sum + value, 0) / (rank * facts.items);
  const maxRatings = users.reduce((max, ratings) => Math.max(max, ratings.length), gatherSize);
  const allocateColumn = () => arena.allocate(maxRatings * 4 + 16);
  const [ids, values, weights] = [allocateColumn(), allocateColumn(), allocateColumn()];
  const gatherBytes = maxRatings * rowBytes;
  const work = arena.allocate((width + 6) * (rowBytes + 16) + gatherBytes + maxRatings * 4);
  const [plan, descriptor] = [arena.allocate(64), arena.allocate(32)];
  const [bounds, sums] = [arena.allocate(16), arena.allocate(16)];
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
    // Arguments as in rows/solve.ts: each row is a block with its own penalty, and the constant 1 is not solved for.
    const sizes = [width, 1, rowBytes, facts.items, bias ? 1 : -1, -1, 0, gatherBytes];
    arena.i32.set(sizes, plan / 4);
    arena.f32.set([ridge, 1], plan / 4 + 8);
    arena.i32.set([row, items, 0, 0, isImplicit ? moments : 0, work], plan / 4 + 10);
    arena.i32.set([0, n], bounds / 4);
    const addresses = [0, bounds, bounds + 4, ids, values, isImplicit ? weights : 0, 0];
    arena.i32.set(addresses, descriptor / 4);
    callKernel(session.host, 'mf_rows', {
      first: 0,
      last: 1,
      from: 0,
      to: 1,
      applied: -1,
      plan,
      part: descriptor,
      sums,
    });
  }
}

/** Writes the users' rows for ranking items. */
export function sumNewUserChoices(
  session: Session,
  trained: TrainedModel,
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
  const descriptor = arena.allocate(32);
  arena.i32.set([0, starts, starts + 4, ids, values], descriptor / 4);
  const { mean = 0 } = getFitSettings(trained);
  const unit = getMfFacts(trained).choices?.deviation ?? 1;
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
  });
}
