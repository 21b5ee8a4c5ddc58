// Limits under which tiny models and states are saved in parts, and stale locks are detected sooner.
import { limits } from '../../src/base/limits.ts';

export function applySmallLimits(): void {
  const locks = { lockHeartbeatMs: 250, lockSilenceMs: 1000 };
  Object.assign(limits, { shardedCheckpointBytes: 0, partBytes: 2 ** 10, ...locks });
}
