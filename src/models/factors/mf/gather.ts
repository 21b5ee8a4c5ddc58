// Collects what the hosts have computed from their shares of the ratings, between two runs.
import { collective } from '../../../base/collective.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';

/** The values of all hosts by rank; only `local` if this host has all of `data`. */
export const gatherFromShards = <T>(
  { world }: Session,
  data: Ratings,
  local: T,
): Promise<readonly T[]> =>
  data.countsByHost === undefined
    ? Promise.resolve([local])
    : collective(world, 'rating shards', (comm) => comm.allGather(local));
