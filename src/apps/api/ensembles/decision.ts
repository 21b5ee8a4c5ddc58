// The positive class and the threshold of an ensemble: those of its options, or else of its members.
import { configError, throwConfigError } from '../../../base/errors.ts';
import { sumBy } from '../../../base/lists.ts';
import { toThresholdSpec } from '../../../jobs/options/shared-fields.ts';
import { explainNoProbabilities, type EnsembleFacts } from '../../../models/ensemble/stored.ts';
import { toOperatingPoint } from '../../../models/metrics/operating-point.ts';
import { findDecision, type Decision } from '../fitted/decision.ts';
import type { ThresholdOptions } from '../options/threshold.ts';
import { nameClasses } from './member-outputs.ts';
import type { Training } from './training.ts';

/** The best threshold for these costs if probabilities are calibrated. */
const toThreshold = (costs: ThresholdOptions['costs']) =>
  costs && toOperatingPoint([], toThresholdSpec({ costs })).threshold;

/** @throws ERR_CONFIG unless there are two classes, with probabilities for a threshold */
export function describeDecision(facts: EnsembleFacts, training: Training, own: ThresholdOptions) {
  const [{ classes, members }, { combiner, members: stored }] = [training, facts];
  const asked = own.threshold ?? toThreshold(own.costs);
  if (classes.length !== 2) {
    if ((own.positive ?? asked ?? undefined) === undefined) return {};
    throw configError('positive, threshold and costs are for two classes', classes.length);
  }
  const name = ({ positive }: Decision) => nameClasses({ classes: [positive] }, classes)[0]!;
  // A soft vote has the members' probabilities, and so their tuned thresholds. Others have new, calibrated ones.
  const isVote = combiner === 'mean' && !stored[0]!.calibration;
  const all = members.map(({ model }, m) => {
    const { positive, threshold, costs } = findDecision(model);
    const weight = isVote ? stored[m]!.weight! : 1;
    return { positive, weight, threshold: (isVote ? undefined : toThreshold(costs)) ?? threshold };
  });
  const deciding = all.filter(({ threshold, weight }) => threshold !== undefined && weight > 0);
  const named = [own, ...deciding, ...all].find(({ positive }) => positive !== undefined);
  const label = named && name(named);
  if (label !== undefined && !classes.includes(label))
    throw configError(`positive must be ${classes.join(' or ')}`, named!.positive);
  const reason = explainNoProbabilities(facts);
  if (reason && asked !== undefined)
    throwConfigError(`threshold needs probabilities, and the ensemble has none: ${reason}`);
  // The members of a hard vote, and a final estimator with a threshold, decide by themselves.
  const isOpen = !reason && !(combiner === 'final' && stored.at(-1)!.facts.operatingPoint);
  const total = sumBy(deciding, ({ weight }) => weight);
  const mean = sumBy(deciding, (one) => {
    const threshold = name(one) === label ? one.threshold! : 1 - one.threshold!;
    return (one.weight / total) * threshold;
  });
  const threshold = asked ?? (isOpen && total > 0 ? mean : undefined);
  const positive = label !== undefined && { label };
  return {
    ...(positive && { positiveClass: label }),
    ...(threshold !== undefined && {
      operatingPoint: toOperatingPoint(classes, { ...positive, threshold }),
    }),
  };
}
