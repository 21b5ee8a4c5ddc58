// The work that the scheduler gives to workers in coordinate descent by phases.

/** The phases whose changes are to be applied: from `from` to `to` − 1. */
export type PhaseRange = { readonly from: number; readonly to: number };

/** The first `newCount` of the `count` candidates are new: their products with all candidates are computed. */
export type MomentsRequest = { readonly count: number; readonly newCount: number };

/** A point to measure: `t` is the offset of the scores; slopes are multiplied by s0 or s1, by the row's class. */
export type DualPoint = { readonly t: number; readonly s0: number; readonly s1: number };

export type PhaseStep =
  | { readonly kind: 'start' }
  | { readonly kind: 'squares'; readonly mean: number }
  | { readonly kind: 'reset' }
  /** Computes the scores of the weights in `out`. */
  | { readonly kind: 'begin' }
  | ({ readonly kind: 'moments' } & MomentsRequest)
  | ({ readonly kind: 'audit' } & AuditRequest)
  | ({ readonly kind: 'phase'; readonly phase: number; readonly t: number } & PhaseRange)
  | ({ readonly kind: 'measure' } & DualPoint & PhaseRange)
  | ({ readonly kind: 'gradient' } & DualPoint)
  | { readonly kind: 'entropy'; readonly s: number };

export type PhaseWork = PhaseStep & { readonly first: number; readonly last: number };

/** The first `newCount` of `count` variables are about to begin; the other variables are in flight. */
export type AuditRequest = { readonly count: number; readonly newCount: number };

/** Correlation of each pair in flight, keyed by `pairOf`. It is Pearson's with an intercept, else the cosine. */
export type PairCorrelations = ReadonlyMap<string, number>;
