// Constants of parallel dual ascent. A replica is a partition that ascends on its own copy of the weights; the copies
// are merged after each round (CoCoA+, Ma et al. 2015). The intercept is treated as a constant feature of value B.

/** σ′ = replicas is always safe. If the copies are merged often, this fraction of it is enough (measured). */
const sigmaFactor = 0.75;
/**
 * Rounds per pass: `perReplica` for each extra replica, up to `max`. A round needs `rows` rows per replica to pay off.
 */
const roundLimits = { perReplica: 4, max: 32, rows: 1024 } as const;

/** Returns the number of merges per pass, and σ′, which damps each replica's steps to allow for the others. */
export function planMerges(rows: number, replicas: number): { rounds: number; sigma: number } {
  const maxUseful = Math.floor(rows / (replicas * roundLimits.rows));
  return {
    rounds: Math.max(
      1,
      Math.min(roundLimits.perReplica * (replicas - 1), roundLimits.max, maxUseful),
    ),
    sigma: replicas === 1 ? 1 : sigmaFactor * replicas,
  };
}

/** B² for rows with mean ‖x‖² `meanNorm`. Measured: a value a few times larger or smaller is also fast. */
export const chooseInterceptScale = (meanNorm: number): number => 0.09 * meanNorm || 1;

/** Number of a file's blocks that a replica has in memory at once, and visits in turns. */
export const residentBlocks = 16;
