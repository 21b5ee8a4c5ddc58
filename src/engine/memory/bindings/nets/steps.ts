// The build writes this file from assembly/nets/steps.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const net_momentum = (kernels: Kernels, args: NamedArguments<'net_momentum'>): number =>
  kernels.net_momentum(args.count, args.list, args.rowBytes, args.rate, args.momentum, args.decay, args.apply, args.w, args.v, args.G);
export const net_adam = (kernels: Kernels, args: NamedArguments<'net_adam'>): number =>
  kernels.net_adam(args.count, args.list, args.rowBytes, args.rate, args.first, args.second, args.epsilon, args.decay, args.apply, args.w, args.v, args.G);
