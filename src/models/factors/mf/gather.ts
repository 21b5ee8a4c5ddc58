// Collects from the other hosts between two runs: what they have computed from their shares of the ratings, and rows of users.
import { collective } from '../../../base/collective.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import { isShardedTensor } from '../../store/windows.ts';
import { packRows, type FactorSet, type MfFacts } from './packed.ts';

/** The values of all hosts by rank; only `local` if this host has all of `data`. */
export const gatherFromShards = <T>(
  { world }: Session,
  data: Ratings,
  local: T,
): Promise<readonly T[]> =>
  data.countsByHost === undefined
    ? Promise.resolve([local])
    : collective(world, 'rating shards', (comm) => comm.allGather(local));

/** True if the rows of users are on the hosts that have trained them. */
export const hasShardedUsers = ({ world }: Session, { tensors }: TrainedModel<MfFacts>): boolean =>
  world.size > 1 && tensors.some((tensor) => tensor.name === 'users' && isShardedTensor(tensor));

/** `packRows` of the ascending users in `only`, which may be on other hosts. All hosts must call this. */
export async function packUserRows(
  session: Session,
  trained: TrainedModel<MfFacts>,
  { factors, only }: { readonly factors: FactorSet; readonly only: readonly number[] },
): Promise<number> {
  if (!hasShardedUsers(session, trained))
    return packRows(session, trained, 'user', { factors, only });
  const { fetchTensorRows } = await import('../../core/save/exchange.ts');
  const isRead = (name: string) =>
    name === factors.tensors.user || (factors.bias && name === 'userBias');
  const tensors = await fetchTensorRows(
    session,
    trained.tensors.filter(({ name }) => isRead(name)),
    only,
  );
  return packRows(session, { ...trained, tensors }, 'user', {
    factors: { ...factors, users: only.length },
  });
}
