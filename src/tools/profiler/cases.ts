// The data that kernels are timed on, for any size. Kernels without a case are listed as such.
//
//   f32_dot: { per: 'element', bytes: 8, args: (lab, n) => ({ n, x: lab.floats(n), y: lab.floats(n) }) }
//
// is all that a new case needs: the unit of a step, its bytes of data, and the arguments for n steps. The work per
// step is counted automatically: see measure-kernels.ts.
import type { KernelName } from '../../engine/memory/signatures.ts';
import type { TimingCase } from './case.ts';
import { classes } from './cases/classes.ts';
import { distances } from './cases/distances.ts';
import { dual } from './cases/dual.ts';
import { factors } from './cases/factors.ts';
import { linalg } from './cases/linalg.ts';
import { linear } from './cases/linear.ts';
import { primal } from './cases/primal.ts';
import { nets } from './cases/nets.ts';
import { parse } from './cases/parse.ts';
import { topics } from './cases/topics.ts';
import { trees } from './cases/trees.ts';
import { wire } from './cases/wire.ts';

export const cases = {
  ...linalg,
  ...linear,
  ...classes,
  ...primal,
  ...dual,
  ...distances,
  ...factors,
  ...parse,
  ...topics,
  ...trees,
  ...nets,
  ...wire,
} as Readonly<Partial<Record<KernelName, TimingCase>>>;
