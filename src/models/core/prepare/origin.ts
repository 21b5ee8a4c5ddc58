// Decides whether a training may subtract offsets from its columns (src/data/offsets). It may, unless zero has a meaning.
import type { LooseModel } from '../model.ts';

/** Why the columns must keep their zero; undefined if they need not. `options`: those of the training. */
export function explainOrigin(
  { needsOrigin }: Pick<LooseModel, 'needsOrigin'>,
  options: Readonly<Record<string, unknown>>,
): string | undefined {
  if (options['fit-intercept'] === false || options['bias'] === false)
    return 'a model without an intercept is not shift-invariant';
  if (options['intercept-scaling'] !== undefined)
    return 'a regularized intercept is not shift-invariant';
  return typeof needsOrigin === 'function' ? needsOrigin(options) : needsOrigin;
}
