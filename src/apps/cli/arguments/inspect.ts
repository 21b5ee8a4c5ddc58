// perpetuum inspect: how a file is read.
import { command, jobRequest } from './command.ts';
import { checkData, inputGroups, inputOf, meansOf } from './input.ts';
import { flag } from './option.ts';
import { deadline, json, threads } from './train-options.ts';

export const inspect = command({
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
    jobRequest(given, {
      command: 'inspect',
      data: checkData(words, context),
      threads: meansOf(given, words).threads,
      input: inputOf(given),
    }),
});
