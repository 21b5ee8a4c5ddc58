// Fold-in of new users, whose ratings are not in the training data. Item factors stay fixed. One least-squares solve
// gives a user's row for predicting ratings. A sum over the user's items gives the row for ranking
// (assembly/models/mf-choices.ts).
//
//   explicit   Σ_i (r_i − μ − b_i − b − p·q_i)² + ρ (b² + ‖p‖²)      ρ = λ n + k mean(q²)
//   implicit   Σ_i c_i (t_i − p·q_i)² + λ ‖p‖²                       over all items, as in model.ts
//
// k: the shrinkage of sgd, which counts like k ratings of 0 for every row. λ and k come from the training.
import type { OwnRating, Session, TrainedModel } from '../../core/model.ts';
import { factsOf, fitOf, rankingFactors, rowBytesOf, type Facts } from './packed.ts';

/** Number of ratings that the kernel gathers at a time. */
const gathered = 256;

/** Computes the Gram matrix of the item rows, Σ q qᵀ over all items, and returns its address. */
function momentsOf({ host }: Session, facts: Facts, items: number): number {
  const { arena, kernels } = host;
  const rowBytes = rowBytesOf(facts);
  const lanes = rowBytes / 4;
  const moments = arena.allocate(rowBytes * lanes);
  kernels.mf_moments(facts.items, rowBytes, items, moments);
  return moments;
}

/** Addresses. `items`: the packed item rows. `to`: the output, one row per user. */
type Places = { readonly items: number; readonly to: number };

/** Writes the users' rows for predicting ratings. */
export function solveNewcomers(
  session: Session,
  trained: TrainedModel,
  users: readonly (readonly OwnRating[])[],
  { items, to }: Places,
): void {
  const { arena, kernels } = session.host;
  const facts = factsOf(trained);
  const { lambda, confidence, shrinkage } = fitOf(trained);
  const { bias, mean, rank } = facts;
  const rowBytes = rowBytesOf(facts);
  const lanes = rowBytes / 4;
  const isImplicit = confidence > 0;
  const moments = isImplicit || shrinkage > 0 ? momentsOf(session, facts, items) : 0;
  const skip = bias ? 2 : 0;
  const squares = Array.from({ length: moments === 0 ? 0 : rank }, (_, i) => {
    return arena.f32[moments / 4 + (skip + i) * (lanes + 1)] ?? 0;
  });
  const square = squares.reduce((sum, value) => sum + value, 0) / (rank * facts.items);
  const most = users.reduce((high, own) => Math.max(high, own.length), gathered);
  const column = () => arena.allocate(most * 4 + 16);
  const [ids, values, weights] = [column(), column(), column()];
  const room = most * rowBytes;
  const work = arena.allocate((lanes + 6) * (rowBytes + 16) + room + most * 4);
  const [plan, line] = [arena.allocate(64), arena.allocate(32)];
  const [bounds, sums] = [arena.allocate(16), arena.allocate(16)];
  for (const [user, own] of users.entries()) {
    const n = own.length;
    const row = to + user * rowBytes;
    arena.f32.fill(0, row / 4, row / 4 + lanes);
    if (bias) arena.f32[row / 4 + 1] = 1;
    own.forEach(({ item, rating }, j) => {
      arena.i32[ids / 4 + j] = item;
      arena.f32[values / 4 + j] = rating - mean;
    });
    if (isImplicit) kernels.mf_confidence(n, confidence, values, weights);
    const ridge = isImplicit ? lambda : lambda * n + shrinkage * square;
    // Arguments as in rows/solve.ts: each row is a block with its own penalty, and the constant 1 is not solved for.
    const sizes = [lanes, 1, rowBytes, facts.items, bias ? 1 : -1, -1, 0, room];
    arena.i32.set(sizes, plan / 4);
    arena.f32.set([ridge, 1], plan / 4 + 8);
    arena.i32.set([row, items, 0, 0, isImplicit ? moments : 0, work], plan / 4 + 10);
    arena.i32.set([0, n], bounds / 4);
    const places = [0, bounds, bounds + 4, ids, values, isImplicit ? weights : 0, 0];
    arena.i32.set(places, line / 4);
    kernels.mf_rows(0, 1, 0, 1, -1, plan, line, sums);
  }
}

/** Writes the users' rows for ranking items. */
export function sumNewcomers(
  session: Session,
  trained: TrainedModel,
  users: readonly (readonly OwnRating[])[],
  { items, to }: Places,
): void {
  const { arena, kernels } = session.host;
  const own = users.flat();
  let end = 0;
  const ends = [0, ...users.map((ratings) => (end += ratings.length))];
  const starts = arena.allocate(ends.length * 4);
  const [ids, values] = [arena.allocate(own.length * 4), arena.allocate(own.length * 4)];
  arena.i32.set(ends, starts / 4);
  own.forEach(({ item, rating }, j) => {
    arena.i32[ids / 4 + j] = item;
    arena.f32[values / 4 + j] = rating;
  });
  const line = arena.allocate(32);
  arena.i32.set([0, starts, starts + 4, ids, values], line / 4);
  const { mean = 0 } = fitOf(trained);
  const unit = factsOf(trained).choices?.deviation ?? 1;
  const rowBytes = rowBytesOf(rankingFactors(trained));
  kernels.mf_choice_rows(users.length, rowBytes, mean, unit, 1, line, to, items);
}
