// The build writes this file from assembly/tables/optimizers.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const optimize_sgd = (kernels: Kernels, args: NamedArguments<'optimize_sgd'>): number =>
  kernels.optimize_sgd(args.count, args.rowBytes, args.rate, args.l1, args.l2, args.rows, args.gradients, args.base);
export const optimize_adagrad = (kernels: Kernels, args: NamedArguments<'optimize_adagrad'>): number =>
  kernels.optimize_adagrad(args.count, args.rowBytes, args.rate, args.l1, args.l2, args.rows, args.gradients, args.base, args.states, args.initial);
export const optimize_ftrl = (kernels: Kernels, args: NamedArguments<'optimize_ftrl'>): number =>
  kernels.optimize_ftrl(args.count, args.rowBytes, args.rate, args.l1, args.l2, args.rows, args.gradients, args.base, args.states, args.initial);
export const optimize_adam = (kernels: Kernels, args: NamedArguments<'optimize_adam'>): number =>
  kernels.optimize_adam(args.count, args.rowBytes, args.rate, args.l1, args.l2, args.rows, args.gradients, args.base, args.states, args.beta1, args.beta2, args.epsilon);
