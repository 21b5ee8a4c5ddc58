// How networks trained in earlier releases.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Upgrader } from './upgrade.ts';

/** A warm start had no trial, and kept all of its update. The final run after a trial had the trial's epochs and rate. */
export const upgradeNet: Upgrader<Samples, { readonly loss: string }> = (
  _,
  { data, from, options },
  old,
) => ({
  ...(old.predates('boundedSteps') && options.loss === 'huber' && { relativeDelta: 1 }),
  ...(old.predates('labelScaling') && { targetScaling: 'standard' }),
  ...(old.predates('validatedDefaults') && {
    crossValidates: false,
    initialOutputs: 'random',
    matchesSchedule: false,
    ...(from && { updateShare: 1, validationFraction: data.rows < 1000 ? 0 : undefined }),
  }),
});
