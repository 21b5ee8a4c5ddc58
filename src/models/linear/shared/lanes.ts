// Constants of parallel dual ascent. A lane is a partition that ascends on its own copy of the weights; the copies are
// merged after each round (CoCoA+, Ma et al. 2015). The intercept is treated as a constant feature of value B.

/** σ′ = lanes is always safe. If the copies are merged often, this fraction of it is enough (measured). */
const careful = 0.75;
/** Rounds per pass: `perLane` for each extra lane, up to `most`. A round needs `rows` rows per lane to pay off. */
const rounds = { perLane: 4, most: 32, rows: 1024 } as const;

/** Returns the number of merges per pass, and σ′, which damps each lane's steps to allow for the other lanes. */
export function meetings(rows: number, lanes: number): { rounds: number; sigma: number } {
  const worth = Math.floor(rows / (lanes * rounds.rows));
  return {
    rounds: Math.max(1, Math.min(rounds.perLane * (lanes - 1), rounds.most, worth)),
    sigma: lanes === 1 ? 1 : careful * lanes,
  };
}

/** B² for rows with mean ‖x‖² `meanNorm`. Measured: a value a few times larger or smaller is also fast. */
export const boostFor = (meanNorm: number): number => 0.09 * meanNorm || 1;
