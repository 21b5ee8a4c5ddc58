// linear-phases with a rule stricter than its filter: its auditor must find pairs in flight.
import { defineProgram } from '../../src/engine/program/program.ts';
import { scheduledCdProgram } from '../../src/models/linear/solvers/scheduled-cd/program.ts';
import { withAllKernels } from '../helpers/internal-kernels.ts';

export const program = defineProgram({
  ...withAllKernels(scheduledCdProgram),
  name: 'strict-phases',
  conflict(ctx, a, b) {
    const schedule = { ...ctx.options.schedule, threshold: 0.1 };
    const strict = { ...ctx, options: { ...ctx.options, schedule } };
    return scheduledCdProgram.conflict?.(strict, a, b);
  },
});
