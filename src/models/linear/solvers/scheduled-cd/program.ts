// Parallel coordinate descent on a schedule (STRADS's lasso and logistic regression), the program behind --updates
// independent.
//
//   min_w,b (1/n) Σ_i f(x_i·w + b) + λ (α ‖w‖₁ + (1 − α)/2 ‖w‖²)               (b is not penalized)
//
//   schedule   chooses a phase: variables that are worth an update, and whose columns hardly correlate
//   push       applies the changes Δ of the phases that have ended; z_p[j] = Σ x_ij f'(z_i) over the worker's rows
//   pull       adds up the z_p in partition order; each variable is updated on its own (solve.ts)
//
// The updates of one phase do not see each other, nor the updates of the phases in flight before it. Without the
// schedule's filter such updates diverge on correlated columns (Bradley et al. 2011).
import { assert } from '../../../../base/assert.ts';
import { columnsScratchBytes } from '../../shared/columns.ts';
import { getAuditedPairs, pairKey } from './audit.ts';
import { phaseSolver } from './layout.ts';
import { solvePhases } from './path.ts';

const program = phaseSolver.program(['out', 'coefficients'], solvePhases);

export const scheduledCdProgram: typeof program = {
  ...program,
  tables({ options: { l1Ratio, lambda } }) {
    const isPenalized = lambda === undefined ? l1Ratio > 0 : lambda > 0;
    assert(isPenalized, 'without a penalty there is nothing to certify');
    return [];
  },
  scratchBytes: () => columnsScratchBytes,
  pipeline: ({ options }) => options.pipeline,
  conflict(ctx, j, k) {
    const { threshold } = ctx.options.schedule;
    if (threshold >= 1) return undefined;
    const correlation = getAuditedPairs(ctx.state).get(pairKey(j, k));
    if (correlation === undefined) return 'the correlation of their columns was never measured';
    // The filter adds up in another order, so its correlations differ in the last digits.
    if (Math.abs(correlation) < threshold + 1e-9) return undefined;
    return `their columns have correlation ${correlation.toFixed(3)}, the limit is ${threshold}`;
  },
};
