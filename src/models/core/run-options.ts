// Training options common to all models, for the command line and the library.
import { choice, integer, number, toOptionSpecs, type OptionSpec } from './options.ts';

export const runTable = {
  consistency: choice(
    'which updates of others a read may miss',
    ['bsp', 'ssp', 'essp', 'async', 'auto'],
    'essp',
  ),
  staleness: integer('how many clocks a read may lag behind; with auto, the maximum', {
    default: 1,
    min: 0,
    defaultText: '1; 8 with auto and on two hosts, less on more; 0 with bsp',
  }),
  passes: integer('maximum number of passes over the data', {
    min: 1,
    defaultText: "the model's",
  }),
  tolerance: number('stop when the solution is this accurate', {
    min: 0,
    defaultText: "the model's",
  }),
  seed: integer('random seed', { default: 1, min: 0, max: 2 ** 32 - 1 }),
};

export const runOptions: readonly OptionSpec[] = toOptionSpecs(runTable);
