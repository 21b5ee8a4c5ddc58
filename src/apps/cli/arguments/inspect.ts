// perpetuum inspect: how a file is read.
import { defineCommand, createJobRequest } from './command.ts';
import { checkData, inputGroups, parseInputOptions, resolveResources } from './input.ts';
import { flag } from './option.ts';
import { deadline, json, threads } from './train-options.ts';

export const inspect = defineCommand({
  name: 'inspect',
  summary: 'shows how a file is read, before training',
  usage: ['inspect FILE… [options]'],
  about: [
    'Says what each column of a table has and how it is read, and what could be read otherwise, ' +
      'with the option that decides. train takes the same options.',
  ],
  everyday: [
    'label',
    'drop',
    'categorical',
    'numeric',
    'text',
    'missing',
    'delimiter',
    'header',
    'details',
    'json',
  ],
  examples: ['inspect customers.csv', 'inspect customers.csv --label churned --categorical zip'],
  options: { details: flag('also what becomes of each column'), json, threads, deadline },
  groups: inputGroups,
  read: ({ words, given, context }) =>
    createJobRequest(given, {
      command: 'inspect',
      data: checkData(words, context),
      threads: resolveResources(given, words).threads,
      input: parseInputOptions(given),
    }),
});
