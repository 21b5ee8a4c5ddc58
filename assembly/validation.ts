// The bound on the loss of a validation row. src/models/core/holdout/early-stopping.ts has the rule that it is part of.

/** Half the square of five standard deviations; as a log loss, a probability of 4 in a million. */
@binding const FULL_ROW_LOSS: f64 = 12.5;

/** A loss counts in full up to `limit`, and then approaches twice that. It keeps rising, so shifted labels still rank the steps. */
export function bound_loss(loss: f64, limit: f64): f64 {
  return loss <= limit ? loss : limit * (2 - limit / loss);
}

// @ts-ignore: decorator
@inline
export function boundStandardLoss(loss: f64): f64 {
  return bound_loss(loss, FULL_ROW_LOSS);
}
