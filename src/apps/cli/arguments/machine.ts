// Commands for a first look: the models, this machine, and a training on the package's own data.
import { trainOptions } from '../../../jobs/options/train-options.ts';
import { text } from '../../../models/core/options/options.ts';
import { defineCommand, requireNoArguments, createStandaloneRequest } from './command.ts';
import { deadline, json } from './train-options.ts';

export const models = defineCommand({
  name: 'models',
  summary: 'lists the models',
  usage: ['models'],
  options: {},
  read(parsed) {
    requireNoArguments(parsed);
    return createStandaloneRequest(
      {},
      async () => (await import('../commands/models.ts')).showModels,
    );
  },
});

export const doctor = defineCommand({
  name: 'doctor',
  summary: 'checks this machine',
  usage: ['doctor'],
  about: ['Exits with code 1 if perpetuum cannot run on this machine.'],
  options: {},
  read(parsed) {
    requireNoArguments(parsed);
    return createStandaloneRequest(
      {},
      async () => (await import('../commands/doctor.ts')).runDoctor,
    );
  },
});

const { threads, maxIter, randomState } = trainOptions;

export const demo = defineCommand({
  name: 'demo',
  summary: 'trains on the bundled example data',
  usage: ['demo [options]'],
  about: ['Trains a topic model on two centuries of State of the Union addresses.'],
  options: {
    out: text('folder to save the model in', { placeholder: 'DIR', defaultText: './model' }),
    threads,
    maxIter,
    randomState,
    deadline,
    json,
  },
  /** All options but --out are passed on to the training. */
  read(parsed) {
    requireNoArguments(parsed);
    const { out = './model', ...others } = parsed.given;
    const extraArgs = Object.entries(others).flatMap(([name, value]) =>
      value === true ? [`--${name}`] : [`--${name}`, String(value)],
    );
    return createStandaloneRequest(
      { extraArgs, out: String(out) },
      async () => (await import('../commands/demo.ts')).runDemo,
    );
  },
});
