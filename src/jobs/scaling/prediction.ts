// The predicted times of a training on 1 to 64 hosts, as `simulate` returns them.
import type { PredictedTime } from './extrapolate.ts';

export type ScalingPrediction = {
  readonly times: readonly PredictedTime[];
  /** The network that was assumed. */
  readonly latencyMs: number;
  readonly bytesPerSecond: number;
  /** If the training was too long to time as a whole: the passes that were timed, and those that the times are for. */
  readonly measuredPasses?: number;
  readonly predictedPasses?: number;
};
