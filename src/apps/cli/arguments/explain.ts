// perpetuum explain: shows which columns drive the predictions of a saved model.
import { integer, text } from '../../../models/core/options/options.ts';
import { defineCommand, listNoEffectWarnings, createJobRequest } from './command.ts';
import {
  warnOfUnusedInput,
  inputGroups,
  parseInputOptions,
  pickProgram,
  resolveResources,
  splitModelArgument,
  listExplicitInput,
} from './input.ts';
import { switchFlag, repeatable } from '../../../jobs/options/option.ts';
import { pickExplicit } from './option.ts';
import { parseKeep } from './output-format.ts';
import { deadline, program } from './train-options.ts';
import { usageError } from './values.ts';

const options = {
  row: integer('show the SHAP values of this row of FILE, numbered from 1', { min: 1 }),
  class: text('the class to explain', {
    placeholder: 'LABEL',
    defaultText: 'the positive class, else the prediction for --row',
  }),
  show: integer('number of features to show, most important first; includes negligible ones', {
    default: 20,
    min: 1,
    max: 100_000,
  }),
  sampleWeight: text('sample weight column of FILE, for importances and partial dependence', {
    placeholder: 'COLUMN',
  }),
  rows: text('tree and linear models: write the SHAP values of every row as CSV', {
    placeholder: 'FILE',
  }),
  keep: repeatable(
    text('with --rows: input columns to copy, comma-separated', { placeholder: 'COLUMNS' }),
  ),
  raw: switchFlag('with --rows: do not escape cells that a spreadsheet would run as formulas'),
  tree: integer('tree models: print this tree as rules, numbered from 0', { min: 0 }),
  page: text('write an HTML report', { placeholder: 'FILE' }),
  title: {
    ...text('title of the HTML report', { placeholder: 'TEXT', defaultText: 'the target' }),
    default: 'Feature importance',
  },
  program,
  deadline,
  json: switchFlag('one JSON line per feature'),
};

export const explain = defineCommand({
  name: 'explain',
  summary: 'shows feature importance and SHAP values',
  usage: ['explain MODELDIR [FILE…] [options]'],
  about: [
    'MODELDIR is a model saved by perpetuum train --out. FILE is optional for linear, tree ' +
      'and clustering models. If FILE has labels, permutation importance is computed on it.',
  ],
  everyday: ['row', 'rows', 'class', 'show', 'page', 'title', 'json'],
  examples: [
    'explain model',
    'explain model --tree 0',
    'explain model test.csv --row 3',
    'explain model test.csv --page model.html',
  ],
  options,
  groups: inputGroups,
  read({ words, given, context, line, options: { keep, raw, sampleWeight } }) {
    const model = splitModelArgument(words, context);
    // Typed values only: the defaults of --title and --show depend on the model.
    const { row, rows, tree, show, page: file, title, class: label } = pickExplicit(options, given);
    const rowOption = row === undefined ? rows && `--rows ${rows}` : `--row ${row}`;
    if (rowOption !== undefined && model.data.length === 0) {
      const example = `${context} ${model.modelDirectory} test.csv ${rowOption}`;
      throw usageError(`${context} ${rowOption.split(' ')[0]} needs DATA`, example);
    }
    const job = {
      command: 'explain',
      ...model,
      ...pickProgram(given),
      threads: resolveResources(given).threads,
      input: parseInputOptions(given),
      ...(model.data.length > 0 && listExplicitInput(given)),
      ...(rows !== undefined && { keep: parseKeep(keep), raw }),
      ask: {
        row,
        label,
        show,
        rows,
        tree,
        ...(sampleWeight !== undefined && { weights: sampleWeight }),
        page: file ? { file, title, command: line } : undefined,
      },
    } as const;
    const ignored = [
      ...(file ? [] : listNoEffectWarnings(given, ['title'], 'without --page')),
      ...(rows ? [] : listNoEffectWarnings(given, ['keep', 'raw'], 'without --rows')),
    ];
    return createJobRequest(given, job, [...ignored, ...warnOfUnusedInput(given, model.data)]);
  },
});
