// All losses of elastic-net but the squared loss: as options, and for the solver. The formulas are in
// assembly/primal/losses.ts, and for evaluations in src/models/metrics/losses.ts.
import type { RegressionLoss } from '../../metrics/losses.ts';
import { lossOptions } from '../../core/options/regression-loss.ts';
import { choice, type OptionValues } from '../../core/options/options.ts';
import type { Loss } from '../solvers/problem.ts';
import { msg } from '../../../base/message.ts';

export const generalLossOptions = {
  ...lossOptions,
  loss: choice(
    'loss function; poisson: counts; gamma: positive amounts; tweedie: amounts with many ' +
      'zeros; huber: robust to outliers',
    ['squared_error', 'poisson', 'gamma', 'tweedie', 'huber'],
  ),
};

type Values = OptionValues<typeof generalLossOptions>;

export const listUnusedLossOptions = ({ loss }: Pick<Values, 'loss'>) => ({
  power: loss !== 'tweedie' && msg`without --loss tweedie`,
  delta: loss !== 'huber' && msg`without --loss huber`,
});

export function resolveLoss({ options }: { readonly options: Values }): RegressionLoss {
  const { loss: kind, power, delta } = options;
  if (kind === 'tweedie') return { kind, power };
  if (kind === 'huber') return { kind, delta: delta! };
  return { kind: kind === 'gamma' ? 'gamma' : 'poisson' };
}

/** The loss as the solver names it. */
export function encodeLoss(loss: RegressionLoss): Loss {
  if (loss.kind === 'huber') return { kind: 'huber', parameter: loss.delta };
  const power = loss.kind === 'tweedie' ? loss.power : loss.kind === 'gamma' ? 2 : 1;
  return { kind: 'deviance', parameter: power };
}
