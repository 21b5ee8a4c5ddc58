// Whitened codes: each component is divided by its standard deviation.

export type WhitenFacts = {
  readonly variances: readonly number[];
  readonly whiten?: boolean;
  /** Every variance above 0 is real, however small. */
  readonly whitensAll?: boolean;
};

/** Without `whitensAll`, a variance up to this share of the first counts as rounding error. */
const minVarianceShare = 1e-10;

/** The facts of a whitening model, whose directions without variance have exactly 0. */
export function createWhitenFacts(variances: readonly number[]): Omit<WhitenFacts, 'variances'> {
  const hasSmall = variances.some((x) => x > 0 && x <= minVarianceShare * variances[0]!);
  return { whiten: true, ...(hasSmall && { whitensAll: true }) };
}

/** Factors for the codes of each component; undefined without --whiten. */
export function computeWhiteningFactors({
  variances,
  whiten,
  whitensAll,
}: WhitenFacts): number[] | undefined {
  if (whiten !== true) return undefined;
  // The codes of a direction without variance are only rounding errors, so they become 0.
  const threshold = whitensAll === true ? 0 : minVarianceShare * (variances[0] ?? 0);
  return variances.map((variance) => (variance > threshold ? 1 / Math.sqrt(variance) : 0));
}
