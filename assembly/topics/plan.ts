// The plan tells the kernels of this folder where a trained topic model is.

/** topics_facts sets the fields after `beta`, and fills `stats`. */
@binding
@unmanaged
export class TopicsPlan {
  k: i32;
  words: i32;
  // The counts n_kw, as sparse rows of words.
  starts: usize;
  topic: usize;
  count: usize;
  /** K × TopicStats. */
  stats: usize;
  beta: f64;
  alphaSum: f64;
  /** The sum of the tail: see sampling.ts. */
  tail: f64;
  maxAlpha: f64;
}

@binding
@unmanaged
export class TopicStats {
  alpha: f64;
  /** 1 / (n_k + Vβ). */
  inverse: f64;
  /** Σ_{j ≤ k} of the tail. */
  tail: f64;
}

// @ts-ignore: decorator
@inline
export function getTopicStats(stats: usize, k: usize): TopicStats {
  return changetype<TopicStats>(stats + k * offsetof<TopicStats>());
}
