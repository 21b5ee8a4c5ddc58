// perpetuum explain: shows which columns drive the predictions of a saved model.
import { integer } from '../../../models/core/options.ts';
import { defineCommand, listNoEffectWarnings, createJobRequest } from './command.ts';
import {
  warnOfUnusedInput,
  inputGroups,
  parseInputOptions,
  resolveResources,
  splitModelArgument,
  listExplicitInput,
} from './input.ts';
import { flag, text, pickExplicit } from './option.ts';
import { deadline } from './train-options.ts';
import { usageError } from './values.ts';

const options = {
  row: integer('a row of FILE, from 1: what each of its cells adds to its prediction', { min: 1 }),
  class: text('LABEL', 'the class whose score is explained', {
    defaultText: 'the last of two, else that of --row',
  }),
  show: integer('columns, the most important first; when given, also those that hardly matter', {
    default: 20,
    min: 1,
    max: 100_000,
  }),
  rows: text('FILE', "trees and linear models: write each cell's contribution, as CSV"),
  page: text('FILE', 'write it as a page for a browser'),
  title: {
    ...text('TEXT', 'heading of the page', { defaultText: 'what is predicted' }),
    default: 'What the trees look at',
  },
  deadline,
  json: flag('a line of JSON for each column'),
};

export const explain = defineCommand({
  name: 'explain',
  summary: 'shows what decides in a saved model',
  usage: ['explain MODELDIR [FILE…] [options]'],
  about: [
    'MODELDIR is the folder that perpetuum train --out wrote. FILE is optional for linear models, trees ' +
      'and clusters. If FILE has labels, it shows how much worse the model is without each column.',
  ],
  everyday: ['row', 'rows', 'class', 'show', 'page', 'title', 'json'],
  examples: [
    'explain model',
    'explain model test.csv --row 3',
    'explain model test.csv --page model.html',
  ],
  options,
  groups: inputGroups,
  read({ words, given, context, line }) {
    const model = splitModelArgument(words, context);
    // Typed values only: the defaults of --title and --show depend on the model.
    const { row, rows, show, page: file, title, class: label } = pickExplicit(options, given);
    const rowOption = row === undefined ? rows && `--rows ${rows}` : `--row ${row}`;
    if (rowOption !== undefined && model.data.length === 0) {
      const example = `${context} ${model.modelDirectory} test.csv ${rowOption}`;
      throw usageError(`${context} ${rowOption.split(' ')[0]} needs DATA`, example);
    }
    const job = {
      command: 'explain',
      ...model,
      threads: resolveResources(given).threads,
      input: parseInputOptions(given),
      ...(model.data.length > 0 && listExplicitInput(given)),
      ask: { row, label, show, rows, page: file ? { file, title, command: line } : undefined },
    } as const;
    const ignored = file ? [] : listNoEffectWarnings(given, ['title'], 'without --page');
    return createJobRequest(given, job, [...ignored, ...warnOfUnusedInput(given, model.data)]);
  },
});
