// linear-phases with a rule stricter than its filter: its auditor must find pairs in flight.
import { getInternalKernels } from '../../src/engine/program/internals.ts';
import { defineProgram } from '../../src/engine/program/program.ts';
import { scheduledCdProgram } from '../../src/models/linear/solvers/scheduled-cd/program.ts';

/** A program that is loaded by its URL gets only the stable kernels. */
function addKernels(member) {
  if (typeof member !== 'function') return member;
  return (ctx, ...rest) => {
    if (ctx?.kernels) ctx.kernels = getInternalKernels(ctx) ?? ctx.kernels;
    return member(ctx, ...rest);
  };
}

const members = Object.entries(scheduledCdProgram).map(([name, each]) => [name, addKernels(each)]);

export const program = defineProgram({
  ...Object.fromEntries(members),
  name: 'strict-phases',
  conflict(ctx, a, b) {
    const schedule = { ...ctx.options.schedule, threshold: 0.1 };
    const strict = { ...ctx, options: { ...ctx.options, schedule } };
    return scheduledCdProgram.conflict?.(strict, a, b);
  },
});
