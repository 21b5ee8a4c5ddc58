// The library's counterpart of scikit-learn's ConvergenceWarning.
import { msg } from '../../../base/message.ts';
import {
  formatConvergenceRemedy,
  type Unconverged,
} from '../../../models/core/options/convergence.ts';
import { formatForLibrary } from '../options/option-names.ts';
import { warn } from '../calls/warnings.ts';

/** Emits a process warning if a training has not converged, and returns its text. */
export function warnIfUnconverged(
  model: string,
  outcome: Unconverged & { readonly converged: boolean | null },
): string | undefined {
  if (outcome.converged !== false) return undefined;
  const text = formatForLibrary(
    msg`${model || 'the program'} did not converge: ${formatConvergenceRemedy(outcome)}`,
  );
  warn(text, 'NOT_CONVERGED');
  return text;
}
