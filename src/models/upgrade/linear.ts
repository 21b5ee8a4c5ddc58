// The defaults that linear models had in earlier releases.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { estimateDeviation } from '../core/prepare/label-deviation.ts';
import { measureLabelScale } from '../core/prepare/label-scaling.ts';
import { weightOf } from '../core/prepare/sample-weights.ts';
import { defaultLambdaRatio } from '../linear/lasso/options.ts';
import { computeLabelStdDev } from '../linear/shared/regression.ts';
import { keepHuberDelta } from './shared.ts';
import type { OldCheckpoint, Upgrader } from './upgrade.ts';

type Options = Partial<Record<'C' | 'alpha' | 'epsilon', number>> &
  Partial<Record<'loss' | 'kernel', string>>;
type LinearUpgrader = Upgrader<Samples, Options>;

/** The columns that the weights of a state belong to. */
const describeColumns = (old: OldCheckpoint) => ({
  ...(old.predates('occurring') && { dropsEmptyColumns: false }),
  ...(old.predates('centred') && { centersColumns: false }),
});

export const upgradeLinear: LinearUpgrader = (_, __, old) => describeColumns(old);

/** The trial of an RBF kernel began with one more width. Its candidates have run numbers. */
export const upgradeSvm: LinearUpgrader = (_, { options }, old) => ({
  ...describeColumns(old),
  ...(options.kernel === 'rbf' && old.predates('storedSettings') && { firstWidth: 0.3 }),
});

export const upgradeMlr: LinearUpgrader = (_, { data, options }, old) => {
  const hasOldPenalty = old.predates('validatedDefaults') && options.C === undefined;
  const lambda = hasOldPenalty ? Math.max(1e-4, 0.3 / weightOf(data)) : undefined;
  return { ...describeColumns(old), lambda };
};

export const upgradeElasticNet: LinearUpgrader = async (session, request, old) => {
  const { loss, alpha } = request.options;
  const isOpen = loss !== 'squared_error' && alpha === undefined;
  return {
    ...describeColumns(old),
    ...(await keepHuberDelta(session, request, old)),
    ...(isOpen && old.predates('validatedDefaults') && { alphaRatio: defaultLambdaRatio }),
    ...(isOpen && old.predates('labelScaling') && { balancesPenalties: false }),
  };
};

/** The hinge loss had a default ε. At first, it and λ followed the labels' standard deviation. */
export const upgradeSvr: LinearUpgrader = async (session, request, old) => {
  const { data, options } = request;
  const { loss, epsilon } = options;
  const isHinge = loss === undefined ? epsilon !== undefined : loss === 'epsilon_insensitive';
  const settings = describeColumns(old);
  if (!isHinge || !old.predates('storedSettings')) return settings;
  if (!old.predates('labelScaling')) {
    const scale = await measureLabelScale(session, { ...request, options: {} });
    return { ...settings, epsilon: 0.1 * estimateDeviation(scale) };
  }
  const stdDev = (await computeLabelStdDev(session, data, { fitIntercept: true })) || 1;
  return { ...settings, lambda: 1 / weightOf(data) / stdDev, epsilon: 0.1 * stdDev };
};
