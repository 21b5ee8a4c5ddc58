// A program that is loaded by its URL gets only the stable kernels. Tests load the library's own solvers in that way.
import { getInternalKernels } from '../../src/engine/program/internals.ts';

function wrapMember(member) {
  if (typeof member !== 'function') return member;
  return (ctx, ...rest) => {
    if (ctx?.kernels) ctx.kernels = getInternalKernels(ctx) ?? ctx.kernels;
    return member(ctx, ...rest);
  };
}

/** The program, with all kernels in `ctx.kernels`. */
export const withAllKernels = <Program extends object>(program: Program) =>
  Object.fromEntries(
    Object.entries(program).map(([name, member]) => [name, wrapMember(member)]),
  ) as Program;
