// The freshness rule: the only place that decides whether a read may proceed.
//
//   A worker at clock c may read when every worker has finished clock c − s − 1, that is when
//   min(clocks) ≥ c − s (SSP condition, Ho et al. 2013). s = 0 is bulk-synchronous; async waits
//   for nothing. essp differs from ssp in how fresh values are delivered, not in what may be read; on
//   one host the cache is the shard, and the two are the same. auto is essp with an s that every
//   worker adapts by itself (adaptive.ts), up to the policy's staleness. At a barrier every policy is
//   bulk-synchronous.

import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';

export type Consistency = 'bsp' | 'ssp' | 'essp' | 'async' | 'auto';

export type Policy = { readonly consistency: Consistency; readonly staleness: number };

function defaultStaleness(consistency: Consistency): number {
  if (consistency === 'bsp') return 0;
  return consistency === 'auto' ? 8 : 1;
}

/**
 * The policy of a run. The default is essp; staleness defaults to 0 for bsp, 8 (a maximum) for auto, and otherwise 1.
 * @throws ERR_CONFIG if staleness is not an integer >= 0, or is not 0 with bsp
 */
export function createPolicy(consistency: Consistency = 'essp', staleness?: number): Policy {
  const clocks = staleness ?? defaultStaleness(consistency);
  if (consistency === 'bsp' && clocks !== 0) {
    const rule = msg`--staleness must be 0 with --consistency bsp`;
    const remedy = msg`remove it, or use --consistency ssp or essp`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, got ${clocks}\n${remedy}`);
  }
  if (Number.isInteger(clocks) && clocks >= 0) return { consistency, staleness: clocks };
  throw new SystemError('ERR_CONFIG', `staleness must be an integer >= 0, got ${clocks}`);
}

/** The policy of a read: at a barrier it always sees all earlier clocks. */
export function resolveReadPolicy(policy: Policy, barrier: boolean): Policy {
  return barrier ? { consistency: 'bsp', staleness: 0 } : policy;
}

/** Default limit on the clocks that a read may be missing, summed over all other hosts. */
const missingClocksMax = 8;

/**
 * Default policy of the library's models on several hosts. An exchange between hosts takes as long as several clocks,
 * so reads may be several clocks stale. With more hosts, each stale clock hides more updates, so the staleness is
 * lowered as hosts are added. This keeps objectives as good as with staleness 1.
 */
export function adaptPolicyToHosts({ consistency, staleness }: Policy, hosts: number): Policy {
  const allowsStaleness = consistency === 'essp' || consistency === 'ssp';
  const clocks = Math.max(1, Math.floor(missingClocksMax / (hosts - 1)));
  return { consistency, staleness: allowsStaleness ? clocks : staleness };
}

/** Clocks that every worker must have finished before a worker at `clock` may read. */
export function requiredClock(policy: Policy, clock: number): number {
  switch (policy.consistency) {
    case 'bsp':
      return clock;
    case 'ssp':
    case 'essp':
    case 'auto':
      return clock - policy.staleness;
    case 'async':
      return -Infinity;
  }
}

/** True if a worker at `clock` may read, when the slowest worker has finished `minClock` clocks. */
export function mayRead(policy: Policy, clock: number, minClock: number): boolean {
  return minClock >= requiredClock(policy, clock);
}

/** The strictest of several tables' policies, which applies to a push that reads them all. */
export function strictestPolicy(policies: readonly Policy[]): Policy {
  const rank = (policy: Policy) => requiredClock(policy, 1);
  return policies.reduce((a, b) => (rank(b) > rank(a) ? b : a));
}
