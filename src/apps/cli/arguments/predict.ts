// perpetuum predict and perpetuum evaluate: apply a saved model to rows.
import { dataDependent, choice } from '../../../models/core/options.ts';
import { formatFlagList } from '../../../models/core/unused.ts';
import {
  defineCommand,
  listNoEffectWarnings,
  createJobRequest,
  createWriteRequest,
  type Request,
  type ParsedArguments,
} from './command.ts';
import {
  checkData,
  inputGroups,
  parseInputOptions,
  resolveResources,
  splitModelArgument,
  listExplicitInput,
} from './input.ts';
import { commonOptions, flag, text, texts } from './option.ts';
import { top } from './recommend.ts';
import { deadline, json, memory, threads } from './train-options.ts';
import { usageError } from './values.ts';

/** The model, the rows, and how these are read. */
function parseModelInput({ words, given, context }: ParsedArguments) {
  const { modelDirectory, data } = splitModelArgument(words, context, {
    needs: 'MODELDIR and DATA',
  });
  return {
    modelDirectory,
    data: checkData(data, `${context} ${modelDirectory}`),
    ...resolveResources(given, data),
    input: parseInputOptions(given),
    ...listExplicitInput(given),
  };
}

/** The request for `predict --page`: writes an HTML page that predicts in the browser. */
function createPageRequest(
  parsed: ParsedArguments,
  pageOptions: {
    readonly file: string;
    readonly title: string | undefined;
    readonly isConfirmed: boolean;
  },
): Request {
  const {
    words: [modelDirectory, ...rows],
    context,
    given,
  } = parsed;
  if (modelDirectory === undefined || rows.length > 0) {
    const rule = `${context} --page takes a MODELDIR and no rows`;
    throw usageError(rule, 'the page asks for a table when it is open');
  }
  const used = new Set(['page', 'title', 'yes', 'json', ...commonOptions.map(({ name }) => name)]);
  const ignored = Object.keys(given).filter((name) => !used.has(name));
  const warning = `--page ignores ${formatFlagList(ignored)}: the page predicts when it is open`;
  return createWriteRequest(
    { given, ...(ignored.length > 0 && { warning }) },
    { modelDirectory, ...pageOptions },
    async () => (await import('../commands/model-page.ts')).writeModelPage,
  );
}

export const predict = defineCommand({
  name: 'predict',
  summary: 'applies a saved model to new rows',
  usage: ['predict MODELDIR FILE… [options]', 'predict MODELDIR --page FILE'],
  about: [
    'MODELDIR is the folder that perpetuum train --out wrote. Shows ten rows on a terminal, and prints ' +
      'one prediction a line elsewhere; --as csv and --as jsonl have the names of the rows, too.',
    '--page writes a file for a browser that predicts tables by itself, without a network.',
  ],
  everyday: ['out', 'as', 'probabilities', 'page', 'json'],
  examples: [
    'predict churn new.csv --as csv --out predictions.csv',
    'predict churn --page churn.html',
  ],
  options: {
    out: text('FILE', 'file to write, one prediction a line', { defaultText: 'stdout' }),
    probabilities: flag('probability of every class instead of the class'),
    as: dataDependent(
      choice(
        'a table with a header, or an object a line: names of rows, prediction, probabilities',
        ['csv', 'jsonl'],
      ),
      'one prediction a line',
    ),
    raw: flag(
      "with --as csv: no apostrophe before a cell that a spreadsheet would compute, such as '=1+1'",
    ),
    inverse: flag('pca, nmf, sparse-coding, autoencoders: reconstruct rows from the codes in FILE'),
    page: text('FILE', 'write a page that predicts by itself, to hand over; takes no FILE of rows'),
    title: text('TEXT', 'with --page: its heading'),
    yes: flag('with --page: even if it will have rows of the training data in it'),
    threads,
    memory,
    deadline,
    json: flag('errors as JSON, too'),
  },
  groups: inputGroups,
  read(parsed) {
    const { out, probabilities, as, raw, inverse, page, title, yes } = parsed.options;
    if (page !== undefined)
      return createPageRequest(parsed, { file: page, title, isConfirmed: yes });
    const pageOption = title !== undefined ? '--title' : yes ? '--yes' : undefined;
    if (pageOption !== undefined)
      throw usageError(`${pageOption} is for --page FILE`, 'add it, or leave this out');
    const rows = parseModelInput(parsed);
    if (raw && as !== 'csv') {
      const rule = '--raw is for --as csv: nothing else is changed for spreadsheets';
      throw usageError(rule, 'leave it out');
    }
    const outputOptions = { out, probabilities, as, raw, inverse };
    const ignored = inverse
      ? listNoEffectWarnings(parsed.given, ['probabilities'], 'with --inverse')
      : [];
    return createJobRequest(
      parsed.given,
      { command: 'predict', ...rows, ...outputOptions },
      ignored,
    );
  },
});

export const evaluate = defineCommand({
  name: 'evaluate',
  summary: 'says how good a saved model is on rows with labels',
  usage: ['evaluate MODELDIR FILE… [options]'],
  about: [
    'MODELDIR is the folder that perpetuum train --out wrote. FILE has the labels, too: the model ' +
      'is compared with them, and with a plain guess.',
  ],
  everyday: ['page', 'json'],
  examples: ['evaluate churn later.csv', 'evaluate churn later.csv --page churn.html'],
  options: {
    page: text('FILE', 'write it as a page with curves, for a browser'),
    excludeKnown: texts(
      'DATA',
      'mf: ratings it was trained on; says how well it recommends others',
    ),
    top: { ...top, help: 'mf: items recommended to each user, with --exclude-known' },
    json,
    threads,
    memory,
    deadline,
  },
  groups: inputGroups,
  read(parsed) {
    const { page: file, excludeKnown: seen, top: topK } = parsed.options;
    const rows = parseModelInput(parsed);
    if (parsed.given['top'] !== undefined && seen.length === 0) {
      const next = 'name the ratings that the model was trained on';
      throw usageError('--top needs --exclude-known DATA', next);
    }
    return createJobRequest(parsed.given, {
      command: 'evaluate',
      ...rows,
      page: file === undefined ? undefined : { file, command: parsed.line },
      ranking: seen.length === 0 ? undefined : { seen, top: topK },
    });
  },
});
