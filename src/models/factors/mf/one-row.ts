// Predicts the rating of one item by one user, in the caller's thread: μ + b_u + b_i + p_u·q_i, within the range of
// the training ratings.
import type { Tensors } from '../../store/tensors.ts';
import { checkId, type Id, type IdMaps } from './ids.ts';
import type { MfFacts } from './packed.ts';

export type UserItemPair = { readonly user: Id; readonly item: Id };

/** For an unknown user or item, only the bias of the other is used. */
export function createRatingPredictor(
  { nComponents, bias, mean, minimum, maximum }: MfFacts,
  { users, items }: IdMaps,
  { floats }: Tensors,
): (pair: UserItemPair) => number {
  const [p, q] = [floats('users', nComponents), floats('items', nComponents)];
  const [userBias, itemBias] = [floats('userBias'), floats('itemBias')];
  return ({ user, item }) => {
    checkId(user, 'user');
    checkId(item, 'item');
    const [u, i] = [users.rowOf(user), items.rowOf(item)];
    let score = bias ? (userBias[u] ?? 0) + (itemBias[i] ?? 0) : 0;
    for (let f = 0; u >= 0 && i >= 0 && f < nComponents; f++)
      score += p[u * nComponents + f]! * q[i * nComponents + f]!;
    return Math.min(Math.max(mean + score, minimum), maximum);
  };
}
