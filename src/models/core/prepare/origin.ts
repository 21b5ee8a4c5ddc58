// Decides whether a training may subtract offsets from its columns (src/data/offsets). It may, unless zero has a meaning.
import type { LooseModel } from '../model.ts';

/** Why the columns must keep their zero; undefined if they need not. `options`: those of the training. */
export const explainOrigin = (
  { needsOrigin }: Pick<LooseModel, 'needsOrigin'>,
  options: Readonly<Record<string, unknown>>,
): string | undefined =>
  options['fit-intercept'] === false || options['bias'] === false
    ? 'a model without an intercept is not shift-invariant'
    : options['intercept-scaling'] === undefined
      ? needsOrigin
      : 'a regularized intercept is not shift-invariant';
