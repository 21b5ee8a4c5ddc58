// Settings for inference on unseen documents. All callers share them, so the same seed gives the same topics.

/** Sweeps of Gibbs sampling for a document's θ: first `burnIn` discarded sweeps, then `samples` averaged ones. */
export type Sweeps = { readonly burnIn: number; readonly samples: number };

export const inferenceSeed = 1;
/** Numbers of sweeps over a document for lda. */
export const ldaSweeps: Sweeps = { burnIn: 20, samples: 20 };
/** For medlda: a single chain stays near its initial topics, so many short chains are better than a few long ones. */
export const medldaChains = { count: 10, sweeps: { burnIn: 10, samples: 10 } };
