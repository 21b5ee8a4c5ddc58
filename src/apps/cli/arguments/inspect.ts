// perpetuum inspect: how a file is read.
import { defineCommand, createJobRequest } from './command.ts';
import { checkData, inputGroups, parseInputOptions, resolveResources } from './input.ts';
import { switchFlag } from '../../../jobs/options/option.ts';
import { deadline, json, threads } from './train-options.ts';

export const inspect = defineCommand({
  name: 'inspect',
  summary: 'previews how a file will be parsed',
  usage: ['inspect FILE… [options]'],
  about: [
    "Shows each column's type, statistics and preprocessing, and flags ambiguous columns " +
      'with the option that resolves them. train accepts the same options.',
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
  options: { details: switchFlag('also show how each column is encoded'), json, threads, deadline },
  groups: inputGroups,
  read: ({ words, options, given, context }) =>
    createJobRequest(given, {
      command: 'inspect',
      ...(options.json && { omitsCells: true }),
      data: checkData(words, context),
      threads: resolveResources(given, words).threads,
      input: parseInputOptions(given),
    }),
});
