// The build writes this file from assembly/nets/augmentation.ts.
import type { Kernels, NamedArguments } from '../../signatures.ts';
export const net_move = (kernels: Kernels, args: NamedArguments<'net_move'>): number =>
  kernels.net_move(args.count, args.seed, args.first, args.shift, args.flip, args.width, args.height, args.channels, args.rowBytes, args.x, args.work);
