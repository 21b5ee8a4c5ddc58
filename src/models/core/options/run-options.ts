// Training options common to all models, for the command line and the library.
import { choice, integer, number, toOptionSpecs, type OptionSpec } from './options.ts';

export const runTable = {
  consistency: choice(
    'consistency model: which updates from other workers a read can miss',
    ['bsp', 'ssp', 'essp', 'async', 'auto'],
    'essp',
  ),
  staleness: integer('staleness bound, in clocks; with auto, the maximum', {
    default: 1,
    min: 0,
    defaultText: '1; 8 with auto and on two hosts, less on more; 0 with bsp',
  }),
  maxIter: integer('maximum number of epochs or iterations', {
    min: 1,
    defaultText: 'depends on the model',
  }),
  tol: number('convergence tolerance', {
    min: 0,
    defaultText: 'depends on the model',
  }),
  randomState: integer('random seed', { default: 1, min: 0, max: 2 ** 32 - 1 }),
};

export const runOptions: readonly OptionSpec[] = toOptionSpecs(runTable);
